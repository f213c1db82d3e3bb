/**
 * Elects the one bot process that hosts the class, using a lease in Redis.
 *
 * A student's simulated cluster lives in the memory of a single process. So every bot forwards class events to a
 * separate inbox queue, which only the lease holder reads. If the holder crashes, its lease expires and another bot
 * loads the students from their files. Clusters are saved after each job and every ten seconds.
 */
import { steadyNow } from '../../core/time.ts'
import { startInbox } from '../../engine/messaging/inbox.ts'
import { capLeaseLua } from '../../engine/store/clock-steps.ts'
import { takeover } from '../../engine/store/queues.ts'
import { ClassDispatch } from './class-dispatch.ts'
import type { Host } from './installation.ts'
import type { Registry } from './registry.ts'

/**
 * Acquires or renews the lease `KEYS[1]` for the holder `ARGV[1]`, for `ARGV[2]` milliseconds. Returns 1 on success, or
 * 0 if another process holds it.
 */
const holdScript = `
${capLeaseLua}
if (redis.call('GET', KEYS[1]) or ARGV[1]) ~= ARGV[1] then return 0 end
redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])
return 1`

const saveIntervalMs = 10_000

/**
 * Returns the Redis prefix of the class's inbox. It is separate so that students can't delay commands for real
 * clusters.
 */
export const classPrefixOf = ({ runtime }: Host): string => `${runtime.prefix}:classroom`

/** Keeps trying to acquire the lease, and runs the students' clusters for as long as this process holds it. */
export async function hostClass(host: Host, registry: Registry): Promise<{ close(): Promise<void> }> {
  const { queueRedis: redis, requestRedis, recordCrypto, log, audit, loops, process: holder } = host.runtime
  const { takeoverMs = takeover.lockDuration } = host.environment
  const prefix = classPrefixOf(host)
  const leaseKey = `${prefix}:host`
  const inboxOptions = { redis, prefix, takeoverMs, recordCrypto, log, audit: audit.log.append }
  let inbox: ReturnType<typeof startInbox> | undefined

  async function syncWithLease(): Promise<void> {
    const isHolder = (await requestRedis.eval(holdScript, 1, leaseKey, holder, takeoverMs)) === 1
    // `registry.isOpen` tells whether we are hosting now, so there is only work to do if the two differ.
    if (isHolder === registry.isOpen) return
    if (!isHolder) return stopHosting()

    await registry.open()
    inbox = startInbox({ ...inboxOptions, dispatch: new ClassDispatch(host, registry) })
  }

  async function stopHosting(): Promise<void> {
    await inbox?.close(true)
    await registry.close()
  }

  await syncWithLease().catch(({ message }: Error) => log.warn({ error: message }, 'classroom'))

  const leasing = loops.start({ name: 'classroom', intervalMs: takeoverMs / 4 }, syncWithLease)
  const saving = loops.start({ name: 'classroom', intervalMs: saveIntervalMs }, () => registry.maintain(steadyNow()))

  return {
    async close(): Promise<void> {
      void saving.stop()
      await leasing.stop()
      await stopHosting()
      // Shorten the lease to one millisecond, so that another process can take over immediately.
      await requestRedis.eval(holdScript, 1, leaseKey, holder, 1)
    },
  }
}
