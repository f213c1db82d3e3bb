/**
 * Stores each job and its progress in Redis, so that another process can resume the job after a crash.
 *
 * Each job has one hash. The fields below are signed, and a value with an invalid signature is treated as missing:
 *
 * - `record`: the job as it was ordered
 * - `plan`: a newer plan, if the job was planned again
 * - `view`: the status that job lists show
 * - `cancel`: the user who asked to cancel the job
 * - `guests`: the progress of a job on many guests
 * - `step:NAME`: the result of a step
 * - `intent:NAME`: the journal's entry, which says that the step is about to send a request
 * - `upid:NAME`: the ID of the step's Proxmox task
 *
 * A frozen process may wake up after another one has taken over its job. To keep it from overwriting anything, results
 * are written by Lua scripts that first compare the caller's `token` with BullMQ's lock on the job.
 */

import { audienceOf } from '../../core/cards/audience.ts'
import { type Card, CardStage, stageOf } from '../../core/cards/outbox.ts'
import { LostJob } from '../../core/errors.ts'
import type { Message } from '../../core/message.ts'
import type { OrderedJob } from '../../core/order.ts'
import { type Identity, upsRule } from '../../core/roles.ts'
import { type StoredResults, StoredSteps } from '../../core/steps.ts'
import type { GuestProgress } from '../../core/work/own-work.ts'
import type { JobView } from '../../core/worker.ts'
import type { PlannedJob } from '../../orders/replan.ts'
import { describeRequest } from '../../orders/request.ts'
import { readLossTime } from '../store/data-loss.ts'
import type { RecordCrypto } from '../store/record-crypto.ts'
import type { RecordMonitor, RecordState, TrackRecord } from '../store/record-monitor.ts'
import type { Redis } from '../store/redis.ts'
import { QueueLists } from './queue-lists.ts'

/**
 * A job as it was ordered. The stored record is signed and never changes, because a newer plan is stored separately.
 */
export interface JobRecord extends OrderedJob {
  /** When the job was created, in milliseconds since the epoch. */
  createdAt: number
}

/** Returns the earliest time at which the job may run, in milliseconds since the epoch. */
export const readyAtOf = ({ createdAt, dueAtMs = 0 }: JobRecord): number => Math.max(createdAt, dueAtMs)

/**
 * Returns whether the job was ordered automatically by the UPS rule. Battery time is short, so these jobs go to the
 * front of the queue and of each lock's waiting line.
 */
export const isUrgent = ({ requester }: JobRecord): boolean => requester === upsRule.identity

/** Returns the job's priority for locks. The waiting job with the lowest rank gets the lock first. */
export const lockRankOf = (record: JobRecord): number => (isUrgent(record) ? 0 : readyAtOf(record))

/** Strips the retry suffix from a job ID, so `j-1-r2` becomes `j-1`. See `jobIdOf`. */
export const firstJobOf = (id: string): string => id.replace(/-r\d+$/, '')

/**
 * Builds the job's chat card around `message`.
 * @param order The card's stage within this job, such as `CardStage.queued`. A card never goes back to a lower stage.
 */
export function jobCard(record: JobRecord, order: number, message: Message): Card {
  const { card: key, target, thread, language, cluster } = record
  const jobMessage = { ...message, job: record.id, command: record.path, request: describeRequest(record) }
  const audience = audienceOf(record)
  const card: Card = { key, target, language, cluster, audience, stage: stageOf(record, order), message: jobMessage }

  // Only the result is private, because Slack couldn't edit a private card as the job progresses.
  if (record.isPrivate && order >= CardStage.final) {
    card.onlyTo = record.requester
    card.isConfidential = true
  }
  return thread === undefined ? card : { ...card, thread }
}

/**
 * A marker that is stored just before a change is sent to Proxmox, so that after a crash we know it may have been sent.
 */
export interface JournalEntry {
  /** When the request was sent, in milliseconds on Quorum's clock. */
  sentAt: number
  /**
   * What we know about the request:
   *
   * - `sent`: it may have been sent. A crash before the response leaves the entry in this state.
   * - `unanswered`: the response was lost, so the request must not be sent again.
   * - `failed`: it finished with an error and may be sent again.
   */
  state: 'sent' | 'unanswered' | 'failed'
  /** Whether the request may have changed something even though it failed. */
  mayBePartlyDone?: boolean
  /** The step's label for the card. `subject` is what the step acts on. Earlier releases stored neither field. */
  label?: string
  subject?: string | undefined
}

/**
 * The state of a cancelled job's request to stop a task. It is stored as `stop:UPID` just before the request is sent,
 * so that the task's interruption isn't mistaken for a failure.
 */
export type TaskStop = 'sent' | 'refused'

/** The job's current status, which job lists show along with its record. */
export type JobStatus = Pick<JobView, 'state' | 'progress' | 'error' | 'endedAt'>

interface JobSummary {
  record: JobRecord | undefined
  status: JobStatus
  cancelledBy: Identity | undefined
  guestProgress: GuestProgress | undefined
}

/** How long a reservation lasts by default. It outlasts any task, but eventually frees a VMID that was never used. */
const reserveForSeconds = 12 * 3600
const keepForSeconds = 30 * 24 * 3600
/** Once the index has more jobs than this, the oldest finished ones are removed. */
const maxStoredJobs = 5000
const recordsPerPage = 50

/**
 * Stores a new job, adds it to the index, and prunes the oldest finished jobs. Returns 0 and does nothing if the job
 * already exists. KEYS: run, index, cardJob. ARGV: record, readyAt, id, maxStoredJobs, keepForSeconds, runPrefix.
 */
const createScript = `
if redis.call('HSETNX', KEYS[1], 'record', ARGV[1]) == 0 then return 0 end
redis.call('EXPIRE', KEYS[1], ARGV[5])
redis.call('ZADD', KEYS[2], 'NX', ARGV[2], ARGV[3])
redis.call('SET', KEYS[3], ARGV[3], 'EX', ARGV[5])
for _, id in ipairs(redis.call('ZRANGE', KEYS[2], 0, -1 - ARGV[4])) do
  local run = ARGV[6] .. id
  if redis.call('HGET', run, 'ended') == '1' or redis.call('EXISTS', run) == 0 then
    -- Not at once: other processes must see that the job has ended, or they report it as missing.
    redis.call('EXPIRE', run, 600)
    redis.call('ZREM', KEYS[2], id)
  end
end
return 1`

/** Moves a job from the index of scheduled jobs to the main index. KEYS: scheduled, index. ARGV: id, now. */
const unscheduleScript = `
if redis.call('ZREM', KEYS[1], ARGV[1]) == 1 then redis.call('ZADD', KEYS[2], 'NX', ARGV[2], ARGV[1]) end`

/**
 * Updates a job's status unless the job has already finished, and increments the metrics counter when it finishes.
 * Returns 0 if a token was passed that no longer owns the job. KEYS: run, bullLock, optional counter. ARGV: status,
 * hasEnded, token.
 */
const statusScript = `
if ARGV[3] ~= '' and redis.call('GET', KEYS[2]) ~= ARGV[3] then return 0 end
if redis.call('HGET', KEYS[1], 'ended') == '1' then return 1 end
redis.call('HSET', KEYS[1], 'view', ARGV[1], 'ended', ARGV[2])
if KEYS[3] and ARGV[2] == '1' then redis.pcall('HINCRBY', KEYS[3], 'count', 1) end
return 1`

/**
 * Maps a job's final state to the BullMQ metrics counter to increment. We count these ourselves, because BullMQ would
 * consider a job completed even if it has reported a failure.
 */
const countersByState: Partial<Record<JobStatus['state'], string>> = {
  ok: 'completed',
  warning: 'completed',
  failed: 'failed',
}

type JobField = 'plan' | 'guests' | `${'step' | 'intent' | 'noted' | 'upid' | 'stop' | 'log'}:${string}`

/**
 * Returns whether the field holds a step's result, journal entry or task ID. A job with such a field keeps its plan.
 */
export const isProgress = (field: string): boolean => /^(step|intent|upid):/.test(field)

/** A snapshot of everything that is stored about a job. Values without a valid signature read as `undefined`. */
export interface StoredJob {
  record: JobRecord | undefined
  hasEnded: boolean
  /** The progress that the job's card showed most recently. */
  progress?: JobStatus['progress'] | undefined
  /** Whether any step has stored something. */
  hasStoredProgress: boolean
  /**
   * When Redis may have lost data, in milliseconds since the epoch. Only set if that was after the job was ordered, in
   * which case the job may have sent more requests than are stored.
   */
  lossAt?: number
  /** The names of all fields in the job's hash, whether or not their signatures are valid. */
  fields: readonly string[]
  read<T>(field: JobField): T | undefined
}

/**
 * Writes a field and resets the start counter if the token still owns the job. Returns the milliseconds left on
 * BullMQ's lock, or 0 if the token doesn't own it. KEYS: bullLock, run. ARGV: token, field, value.
 */
const writeScript = `
if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
redis.call('HSET', KEYS[2], ARGV[2], ARGV[3], 'starts', '0')
return redis.call('PTTL', KEYS[1])`

/**
 * Reserves a name if it is free or held by `ownerToReplace`, and returns the resulting owner. This needs a script
 * because Redis 6.2 can't combine `NX` and `GET` in one `SET`. KEYS: reservation. ARGV: jobId, ttlSeconds,
 * ownerToReplace.
 */
const reserveScript = `
local owner = redis.call('GET', KEYS[1])
if owner and owner ~= ARGV[3] then return owner end
redis.call('SET', KEYS[1], ARGV[1], 'EX', ARGV[2])
return ARGV[1]`

/** Returns the time left on BullMQ's lock on the job, or throws `LostJob` if there is none. */
function requireTimeLeft(id: string, ms: number): number {
  if (ms <= 0) throw new LostJob(`job ${id} is run by another process`)
  return ms
}

export class JobStore {
  readonly redis: Redis
  readonly prefix: string
  readonly monitor: RecordMonitor
  readonly queue: QueueLists
  readonly #recordCrypto: RecordCrypto
  readonly #track: TrackRecord

  constructor(redis: Redis, prefix: string, recordCrypto: RecordCrypto) {
    this.redis = redis
    this.prefix = prefix
    this.monitor = recordCrypto.monitor
    this.queue = new QueueLists(redis, prefix, this.#scheduledKey())
    this.#recordCrypto = recordCrypto
    this.#track = recordCrypto.monitor.register('job', async (id) =>
      this.#countRevision(id, await redis.hgetall(this.#jobKey(id))),
    )
  }

  #jobKey = (id: string) => `${this.prefix}:run:${id}`
  #bullLockKey = (id: string) => `${this.prefix}:jobs:${id}:lock`
  #indexKey = () => `${this.prefix}:runs`
  /** Scheduled jobs have a separate index, so that a large number of them can't push running jobs out of job lists. */
  #scheduledKey = () => `${this.prefix}:runs-scheduled`
  #reservationKey = (cluster: string, name: string) => `${this.prefix}:claim:${cluster}:${name}`
  #cardJobKey = (card: string) => `${this.prefix}:card-job:${card}`

  /** Stores a new job. Returns `false` and changes nothing if the job already exists. */
  async create(record: JobRecord): Promise<boolean> {
    // Keep a scheduled job for longer, by the time that it has to wait.
    const waitSeconds = Math.ceil((readyAtOf(record) - record.createdAt) / 1000)
    const created = await this.redis.eval(
      createScript,
      3,
      this.#jobKey(record.id),
      record.dueAtMs === undefined ? this.#indexKey() : this.#scheduledKey(),
      this.#cardJobKey(record.card),
      this.#recordCrypto.wrap('record', record.id, record),
      readyAtOf(record),
      record.id,
      maxStoredJobs,
      keepForSeconds + waitSeconds,
      this.#jobKey(''),
    )
    // Have the monitor report it if the job disappears from Redis.
    this.#track(record.id, { revision: 0 })
    return created === 1
  }

  /**
   * Computes the job's revision for the `RecordMonitor`, which detects deleted and rolled-back records. It counts the
   * signed values that are never removed from a job: step fields, the cancel request and the final status.
   */
  #countRevision(id: string, fields: Record<string, string>): RecordState | undefined {
    if (!this.#recordCrypto.unwrap('record', id, fields.record)) return undefined
    const signedFields = Object.entries(fields).filter(
      ([field, raw]) => (isProgress(field) || field === 'cancel') && this.#recordCrypto.unwrap(`run ${field}`, id, raw),
    )
    const mayBeDeleted = this.#unwrapStatus(id, fields.view).endedAt !== undefined
    return { revision: signedFields.length + Number(mayBeDeleted), mayBeDeleted }
  }

  /** Returns the job with its latest plan applied, or `undefined` if it is missing or its signature is invalid. */
  async record(id: string): Promise<JobRecord | undefined> {
    const [record, plan] = await this.redis.hmget(this.#jobKey(id), 'record', 'plan')
    return this.#readRecord(id, record, plan)
  }

  #readRecord(id: string, record: unknown, plan: unknown): JobRecord | undefined {
    const originalRecord = this.#recordCrypto.unwrap<JobRecord>('record', id, record)
    return originalRecord && { ...originalRecord, ...this.#unwrap<PlannedJob>(id, 'plan', plan) }
  }

  #unwrap<T>(id: string, field: JobField | 'cancel', raw: unknown): T | undefined {
    return this.#recordCrypto.unwrap<{ value: T }>(`run ${field}`, id, raw)?.value
  }

  #unwrapStatus(id: string, raw: unknown): JobStatus {
    return this.#recordCrypto.unwrap<JobStatus>('run view', id, raw) ?? { state: 'queued' }
  }

  /** Reads everything that is stored about a job in one round trip. */
  async open(id: string): Promise<StoredJob> {
    const [fields, lossAt] = await Promise.all([
      this.redis.hgetall(this.#jobKey(id)),
      readLossTime(this.redis, this.prefix),
    ])
    const record = this.#readRecord(id, fields.record, fields.plan)
    if (record) this.#track(id, { revision: 0 })

    const status = this.#unwrapStatus(id, fields.view)
    const stored: StoredJob = {
      record,
      // Only count fields with a valid signature, because a job with stored progress skips being planned again.
      hasStoredProgress: Object.entries(fields).some(
        ([field, raw]) => isProgress(field) && this.#recordCrypto.unwrap(`run ${field}`, id, raw),
      ),
      hasEnded: status.endedAt !== undefined,
      progress: status.progress,
      fields: Object.keys(fields),
      read: <T>(field: JobField) => this.#unwrap<T>(id, field, fields[field]),
    }
    // Only a data loss that happened after the job was ordered can have affected it.
    if (record && record.askedAt <= lossAt) stored.lossAt = lossAt
    return stored
  }

  /** Returns the ID of the card's latest job, provided that the job's signed record refers to the same card. */
  async ofCard(card: string): Promise<string | undefined> {
    const id = await this.redis.get(this.#cardJobKey(card))
    return id !== null && (await this.record(id))?.card === card ? id : undefined
  }

  /** Returns the jobs that are waiting for their scheduled time, soonest first. */
  async scheduled(): Promise<JobRecord[]> {
    const ids = await this.redis.zrange(this.#scheduledKey(), '0', '-1')
    const records = await Promise.all(ids.map((id) => this.record(id)))
    return records.filter((record) => record !== undefined)
  }

  /** Moves a scheduled job that is now due or cancelled to the main index, as its newest entry. */
  async unschedule({ id, dueAtMs }: JobRecord, nowMs: number): Promise<void> {
    if (dueAtMs !== undefined)
      await this.redis.eval(unscheduleScript, 2, this.#scheduledKey(), this.#indexKey(), id, nowMs)
  }

  /** Returns the job IDs, newest first. Jobs that are waiting for their scheduled time aren't included. */
  async ids(limit?: number): Promise<string[]> {
    return this.redis.zrevrange(this.#indexKey(), 0, limit === undefined ? -1 : limit - 1)
  }

  /** Yields the records of these jobs in order. It reads them a page at a time, so that a search can stop early. */
  async *records(ids: readonly string[]): AsyncGenerator<JobRecord> {
    for (let start = 0; start < ids.length; start += recordsPerPage) {
      const records = await Promise.all(ids.slice(start, start + recordsPerPage).map((id) => this.record(id)))
      yield* records.filter((record) => record !== undefined)
    }
  }

  /** Reads a job's record and status, but not its steps, in one round trip. */
  async summary(id: string): Promise<JobSummary> {
    const fields = ['record', 'plan', 'view', 'cancel', 'guests']
    const [record, plan, storedStatus, cancel, guests] = await this.redis.hmget(this.#jobKey(id), ...fields)
    const status = this.#unwrapStatus(id, storedStatus)
    // Ignore the stored guest progress while the job waits for a lock. A job that crashed before its first step is
    // planned again, and may have to wait for all of its locks once more.
    const isGuestProgressValid = status.state !== 'waiting-for-lock'
    return {
      record: this.#readRecord(id, record, plan),
      status,
      cancelledBy: this.#unwrap<Identity>(id, 'cancel', cancel),
      guestProgress: isGuestProgressValid ? this.#unwrap<GuestProgress>(id, 'guests', guests) : undefined,
    }
  }

  async status(id: string): Promise<JobStatus> {
    return this.#unwrapStatus(id, await this.redis.hget(this.#jobKey(id), 'view'))
  }

  /**
   * Updates the job's status. Does nothing if the job has already finished.
   * @param token The BullMQ lock token of the process that runs the job. If omitted, ownership isn't checked.
   * @throws LostJob if the token no longer owns the job.
   */
  async setStatus(id: string, status: JobStatus, token = ''): Promise<void> {
    const sealed = this.#recordCrypto.wrap('run view', id, status)
    const hasEnded = status.endedAt === undefined ? 0 : 1
    const keys = [this.#jobKey(id), this.#bullLockKey(id)]
    const counter = countersByState[status.state]
    if (counter) keys.push(`${this.prefix}:jobs:metrics:${counter}`)

    const result = await this.redis.eval(statusScript, keys.length, ...keys, sealed, hasEnded, token)
    if (result === 0) throw new LostJob(`job ${id} is run by another process`)
  }

  /**
   * Records that the job is starting, so that a job that keeps crashing can be detected. Returns how often it has
   * started since it last made progress, and who has asked to cancel it, if anyone.
   */
  async countStart(id: string): Promise<{ starts: number; cancelledBy: Identity | undefined }> {
    const script = `return {redis.call('HINCRBY', KEYS[1], 'starts', 1), redis.call('HGET', KEYS[1], 'cancel') or ''}`
    const [starts, cancel] = (await this.redis.eval(script, 1, this.#jobKey(id))) as [number, string]
    return { starts, cancelledBy: this.#unwrap<Identity>(id, 'cancel', cancel) }
  }

  /** Resets the counter of `countStart`, for example because the job has made progress. */
  async resetStarts(id: string): Promise<void> {
    await this.redis.hset(this.#jobKey(id), 'starts', '0')
  }

  /**
   * Returns whether any step has stored something. Unlike `StoredJob.hasStoredProgress`, this doesn't verify
   * signatures.
   */
  async hasStoredProgress(id: string): Promise<boolean> {
    return (await this.redis.hkeys(this.#jobKey(id))).some(isProgress)
  }

  /** Returns one stored value, or `undefined` if it is missing or its signature is invalid. */
  async read<T>(id: string, field: JobField | 'cancel'): Promise<T | undefined> {
    return this.#unwrap<T>(id, field, await this.redis.hget(this.#jobKey(id), field))
  }

  /**
   * Stores a value if this process still owns the job. Returns the milliseconds left on BullMQ's lock.
   * @throws LostJob if this process no longer owns the job.
   */
  async write(id: string, token: string, field: JobField, value: unknown): Promise<number> {
    const sealed = this.#recordCrypto.wrap(`run ${field}`, id, { value })
    const keys = [this.#bullLockKey(id), this.#jobKey(id)]
    const remainingMs = await this.redis.eval(writeScript, keys.length, ...keys, token, field, sealed)
    return requireTimeLeft(id, Number(remainingMs))
  }

  /**
   * Checks that this process still owns the job, and returns the milliseconds left on BullMQ's lock.
   * @throws LostJob if this process no longer owns the job.
   */
  async requireOwner(id: string, token: string): Promise<number> {
    const script = `return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('PTTL', KEYS[1]) or 0`
    return requireTimeLeft(id, Number(await this.redis.eval(script, 1, this.#bullLockKey(id), token)))
  }

  /** Returns the results of all finished steps, by step name. */
  async results(id: string): Promise<StoredSteps> {
    const fields = (await this.redis.hkeys(this.#jobKey(id))).filter((field) => field.startsWith('step:'))
    const entries = await Promise.all(
      fields.map(
        async (field) => [field.slice('step:'.length), await this.read(id, field as `step:${string}`)] as const,
      ),
    )
    return new StoredSteps(Object.fromEntries(entries) as StoredResults)
  }

  async upids(id: string): Promise<string[]> {
    return (await this.tasks(id)).map(({ upid }) => upid)
  }

  /** Returns the Proxmox tasks that the job has started, each with the step that it belongs to. */
  async tasks(id: string): Promise<{ step: string; upid: string }[]> {
    const fields = (await this.redis.hkeys(this.#jobKey(id))).filter((field) => field.startsWith('upid:'))
    const tasks = fields.map(async (field) => {
      const upid = await this.read<string>(id, field as `upid:${string}`)
      return upid === undefined ? [] : [{ step: field.slice('upid:'.length), upid }]
    })
    return (await Promise.all(tasks)).flat()
  }

  /** Stores a signed cancel request and notifies the process that is running the job. */
  async askToCancel(id: string, by: Identity): Promise<void> {
    await this.redis.hset(this.#jobKey(id), 'cancel', this.#recordCrypto.wrap('run cancel', id, { value: by }))
    await this.redis.publish(`${this.prefix}:cancel`, id)
  }

  /** Reserves a name, such as `vmid:105`, for one job. Returns `false` if another job has reserved it. */
  async reserve(cluster: string, name: string, id: string, forSeconds = reserveForSeconds): Promise<boolean> {
    const key = this.#reservationKey(cluster, name)
    const owner = String(await this.redis.eval(reserveScript, 1, key, id, forSeconds, ''))
    if (owner === id) return true
    // Take over a VMID whose job has finished. From then on, only Proxmox knows whether the VMID is in use.
    if (!name.startsWith('vmid:') || !(await this.#hasOrderEnded(owner))) return false
    return (await this.redis.eval(reserveScript, 1, key, id, forSeconds, owner)) === id
  }

  /** Returns the ID of the job that has reserved a name or a task's UPID, or `undefined` if there is none. */
  async ownerOf(cluster: string, name: string): Promise<string | undefined> {
    return (await this.redis.get(this.#reservationKey(cluster, name))) ?? undefined
  }

  /** Returns whether the job and all of its retries have finished. */
  async #hasOrderEnded(firstJob: string): Promise<boolean> {
    const record = await this.record(firstJob)
    if (!record) return false
    const newestJobId = (await this.ofCard(record.card)) ?? firstJob
    return (await this.status(newestJobId)).endedAt !== undefined
  }

  /** Reserves a Proxmox task for the job that started it, so that a retry doesn't mistake the task for its own. */
  async reserveTask(cluster: string, upid: string, id: string): Promise<boolean> {
    return this.reserve(cluster, upid, id, keepForSeconds)
  }
}
