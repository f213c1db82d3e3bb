/**
 * Puts jobs into the queue, and does what people ask of them: list, show, cancel and retry. `JobRunner` runs them.
 *
 * The BullMQ entry holds only the job's id and worker name. The job itself is a signed record in `Runs`. Its id is
 * derived from the order (what a person asked for), so a chat event that is delivered twice queues one job.
 *
 * A retry is a new job, with an id such as `ID-r1`, that takes over the card (the chat message) of the failed one. It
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
  /** Jobs that have ended on this host. One that is cancelled in the queue ends here, without a worker. */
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
    this.#track = options.runs.monitor.register('queue-entry', (id) => this.#readQueueEntry(id))
    this.queue = openQueue(jobsQueue, options, {
      attempts: maxJobAttempts,
      backoff: { type: 'unavailable' },
      removeOnComplete: queueRetention,
      removeOnFail: queueRetention,
    })
  }

  enqueue: Enqueue = async (job) => {
    const { runs } = this.#options
    const record: JobRecord = {
      requesterName: this.#options.nameOf(job.requester),
      ...job,
      createdAt: this.#options.now(),
    }
    const added = await runs.create(record)

    const stored = (await runs.record(job.id)) ?? record
    const view = await runs.view(job.id)
    // A job that was stored before is queued too, because a crash may have come between storing and queueing it.
    if (view.endedAt === undefined) await this.#addToQueue(stored)
    return { added, position: await this.queue.getWaitingCount() }
  }

  async #addToQueue(record: JobRecord): Promise<void> {
    const { locks, now } = this.#options
    const { id, worker } = record

    if (isBeforeDue(record, now())) {
      // It takes its place in the lines for its locks only when it is due.
      await this.queue.add(worker, {}, { jobId: id, delay: Math.max(0, readyAtOf(record) - now()) })
    } else {
      for (const lock of this.lockNames(record)) await locks.joinLine(lock, id, lockRankOf(record))
      await this.queue.add(worker, {}, { jobId: id, lifo: isUrgent(record) })
    }
    this.#track(id, { revision: 0 })
  }

  /** Undefined if no worker will get the job, although it has neither ended nor been cancelled. */
  async #readQueueEntry(id: string): Promise<RecordState | undefined> {
    const { runs } = this.#options
    const isQueued = !['completed', 'failed', 'unknown'].includes(await this.queue.getJobState(id))
    if (isQueued) return { revision: 0 }

    const hasEnded = (await runs.view(id)).endedAt !== undefined
    const mayBeDeleted = hasEnded || (await runs.read(id, 'cancel')) !== undefined
    return mayBeDeleted ? { revision: 0, mayBeDeleted } : undefined
  }

  /** The locks that a job needs, in alphabetical order. */
  lockNames(record: JobRecord): string[] {
    const names = listJobLocks(record, this.#options.catalogue)
    return names.map((name) => `${record.cluster}:${name}`).sort()
  }

  /** Gives back the locks of a job, or leaves the line for them, and starts the jobs that are next. */
  async releaseLocks(record: JobRecord): Promise<void> {
    for (const lock of this.lockNames(record)) {
      await this.#options.locks.release(lock, record.id)
      await this.wakeNext(await this.#options.locks.firstInLine(lock))
    }
  }

  async list(filter: JobFilter): Promise<JobView[]> {
    if (filter.scheduled) return this.#listScheduled(filter)

    const views: JobView[] = []
    const { runs } = this.#options
    for (const id of await (filter.live ? this.#listLiveIds() : runs.ids(filter.limit * scannedPerListedJob))) {
      const view = await this.get(id)
      if (!view || (filter.cluster !== undefined && view.cluster !== filter.cluster)) continue
      if (filter.live && view.endedAt !== undefined) continue

      views.push(view)
      if (views.length >= filter.limit) break
    }
    return views
  }

  async #listLiveIds(): Promise<string[]> {
    const { runs } = this.#options
    const queued = new Set(await runs.queue.queuedIds())
    return (await runs.ids()).filter((id) => queued.has(id))
  }

  /** No worker has taken these jobs, so their records say everything. */
  async #listScheduled({ cluster, limit }: JobFilter): Promise<JobView[]> {
    const records = await this.#options.runs.scheduled()
    return records
      .filter((record) => cluster === undefined || record.cluster === cluster)
      .slice(0, limit)
      .map((record) => this.#describe(record, { state: 'queued' }))
  }

  async get(id: string): Promise<JobView | undefined> {
    const { runs } = this.#options
    const record = await runs.record(id)
    if (!record) return undefined

    const job = this.#describe(record, await runs.view(id))
    const needsLocks = job.endedAt === undefined && !job.isScheduled
    if (needsLocks) job.locks = await Promise.all(this.lockNames(record).map((name) => this.#describeLock(name)))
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

  /** Locks are not signed, so their owner is named only if it is a job of this installation. */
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

  /** The cluster cannot read the task of a host that is not its member, so the job has saved that log. */
  async #readTaskLog({ id, cluster }: JobRecord, upid: string, maxLines: number): Promise<string[]> {
    try {
      return await this.#options.taskLog(cluster, upid, maxLines)
    } catch (error) {
      const saved = await this.#options.runs.read<string[]>(id, `log:${upid}`)
      if (saved === undefined) throw error
      return saved
    }
  }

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

    // Its worker ends it, and knows which tasks to stop and what is left on the cluster.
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
    // An entry `cancelled` in the audit trail ends a job for good. One that still has to restore something must go on.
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
    const strings = this.#options.strings[record.language]
    await this.releaseLocks(record)
    await this.#options.runs.unschedule(record, this.#options.now())
    await this.#options.runs.setView(record.id, { state: 'cancelled', endedAt: this.#options.now() })
    await this.#options.ended?.add(record.id, 'cancelled')

    const isCertain = isJournalComplete(await this.#options.runs.open(record.id))
    const left = isCertain ? strings.common.takenFromQueue : `${strings.common.journalLost}.`
    const message: Message = {
      title: interpolate(strings.common.droppedTitle, { title: record.title }),
      state: 'warning',
      text: `${interpolate(strings.common.stopped, { who: this.#options.nameOf(by) })} ${left}`,
      fields: record.shows,
    }
    await this.#show(record, CardStage.final, message)

    // Its requester relies on a scheduled job without looking at its card.
    const isSurprise = record.dueAtMs !== undefined && by !== record.requester
    if (isSurprise) await notifyOfResult(record, message, this.#options.outbox)
  }

  /** Starts a delayed job now, for example because the lock that it waits for is free. */
  async wakeNext(id: string | undefined): Promise<void> {
    if (id === undefined) return
    const job = await this.queue.getJob(id)
    if (job && (await job.isDelayed())) await job.promote().catch(() => {})
  }

  async retry(id: string, by: Identity, once?: string): Promise<{ id: string } | undefined> {
    const { runs, strings, now } = this.#options
    const record = await this.#findNewestRun(id)
    if (!record) return undefined

    const { state } = await runs.view(record.id)
    if (state !== 'failed' && state !== 'cancelled') return undefined
    // A retry of a cancelled scheduled job is ambiguous: the person may mean now, or its original time.
    const wasCalledOff = record.dueAtMs !== undefined && state === 'cancelled'
    if (wasCalledOff || this.#needsNewDecision(record)) throw new UserError('decide-again', { line: record.line })

    const next = this.#createNextRun(record, by)
    const { cluster, path, target, card, line } = record
    const isRepeatedRequest = once !== undefined && !(await runs.claim(cluster, `retry:${once}`, next.id))
    if (isRepeatedRequest) return { id: record.id }

    await this.#options.audit({ kind: 'retried', who: by, target, cluster, card, path, line, job: next.id })
    await this.#show(next, CardStage.queued, describeQueuedJob(next, strings[record.language], now()))
    await this.enqueue(next)
    return { id: next.id }
  }

  /** A job and its retries share one card, which belongs to the newest of them. */
  async #findNewestRun(id: string): Promise<JobRecord | undefined> {
    const { runs } = this.#options
    const record = await runs.record(id)
    if (!record) return undefined

    const newestId = await runs.ofCard(record.card)
    return newestId === undefined ? record : runs.record(newestId)
  }

  /** A confirmation or an approval is valid for one run, as the cluster may have changed since. */
  #needsNewDecision(record: JobRecord): boolean {
    const command = this.#options.catalogue.get(record.path)?.command
    if (!command || approvalClasses(command).length > 0) return true
    return Boolean(record.isConfirmed || record.approvedBy.length > 0 || record.isCumulative)
  }

  #createNextRun(record: JobRecord, by: Identity): JobRecord {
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

  async #show(record: JobRecord, order: number, message: Message): Promise<void> {
    await this.#options.outbox.put(jobCard(record, order, message))
  }

  async close(): Promise<void> {
    await this.queue.close()
  }
}
