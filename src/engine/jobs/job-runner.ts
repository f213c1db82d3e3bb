/**
 * Takes jobs from the BullMQ queue and runs them. The code for each kind of job (its worker) is in `workers/`.
 *
 * For each job, the runner verifies the signature, acquires the locks, plans the job again against the current cluster
 * and calls the worker. `transition` maps the result to the job's next state. A job that has to wait goes back into the
 * queue with a delay. job-state.ts lists the states.
 *
 * BullMQ leases a job to one process at a time, and hands it to another process if the lease isn't renewed. The first
 * process may only have been frozen, so any write can throw `LostJob`. We don't treat that as a failure: this process
 * drops the job, and the new owner continues from the stored steps.
 */
import { type Job, UnrecoverableError, WaitingError, type Worker } from 'bullmq'
import { Cancelled, LostJob, Unavailable, UserError } from '../../core/errors.ts'
import type { Log } from '../../core/log.ts'
import { isForRoot } from '../../core/permissions.ts'
import type { ProxmoxWriterPort } from '../../core/ports.ts'
import type { OwnWork } from '../../core/work/own-work.ts'
import { announceDueStart } from '../../orders/notify.ts'
import { isBeforeDue } from '../../orders/schedule.ts'
import type { Catalogue } from '../../syntax/catalogue.ts'
import { postpone, repeatAfterReconnect, startQueueWorker } from '../store/queues.ts'
import type { Redis } from '../store/redis.ts'
import type { AuditedJobEnds } from './audited-job-ends.ts'
import { wholeJob } from './cancellation.ts'
import { checkStart } from './check-start.ts'
import type { EndedJobs } from './ended-jobs.ts'
import { endJob, showState } from './job-end.ts'
import { type JobService, jobsQueue } from './job-service.ts'
import { type JobEvent, transition } from './job-state.ts'
import { type JobRecord, readyAtOf } from './job-store.ts'
import type { Blocker } from './locking/acquire-locks.ts'
import { RunLocks } from './locking/run-locks.ts'
import type { Locks } from './locks.ts'
import { cancelIfOverruled, stopOverruledTasks } from './overrule.ts'
import { hasWriteOnRecord, type Planning, planAgain } from './plan-again.ts'
import { Run } from './run.ts'
import { RunningJobs } from './running-jobs.ts'
import type { RedisTrackedTasks } from './tracked-tasks.ts'
import { failUnknownJob } from './unknown-job.ts'
import { AlreadyEnded } from './writes/leased-sender.ts'

export interface JobRunnerOptions extends Planning {
  redis: Redis
  /** A dedicated Redis connection that receives cancellation requests. */
  subscriber: Redis
  prefix: string
  catalogue: Catalogue
  jobs: JobService
  locks: Locks
  /** Looks up earlier jobs on the same node or guest, so that a job can wait for them even without a shared lock. */
  work?: OwnWork
  /**
   * Returns the Proxmox client for a cluster.
   * @throws UserError `unknown-cluster`
   */
  proxmox(cluster: string): ProxmoxWriterPort
  /** Returns the shared states of the Proxmox tasks that the cluster's jobs are waiting for. */
  trackedTasks(cluster: string): RedisTrackedTasks
  /** Returns why the requester may no longer run this job, or `undefined` if they still may. */
  whyNotAllowed(record: JobRecord): Promise<UserError | undefined>
  /** Logs an unexpected error and returns an ID by which it can be found in the log. */
  report(error: unknown, about: Record<string, unknown>): string
  log: Pick<Log, 'info' | 'error'>
  /** Finished jobs of all hosts, from the audit trail. If omitted, we only know those that finished on this host. */
  auditedEnds?: Pick<AuditedJobEnds, 'of' | 'catchUp'>
  /** Jobs that have finished on this host. If omitted, anyone who can write to Redis can make a job run twice. */
  endedJobs?: EndedJobs
}

/** How long to wait before checking again on a job that is waiting for a lock or for another worker process. */
const recheckDelayMs = 1000
/** How many jobs this process runs at the same time. The limit is high because jobs mostly wait for Proxmox. */
const concurrency = 400

type QueuedJob = Job & { id: string }

/** The result of loading a job. `forged` means that the queue entry has no correctly signed record. */
type OpenedJob = { kind: 'ready'; run: Run } | { kind: 'not-yet'; delayMs: number } | { kind: 'ended' | 'forged' }

export class JobRunner {
  /** The BullMQ worker that delivers jobs to this process. Not to be confused with the workers in `workers/`. */
  readonly bull: Worker
  readonly #options: JobRunnerOptions
  readonly #running: RunningJobs

  constructor(options: JobRunnerOptions) {
    this.#options = options
    const installation = { ...options, takeoverMs: options.ports.takeoverMs }
    // BullMQ's types make the ID and the token optional, but every job that it hands to a worker has both.
    const processJob = (job: Job, token?: string) => this.#process(job as QueuedJob, token as string)
    this.bull = startQueueWorker(jobsQueue, installation, processJob, {
      concurrency,
      settings: { backoffStrategy: (attemptsMade, _type, error) => backoffMs(attemptsMade, error) },
      onError: (error) => options.log.error({ error: error.message }, 'job runner'),
    })

    // When Redis restarts, it can lose a job's result but still mark the job as completed. Queue such jobs again.
    repeatAfterReconnect(this.bull, options.redis)
    this.#running = new RunningJobs(this.bull, options)
  }

  /** Stops the runner. Running jobs are returned to the queue, and the next process continues them. */
  async close(): Promise<void> {
    this.#running.close()
    await this.bull.close()
  }

  hasRunningJobs(): boolean {
    return this.#running.size > 0
  }

  /**
   * Handles one job from BullMQ. Returning marks the job as completed, and every other result is signalled by throwing:
   * `postpone` and `#returnToQueue` always throw, `UnrecoverableError` drops the job, and any other error causes a
   * retry.
   * @param token BullMQ's proof that this process owns the job
   */
  async #process(job: QueuedJob, token: string): Promise<void> {
    const opened = await this.#open(job, token)
    if (opened.kind === 'ready') return this.#advance(opened.run, job, token)
    if (opened.kind === 'not-yet') return postpone(job, token, opened.delayMs)
    if (opened.kind === 'ended') return

    this.#options.log.error({ job: job.id }, 'a job in the queue was not signed by this installation')
    await this.#options.ports.audit({ kind: 'forged', job: job.id, result: 'forged-job' })
    throw new UnrecoverableError('not signed by this installation')
  }

  /** Runs the job unless it is blocked, then postpones, retries or finishes it according to its new state. */
  async #advance(run: Run, job: QueuedJob, token: string): Promise<void> {
    try {
      const { attempt } = run.scope
      // `#prepare` reports whether the job can start. If it can, the worker's result leads to a second transition.
      let state = transition(attempt, await this.#prepare(run))
      if (state.name === 'running') {
        this.#running.add(run)
        state = transition(attempt, await this.#runWorker(run))
      }

      switch (state.name) {
        case 'running':
          throw new Error('a job that has run is still running')
        case 'waiting-for-root':
        case 'waiting-for-lock':
          await showState(state, run, this.#options)
          return await postpone(job, token, recheckDelayMs)
        case 'retrying':
          await showState(state, run, this.#options)
          // Throwing makes BullMQ retry the job after `backoffMs`.
          throw state.error
        default:
          await endJob(state, run, this.#options)
      }
    } catch (error) {
      // `LostJob` means that this process is shutting down, or that another process has taken over the job.
      if (error instanceof LostJob) return await this.#returnToQueue(job, token)
      throw error
    } finally {
      run.card.end()
      this.#running.remove(run)
    }
  }

  /** Loads the job's stored state, and creates a `Run` for it if this process can work on the job now. */
  async #open({ id, attemptsMade }: QueuedJob, token: string): Promise<OpenedJob> {
    const { auditedEnds, catalogue, log, ports } = this.#options
    const [loaded] = await Promise.allSettled([Promise.all([ports.jobStore.open(id), auditedEnds?.catchUp()])])
    if (loaded.status === 'rejected') {
      // Redis didn't respond. Postpone instead of throwing, because this shouldn't use up one of the job's attempts.
      log.error({ job: id, error: String(loaded.reason) }, 'a job could not be read; it is tried again')
      return { kind: 'not-yet', delayMs: recheckDelayMs }
    }

    const [stored] = loaded.value
    const { record } = stored
    // `record` is also undefined if its signature is invalid.
    if (!record) return { kind: 'forged' }
    if (stored.hasEnded) return { kind: 'ended' }

    // If a scheduled job was woken up early, keep it waiting, unless it was woken up to be cancelled.
    const isEarly = isBeforeDue(record, ports.now()) && (await ports.jobStore.read(id, 'cancel')) === undefined
    if (isEarly) return { kind: 'not-yet', delayMs: readyAtOf(record) - ports.now() }
    // If the job was scheduled and is now due, move it from the list of scheduled jobs to the regular list.
    await ports.jobStore.unschedule(record, ports.now())

    const worker = catalogue.worker(record.worker)
    if (!worker) {
      await failUnknownJob(record, this.#options)
      return { kind: 'ended' }
    }

    // The job may already have finished on another host, or on this one just before a crash. In that case the run only
    // shows the stored results and sends no changes to Proxmox.
    const endedInAudit = await auditedEnds?.of(id)
    const proxmox = () => this.#options.proxmox(record.cluster)
    const trackedTasks = this.#options.trackedTasks(record.cluster)
    // Also check this host's own list of the jobs that have sent a change, in case Redis has lost the stored steps.
    const isResumed = stored.hasStoredProgress || (await hasWriteOnRecord(id, ports))
    const locks = new RunLocks(record, stored, { ...this.#options, jobStore: ports.jobStore })

    const attempt = attemptsMade + 1
    const run = new Run({
      record,
      stored,
      worker,
      attempt,
      endedInAudit,
      isResumed,
      proxmox,
      trackedTasks,
      locks,
      token,
      ports,
    })
    if (endedInAudit === 'cancelled') run.cancellation.request()
    return { kind: 'ready', run }
  }

  /** Checks whether the job can run now and acquires its locks. Returns the result as an event for `transition`. */
  async #prepare(run: Run): Promise<JobEvent> {
    const { isResumed, locks, record, worker } = run.scope
    const { endedJobs, jobs, ports } = this.#options

    // Skip finished jobs. Anyone with write access to Redis can requeue one, but can't change this host's file.
    const endedOnThisHost = await endedJobs?.of(record.id)
    if (endedOnThisHost !== undefined) return { type: 'ended-before', as: endedOnThisHost }

    if (isForRoot({ worker, payload: record.payload }) && !ports.root) {
      // Release the locks while waiting for a process with the root password, since there may never be one.
      await jobs.releaseLocks(record)
      return { type: 'needs-root' }
    }

    const blocker = await locks.acquireAll({ isResumed })
    return blocker ? this.#handleBlocked(run, blocker) : { type: 'locks-acquired' }
  }

  /**
   * Decides what happens to a job that is blocked by another job. It normally waits, but runs without its locks if it
   * must undo its change, or if it was cancelled after sending a change.
   */
  async #handleBlocked(run: Run, blocker: Blocker): Promise<JobEvent> {
    if (await run.mustUndo()) {
      // Run the job so that it can undo its change now. For example, a drill's locks may have expired while no worker
      // process was running, and the node that it powered off can't wait.
      run.askToStop('lock-lost')
      return { type: 'locks-acquired' }
    }

    // A cancelled job only needs to follow up on the changes that it has already sent. If there are none, it ends here.
    const cancelledBy = await this.#options.ports.jobStore.read(run.record.id, 'cancel')
    if (cancelledBy) return { type: run.cancellation.hasSent(wholeJob) ? 'locks-acquired' : 'cancelled' }

    // If this job is a forced stop and a shutdown job holds the guest's lock, cancel the shutdown.
    await cancelIfOverruled(run.record, blocker.holder, this.#options)
    return { type: 'lock-held', ...blocker }
  }

  /**
   * Runs the final checks and then the worker, and returns the result as an event. Errors become events too, except
   * `LostJob`, which is rethrown. Only `Unavailable` leads to a retry; a user error or a bug fails the job immediately.
   */
  async #runWorker(run: Run): Promise<JobEvent> {
    const { record } = run
    try {
      // Throws if the job was cancelled, is too old or keeps crashing, or if its requester has lost their role.
      await checkStart(run, { ...this.#options.ports, whyNotAllowed: this.#options.whyNotAllowed })
      requireReadablePayload(run)

      // Plan again, because the cluster may have changed while the job was queued. The job ends here if its plan has
      // been replaced or there is nothing left to do.
      const planned = await planAgain(run, this.#options)
      if (planned.type !== 'may-run') return planned

      await run.writes.audit('started')
      await announceDueStart(record, this.#options.ports.outbox)
      // If this is a forced stop running alongside a shutdown, stop the shutdown task first, because that task holds
      // Proxmox's own lock on the guest.
      await stopOverruledTasks(run, this.#options)
      const outcome = await run.work()
      // Check that we still own the job. If this process was frozen in the meantime, its result is stale and must not
      // overwrite the new owner's.
      await run.requireOwner()
      return { type: 'finished', outcome }
    } catch (thrown) {
      // An aborted run can fail with any error, so prefer the abort reason.
      const error: unknown = run.signal.reason ?? thrown
      if (error instanceof LostJob) throw error

      await run.requireOwner()
      return this.#explainFailure(error, record)
    }
  }

  /** Converts an error to an event. An unrecognized error is logged as a bug and shown to the user as `internal`. */
  #explainFailure(error: unknown, record: JobRecord): JobEvent {
    if (error instanceof Cancelled) return { type: 'cancelled' }
    if (error instanceof AlreadyEnded) return { type: 'ended-before', as: error.as }
    if (error instanceof UserError || error instanceof Unavailable) return { type: 'error', error }

    const explained = this.#options.ports.explain(error)
    if (explained) return { type: 'error', error: explained }

    const errorId = this.#options.report(error, { job: record.id, worker: record.worker })
    return { type: 'error', error: new UserError('internal', { incident: errorId }) }
  }

  /**
   * Puts the job back at the front of the queue because this process is shutting down or has lost it. Nothing is wrong
   * with the job, so this counts neither as an attempt nor towards the limit on repeated starts.
   */
  async #returnToQueue(job: QueuedJob, token: string): Promise<never> {
    const wasReturned = await job.moveToWait(token).then(
      () => true,
      () => false,
    )
    if (wasReturned) await this.#options.ports.jobStore.resetStarts(job.id)

    // If Redis is unreachable, BullMQ requeues the job itself once the lease has expired.
    this.#options.log.info({ job: job.id }, wasReturned ? 'returned to the queue' : 'no longer the job of this process')
    throw new WaitingError()
  }
}

/** Throws `decide-again` if the job's payload doesn't fit its worker's schema, because the worker would misread it. */
function requireReadablePayload({ record, scope }: Run): void {
  const isReadable = scope.worker.payload.safeParse(record.payload).success
  if (!isReadable) throw new UserError('decide-again', { line: record.line })
}

/**
 * The longest delay before a retry. Locks expire after 30 s, and nothing extends them while a job waits to be retried.
 */
const maxBackoffMs = 20_000

/** Returns the retry delay: the one that the service asked for, or else 2, 4, 8, 16 s. Capped at `maxBackoffMs`. */
function backoffMs(attemptsMade: number, error: Error | undefined): number {
  const requestedMs = error instanceof Unavailable ? error.retryAfterMs : undefined
  return Math.min(requestedMs ?? 1000 * 2 ** attemptsMade, maxBackoffMs)
}
