/**
 * Queues jobs and implements the operations that users can perform on them: list, show, cancel and retry. The jobs are
 * executed by `JobRunner`.
 *
 * A BullMQ entry only holds the job's ID and worker name. The job itself is a signed record in the `JobStore`. Its ID
 * is derived from the order (the user's request), so a chat event that is delivered twice only queues one job.
 *
 * A retry is a new job with an ID such as `ID-r1`, which takes over the failed job's card. A job can't be retried if it
 * needed a confirmation or an approval.
 */
import type { WriteAudit } from '../../core/audit.ts'
import { CardStage, type Outbox } from '../../core/cards/outbox.ts'
import { approvalClasses } from '../../core/command.ts'
import { UserError } from '../../core/errors.ts'
import { interpolate } from '../../core/language.ts'
import type { Message } from '../../core/message.ts'
import { type Enqueue, listHiddenButtons, retryNumberOf } from '../../core/order.ts'
import type { Strings } from '../../core/ports.ts'
import { redact } from '../../core/redact.ts'
import type { Identity } from '../../core/roles.ts'
import type { CancelCourse, JobFilter, Jobs } from '../../core/services.ts'
import { type JobView, mustUndo } from '../../core/worker.ts'
import { notifyOfResult } from '../../orders/notify.ts'
import { describeQueuedJob, isBeforeDue, withoutDueField } from '../../orders/schedule.ts'
import type { Catalogue } from '../../syntax/catalogue.ts'
import { openQueue, type Queue } from '../store/queues.ts'
import type { RecordState, TrackRecord } from '../store/record-monitor.ts'
import type { Redis } from '../store/redis.ts'
import { predictCourse } from './cancellation.ts'
import type { EndedJobs } from './ended-jobs.ts'
import { maxJobAttempts } from './job-state.ts'
import {
  firstJobOf,
  isUrgent,
  type JobRecord,
  type JobStatus,
  type JobStore,
  jobCard,
  lockRankOf,
  readyAtOf,
} from './job-store.ts'
import { isJournalComplete } from './journal.ts'
import { isGuestLock } from './locking/run-locks.ts'
import { type Locks, listJobLocks } from './locks.ts'

export const jobsQueue = 'jobs'

/** How long (in seconds) BullMQ keeps the entries of finished jobs, and how many it keeps. */
const queueRetention = { age: 24 * 3600, count: 5000 }

/** BullMQ's states of a job that is neither running nor waiting to run. `unknown` means that it has no entry. */
const unqueuedStates = ['completed', 'failed', 'unknown']

/** What the record monitor is told about a queue entry that exists. An entry never changes, so it has one revision. */
const presentEntry: RecordState = { revision: 0 }

interface Options {
  redis: Redis
  prefix: string
  jobStore: JobStore
  locks: Locks
  outbox: Outbox
  /** This host's file of finished jobs. It stops a cancelled job from running if someone puts it back into Redis. */
  ended?: EndedJobs
  audit: WriteAudit
  catalogue: Catalogue
  strings: { en: Strings; es: Strings }
  nameOf(identity: Identity): string
  now: () => number
  /** Fetches the log lines of a Proxmox task. Only called when a user asks to see them. */
  taskLog: (cluster: string, upid: string, limit: number) => Promise<string[]>
}

export class JobService implements Jobs {
  readonly queue: Queue
  readonly #options: Options
  readonly #watchQueueEntry: TrackRecord

  constructor(options: Options) {
    this.#options = options
    // Register with the Redis record monitor, which reports a job whose queue entry has disappeared. No worker process
    // would ever run such a job.
    this.#watchQueueEntry = options.jobStore.monitor.register('queue-entry', (id) => this.#readQueueEntry(id))
    this.queue = openQueue(jobsQueue, options, {
      attempts: maxJobAttempts,
      // BullMQ doesn't know this backoff type, so it calls the custom `backoffStrategy` in job-runner.ts.
      backoff: { type: 'unavailable' },
      removeOnComplete: queueRetention,
      removeOnFail: queueRetention,
    })
  }

  /**
   * Stores the job and then queues it. Both writes are idempotent, so the caller can safely repeat this after a crash.
   */
  enqueue: Enqueue = async (job) => {
    const { nameOf, now, outbox, jobStore } = this.#options
    const record: JobRecord = { requesterName: nameOf(job.requester), ...job, createdAt: now() }
    const added = await jobStore.create(record)

    const stored = (await jobStore.record(job.id)) ?? record
    const status = await jobStore.status(job.id)
    // Queue the job even if it was already stored, because we may have crashed between storing and queueing it.
    if (status.endedAt === undefined) {
      // Hide the button that started the job before queueing, so that a job that fails immediately can restore it.
      for (const button of listHiddenButtons(stored)) await outbox.hideButton?.(button)
      await this.#addToQueue(stored)
    }
    return { added, position: await this.queue.getWaitingCount() }
  }

  async #addToQueue(record: JobRecord): Promise<void> {
    const { locks, now } = this.#options
    const { id, worker } = record

    if (isBeforeDue(record, now())) {
      // A scheduled job doesn't queue up for its locks yet, because it would block other jobs on the same guest.
      const delayMs = Math.max(0, readyAtOf(record) - now())
      await this.queue.add(worker, {}, { jobId: id, delay: delayMs })
    } else {
      // Queue up for the locks first. This keeps `vm stop` ahead of a later `vm start`, no matter which of them a
      // worker process picks up first.
      for (const lock of this.lockNames(record)) await locks.joinLine(lock, id, lockRankOf(record))
      // Urgent jobs (those that the UPS automation starts) go to the front of the queue, because battery time is short.
      await this.queue.add(worker, {}, { jobId: id, lifo: isUrgent(record) })
    }
    this.#watchQueueEntry(id, presentEntry)
  }

  /**
   * Reports the state of a job's queue entry to the monitor. Returns `undefined` if the entry was lost, which means
   * that the job is no longer queued although it hasn't finished or been cancelled.
   */
  async #readQueueEntry(id: string): Promise<RecordState | undefined> {
    const { jobStore } = this.#options
    if (await this.isQueued(id)) return presentEntry

    const status = await jobStore.status(id)
    const isOver = status.endedAt !== undefined || (await jobStore.read(id, 'cancel')) !== undefined
    return isOver ? { ...presentEntry, mayBeDeleted: true } : undefined
  }

  /** Returns whether the job is still in BullMQ's queue, either running or waiting to run. */
  async isQueued(id: string): Promise<boolean> {
    const state = await this.queue.getJobState(id)
    return !unqueuedStates.includes(state)
  }

  /** Returns the names of a job's locks, sorted so that all jobs acquire them in the same order and can't deadlock. */
  lockNames(record: JobRecord): string[] {
    const names = listJobLocks(record, this.#options.catalogue)
    return names.map((name) => `${record.cluster}:${name}`).sort()
  }

  /** Releases a job's locks, or stops waiting for them, and wakes the jobs that are next in line. */
  async releaseLocks(record: JobRecord): Promise<void> {
    for (const lock of this.lockNames(record)) await this.releaseLock(lock, record.id)
  }

  async releaseLock(lock: string, id: string): Promise<void> {
    await this.#options.locks.release(lock, id)
    const nextId = await this.#options.locks.firstInLine(lock)
    if (nextId !== undefined) await this.wakeNext(nextId)
  }

  /**
   * Starts a delayed job immediately. We ignore errors from `promote`, which fails harmlessly if the delay has just
   * ended.
   */
  async wakeNext(id: string): Promise<void> {
    const job = await this.queue.getJob(id)
    if (job && (await job.isDelayed())) await job.promote().catch(() => {})
  }

  /** Lists up to `limit` jobs that match the filter. */
  async list(filter: JobFilter): Promise<JobView[]> {
    const jobs: JobView[] = []
    for await (const record of await this.#readRecords(filter)) {
      if (filter.cluster !== undefined && record.cluster !== filter.cluster) continue
      if (filter.isVisible && !(await filter.isVisible(record))) continue

      // No worker process has picked up a scheduled job yet, so its record contains everything we need.
      const job = filter.scheduled ? this.#describe(record, { state: 'queued' }) : await this.get(record.id)
      if (!job) continue
      // Skip a job that has just finished but is still in the queue.
      if (filter.live && job.endedAt !== undefined) continue

      jobs.push(job)
      if (jobs.length >= filter.limit) break
    }
    return jobs
  }

  /** Returns the records that the filter chooses from: those of the scheduled jobs, the queued ones or all jobs. */
  async #readRecords(filter: JobFilter): Promise<Iterable<JobRecord> | AsyncIterable<JobRecord>> {
    const { jobStore } = this.#options
    if (filter.scheduled) return jobStore.scheduled()

    const ids = filter.live ? await this.#listQueuedIds() : await jobStore.ids()
    return jobStore.records(ids)
  }

  /**
   * Returns the IDs of the jobs in the queue, newest first. The queue's IDs are unordered, so we take the order from
   * the index of all jobs.
   */
  async #listQueuedIds(): Promise<string[]> {
    const { jobStore } = this.#options
    const queued = new Set(await jobStore.queue.queuedIds())
    const newestFirst = await jobStore.ids()
    return newestFirst.filter((id) => queued.has(id))
  }

  /**
   * Returns a job's current state, including its locks and Proxmox task IDs, or `undefined` if there is no such job.
   */
  async get(id: string): Promise<JobView | undefined> {
    const { jobStore } = this.#options
    const { record, status, guestProgress } = await jobStore.summary(id)
    if (!record) return undefined

    const job = this.#describe(record, status)
    const needsLocks = job.endedAt === undefined && !job.isScheduled
    if (needsLocks) {
      const names = this.#listCurrentLocks(record, guestProgress?.current)
      job.locks = await Promise.all(names.map((name) => this.#describeLock(name)))
    }
    job.upids = await jobStore.upids(id)
    return job
  }

  /**
   * Returns the locks that a job holds or is waiting for.
   * @param currentGuests for a job on many guests, those that it's working on. It has released the others' locks.
   */
  #listCurrentLocks(record: JobRecord, currentGuests: readonly string[] | undefined): string[] {
    const names = this.lockNames(record)
    if (!currentGuests) return names

    const currentGuestLocks = currentGuests.map((guest) => `${record.cluster}:${guest}`)
    return names.filter((name) => !isGuestLock(name) || currentGuestLocks.includes(name))
  }

  #describe(record: JobRecord, status: JobStatus): JobView {
    const { id, worker, title, cluster, node, requester, within, createdAt, dueAtMs } = record
    const job: JobView = { id, worker, title, cluster, node, requester, createdAt, ...status, upids: [], locks: [] }
    if (within !== undefined) job.within = within
    if (dueAtMs !== undefined) job.dueAtMs = dueAtMs
    if (status.state === 'queued' && isBeforeDue(record, this.#options.now())) job.isScheduled = true
    return job
  }

  /**
   * Returns a lock's name and the ID of the job that holds it. Anyone with access to Redis could write arbitrary text
   * into a lock, so we only include the owner if it's a job with a signed record.
   */
  async #describeLock(name: string): Promise<{ name: string; owner?: string }> {
    const { locks, jobStore } = this.#options
    const owner = await locks.holderOf(name)
    if (owner === undefined) return { name }

    const ownerRecord = await jobStore.record(owner)
    return ownerRecord ? { name, owner } : { name }
  }

  async ofCard(card: string): Promise<JobView | undefined> {
    const id = await this.#options.jobStore.ofCard(card)
    return id === undefined ? undefined : this.get(id)
  }

  /** Returns the last `limit` log lines of the job's Proxmox tasks, with secrets redacted. */
  async log(id: string, limit: number): Promise<string[]> {
    const { jobStore } = this.#options
    const record = await jobStore.record(id)
    if (!record) return []

    const upids = await jobStore.upids(id)
    const logs = await Promise.all(upids.map((upid) => this.#readTaskLog(record, upid, limit)))
    return logs.flat().slice(-limit).map(redact)
  }

  /**
   * Reads a task's log from Proxmox, and falls back to the copy that the job saved. The cluster can't read the log of a
   * host that failed to join it, for example.
   */
  async #readTaskLog({ id, cluster }: JobRecord, upid: string, maxLines: number): Promise<string[]> {
    try {
      return await this.#options.taskLog(cluster, upid, maxLines)
    } catch (error) {
      const saved = await this.#options.jobStore.read<string[]>(id, `log:${upid}`)
      if (saved === undefined) throw error
      return saved
    }
  }

  /**
   * Cancels a job. Returns `left-queue` if it was removed before it started, and `ended` if it has already finished or
   * doesn't exist. Otherwise we can only ask the job to stop, and the result says how it will respond.
   */
  async cancel(id: string, by: Identity): Promise<'left-queue' | 'ended' | CancelCourse> {
    const { jobStore } = this.#options
    const record = await jobStore.record(id)
    const status = await jobStore.status(id)
    if (!record || status.endedAt !== undefined) return 'ended'

    const reaction = await this.#predictReactionToCancel(record)
    await this.#recordCancellation(record, by)

    const hasStoredProgress = await jobStore.hasStoredProgress(id)
    if (!hasStoredProgress && (await this.#removeFromQueue(id))) {
      await this.#endBeforeStart(record, by)
      return 'left-queue'
    }

    // Only a worker process can stop the job's tasks and list what it left behind, so wake the job if it's delayed.
    await this.wakeNext(id)
    return reaction
  }

  /** Returns whether a job that is asked to stop will do so, finish its change or undo what it changed. */
  async #predictReactionToCancel(record: JobRecord): Promise<CancelCourse> {
    const { jobStore, catalogue } = this.#options
    const worker = catalogue.worker(record.worker)
    if (!worker) return 'stopping'

    return predictCourse({ worker, payload: record.payload }, await jobStore.open(record.id))
  }

  /** Stores the request to cancel, and adds it to the audit trail. */
  async #recordCancellation(record: JobRecord, by: Identity): Promise<void> {
    const { jobStore, audit, catalogue } = this.#options
    const { id, cluster, path, target, card, payload } = record
    const auditFields = { who: by, target, cluster, card, path, job: id }

    const worker = catalogue.worker(record.worker)
    const mustUndoItsChange = worker !== undefined && mustUndo({ worker, payload })
    if (!mustUndoItsChange) {
      await audit({ kind: 'cancelled', ...auditFields })
      await jobStore.askToCancel(id, by)
      return
    }

    // Store the request before checking `hasStoredProgress`, so that a job that starts at this very moment will see it.
    await jobStore.askToCancel(id, by)
    // After a `cancelled` audit entry, a job may only stop and clean up. A running drill still has to power its node
    // back on, so record the cancellation as `asked` instead.
    if (await jobStore.hasStoredProgress(id)) await audit({ kind: 'asked', line: `job cancel ${id}`, ...auditFields })
    else await audit({ kind: 'cancelled', ...auditFields })
  }

  /**
   * Removes the job from the queue and returns whether that worked. BullMQ won't remove a job that is being processed.
   */
  async #removeFromQueue(id: string): Promise<boolean> {
    const job = await this.queue.getJob(id)
    if (!job) return false

    try {
      await job.remove()
      return true
    } catch {
      return false
    }
  }

  /** Marks a job that was cancelled before it started as finished, releases its locks and updates its card. */
  async #endBeforeStart(record: JobRecord, by: Identity): Promise<void> {
    const { ended, now, outbox, jobStore } = this.#options
    await this.releaseLocks(record)
    await jobStore.unschedule(record, now())
    await jobStore.setStatus(record.id, { state: 'cancelled', endedAt: now() })
    await ended?.add(record.id, 'cancelled')

    const message = await this.#describeCancelledJob(record, by)
    await outbox.put(jobCard(record, CardStage.final, message))
    for (const button of listHiddenButtons(record)) await outbox.restoreButton?.(button)

    // Notify the requester if someone else cancelled their scheduled job, since they probably aren't watching its card.
    const shouldNotifyRequester = record.dueAtMs !== undefined && by !== record.requester
    if (shouldNotifyRequester) await notifyOfResult(record, message, outbox)
  }

  async #describeCancelledJob(record: JobRecord, by: Identity): Promise<Message> {
    const { nameOf, jobStore, strings } = this.#options
    const { common } = strings[record.language]

    // If Redis has lost data, the job may have run after all, so the card mustn't say that nothing was done.
    const isCertain = isJournalComplete(await jobStore.open(record.id))
    const outcomeText = isCertain ? common.takenFromQueue : `${common.journalLost}.`
    return {
      title: interpolate(common.droppedTitle, { title: record.title }),
      state: 'warning',
      text: `${interpolate(common.stopped, { who: nameOf(by) })} ${outcomeText}`,
      fields: record.shows,
    }
  }

  /**
   * Queues a retry of a failed or cancelled job and returns its ID. Returns `undefined` if the job doesn't exist or is
   * in any other state.
   * @param eventId the ID of the click or message that requested the retry. It stops a redelivered event from starting
   *   a second retry after the first one has also failed.
   * @throws UserError `decide-again` if the user has to issue the command again instead
   */
  async retry(id: string, by: Identity, eventId?: string): Promise<{ id: string } | undefined> {
    const { jobStore } = this.#options
    const record = await this.#findNewestRetry(id)
    if (!record) return undefined

    const { state } = await jobStore.status(record.id)
    // Callers report `undefined` as the `not-ended` error. A job that finished with a warning can't be retried either.
    if (state !== 'failed' && state !== 'cancelled') return undefined
    if (this.#mustBeTypedAgain(record, state)) throw new UserError('decide-again', { line: record.line })

    const retry = this.#createRetry(record, by)
    if (eventId !== undefined) {
      // Each event can reserve one retry ID. If it has reserved another, it has already started an earlier retry.
      const isFirstDelivery = await jobStore.reserve(record.cluster, `retry:${eventId}`, retry.id)
      if (!isFirstDelivery) return { id: record.id }
    }

    await this.#queueRetry(retry)
    return { id: retry.id }
  }

  async #queueRetry(retry: JobRecord): Promise<void> {
    const { audit, outbox, strings, now } = this.#options
    const { id, requester, cluster, path, target, card, line } = retry
    await audit({ kind: 'retried', who: requester, target, cluster, card, path, line, job: id })

    const message = describeQueuedJob(retry, strings[retry.language], now())
    await outbox.put(jobCard(retry, CardStage.queued, message))
    await this.enqueue(retry)
  }

  /** Returns the job's latest retry, or the job itself if it has none. They share one card, which the newest owns. */
  async #findNewestRetry(id: string): Promise<JobRecord | undefined> {
    const { jobStore } = this.#options
    const record = await jobStore.record(id)
    if (!record) return undefined

    const newestId = await jobStore.ofCard(record.card)
    return newestId === undefined ? record : jobStore.record(newestId)
  }

  /** Returns whether the user has to issue the command again instead of retrying the job. */
  #mustBeTypedAgain(record: JobRecord, state: 'failed' | 'cancelled'): boolean {
    const command = this.#options.catalogue.get(record.path)?.command
    if (!command) return true

    // A confirmation or approval is only valid for one job.
    const isRisky = approvalClasses(command).length > 0
    const wasAgreedTo = record.isConfirmed === true || record.approvedBy.length > 0
    // A cumulative change, such as growing a disk, could be applied twice.
    const couldApplyTwice = record.isCumulative === true
    // For a cancelled scheduled job, the user could mean now or at the original time.
    const hasAmbiguousTime = record.dueAtMs !== undefined && state === 'cancelled'
    return isRisky || wasAgreedTo || couldApplyTwice || hasAmbiguousTime
  }

  /** Returns a copy of the job that runs now, with a new ID and with `by` as its requester. */
  #createRetry(record: JobRecord, by: Identity): JobRecord {
    const { nameOf, now, strings } = this.#options
    const { decision, retriedBy } = strings[record.language].common
    const requesterName = nameOf(by)
    const fields = withoutDueField(record).filter(({ name }) => name !== decision)
    fields.push({ name: decision, value: interpolate(retriedBy, { who: requesterName }) })

    // Derive the ID from the retry's number, so that two simultaneous clicks produce the same ID and only one job.
    const retryNumber = retryNumberOf(record) + 1
    const { dueAtMs: _dueAtMs, ...unscheduled } = record
    return {
      ...unscheduled,
      id: `${firstJobOf(record.id)}-r${retryNumber}`,
      run: retryNumber,
      requester: by,
      requesterName,
      shows: fields,
      createdAt: now(),
    }
  }

  async close(): Promise<void> {
    await this.queue.close()
  }
}
