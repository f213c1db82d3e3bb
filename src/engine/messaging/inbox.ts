/**
 * The inbox, a BullMQ queue of incoming chat events. The chat adapters add messages and clicks through the `Inbox`
 * class, and `startInbox` passes them on to the dispatcher.
 *
 * Each event is stored before we acknowledge it to the chat platform, so a crash can't lose it. Its job ID is derived
 * from the platform's event ID, so an event that is delivered twice is only stored once. After a crash, an event is
 * handled again from the beginning, which the dispatcher must tolerate.
 *
 * Events are signed along with a timestamp, so that someone with write access to Redis can't forge a command or replay
 * an old one. Secrets are removed from an event before it is stored (see orders/intake.ts).
 */

import type { WriteAudit } from '../../core/audit.ts'
import type { Log } from '../../core/log.ts'
import { replaceTimestampMarks } from '../../core/time.ts'
import type { Click, Timer, TypedLine } from '../../orders/events.ts'
import { cleanClick, cleanLine } from '../../orders/intake.ts'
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
import { UrlStore } from '../store/url-store.ts'
import { burstGate } from './burst-gate.ts'

type ChatEvent =
  { kind: 'said'; event: TypedLine } | { kind: 'clicked'; event: Click } | { kind: 'timer'; event: Timer }
/** An event and the time at which it was received or, if delayed, becomes due (in milliseconds since the epoch). */
type Entry = ChatEvent & { at: number }

/** The data of a BullMQ job. */
interface JobData {
  /** An `Entry` that has been signed together with the job's ID. */
  sealed: string
}

const queueName = 'inbox'
/** How long an event stays valid. Older events are ignored. */
export const eventLifetimeMs = 24 * 3600_000
/**
 * How long (in seconds) and how many finished jobs are kept. BullMQ can only deduplicate against jobs that it still
 * has, so we keep the most recent ones for as long as their events are valid.
 */
const retention = { age: eventLifetimeMs / 1000, count: 20_000 }
/**
 * The retry policy, which spans about 30 seconds. The dispatcher reports errors to the user itself, and only throws if
 * it can't, for example because Redis is down.
 */
const retries = { attempts: 8, backoff: { type: 'exponential', delay: 250 } }
/**
 * How many times an event may crash the process before we drop it. Without a limit, one bad message would take down
 * every bot in turn.
 */
const maxCrashes = 5

/** The producer side of the inbox, which signs events and adds them to the queue. */
export class Inbox {
  readonly #queue: Queue<JobData>
  readonly #recordCrypto: RecordCrypto
  readonly #urls: UrlStore
  readonly #now: () => number

  constructor(redis: Redis, prefix: string, recordCrypto: RecordCrypto, now: () => number = Date.now) {
    const jobOptions = { ...retries, removeOnComplete: retention, removeOnFail: retention }
    this.#queue = openQueue(queueName, { redis, prefix }, jobOptions)
    this.#recordCrypto = recordCrypto
    this.#urls = new UrlStore(redis, prefix, recordCrypto)
    this.#now = now
  }

  /** Queues a message or command that a user typed. */
  async said(event: TypedLine): Promise<void> {
    await this.#add({ kind: 'said', event: await cleanLine(event, this.#urls) })
  }

  async clicked(event: Click): Promise<void> {
    await this.#add({ kind: 'clicked', event: await cleanClick(event, this.#urls) })
  }

  /** Queues a timer, which survives a restart. */
  async startTimer(event: Timer, delayMs = 0): Promise<void> {
    await this.#add({ kind: 'timer', event }, delayMs)
  }

  async #add(received: ChatEvent, delayMs = 0): Promise<void> {
    // Count the event for burst detection. During a burst, the gate closes, which pauses `handleEvent` and card
    // delivery in this process so that new events can be acknowledged first.
    burstGate.countEvent()

    // Count a delayed event's lifetime from when it's due, or it would expire during a delay of more than a day.
    const entry: Entry = { ...withoutTimestampMarks(received), at: this.#now() + delayMs }

    const platformEventId = received.event.event
    const jobId = `i-${this.#recordCrypto.name(platformEventId)}`
    const signedEntry = this.#recordCrypto.wrap('inbox', jobId, entry)
    await this.#queue.add(entry.kind, { sealed: signedEntry }, { jobId, delay: delayMs })
  }

  async close(): Promise<void> {
    await this.#queue.close()
  }
}

/** Replaces the reserved characters that mark timestamps on cards, so that a user can't put a fake time on a card. */
function withoutTimestampMarks(event: ChatEvent): ChatEvent {
  // Going through JSON reaches every text in the event.
  const json = JSON.stringify(event)
  return JSON.parse(replaceTimestampMarks(json))
}

interface InboxOptions {
  redis: Redis
  prefix: string
  recordCrypto: RecordCrypto
  audit: WriteAudit
  now?: () => number
  dispatch: {
    handleLine(line: TypedLine): Promise<void>
    click(click: Click): Promise<void>
    handleTimer(timer: Timer): Promise<void>
  }
  log: Pick<Log, 'error'>
}

/** Starts the BullMQ worker that consumes the inbox and passes each event to the dispatcher. */
export function startInbox(options: InboxOptions): Worker<JobData> {
  const { redis, log } = options
  const worker = startQueueWorker<JobData>(queueName, options, (job) => handleEvent(job, options), {
    // Handling an event mostly means waiting for Proxmox, and one slow event mustn't hold up other users.
    concurrency: 100,
    onError: (error) => log.error({ error: error.message }, 'inbox worker'),
  })
  // Handle an event again if Redis reconnected while we were processing it. A restarting Redis may lose our reply but
  // still record the event as completed.
  repeatAfterReconnect(worker, redis)
  worker.on('failed', (job, error) =>
    log.error({ job: job?.id, error: error.message }, 'an event could not be handled'),
  )
  return worker
}

async function handleEvent(job: Job<JobData>, options: InboxOptions): Promise<void> {
  // Wait out any burst of events. Replying now would delay their acknowledgements past the platforms' 3-second limit.
  await burstGate.waitUntilOpen()

  const checked = checkEvent(job, options)
  if (checked.verdict === 'valid') return dispatchEvent(checked.entry, options.dispatch)

  // Don't throw, because BullMQ would retry the event.
  options.log.error({ job: job.id }, `${reasonsToIgnore[checked.verdict]}; ignored`)
  if (checked.verdict === 'forged') await options.audit({ kind: 'forged', card: job.id, result: 'forged-event' })
}

const reasonsToIgnore = {
  forged: 'an event in the inbox was not signed by this installation',
  expired: 'an event waited in the inbox for more than a day',
  'keeps-crashing': 'an event killed every process that took it up',
}

type CheckedEvent = { verdict: 'valid'; entry: Entry } | { verdict: keyof typeof reasonsToIgnore }

/** Verifies the signature of a job's event, and decides whether it may still be handled. */
function checkEvent(job: Job<JobData>, { recordCrypto, now = Date.now }: InboxOptions): CheckedEvent {
  // `Inbox` gives every job an ID.
  if (job.id === undefined) return { verdict: 'forged' }

  const entry = recordCrypto.unwrap<Entry>('inbox', job.id, job.data.sealed)
  if (!entry) return { verdict: 'forged' }
  if (now() - entry.at > eventLifetimeMs) return { verdict: 'expired' }
  // BullMQ increments `stalledCounter` each time that a process stops responding while it handles the job.
  if (job.stalledCounter >= maxCrashes) return { verdict: 'keeps-crashing' }
  return { verdict: 'valid', entry }
}

async function dispatchEvent(entry: Entry, dispatch: InboxOptions['dispatch']): Promise<void> {
  switch (entry.kind) {
    case 'said':
      return dispatch.handleLine({ ...entry.event, at: entry.at })
    case 'clicked':
      return dispatch.click({ ...entry.event, at: entry.at })
    case 'timer':
      return dispatch.handleTimer(entry.event)
  }
}
