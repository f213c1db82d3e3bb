/**
 * Takes jobs from the BullMQ queue and runs them. What each kind of job does is in workers/.
 *
 * For each job, the runner verifies its signature, acquires its locks, plans it again and calls its worker.
 * `transition` turns the result into the next state. A job that has to wait goes back to the queue with a delay. The
 * diagram is in docs/develop/architecture.md, "The life of a job".
 *
 * BullMQ gives a job to one process at a time, and to another one if the first stops renewing its lease. The first may
 * only have been frozen, so any write can throw `LostJob`. That is no failure: this process drops the job, and the next
 * owner continues from the stored steps.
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
import { findEarlierJob } from './earlier-job.ts'
import { AlreadyEnded } from './effects.ts'
import type { EndedJobs } from './ended-jobs.ts'
import { buildWaitingForVersionCard } from './job-card.ts'
import { endJob, showState } from './job-end.ts'
import { type JobService, jobsQueue } from './job-service.ts'
import { type JobEvent, transition } from './job-state.ts'
import { acquireLocks } from './locking/acquire-locks.ts'
import { isGuestLock, RunLocks } from './locking/run-locks.ts'
import type { Locks } from './locks.ts'
import { cancelIfOverruled, stopOverruledTasks } from './overrule.ts'
import { mayHaveActed, type Planning, planAgain } from './plan-again.ts'
import { Run } from './run.ts'
import { RunningJobs } from './running-jobs.ts'
import { type JobRecord, readyAtOf } from './runs.ts'
import type { RedisTaskBoard } from './task-board.ts'

export interface JobRunnerOptions extends Planning {
  redis: Redis
  /** A connection of its own, on which requests to cancel arrive. */
  subscriber: Redis
  prefix: string
  catalogue: Catalogue
  jobs: JobService
  locks: Locks
  /** Lets a job wait for an earlier one on the same node or guest, even if they share no lock. */
  work?: OwnWork
  /** @throws UserError `unknown-cluster` */
  proxmox(cluster: string): ProxmoxWriterPort
  board(cluster: string): RedisTaskBoard
  /** Undefined if the requester may still run this job. */
  whyNotAllowed(record: JobRecord): Promise<UserError | undefined>
  /** Logs a bug and returns the id under which the log has it. */
  report(error: unknown, about: Record<string, unknown>): string
  log: Pick<Log, 'info' | 'error'>
  /** Ended jobs according to the audit trail (all hosts). Without it only jobs that ended on this host are known. */
  auditedEnds?: Pick<AuditedJobEnds, 'of' | 'catchUp'>
  /** Jobs that have ended on this host. Without it, anyone who can write to Redis can run a job twice. */
  endedJobs?: EndedJobs
}

/** How soon a job that waits for a lock or for another worker process is looked at again. */
const recheckDelayMs = 1000
/** How many jobs this process runs at the same time. They mostly wait for Proxmox. */
const concurrency = 400

type OpenedJob = { kind: 'ready'; run: Run } | { kind: 'not-yet'; delayMs: number } | { kind: 'ended' | 'forged' }

export class JobRunner {
  /** BullMQ's own worker, which hands the jobs to this process. */
  readonly bull: Worker
  readonly #options: JobRunnerOptions
  readonly #running: RunningJobs

  constructor(options: JobRunnerOptions) {
    this.#options = options
    const installation = { ...options, takeoverMs: options.ports.takeoverMs }
    this.bull = startQueueWorker(jobsQueue, installation, (job, token) => this.#process(job, token!), {
      concurrency,
      settings: { backoffStrategy: (attemptsMade, _type, error) => backoffMs(attemptsMade, error) },
      onError: (error) => options.log.error({ error: error.message }, 'job runner'),
    })

    // A Redis that restarts may lose a job's result and still store the job as completed. Such a job is queued again.
    repeatAfterReconnect(this.bull, options.redis)
    this.#running = new RunningJobs(this.bull, options)
  }

  /** Running jobs go back to the queue, and the next process continues them. */
  async close(): Promise<void> {
    this.#running.close()
    await this.bull.close()
  }

  hasRunningJobs(): boolean {
    return this.#running.size > 0
  }

  /**
   * BullMQ calls this with each job. Returning completes the job. BullMQ learns anything else from a thrown error:
   * `postpone` and `#returnToQueue` always throw, `UnrecoverableError` drops the job, and any other error causes a retry.
   * @param token proves that this process owns the job
   */
  async #process(job: Job, token: string): Promise<void> {
    const opened = await this.#open(job.id!, token)
    if (opened.kind === 'ready') return this.#advance(opened.run, job, token)
    if (opened.kind === 'not-yet') return postpone(job, token, opened.delayMs)
    if (opened.kind === 'ended') return

    this.#options.log.error({ job: job.id }, 'a job in the queue was not signed by this installation')
    await this.#options.ports.audit({ kind: 'forged', job: job.id!, result: 'forged-job' })
    throw new UnrecoverableError('not signed by this installation')
  }

  async #advance(run: Run, job: Job, token: string): Promise<void> {
    try {
      const attempt = job.attemptsMade + 1
      let state = transition(attempt, await this.#prepare(run))
      if (state.name === 'running') {
        this.#running.add(run)
        state = transition(attempt, await this.#runWorker(run, attempt))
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
          // BullMQ runs the job again after `backoffMs`.
          throw state.error
        default:
          await endJob(state, run, this.#options)
      }
    } catch (error) {
      // This process is stopping, or another one has taken over the job.
      if (error instanceof LostJob) return await this.#returnToQueue(job, token)
      throw error
    } finally {
      run.card.end()
      this.#running.remove(run)
    }
  }

  /** Reads what is stored of a job, and creates its run if this process can take it now. */
  async #open(id: string, token: string): Promise<OpenedJob> {
    const { auditedEnds, catalogue, log, ports } = this.#options
    const [read] = await Promise.allSettled([Promise.all([ports.runs.open(id), auditedEnds?.catchUp()])])
    if (read.status === 'rejected') {
      // Redis did not answer. That is no failure of the job, so it must not use up an attempt.
      log.error({ job: id, error: String(read.reason) }, 'a job could not be read; it is tried again')
      return { kind: 'not-yet', delayMs: recheckDelayMs }
    }

    const [stored] = read.value
    const { record } = stored
    // A record with a wrong signature reads as absent.
    if (!record) return { kind: 'forged' }
    if (stored.hasEnded) return { kind: 'ended' }

    // A scheduled job that was woken before its time goes on waiting, unless it was woken to be cancelled.
    const isEarly = isBeforeDue(record, ports.now()) && (await ports.runs.read(id, 'cancel')) === undefined
    if (isEarly) return { kind: 'not-yet', delayMs: readyAtOf(record) - ports.now() }
    // A job that is due moves from the list of scheduled jobs to the ordinary one.
    await ports.runs.unschedule(record, ports.now())

    const worker = catalogue.worker(record.worker)
    if (!worker) {
      // During an upgrade, an old process can get a kind of job that only the new ones know.
      await ports.outbox.put(buildWaitingForVersionCard(record, ports.strings[record.language]))
      return { kind: 'not-yet', delayMs: recheckDelayMs }
    }

    // The job may have ended on another host, or here just before a crash. Its run then shows stored results and sends nothing.
    const endedInAudit = await auditedEnds?.of(id)
    const proxmox = () => this.#options.proxmox(record.cluster)
    const board = this.#options.board(record.cluster)
    const hasBegun = stored.hasBegun || (await mayHaveActed(id, ports))
    const locks = new RunLocks(record, stored, { ...this.#options, runs: ports.runs })

    const run = new Run({ record, stored, worker, endedInAudit, hasBegun, proxmox, board, locks, token, ports })
    if (endedInAudit === 'cancelled') run.cancellation.request()
    return { kind: 'ready', run }
  }

  /** Finds out whether a job can run now, and acquires its locks. */
  async #prepare(run: Run): Promise<JobEvent> {
    const { hasBegun, locks, record, worker } = run.scope
    const { endedJobs, jobs, ports } = this.#options

    // Anyone who can write to Redis can queue an ended job again, but not change this host's file.
    const endedOnThisHost = await endedJobs?.of(record.id)
    if (endedOnThisHost !== undefined) return { type: 'ended-before', as: endedOnThisHost }

    if (isForRoot({ worker, payload: record.payload }) && !ports.root) {
      // A process with root's password may never come, so the job must not block others while it waits for one.
      await jobs.releaseLocks(record)
      return { type: 'needs-root' }
    }

    const heldLock = await acquireLocks(locks.needed, record, { ...this.#options, runs: ports.runs })
    if (heldLock) {
      if (await this.#mayDeadlock(run, heldLock)) await jobs.releaseLocks(record)
      return this.#handleBlocked(run, heldLock)
    }

    // A colleague's earlier job on the same node or guest goes first, unless this job is already half done.
    const earlierJob = hasBegun ? undefined : await findEarlierJob(record, this.#options)
    if (!earlierJob) return { type: 'locks-acquired' }

    // The earlier job may need one of these locks, and the two would deadlock.
    await jobs.releaseLocks(record)
    return this.#handleBlocked(run, earlierJob)
  }

  /**
   * A drain keeps the lock of HA while it takes the lock of one guest after the other. So a job that waits for HA must
   * not keep a guest meanwhile, or each would wait for the other.
   */
  async #mayDeadlock(run: Run, blocker: { lock: string; holder: string }): Promise<boolean> {
    const needsGuests = [...run.scope.locks.needed].some(isGuestLock)
    if (!needsGuests || isGuestLock(blocker.lock)) return false

    const { guestProgress } = await this.#options.ports.runs.summary(blocker.holder)
    return guestProgress !== undefined
  }

  /** A blocked job waits, except in two cases in which it runs without its locks. */
  async #handleBlocked(run: Run, blocker: { lock: string; holder: string }): Promise<JobEvent> {
    if (await run.mustRestore()) {
      // Say a drill's locks have expired while no worker process ran. The node that it has switched off cannot wait.
      run.askToStop('lock-lost')
      return { type: 'locks-acquired' }
    }

    // A cancelled job only follows what it has already sent. If it has sent nothing, it ends here.
    const cancelledBy = await this.#options.ports.runs.read(run.record.id, 'cancel')
    if (cancelledBy) return { type: run.cancellation.hasSent(wholeJob) ? 'locks-acquired' : 'cancelled' }

    // A forced stop cancels the shutdown that holds its guest's lock.
    await cancelIfOverruled(run.record, blocker.holder, this.#options)
    return { type: 'lock-held', ...blocker }
  }

  /** Any error but `LostJob` becomes an event. Only `Unavailable` is retried; a refusal or a bug fails the job at once. */
  async #runWorker(run: Run, attempt: number): Promise<JobEvent> {
    const { record } = run
    try {
      // This throws if the job was cancelled, is too old or keeps crashing, or if its requester has lost their role.
      await checkStart(run, { ...this.#options.ports, whyNotAllowed: this.#options.whyNotAllowed })
      requireReadablePayload(run)

      // The cluster may have changed during the wait. The job ends here if its plan is replaced or nothing is left to do.
      const planned = await planAgain(run, this.#options)
      if (planned.type !== 'may-run') return planned

      await run.effects.audit('started')
      await announceDueStart(record, this.#options.ports.outbox)
      // A forced stop that runs beside a shutdown first stops that task, which holds Proxmox's own lock of the guest.
      await stopOverruledTasks(run, this.#options)
      const outcome = await run.work(attempt)
      // If this process was frozen meanwhile, its result is stale, and must not overwrite that of the new owner.
      await run.requireOwner()
      return { type: 'finished', outcome }
    } catch (thrown) {
      // An aborted run can fail with any error; why it was aborted is what counts.
      const error: unknown = run.signal.reason ?? thrown
      if (error instanceof LostJob) throw error

      await run.requireOwner()
      return this.#explainFailure(error, record)
    }
  }

  #explainFailure(error: unknown, record: JobRecord): JobEvent {
    if (error instanceof Cancelled) return { type: 'cancelled' }
    if (error instanceof AlreadyEnded) return { type: 'ended-before', as: error.as }
    if (error instanceof UserError || error instanceof Unavailable) return { type: 'error', error }

    const explained = this.#options.ports.explain(error)
    if (explained) return { type: 'error', error: explained }

    const incident = this.#options.report(error, { job: record.id, worker: record.worker })
    return { type: 'error', error: new UserError('internal', { incident }) }
  }

  /**
   * Puts a job back at the front of the queue because this process stops or has lost it. Neither an attempt nor a start
   * is counted, as nothing is wrong with the job.
   */
  async #returnToQueue(job: Job, token: string): Promise<never> {
    const isOurs = await job.moveToWait(token).then(
      () => true,
      () => false,
    )
    if (isOurs) await this.#options.ports.runs.resetStarts(job.id!)

    // If Redis is away, BullMQ returns the job to the queue when its lease has expired.
    this.#options.log.info({ job: job.id }, isOurs ? 'returned to the queue' : 'no longer the job of this process')
    throw new WaitingError()
  }
}

/** An older release may have queued the job with data that today's worker would misread. */
function requireReadablePayload({ record, scope }: Run): void {
  const isReadable = scope.worker.payload.safeParse(record.payload).success
  if (record.askedAt === undefined || !isReadable) throw new UserError('decide-again', { line: record.line })
}

/** Locks expire after 30 s, and nobody extends them while a job waits for its retry. */
const maxBackoffMs = 20_000

/** 2, 4, 8, 16 s, or what the service has asked for. */
function backoffMs(attemptsMade: number, error: Error | undefined): number {
  const requestedMs = error instanceof Unavailable ? error.retryAfterMs : undefined
  return Math.min(requestedMs ?? 1000 * 2 ** attemptsMade, maxBackoffMs)
}
