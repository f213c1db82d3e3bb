/**
 * The inbox, a BullMQ queue. Chats add lines and clicks through `Inbox`, and `startInbox` passes them to the dispatcher.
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
import {
  type Job,
  openQueue,
  type Queue,
  repeatAfterReconnect,
  startQueueWorker,
  type Worker,
} from '../store/queues.ts'
import type { RecordCrypto } from '../store/record-crypto.ts'
import type { Redis } from '../store/redis.ts'
import { burstGate } from './burst-gate.ts'

type ChatEvent = { kind: 'said'; event: TypedLine } | { kind: 'clicked'; event: Click }
type Entry = ChatEvent & { at: number }
/** `sealed` is an `Entry`, signed together with its job id. */
type JobData = { sealed: string }

const queueName = 'inbox'
export const eventLifetimeMs = 24 * 3600_000
/** BullMQ deduplicates only against jobs that it still has, so the latest ended ones are kept while their event is valid. */
const retention = { age: eventLifetimeMs / 1000, count: 20_000 }
/** The dispatcher answers errors itself, and throws only if it cannot, as without Redis. The retries span half a minute. */
const retries = { attempts: 8, backoff: { type: 'exponential', delay: 250 } }
/** Without a limit, one message that crashes its process would stop every bot, one after the other. */
const maxCrashes = 5

export class Inbox {
  readonly #queue: Queue<JobData>
  readonly #recordCrypto: RecordCrypto
  readonly #now: () => number

  constructor(redis: Redis, prefix: string, recordCrypto: RecordCrypto, now: () => number = Date.now) {
    const jobOptions = { ...retries, removeOnComplete: retention, removeOnFail: retention }
    this.#queue = openQueue(queueName, { redis, prefix }, jobOptions)
    this.#recordCrypto = recordCrypto
    this.#now = now
  }

  async said(event: TypedLine): Promise<void> {
    await this.#add({ kind: 'said', event })
  }

  async clicked(event: Click): Promise<void> {
    await this.#add({ kind: 'clicked', event })
  }

  /** A timer that survives a restart, such as the end of a countdown. */
  async clickLater(event: Click, delayMs: number): Promise<void> {
    await this.#add({ kind: 'clicked', event }, delayMs)
  }

  async #add(received: ChatEvent, delayMs = 0): Promise<void> {
    // Many events at once close the gate, which pauses `handleEvent` and the delivery of cards in this process.
    burstGate.countEvent()

    // Cards mark their times with reserved characters. A line that contained those could put a false time on a card.
    const sanitized = JSON.parse(replaceTimestampMarks(JSON.stringify(received))) as ChatEvent
    // The lifetime of a delayed event begins when it is due, or it would expire during a delay of a day.
    const entry: Entry = { ...sanitized, at: this.#now() + delayMs }

    const { event: platformEventId } = received.event
    const jobId = `i-${this.#recordCrypto.name(platformEventId)}`
    const sealed = this.#recordCrypto.wrap('inbox', jobId, entry)
    await this.#queue.add(entry.kind, { sealed }, { jobId, delay: delayMs })
  }

  async close(): Promise<void> {
    await this.#queue.close()
  }
}

interface InboxOptions {
  redis: Redis
  prefix: string
  recordCrypto: RecordCrypto
  audit: WriteAudit
  now?: () => number
  dispatch: { handleLine(line: TypedLine): Promise<void>; click(click: Click): Promise<void> }
  log: Pick<Log, 'error'>
}

export function startInbox(options: InboxOptions): Worker<JobData> {
  const { redis, log } = options
  const worker = startQueueWorker<JobData>(queueName, options, (job) => handleEvent(job, options), {
    // Events mostly wait for Proxmox, and a slow one must not hold up those of other people.
    concurrency: 100,
    onError: (error) => log.error({ error: error.message }, 'inbox worker'),
  })
  // A Redis that restarts while an event is handled may lose the answer, and still store the event as completed.
  repeatAfterReconnect(worker, redis)
  worker.on('failed', (job, error) =>
    log.error({ job: job?.id, error: error.message }, 'an event could not be handled'),
  )
  return worker
}

/** An ignored event returns normally, because an error would have it retried. */
async function handleEvent(job: Job<JobData>, options: InboxOptions): Promise<void> {
  const { recordCrypto, dispatch, audit, log, now = Date.now } = options
  const ignore = (reason: string): void => log.error({ job: job.id }, `${reason}; ignored`)

  // During a burst of events, answering would delay their acknowledgements beyond the 3 s that the chats allow.
  await burstGate.waitUntilOpen()

  const entry = recordCrypto.unwrap<Entry>('inbox', job.id!, job.data.sealed)
  if (!entry) {
    ignore('an event in the inbox was not signed by this installation')
    await audit({ kind: 'forged', card: job.id, result: 'forged-event' })
    return
  }
  if (now() - entry.at > eventLifetimeMs) return ignore('an event waited in the inbox for more than a day')
  if (job.stalledCounter >= maxCrashes) return ignore('an event killed every process that took it up')

  if (entry.kind === 'said') await dispatch.handleLine({ ...entry.event, at: entry.at })
  else await dispatch.click({ ...entry.event, at: entry.at })
}
