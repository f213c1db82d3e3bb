/**
 * Chooses the one bot process that runs the class, by a lease in Redis.
 *
 * A student's simulated cluster lives in the memory of one process. So every bot forwards the events of the class to a
 * separate inbox, and only the holder of the lease reads it. If the holder crashes, its lease expires and the next bot
 * loads the students from their files. Idle clusters are saved every ten seconds, and what came after the last save is
 * lost.
 */
import { steadyNow } from '../../core/time.ts'
import { type Inbox, startInbox } from '../../engine/messaging/inbox.ts'
import { capLeaseLua } from '../../engine/store/clock-steps.ts'
import { takeover } from '../../engine/store/queues.ts'
import { ClassDispatch } from './class-dispatch.ts'
import type { Host } from './installation.ts'
import type { Registry } from './registry.ts'

/** Takes or extends the lease `KEYS[1]` for the holder `ARGV[1]`, by `ARGV[2]` milliseconds. Returns 1 if that holder has it. */
const holdScript = `
${capLeaseLua}
if (redis.call('GET', KEYS[1]) or ARGV[1]) ~= ARGV[1] then return 0 end
redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])
return 1`

const saveIntervalMs = 10_000

/** The class has an inbox of its own, so that no number of students delays a command for a real cluster. */
export const classPrefixOf = ({ runtime }: Host): string => `${runtime.prefix}:classroom`

/** Runs the students' clusters while this process holds the lease, because a cluster lives in the memory of one process. */
export async function hostClass(
  host: Host,
  registry: Registry,
  classInbox: Inbox,
): Promise<{ close(): Promise<void> }> {
  const { queueRedis: redis, requestRedis, recordCrypto, log, audit, loops, process: holder } = host.runtime
  const { takeoverMs = takeover.lockDuration } = host.environment
  const prefix = classPrefixOf(host)
  const leaseKey = `${prefix}:host`
  const inboxOptions = { redis, prefix, takeoverMs, recordCrypto, log, audit: audit.log.append }
  let inbox: ReturnType<typeof startInbox> | undefined

  async function followLease(): Promise<void> {
    const isHolder = (await requestRedis.eval(holdScript, 1, leaseKey, holder, takeoverMs)) === 1
    if (isHolder === registry.isOpen) return
    if (!isHolder) return stopHosting()

    await registry.open()
    inbox = startInbox({ ...inboxOptions, dispatch: new ClassDispatch(host, registry, classInbox) })
  }

  async function stopHosting(): Promise<void> {
    await inbox?.close(true)
    await registry.close()
  }

  await followLease().catch(({ message }: Error) => log.warn({ error: message }, 'classroom'))

  const leasing = loops.start({ name: 'classroom', intervalMs: takeoverMs / 4 }, followLease)
  const saving = loops.start({ name: 'classroom', intervalMs: saveIntervalMs }, () => registry.maintain(steadyNow()))

  return {
    async close(): Promise<void> {
      void saving.stop()
      await leasing.stop()
      await stopHosting()
      // A lease of one millisecond lets the next process begin at once.
      await requestRedis.eval(holdScript, 1, leaseKey, holder, 1)
    },
  }
}
