/**
 * Takes jobs from the BullMQ queue and runs them. What each kind of job does is in workers/.
 *
 * For each job, the runner verifies its signature, acquires its locks, plans it again and calls its worker.
 * `transition` turns the result into the next state. A job that has to wait goes back to the queue with a delay. The
 * diagram is in docs/develop/architecture.md, "The life of a job".
 *
 * BullMQ gives a job to one process at a time, and to another one if the first stops renewing its claim. The first may
 * only have been frozen, so any write can throw `LostJob`. That is no failure: this process drops the job, and the next
 * owner continues from the stored steps.
 */
import { type Job, UnrecoverableError, WaitingError, type Worker } from 'bullmq'
import { Cancelled, LostJob, Unavailable, UserError } from '../../core/errors.ts'
import type { Log } from '../../core/log.ts'
import { isForRoot } from '../../core/permissions.ts'
import type { ProxmoxWriterPort } from '../../core/ports.ts'
import type { Identity } from '../../core/roles.ts'
import type { OwnWork } from '../../core/work/own-work.ts'
import { announceDueStart } from '../../orders/notify.ts'
import { isBeforeDue } from '../../orders/schedule.ts'
import type { Catalogue } from '../../syntax/catalogue.ts'
import { postpone, repeatAfterReconnect, startQueueWorker } from '../store/queues.ts'
import type { Redis } from '../store/redis.ts'
import { acquireLocks, keepLock } from './acquire-locks.ts'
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
import type { Locks } from './locks.ts'
import { cancelIfOverruled, stopOverruledTasks } from './overrule.ts'
import { mayHaveActed, type Planning, planAgain } from './plan-again.ts'
import { Run } from './run.ts'
import { type JobRecord, readyAtOf, type StoredRun } from './runs.ts'
import type { RedisTaskBoard } from './task-board.ts'

export interface JobRunnerOptions extends Planning {
  redis: Redis
  /** A connection of its own, on which requests to cancel arrive. */
  subscriber: Redis
  prefix: string
  catalogue: Catalogue
  jobs: JobService
  locks: Locks
  /** Without it, only locks keep jobs apart. */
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
  /** How many jobs this process runs at the same time. They mostly wait for Proxmox. @default 400 */
  concurrency?: number
}

/** How soon a job that waits for a lock or for another worker process is looked at again. */
const recheckDelayMs = 1000
const extendLocksIntervalMs = 10_000
const defaultConcurrency = 400

export class JobRunner {
  /** BullMQ's own worker, which hands the jobs to this process. */
  readonly bull: Worker
  readonly #options: JobRunnerOptions
  /** The jobs that run now. They hold their locks. */
  readonly #runs = new Map<string, Run>()
  #isClosing = false

  constructor(options: JobRunnerOptions) {
    this.#options = options
    const installation = { ...options, takeoverMs: options.ports.takeoverMs }
    this.bull = startQueueWorker(jobsQueue, installation, (job, token) => this.#process(job, token!), {
      concurrency: options.concurrency ?? defaultConcurrency,
      settings: { backoffStrategy: (attemptsMade, _type, error) => backoffMs(attemptsMade, error) },
      onError: (error) => options.log.error({ error: error.message }, 'job runner'),
    })

    repeatAfterReconnect(this.bull, options.redis)
    this.bull.on('lockRenewalFailed', (ids) => {
      for (const id of ids) this.#runs.get(id)?.abort(new LostJob(`job ${id}`))
    })

    this.#listenForCancel()
    const extendTimer = setInterval(() => this.#extendLocks(), extendLocksIntervalMs)
    this.bull.once('closed', () => clearInterval(extendTimer))
  }

  /** Stops this process's part. Running jobs go back to the queue, and the next process continues them. */
  async close(): Promise<void> {
    this.#isClosing = true
    for (const run of this.#runs.values()) run.abort(new LostJob('this process is stopping'))
    await this.bull.close()
  }

  hasRunningJobs(): boolean {
    return this.#runs.size > 0
  }

  /** BullMQ calls this with each job. `token` proves that this process owns the job. */
  async #process(job: Job, token: string): Promise<void> {
    const run = await this.#open(job, token)
    if (!run) return

    try {
      const attempt = job.attemptsMade + 1
      let state = transition(attempt, await this.#prepare(run))
      if (state.name === 'running') {
        this.#register(job.id!, run)
        state = transition(attempt, await this.#runWorker(run, attempt))
      }

      switch (state.name) {
        case 'running':
          throw new Error('a job that has run is still running')
        case 'waiting-for-root':
        case 'waiting-for-lock':
          await showState(state, run, this.#options)
          // `postpone` always throws, which is how BullMQ learns that the job is delayed.
          return await postpone(job, token, recheckDelayMs)
        case 'retrying':
          await showState(state, run, this.#options)
          // BullMQ runs the job again after `backoffMs`.
          throw state.error
        default:
          await endJob(state, run, this.#options)
      }
    } catch (error) {
      // From running back to queued: this process stops, or another one has taken over the job.
      if (error instanceof LostJob) return await this.#returnToQueue(job, token)
      throw error
    } finally {
      run.card.end()
      // A newer run of the same job stays.
      if (this.#runs.get(job.id!) === run) this.#runs.delete(job.id!)
    }
  }

  #register(id: string, run: Run): void {
    // After a freeze or a loss of data in Redis, this process can get a job that it is still running.
    this.#runs.get(id)?.abort(new LostJob(`job ${id}`))
    this.#runs.set(id, run)

    if (this.#isClosing) run.abort(new LostJob('this process is stopping'))
  }

  /**
   * Creates the run of a job from what is stored of it, unless the job has ended.
   * @throws UnrecoverableError if this installation has not signed it
   */
  async #open(job: Job, token: string): Promise<Run | undefined> {
    const { auditedEnds, catalogue, log, ports } = this.#options
    const id = job.id!
    const stored = await this.#read(job, token)

    const { record } = stored
    if (!record) {
      log.error({ job: id }, 'a job in the queue was not signed by this installation')
      await ports.audit({ kind: 'forged', job: id, result: 'forged-job' })
      throw new UnrecoverableError('not signed by this installation')
    }
    if (stored.hasEnded) return undefined

    // A job that was woken before its time goes on waiting, unless that was to cancel it.
    const isEarly = isBeforeDue(record, ports.now()) && (await ports.runs.read(id, 'cancel')) === undefined
    if (isEarly) return postpone(job, token, readyAtOf(record) - ports.now())
    await ports.runs.unschedule(record, ports.now())

    const worker = catalogue.worker(record.worker)
    if (!worker) return this.#leaveToNewerVersion(record, job, token)

    // If set, the job has ended, on another host or before a crash here that kept its end from being shown. Then its stored results
    // are shown again, and nothing is sent.
    const endedInAudit = await auditedEnds?.of(id)
    const proxmox = () => this.#options.proxmox(record.cluster)
    const board = this.#options.board(record.cluster)
    const hasBegun = stored.hasBegun || (await mayHaveActed(id, ports))

    const run = new Run({ record, stored, worker, endedInAudit, hasBegun, proxmox, board, token, ports })
    if (endedInAudit === 'cancelled') run.cancellation.request()
    return run
  }

  async #read(job: Job, token: string): Promise<StoredRun> {
    const { auditedEnds, log, ports } = this.#options
    try {
      const [stored] = await Promise.all([ports.runs.open(job.id!), auditedEnds?.catchUp()])
      return stored
    } catch (error) {
      // Redis did not answer. That is no failure of the job, so it costs no attempt.
      log.error({ job: job.id, error: String(error) }, 'a job could not be read; it is tried again')
      return postpone(job, token, recheckDelayMs)
    }
  }

  /** While an installation is being updated, older processes meet jobs of kinds that only newer ones know. */
  async #leaveToNewerVersion(record: JobRecord, job: Job, token: string): Promise<never> {
    await this.#options.ports.outbox.put(
      buildWaitingForVersionCard(record, this.#options.ports.strings[record.language]),
    )
    return postpone(job, token, recheckDelayMs)
  }

  /** Finds out whether a job can run now, and acquires its locks. */
  async #prepare(run: Run): Promise<JobEvent> {
    const { record } = run
    const { catalogue, endedJobs, jobs, ports } = this.#options
    const { id, payload } = record

    // Anyone who can write to Redis can queue an ended job again, but not change this host's file.
    const endedOnThisHost = await endedJobs?.of(id)
    if (endedOnThisHost !== undefined) return { type: 'ended-before', as: endedOnThisHost }

    const needsRoot = isForRoot({ worker: catalogue.worker(record.worker)!, payload })
    if (needsRoot && !ports.root) {
      // Perhaps no process with root's password runs. Other jobs must not wait for that.
      await jobs.releaseLocks(record)
      return { type: 'needs-root' }
    }

    let blocker = await acquireLocks(record, { ...this.#options, runs: ports.runs })
    if (!blocker && !run.hasBegun) {
      blocker = await findEarlierJob(record, this.#options)
      // The earlier job may still need one of them.
      if (blocker) await jobs.releaseLocks(record)
    }
    if (!blocker) return { type: 'locks-acquired' }

    if (await run.mustRestore()) {
      // Its locks expired while no worker was running. What it has switched off must not wait for the next job.
      run.askToStop('lock-lost')
      return { type: 'locks-acquired' }
    }

    if (!(await ports.runs.read(id, 'cancel'))) {
      await cancelIfOverruled(record, blocker.holder, this.#options)
      return { type: 'lock-held', ...blocker }
    }

    // A cancelled job needs no lock to follow what it has sent. Any other ends here, since it could not be removed from the queue.
    return { type: run.cancellation.hasSent(wholeJob) ? 'locks-acquired' : 'cancelled' }
  }

  /** Runs the worker's code. Any error becomes an event, except LostJob. */
  async #runWorker(run: Run, attempt: number): Promise<JobEvent> {
    const { record } = run
    try {
      await checkStart(run, {
        ...this.#options.ports,
        whyNotAllowed: (ordered) => this.#options.whyNotAllowed(ordered),
      })
      this.#requireReadable(record)

      const planned = await planAgain(run, this.#options)
      if (planned.type !== 'may-run') return planned

      await run.audit('started')
      await announceDueStart(record, this.#options.ports.outbox)
      await stopOverruledTasks(run, this.#options)
      const outcome = await run.work(attempt)
      await run.requireOwner()
      return { type: 'finished', outcome }
    } catch (thrown) {
      // An aborted run can fail with any error; why it was aborted is what counts.
      const error = run.abortReason ?? thrown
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

  /** An older version may have ordered it with other data. @throws UserError `decide-again` */
  #requireReadable({ worker, payload, line, askedAt }: JobRecord): void {
    const isReadable = this.#options.catalogue.worker(worker)!.payload.safeParse(payload).success
    if (askedAt === undefined || !isReadable) throw new UserError('decide-again', { line })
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

    // If Redis is away, BullMQ returns the job to the queue when its lock has expired.
    this.#options.log.info({ job: job.id }, isOurs ? 'returned to the queue' : 'no longer the job of this process')
    throw new WaitingError()
  }

  #extendLocks(): void {
    for (const run of this.#runs.values()) {
      for (const lock of this.#options.jobs.lockNames(run.record)) this.#extendLock(lock, run).catch(() => {})
    }
  }

  async #extendLock(lock: string, run: Run): Promise<void> {
    const isExtended = await keepLock(lock, run.record, { ...this.#options, runs: this.#options.ports.runs })
    if (isExtended || run.cancellation.isRequested || (await run.mustRestore())) return

    // The process was frozen, or Redis was away. Another job may have the lock by now.
    run.abort(new LostJob(`lock ${lock} has expired`))
  }

  #listenForCancel(): void {
    const { subscriber, prefix } = this.#options
    const channel = `${prefix}:cancel`
    subscriber.subscribe(channel).catch(() => {})
    subscriber.on('message', (from: string, id: string) => {
      if (from === channel) this.#cancelIfAsked(id).catch(() => {})
    })
    // Messages are lost while the connection is down.
    subscriber.on('ready', () => {
      for (const id of this.#runs.keys()) this.#cancelIfAsked(id).catch(() => {})
    })
  }

  /** Anybody who reaches Redis can publish on the channel, so only a signed request counts. */
  async #cancelIfAsked(id: string): Promise<void> {
    const run = this.#runs.get(id)
    if (!run) return

    const by = await this.#options.ports.runs.read<Identity>(id, 'cancel')
    if (by) await run.cancel(by)
  }
}

/** A job that waits longer than this would lose its locks. */
const maxBackoffMs = 20_000

/** 2, 4, 8, 16 s, or what the service has asked for. */
function backoffMs(attemptsMade: number, error: Error | undefined): number {
  const requestedMs = error instanceof Unavailable ? error.retryAfterMs : undefined
  return Math.min(requestedMs ?? 1000 * 2 ** attemptsMade, maxBackoffMs)
}
