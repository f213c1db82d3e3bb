/**
 * The inbox: a BullMQ queue of the messages and clicks of people, between the chat platforms and the code that answers.
 *
 * An event is stored before the platform is told that it has arrived, so a crash loses none. Its job id is derived from
 * the platform's event id, so an event that is delivered twice is stored once. After a crash an event is handled again
 * from the start, which the dispatcher must tolerate.
 *
 * Events are signed with their time, so that somebody who can write to Redis can neither forge a command nor bring back
 * an old one.
 */
import type { WriteAudit } from '../../core/audit.ts'
import type { Log } from '../../core/log.ts'
import { replaceTimestampMarks } from '../../core/time.ts'
import type { Click, TypedLine } from '../../orders/events.ts'
import { openQueue, type Queue, repeatAfterReconnect, startQueueWorker, type Worker } from '../store/queues.ts'
import type { RecordCrypto } from '../store/record-crypto.ts'
import type { Redis } from '../store/redis.ts'
import { burstGate } from './burst-gate.ts'

/** A message or click in the inbox that is older is ignored. */
export const eventLifetimeMs = 24 * 3600_000

type Event = { kind: 'said'; event: TypedLine } | { kind: 'clicked'; event: Click }
/** The time is signed too, so that nobody can put an old event back into Redis later. */
type Entry = Event & { at: number }

const queueName = 'inbox'
/** An event that has crashed so many processes is ignored: one message must not stop every bot, one after the other. */
const maxCrashes = 5

export class Inbox {
  readonly #queue: Queue<{ sealed: string }>
  readonly #recordCrypto: RecordCrypto
  readonly #now: () => number

  constructor(redis: Redis, prefix: string, recordCrypto: RecordCrypto, now: () => number = Date.now) {
    this.#recordCrypto = recordCrypto
    this.#now = now
    this.#queue = openQueue(
      queueName,
      { redis, prefix },
      {
        // Kept for a day, so that an event that is delivered again late is recognized.
        removeOnComplete: { age: 24 * 3600, count: 20_000 },
        removeOnFail: { age: 24 * 3600, count: 20_000 },
        attempts: 8,
        backoff: { type: 'exponential', delay: 250 },
      },
    )
  }

  async said(event: TypedLine): Promise<void> {
    await this.#add({ kind: 'said', event })
  }

  async clicked(event: Click): Promise<void> {
    await this.#add({ kind: 'clicked', event })
  }

  async clickLater(event: Click, delayMs: number): Promise<void> {
    await this.#add({ kind: 'clicked', event }, delayMs)
  }

  async #add(event: Event, delayMs = 0): Promise<void> {
    burstGate.countEvent()

    const id = `i-${this.#recordCrypto.name(event.event.event)}`
    // The lifetime of a delayed event begins when it is due, or a delay of a day would outlast it.
    const at = this.#now() + delayMs
    const entry: Entry = { ...(JSON.parse(replaceTimestampMarks(JSON.stringify(event))) as Event), at }
    await this.#queue.add(
      entry.kind,
      { sealed: this.#recordCrypto.wrap('inbox', id, entry) },
      { jobId: id, delay: delayMs },
    )
  }

  async close(): Promise<void> {
    await this.#queue.close()
  }
}

/** Gives the stored events to `dispatch`. One that fails is tried again, which is safe: dispatch does nothing twice. */
export function startInbox(options: {
  redis: Redis
  prefix: string
  recordCrypto: RecordCrypto
  audit: WriteAudit
  now?: () => number
  dispatch: { handleLine(said: TypedLine): Promise<void>; click(clicked: Click): Promise<void> }
  log: Pick<Log, 'error'>
}): Worker<{ sealed: string }> {
  const worker = startQueueWorker<{ sealed: string }>(
    queueName,
    options,
    async (job) => {
      await burstGate.waitUntilOpen()

      const entry = options.recordCrypto.unwrap<Entry>('inbox', job.id!, job.data.sealed)
      if (!entry) {
        options.log.error({ job: job.id }, 'an event in the inbox was not signed by this installation; ignored')
        await options.audit({ kind: 'forged', card: job.id, result: 'forged-event' })
        return
      }
      if ((options.now ?? Date.now)() - entry.at > eventLifetimeMs) {
        options.log.error({ job: job.id }, 'an event waited in the inbox for more than a day; ignored')
        return
      }
      if (job.stalledCounter >= maxCrashes) {
        options.log.error({ job: job.id }, 'an event killed every process that took it up; ignored')
        return
      }
      const { at } = entry
      if (entry.kind === 'said') await options.dispatch.handleLine({ ...entry.event, at })
      else await options.dispatch.click({ ...entry.event, at })
    },
    {
      concurrency: 100,
      onError: (error) => options.log.error({ error: error.message }, 'inbox worker'),
    },
  )
  repeatAfterReconnect(worker, options.redis)
  worker.on('failed', (job, error) =>
    options.log.error({ job: job?.id, error: error.message }, 'an event could not be handled'),
  )
  return worker
}
