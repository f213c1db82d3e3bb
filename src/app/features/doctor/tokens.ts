/**
 * Tests Quorum's own API tokens regularly, so that we notice a revoked or expired token before a job needs it.
 *
 * Every worker runs this, but only the one that holds the cluster's lease in Redis sends requests.
 */
import { pause } from '../../../core/pause.ts'
import { checkTokens } from '../../../features/doctor/token-watch.ts'
import type { DispatchServices } from '../../../orders/events.ts'
import type { Runtime } from '../../runtime.ts'
import { openIncidents } from '../incidents/incidents.ts'
import type { WorkerContext } from '../types.ts'

export const testTokensIntervalMs = 30_000
/** How long to wait before repeating a test to confirm that a token's state has changed. */
const confirmAfterMs = 10_000
/**
 * The lease outlasts the test interval, so a worker keeps it for as long as it runs. Otherwise two workers with
 * different token secrets would contradict each other in the chat.
 */
const leaseMs = testTokensIntervalMs + confirmAfterMs + 15_000

/** Tests a cluster's tokens, and returns whether their state has changed since the last test. */
export type TokenTest = (cluster: string, signal: AbortSignal) => ReturnType<typeof checkTokens>

export function openTokenTest(
  runtime: Runtime,
  services: DispatchServices,
  { clusters, writers, lab }: Pick<WorkerContext, 'clusters' | 'writers' | 'lab'>,
): TokenTest {
  const { queueRedis: redis, prefix, process: holder } = runtime
  const { posts } = openIncidents(runtime, lab)

  return async (cluster, signal) => {
    // Acquire the lease if it is free, and renew it if we hold it.
    const key = `${prefix}:token-turn:${cluster}`
    await redis.set(key, holder, 'PX', leaseMs, 'NX')
    if ((await redis.get(key)) !== holder) return 'unchanged'
    await redis.pexpire(key, leaseMs)

    return checkTokens({
      cluster,
      services,
      clients: { read: clusters.get(cluster), act: writers.get(cluster) },
      channels: posts(cluster).map(({ target, renderContext: { language } }) => ({ target, language })),
      async wait() {
        await pause(confirmAfterMs, signal)
        signal.throwIfAborted()
      },
    })
  }
}
