/**
 * Puts jobs into the queue, and does what people ask of them: list, show, cancel and retry. `JobRunner` runs them.
 *
 * The BullMQ entry holds only the job's id and worker name. The job itself is a signed record in `Runs`. Its id is
 * derived from the order, so a chat event that is delivered twice queues one job.
 *
 * A retry is a new job, with an id such as `ID-r1`, that takes over the card of the failed one. It
 * is refused if the first run needed a confirmation or an approval.
 */
import type { WriteAudit } from '../../core/audit.ts'
import { CardStage, type Outbox } from '../../core/cards/outbox.ts'
import { approvalClasses } from '../../core/command.ts'
import { UserError } from '../../core/errors.ts'
import { interpolate } from '../../core/language.ts'
import type { Message } from '../../core/message.ts'
import type { Enqueue } from '../../core/order.ts'
import type { Strings } from '../../core/ports.ts'
import { redact } from '../../core/redact.ts'
import type { Identity } from '../../core/roles.ts'
import type { CancelCourse, JobFilter, Jobs } from '../../core/services.ts'
import { type JobView, mustRestore } from '../../core/worker.ts'
import { notifyOfResult } from '../../orders/notify.ts'
import { describeQueuedJob, isBeforeDue, withoutDueField } from '../../orders/schedule.ts'
import type { Catalogue } from '../../syntax/catalogue.ts'
import { openQueue, type Queue } from '../store/queues.ts'
import type { RecordState, TrackRecord } from '../store/record-monitor.ts'
import type { Redis } from '../store/redis.ts'
import { predictCourse } from './cancellation.ts'
import type { EndedJobs } from './ended-jobs.ts'
import { maxJobAttempts } from './job-state.ts'
import { isJournalComplete } from './journal.ts'
import { isGuestLock } from './locking/run-locks.ts'
import { type Locks, listJobLocks } from './locks.ts'
import { firstJobOf, isUrgent, type JobRecord, jobCard, lockRankOf, type Runs, readyAtOf, type View } from './runs.ts'

export const jobsQueue = 'jobs'

/** How long BullMQ keeps the entry of a job that has ended (in seconds), and how many of them. */
const queueRetention = { age: 24 * 3600, count: 5000 }
/** A list filters the newest jobs, so it reads more of them than it shows. */
const scannedPerListedJob = 4

interface Options {
  redis: Redis
  prefix: string
  runs: Runs
  locks: Locks
  outbox: Outbox
  /** This host's file of ended jobs. It keeps a cancelled job from running if somebody puts it back into Redis. */
  ended?: EndedJobs
  audit: WriteAudit
  catalogue: Catalogue
  strings: { en: Strings; es: Strings }
  nameOf(identity: Identity): string
  now: () => number
  /** The lines of a task's log; asked only when a person wants to see them. */
  taskLog: (cluster: string, upid: string, limit: number) => Promise<string[]>
}

export class JobService implements Jobs {
  readonly queue: Queue
  readonly #options: Options
  readonly #track: TrackRecord

  constructor(options: Options) {
    this.#options = options
    // The monitor reports a job whose entry vanishes from the queue, since no worker process would ever run it.
    this.#track = options.runs.monitor.register('queue-entry', (id) => this.#readQueueEntry(id))
    this.queue = openQueue(jobsQueue, options, {
      attempts: maxJobAttempts,
      // A type that BullMQ does not know makes it ask the `backoffStrategy` of job-runner.ts.
      backoff: { type: 'unavailable' },
      removeOnComplete: queueRetention,
      removeOnFail: queueRetention,
    })
  }

  /** Stores the job, then queues it. Both writes are idempotent, so the caller repeats this after a crash. */
  enqueue: Enqueue = async (job) => {
    const { nameOf, now, outbox, runs } = this.#options
    const record: JobRecord = { requesterName: nameOf(job.requester), ...job, createdAt: now() }
    const added = await runs.create(record)

    const stored = (await runs.record(job.id)) ?? record
    const view = await runs.view(job.id)
    // A job that was stored before is queued too, because a crash may have come between storing and queueing it.
    if (view.endedAt === undefined) {
      // The button is hidden first, so that a job which fails at once can restore it.
      if (stored.pressed) await outbox.hideButton?.(stored.pressed)
      await this.#addToQueue(stored)
    }
    return { added, position: await this.queue.getWaitingCount() }
  }

  async #addToQueue(record: JobRecord): Promise<void> {
    const { locks, now } = this.#options
    const { id, worker } = record

    if (isBeforeDue(record, now())) {
      // A job for tonight joins no line for a lock yet, where it would block other jobs on its guest.
      await this.queue.add(worker, {}, { jobId: id, delay: Math.max(0, readyAtOf(record) - now()) })
    } else {
      // Joining the lines first keeps `vm stop` ahead of a later `vm start`, whichever a worker process takes first.
      for (const lock of this.lockNames(record)) await locks.joinLine(lock, id, lockRankOf(record))
      // A job of the UPS rule is urgent and goes to the front, because battery time is short.
      await this.queue.add(worker, {}, { jobId: id, lifo: isUrgent(record) })
    }
    this.#track(id, { revision: 0 })
  }

  /** For the monitor. Undefined means lost: the job has left the queue, but has neither ended nor been cancelled. */
  async #readQueueEntry(id: string): Promise<RecordState | undefined> {
    const { runs } = this.#options
    if (await this.isQueued(id)) return { revision: 0 }

    const hasEnded = (await runs.view(id)).endedAt !== undefined
    const mayBeDeleted = hasEnded || (await runs.read(id, 'cancel')) !== undefined
    return mayBeDeleted ? { revision: 0, mayBeDeleted } : undefined
  }

  /** Whether a worker process has the job, or will get it. */
  async isQueued(id: string): Promise<boolean> {
    return !['completed', 'failed', 'unknown'].includes(await this.queue.getJobState(id))
  }

  /** The locks that a job needs. All jobs take them in alphabetical order, so that no two can deadlock. */
  lockNames(record: JobRecord): string[] {
    const names = listJobLocks(record, this.#options.catalogue)
    return names.map((name) => `${record.cluster}:${name}`).sort()
  }

  /** Gives back the locks of a job, or leaves the line for them, and starts the jobs that are next. */
  async releaseLocks(record: JobRecord): Promise<void> {
    for (const lock of this.lockNames(record)) await this.releaseLock(lock, record.id)
  }

  async releaseLock(lock: string, id: string): Promise<void> {
    await this.#options.locks.release(lock, id)
    const nextId = await this.#options.locks.firstInLine(lock)
    if (nextId !== undefined) await this.wakeNext(nextId)
  }

  /** Starts a delayed job now. If its delay ends in the same moment, `promote` fails harmlessly. */
  async wakeNext(id: string): Promise<void> {
    const job = await this.queue.getJob(id)
    if (job && (await job.isDelayed())) await job.promote().catch(() => {})
  }

  async list({ cluster, limit, live, scheduled }: JobFilter): Promise<JobView[]> {
    const { runs } = this.#options
    const isInCluster = (job: { cluster: string }): boolean => cluster === undefined || job.cluster === cluster
    if (scheduled) {
      // No worker process has taken these jobs, so their records say everything.
      const records = (await runs.scheduled()).filter(isInCluster).slice(0, limit)
      return records.map((record) => this.#describe(record, { state: 'queued' }))
    }

    const ids = live ? await this.#listLiveIds() : await runs.ids(limit * scannedPerListedJob)
    const views: JobView[] = []
    for (const id of ids) {
      const view = await this.get(id)
      if (!view || !isInCluster(view)) continue
      // A job that has just ended can still be in the queue.
      if (live && view.endedAt !== undefined) continue

      views.push(view)
      if (views.length >= limit) break
    }
    return views
  }

  /** The queue's ids have no order, so the index of all jobs puts the newest first. */
  async #listLiveIds(): Promise<string[]> {
    const { runs } = this.#options
    const queued = new Set(await runs.queue.queuedIds())
    return (await runs.ids()).filter((id) => queued.has(id))
  }

  async get(id: string): Promise<JobView | undefined> {
    const { runs } = this.#options
    const { record, view, guestProgress } = await runs.summary(id)
    if (!record) return undefined

    const job = this.#describe(record, view)
    const needsLocks = job.endedAt === undefined && !job.isScheduled
    if (needsLocks) {
      const currentGuests = guestProgress?.current.map((name) => `${record.cluster}:${name}`)
      const isReleased = (name: string): boolean => isGuestLock(name) && currentGuests?.includes(name) === false
      const names = this.lockNames(record).filter((name) => !isReleased(name))
      job.locks = await Promise.all(names.map((name) => this.#describeLock(name)))
    }
    job.upids = await runs.upids(id)
    return job
  }

  #describe(record: JobRecord, view: View): JobView {
    const { id, worker, title, cluster, node, requester, within, createdAt, dueAtMs } = record
    const job: JobView = { id, worker, title, cluster, node, requester, createdAt, ...view, upids: [], locks: [] }
    if (within !== undefined) job.within = within
    if (dueAtMs !== undefined) job.dueAtMs = dueAtMs
    if (view.state === 'queued' && isBeforeDue(record, this.#options.now())) job.isScheduled = true
    return job
  }

  /** Anyone with access to Redis could put any text into a lock, so its owner is shown only if it is a signed job. */
  async #describeLock(name: string): Promise<{ name: string; owner?: string }> {
    const owner = await this.#options.locks.holderOf(name)
    if (owner === undefined || !(await this.#options.runs.record(owner))) return { name }
    return { name, owner }
  }

  async ofCard(card: string): Promise<JobView | undefined> {
    const id = await this.#options.runs.ofCard(card)
    return id === undefined ? undefined : this.get(id)
  }

  async log(id: string, limit: number): Promise<string[]> {
    const record = await this.#options.runs.record(id)
    if (!record) return []
    const upids = await this.#options.runs.upids(id)
    const logs = await Promise.all(upids.map((upid) => this.#readTaskLog(record, upid, limit)))
    return logs.flat().slice(-limit).map(redact)
  }

  /** Falls back on the job's own copy, since the cluster cannot read the log of a host that has failed to join it. */
  async #readTaskLog({ id, cluster }: JobRecord, upid: string, maxLines: number): Promise<string[]> {
    try {
      return await this.#options.taskLog(cluster, upid, maxLines)
    } catch (error) {
      const saved = await this.#options.runs.read<string[]>(id, `log:${upid}`)
      if (saved === undefined) throw error
      return saved
    }
  }

  /** Ends a job that has not begun. Any other job is only asked to end, and the result says how it will do that. */
  async cancel(id: string, by: Identity): Promise<'left-queue' | 'ended' | CancelCourse> {
    const { runs, catalogue } = this.#options
    const record = await runs.record(id)
    const view = await runs.view(id)
    if (!record || view.endedAt !== undefined) return 'ended'

    const worker = catalogue.worker(record.worker)
    const course = worker ? predictCourse({ worker, payload: record.payload }, await runs.open(id)) : 'stopping'
    await this.#recordCancellation(record, by)

    const hasLeftQueue = !(await runs.hasBegun(id)) && (await this.#removeFromQueue(id))
    if (hasLeftQueue) {
      await this.#endWithoutRun(record, by)
      return 'left-queue'
    }

    // Only a worker process can stop the job's tasks and list its leftovers, so a delayed job is woken for that.
    await this.wakeNext(id)
    return course
  }

  async #recordCancellation(record: JobRecord, by: Identity): Promise<void> {
    const { runs, audit, catalogue } = this.#options
    const { id, cluster, path, target, card, payload } = record
    const about = { who: by, target, cluster, card, path, job: id }

    const worker = catalogue.worker(record.worker)
    if (worker === undefined || !mustRestore({ worker, payload })) {
      await audit({ kind: 'cancelled', ...about })
      await runs.askToCancel(id, by)
      return
    }

    // The request is stored before `hasBegun` is read, so that a job that starts in this moment finds it.
    await runs.askToCancel(id, by)
    // `cancelled` in the audit trail allows only stopping and tidying up, but a drill must still switch its node back on.
    if (await runs.hasBegun(id)) await audit({ kind: 'asked', line: `job cancel ${id}`, ...about })
    else await audit({ kind: 'cancelled', ...about })
  }

  /** Returns whether the job was removed. BullMQ refuses that while a worker process has it. */
  async #removeFromQueue(id: string): Promise<boolean> {
    const job = await this.queue.getJob(id)
    if (!job) return false
    return job.remove().then(
      () => true,
      () => false,
    )
  }

  async #endWithoutRun(record: JobRecord, by: Identity): Promise<void> {
    const { ended, nameOf, now, outbox, runs, strings } = this.#options
    const { common } = strings[record.language]
    await this.releaseLocks(record)
    await runs.unschedule(record, now())
    await runs.setView(record.id, { state: 'cancelled', endedAt: now() })
    await ended?.add(record.id, 'cancelled')

    // If Redis has lost data, the job may have run after all, so the card must not claim that nothing was done.
    const isCertain = isJournalComplete(await runs.open(record.id))
    const left = isCertain ? common.takenFromQueue : `${common.journalLost}.`
    const message: Message = {
      title: interpolate(common.droppedTitle, { title: record.title }),
      state: 'warning',
      text: `${interpolate(common.stopped, { who: nameOf(by) })} ${left}`,
      fields: record.shows,
    }
    await outbox.put(jobCard(record, CardStage.final, message))
    if (record.pressed) await outbox.restoreButton?.(record.pressed)

    // Its requester relies on a scheduled job without looking at its card.
    const isSurprise = record.dueAtMs !== undefined && by !== record.requester
    if (isSurprise) await notifyOfResult(record, message, outbox)
  }

  /** @param eventId of the click or line, so that a redelivered event starts no second retry once the first has failed too */
  async retry(id: string, by: Identity, eventId?: string): Promise<{ id: string } | undefined> {
    const { audit, outbox, runs, strings, now } = this.#options
    const record = await this.#findNewestRetry(id)
    if (!record) return undefined

    const { state } = await runs.view(record.id)
    // Callers refuse with `not-ended`. A job that ended with a warning is not retried either.
    if (state !== 'failed' && state !== 'cancelled') return undefined
    // A retry of a cancelled scheduled job is ambiguous: the person may mean now, or its original time.
    const wasCalledOff = record.dueAtMs !== undefined && state === 'cancelled'
    if (wasCalledOff || this.#needsNewDecision(record)) throw new UserError('decide-again', { line: record.line })

    const next = this.#createRetry(record, by)
    const { cluster, path, target, card, line } = record
    const isRepeatedRequest = eventId !== undefined && !(await runs.claim(cluster, `retry:${eventId}`, next.id))
    if (isRepeatedRequest) return { id: record.id }

    await audit({ kind: 'retried', who: by, target, cluster, card, path, line, job: next.id })
    await outbox.put(jobCard(next, CardStage.queued, describeQueuedJob(next, strings[record.language], now())))
    await this.enqueue(next)
    return { id: next.id }
  }

  /** A job and its retries share one card, which belongs to the newest of them. */
  async #findNewestRetry(id: string): Promise<JobRecord | undefined> {
    const { runs } = this.#options
    const record = await runs.record(id)
    if (!record) return undefined

    const newestId = await runs.ofCard(record.card)
    return newestId === undefined ? record : runs.record(newestId)
  }

  /** A confirmation or an approval is valid for one run. A cumulative change, such as growing a disk, could apply twice. */
  #needsNewDecision(record: JobRecord): boolean {
    const command = this.#options.catalogue.get(record.path)?.command
    if (!command || approvalClasses(command).length > 0) return true
    return Boolean(record.isConfirmed || record.approvedBy.length > 0 || record.isCumulative)
  }

  #createRetry(record: JobRecord, by: Identity): JobRecord {
    const { decision, retriedBy } = this.#options.strings[record.language].common
    const requesterName = this.#options.nameOf(by)
    const fields = withoutDueField(record).filter(({ name }) => name !== decision)
    fields.push({ name: decision, value: interpolate(retriedBy, { who: requesterName }) })

    // Two clicks at the same time make the same id, and so one job.
    const run = (record.run ?? 0) + 1
    const id = `${firstJobOf(record.id)}-r${run}`
    const { dueAtMs: _dueAtMs, ...withoutTime } = record
    return { ...withoutTime, shows: fields, id, run, requester: by, requesterName, createdAt: this.#options.now() }
  }

  async close(): Promise<void> {
    await this.queue.close()
  }
}
