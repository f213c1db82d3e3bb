/**
 * Stores what each job has done so far, so that another process can continue it after a crash.
 *
 * A job has one hash in Redis. `record` is the job as it was ordered, `plan` a newer plan, `view` what lists show, and
 * `cancel` who wants to stop it. For each step there can be `step:NAME` (its result), `intent:NAME` (a request is about
 * to be sent) and `upid:NAME` (the id of its Proxmox task). `guests` says how far a job on many guests has come. These
 * values are signed, and one with a wrong signature counts as absent.
 *
 * A process that was frozen may continue after another one has taken its job. So results are written by Lua scripts
 * that first compare the caller's `token` with BullMQ's lock of the job.
 */

import { type Card, stageOf } from '../../core/cards/outbox.ts'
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

/** A job as it was ordered. It is signed and never changes. */
export interface JobRecord extends OrderedJob {
  /** Milliseconds. */
  createdAt: number
}

/** From when on a job may run, in milliseconds. */
export const readyAtOf = ({ createdAt, dueAtMs = 0 }: JobRecord): number => Math.max(createdAt, dueAtMs)

/** Battery time is short, so jobs of the UPS rule go to the front of the queue and of the line for each lock. */
export const isUrgent = ({ requester }: JobRecord): boolean => requester === upsRule.identity

/** Of the jobs that wait for a lock, the one with the lowest rank gets it. */
export const lockRankOf = (record: JobRecord): number => (isUrgent(record) ? 0 : readyAtOf(record))

/** The id of the order's first job; see `jobIdOf`. */
export const firstJobOf = (id: string): string => id.replace(/-r\d+$/, '')

export function jobCard(record: JobRecord, order: number, message: Message): Card {
  const { card: key, target, thread, language, cluster } = record
  const shown = { ...message, job: record.id, command: record.path, request: describeRequest(record) }
  const stage = stageOf(record, order)

  if (thread === undefined) return { key, target, language, cluster, order: stage, message: shown }
  return { key, target, thread, language, cluster, order: stage, message: { ...shown, thread } }
}

/** Stored right before a change is sent to Proxmox, so that a crash after it is noticed. */
export interface Intent {
  /** Milliseconds, on our clock. */
  sentAt: number
  /**
   * `sent`: perhaps; a crash came before the answer. `unanswered`: the answer was lost, so it must not be sent again.
   * `failed`: it has ended with an error, and may be sent again.
   */
  state: 'sent' | 'unanswered' | 'failed'
  /** Even if it has failed, something may have changed. */
  mayBePartlyDone?: boolean
  /** The label of its step and what it is about, for the card. Earlier releases have stored neither. */
  label?: string
  subject?: string | undefined
}

/** Stored as `stop:UPID` right before a cancelled job stops that task, so that nobody takes its end for a failure. */
export type TaskStop = 'sent' | 'refused'

/** What lists of jobs show besides the record. */
export type View = Pick<JobView, 'state' | 'progress' | 'error' | 'endedAt'>

interface JobSummary {
  record: JobRecord | undefined
  view: View
  cancelledBy: Identity | undefined
  guestProgress: GuestProgress | undefined
}

/** Longer than any task. A VMID that was claimed and not used is free again afterwards. */
const claimForSeconds = 12 * 3600
const keepForSeconds = 30 * 24 * 3600
/** Of more jobs than these, the oldest that have ended are forgotten. */
const maxStoredJobs = 5000

/**
 * Does nothing if the job exists.
 * KEYS run index cardJob; ARGV record readyAt id maxStoredJobs keepForSeconds runPrefix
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

/** KEYS scheduled index; ARGV id now */
const unscheduleScript = `
if redis.call('ZREM', KEYS[1], ARGV[1]) == 1 then redis.call('ZADD', KEYS[2], 'NX', ARGV[2], ARGV[1]) end`

/** KEYS run bullLock [counter]; ARGV view hasEnded token. Returns 0 if a token was given that no longer owns the job. */
const viewScript = `
if ARGV[3] ~= '' and redis.call('GET', KEYS[2]) ~= ARGV[3] then return 0 end
if redis.call('HGET', KEYS[1], 'ended') == '1' then return 1 end
redis.call('HSET', KEYS[1], 'view', ARGV[1], 'ended', ARGV[2])
if KEYS[3] and ARGV[2] == '1' then redis.pcall('HINCRBY', KEYS[3], 'count', 1) end
return 1`

/**
 * The counters of BullMQ's metrics, by how a job has ended. BullMQ does not count itself, because it takes a job that
 * has reported its failure for completed.
 */
const countersByState: Partial<Record<View['state'], string>> = {
  ok: 'completed',
  warning: 'completed',
  failed: 'failed',
}

type RunField = 'plan' | 'guests' | `${'step' | 'intent' | 'noted' | 'upid' | 'stop' | 'log'}:${string}`

/** Once one of these is stored, a job goes on as it was planned. */
export const isProgress = (field: string): boolean => /^(step|intent|upid):/.test(field)

/** Everything that is stored of a job. Values that this installation has not signed are undefined. */
export interface StoredRun {
  record: JobRecord | undefined
  hasEnded: boolean
  /** What the job's card has shown last. */
  progress?: View['progress'] | undefined
  /** A step has stored something. */
  hasBegun: boolean
  /** When Redis may have lost data (ms), if that was after the order. The job may have sent more than is stored. */
  lossAt?: number
  fields: readonly string[]
  read<T>(field: RunField): T | undefined
}

/** KEYS bullLock run; ARGV token field value. Writes only if the token owns the job. Returns for how long it still does. */
const writeScript = `
if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
redis.call('HSET', KEYS[2], ARGV[2], ARGV[3], 'starts', '0')
return redis.call('PTTL', KEYS[1])`

/** KEYS claim; ARGV job seconds ownerToReplace. Returns the owner. Redis 6.2 cannot combine NX and GET in one SET. */
const claimScript = `
local owner = redis.call('GET', KEYS[1])
if owner and owner ~= ARGV[3] then return owner end
redis.call('SET', KEYS[1], ARGV[1], 'EX', ARGV[2])
return ARGV[1]`

function requireTimeLeft(id: string, ms: number): number {
  if (ms <= 0) throw new LostJob(`job ${id} is run by another process`)
  return ms
}

export class Runs {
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
      this.#countRevision(id, await redis.hgetall(this.#runKey(id))),
    )
  }

  #runKey = (id: string) => `${this.prefix}:run:${id}`
  #bullLockKey = (id: string) => `${this.prefix}:jobs:${id}:lock`
  #indexKey = () => `${this.prefix}:runs`
  /** Jobs that wait for their time have an index of their own, so that a thousand of them hide no job that runs. */
  #scheduledKey = () => `${this.prefix}:runs-scheduled`
  #claimKey = (cluster: string, name: string) => `${this.prefix}:claim:${cluster}:${name}`
  #cardJobKey = (card: string) => `${this.prefix}:card-job:${card}`

  /** False if the job exists already; then nothing changes. */
  async create(record: JobRecord): Promise<boolean> {
    const waitSeconds = Math.ceil((readyAtOf(record) - record.createdAt) / 1000)
    const created = await this.redis.eval(
      createScript,
      3,
      this.#runKey(record.id),
      record.dueAtMs === undefined ? this.#indexKey() : this.#scheduledKey(),
      this.#cardJobKey(record.card),
      this.#recordCrypto.wrap('record', record.id, record),
      readyAtOf(record),
      record.id,
      maxStoredJobs,
      keepForSeconds + waitSeconds,
      this.#runKey(''),
    )
    this.#track(record.id, { revision: 0 })
    return created === 1
  }

  /** Counts the signed values that a job only gains: its steps, the request to cancel it, and its end. */
  #countRevision(id: string, fields: Record<string, string>): RecordState | undefined {
    if (!this.#recordCrypto.unwrap('record', id, fields.record)) return undefined
    const signed = Object.entries(fields).filter(
      ([field, raw]) => (isProgress(field) || field === 'cancel') && this.#recordCrypto.unwrap(`run ${field}`, id, raw),
    )
    const mayBeDeleted = this.#unwrapView(id, fields.view).endedAt !== undefined
    return { revision: signed.length + Number(mayBeDeleted), mayBeDeleted }
  }

  /** The job with its newest plan. Undefined if it is absent, or not signed by this installation. */
  async record(id: string): Promise<JobRecord | undefined> {
    const [record, plan] = await this.redis.hmget(this.#runKey(id), 'record', 'plan')
    return this.#readRecord(id, record, plan)
  }

  #readRecord(id: string, record: unknown, plan: unknown): JobRecord | undefined {
    const ordered = this.#recordCrypto.unwrap<JobRecord>('record', id, record)
    return ordered && { ...ordered, ...this.#unwrap<PlannedJob>(id, 'plan', plan) }
  }

  #unwrap<T>(id: string, field: RunField | 'cancel', raw: unknown): T | undefined {
    return this.#recordCrypto.unwrap<{ value: T }>(`run ${field}`, id, raw)?.value
  }

  #unwrapView(id: string, raw: unknown): View {
    return this.#recordCrypto.unwrap<View>('run view', id, raw) ?? { state: 'queued' }
  }

  /** Reads everything that is stored of a job, in one round trip. */
  async open(id: string): Promise<StoredRun> {
    const [fields, lossAt] = await Promise.all([
      this.redis.hgetall(this.#runKey(id)),
      readLossTime(this.redis, this.prefix),
    ])
    const record = this.#readRecord(id, fields.record, fields.plan)
    if (record) this.#track(id, { revision: 0 })

    const view = this.#unwrapView(id, fields.view)
    const stored: StoredRun = {
      record,
      // Only signed steps count: a job that has begun is not planned again.
      hasBegun: Object.entries(fields).some(
        ([field, raw]) => isProgress(field) && this.#recordCrypto.unwrap(`run ${field}`, id, raw),
      ),
      hasEnded: view.endedAt !== undefined,
      progress: view.progress,
      fields: Object.keys(fields),
      read: <T>(field: RunField) => this.#unwrap<T>(id, field, fields[field]),
    }
    if (record && record.askedAt <= lossAt) stored.lossAt = lossAt
    return stored
  }

  /** The newest job of this card. The signed record of the job must name the card too. */
  async ofCard(card: string): Promise<string | undefined> {
    const id = await this.redis.get(this.#cardJobKey(card))
    return id !== null && (await this.record(id))?.card === card ? id : undefined
  }

  /** The jobs that wait for their time, soonest first. */
  async scheduled(): Promise<JobRecord[]> {
    const ids = await this.redis.zrange(this.#scheduledKey(), '0', '-1')
    const records = await Promise.all(ids.map((id) => this.record(id)))
    return records.filter((record) => record !== undefined)
  }

  /** Lists a job that is due or cancelled with the others, as the newest. */
  async unschedule({ id, dueAtMs }: JobRecord, nowMs: number): Promise<void> {
    if (dueAtMs !== undefined)
      await this.redis.eval(unscheduleScript, 2, this.#scheduledKey(), this.#indexKey(), id, nowMs)
  }

  /** Newest first, without the jobs that wait for their time. */
  async ids(limit: number = maxStoredJobs): Promise<string[]> {
    return this.redis.zrevrange(this.#indexKey(), 0, limit - 1)
  }

  /** A job without its steps, in one round trip. */
  async summary(id: string): Promise<JobSummary> {
    const fields = ['record', 'plan', 'view', 'cancel', 'guests']
    const [record, plan, storedView, cancel, guests] = await this.redis.hmget(this.#runKey(id), ...fields)
    const view = this.#unwrapView(id, storedView)
    // A job that has crashed before its first step is planned again, and may wait for all of its locks once more.
    const isAtWork = view.state !== 'waiting-for-lock'
    return {
      record: this.#readRecord(id, record, plan),
      view,
      cancelledBy: this.#unwrap<Identity>(id, 'cancel', cancel),
      guestProgress: isAtWork ? this.#unwrap<GuestProgress>(id, 'guests', guests) : undefined,
    }
  }

  async view(id: string): Promise<View> {
    return this.#unwrapView(id, await this.redis.hget(this.#runKey(id), 'view'))
  }

  /**
   * Does nothing once the job has ended.
   * @param token of the process that runs the job
   * @throws LostJob when another process owns it by now
   */
  async setView(id: string, view: View, token = ''): Promise<void> {
    const sealed = this.#recordCrypto.wrap('run view', id, view)
    const hasEnded = view.endedAt === undefined ? 0 : 1
    const keys = [this.#runKey(id), this.#bullLockKey(id)]
    const counter = countersByState[view.state]
    if (counter) keys.push(`${this.prefix}:jobs:metrics:${counter}`)

    const done = await this.redis.eval(viewScript, keys.length, ...keys, sealed, hasEnded, token)
    if (done === 0) throw new LostJob(`job ${id} is run by another process`)
  }

  /** Counts one more start without progress. Returns their number, and who wants to cancel the job. */
  async countStart(id: string): Promise<{ starts: number; cancelledBy: Identity | undefined }> {
    const script = `return {redis.call('HINCRBY', KEYS[1], 'starts', 1), redis.call('HGET', KEYS[1], 'cancel') or ''}`
    const [starts, cancel] = (await this.redis.eval(script, 1, this.#runKey(id))) as [number, string]
    return { starts, cancelledBy: this.#unwrap<Identity>(id, 'cancel', cancel) }
  }

  /** Progress was made: starts are counted from 0 again. */
  async resetStarts(id: string): Promise<void> {
    await this.redis.hset(this.#runKey(id), 'starts', '0')
  }

  /** True once a step has stored something. */
  async hasBegun(id: string): Promise<boolean> {
    return (await this.redis.hkeys(this.#runKey(id))).some(isProgress)
  }

  /** One stored value. Undefined if it is absent, or not signed by this installation. */
  async read<T>(id: string, field: RunField | 'cancel'): Promise<T | undefined> {
    return this.#unwrap<T>(id, field, await this.redis.hget(this.#runKey(id), field))
  }

  /**
   * Stores a result, if this process still owns the job. Returns for how many milliseconds it does.
   * @throws LostJob when another process owns it by now
   */
  async write(id: string, token: string, field: RunField, value: unknown): Promise<number> {
    const sealed = this.#recordCrypto.wrap(`run ${field}`, id, { value })
    const keys = [this.#bullLockKey(id), this.#runKey(id)]
    const remainingMs = await this.redis.eval(writeScript, keys.length, ...keys, token, field, sealed)
    return requireTimeLeft(id, Number(remainingMs))
  }

  /**
   * Returns for how many milliseconds this process owns the job.
   * @throws LostJob when another process owns it by now
   */
  async requireOwner(id: string, token: string): Promise<number> {
    const script = `return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('PTTL', KEYS[1]) or 0`
    return requireTimeLeft(id, Number(await this.redis.eval(script, 1, this.#bullLockKey(id), token)))
  }

  /** The results of all steps, by the name of the step. */
  async results(id: string): Promise<StoredSteps> {
    const fields = (await this.redis.hkeys(this.#runKey(id))).filter((field) => field.startsWith('step:'))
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

  /** The Proxmox tasks that this job has caused, each with its step. */
  async tasks(id: string): Promise<{ step: string; upid: string }[]> {
    const fields = (await this.redis.hkeys(this.#runKey(id))).filter((field) => field.startsWith('upid:'))
    const tasks = fields.map(async (field) => {
      const upid = await this.read<string>(id, field as `upid:${string}`)
      return upid === undefined ? [] : [{ step: field.slice('upid:'.length), upid }]
    })
    return (await Promise.all(tasks)).flat()
  }

  /** Stores the signed request to cancel, and notifies the process that runs the job. */
  async askToCancel(id: string, by: Identity): Promise<void> {
    await this.redis.hset(this.#runKey(id), 'cancel', this.#recordCrypto.wrap('run cancel', id, { value: by }))
    await this.redis.publish(`${this.prefix}:cancel`, id)
  }

  /** Reserves a name, such as `vmid:105`, for one job. False if another job has it. */
  async claim(cluster: string, name: string, id: string, forSeconds = claimForSeconds): Promise<boolean> {
    const key = this.#claimKey(cluster, name)
    const owner = String(await this.redis.eval(claimScript, 1, key, id, forSeconds, ''))
    if (owner === id) return true
    // Once its job has ended, Proxmox alone knows whether a VMID is in use.
    if (!name.startsWith('vmid:') || !(await this.#hasOrderEnded(owner))) return false
    return (await this.redis.eval(claimScript, 1, key, id, forSeconds, owner)) === id
  }

  /** The job that has claimed a name or a task. */
  async ownerOf(cluster: string, name: string): Promise<string | undefined> {
    return (await this.redis.get(this.#claimKey(cluster, name))) ?? undefined
  }

  /** True if the job and all of its retries have ended. */
  async #hasOrderEnded(firstJob: string): Promise<boolean> {
    const record = await this.record(firstJob)
    if (!record) return false
    const newest = (await this.ofCard(record.card)) ?? firstJob
    return (await this.view(newest)).endedAt !== undefined
  }

  /** Reserves a Proxmox task for the job that has caused it, so that a retry does not take it for its own. */
  async claimTask(cluster: string, upid: string, id: string): Promise<boolean> {
    return this.claim(cluster, upid, id, keepForSeconds)
  }
}
