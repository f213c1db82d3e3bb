/**
 * Tests Quorum's own API tokens regularly, so that a revoked or expired one is noticed before a job needs it.
 *
 * Every worker runs this, but only the holder of a cluster's lease in Redis sends requests.
 */
import { pause } from '../../../core/pause.ts'
import { checkTokens } from '../../../features/doctor/token-watch.ts'
import type { DispatchServices } from '../../../orders/events.ts'
import type { Proxmox } from '../../../proxmox/port.ts'
import type { Runtime } from '../../runtime.ts'
import { openIncidents } from '../incidents/incidents.ts'

export const testTokensIntervalMs = 30_000
const confirmAfterMs = 10_000
/** A worker keeps its lease while it runs, so two workers with different secrets do not contradict each other in the chat. */
const leaseMs = testTokensIntervalMs + confirmAfterMs + 15_000

export type TokenTest = (cluster: string, signal: AbortSignal) => ReturnType<typeof checkTokens>

export function openTokenTest(
  runtime: Runtime,
  services: DispatchServices,
  { writers, lab }: { writers: { get(name: string): Proxmox }; lab: boolean },
): TokenTest {
  const { queueRedis: redis, prefix, process: holder } = runtime
  const { posts } = openIncidents(runtime, lab)

  return async (cluster, signal) => {
    const key = `${prefix}:token-turn:${cluster}`
    await redis.set(key, holder, 'PX', leaseMs, 'NX')
    if ((await redis.get(key)) !== holder) return 'unchanged'
    await redis.pexpire(key, leaseMs)

    return checkTokens({
      cluster,
      services,
      clients: { read: services.clusters.get(cluster), act: writers.get(cluster) },
      channels: posts(cluster).map(({ target, renderContext: { language } }) => ({ target, language })),
      async wait() {
        await pause(confirmAfterMs, signal)
        signal.throwIfAborted()
      },
    })
  }
}
