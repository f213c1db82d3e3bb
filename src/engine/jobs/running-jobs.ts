/**
 * Supervises the jobs that are running in this process. It extends their locks, forwards cancel requests to them, and
 * aborts any job that the process no longer owns. `JobRunner` then returns the aborted job to the queue.
 */
import type { Worker } from 'bullmq'
import { LostJob } from '../../core/errors.ts'
import type { Identity } from '../../core/roles.ts'
import type { JobRunnerOptions } from './job-runner.ts'
import { keepLock } from './locking/acquire-locks.ts'
import type { Run } from './run.ts'

/** How often we extend the locks. They expire after 30 seconds, so a lock survives one failed extension. */
const extendLocksIntervalMs = 10_000

export class RunningJobs {
  readonly #options: JobRunnerOptions
  readonly #runs = new Map<string, Run>()
  #isClosed = false

  constructor(bull: Worker, options: JobRunnerOptions) {
    this.#options = options
    // Abort a job when BullMQ fails to renew its own lock on it (this isn't one of our guest locks), because another
    // process may now be running the job.
    bull.on('lockRenewalFailed', (ids) => {
      for (const id of ids) this.#runs.get(id)?.abort(new LostJob(`job ${id}`))
    })

    this.#listenForCancel()
    const extendTimer = setInterval(() => this.#extendLocks(), extendLocksIntervalMs)
    bull.once('closed', () => clearInterval(extendTimer))
  }

  get size(): number {
    return this.#runs.size
  }

  /** Starts supervising a run. Aborts it immediately if the process is shutting down. */
  add(run: Run): void {
    // Abort any older run of the same job. After a freeze or a Redis data loss, this process can be handed a job that
    // it is still running.
    this.#runs.get(run.record.id)?.abort(new LostJob(`job ${run.record.id}`))
    this.#runs.set(run.record.id, run)
    if (this.#isClosed) run.abort(new LostJob('this process is stopping'))
  }

  /** Stops supervising a run. Does nothing if a newer run of the same job has replaced it. */
  remove(run: Run): void {
    if (this.#runs.get(run.record.id) === run) this.#runs.delete(run.record.id)
  }

  close(): void {
    this.#isClosed = true
    for (const run of this.#runs.values()) run.abort(new LostJob('this process is stopping'))
  }

  #extendLocks(): void {
    for (const run of this.#runs.values()) {
      for (const lock of run.scope.locks.needed) this.#extendLock(lock, run).catch(() => {})
    }
  }

  /** Extends one lock, and aborts the run if it has lost a lock that it still needs. */
  async #extendLock(lock: string, run: Run): Promise<void> {
    const isExtended = await keepLock(lock, run.record, { ...this.#options, jobStore: this.#options.ports.jobStore })
    // Check `needed` again, because a job on many guests may have released this guest in the meantime.
    if (isExtended || !run.scope.locks.needed.has(lock)) return
    // Two kinds of job may continue without their locks: a cancelled job, which only follows what it has already sent,
    // and a drill that still has to restore its node.
    if (run.cancellation.isRequested || (await run.mustUndo())) return

    // The lock expired while the process was frozen or Redis was down, so another job may hold it by now.
    run.abort(new LostJob(`lock ${lock} has expired`))
  }

  #listenForCancel(): void {
    const { subscriber, prefix } = this.#options
    const channel = `${prefix}:cancel`
    subscriber.subscribe(channel).catch(() => {})
    subscriber.on('message', (messageChannel: string, id: string) => {
      if (messageChannel === channel) this.#cancelIfAsked(id).catch(() => {})
    })
    // Check every job after a reconnect, because pub/sub messages are lost while the connection is down.
    subscriber.on('ready', () => {
      for (const id of this.#runs.keys()) this.#cancelIfAsked(id).catch(() => {})
    })
  }

  /**
   * Cancels the run if a signed cancel request is stored for it. We don't trust the pub/sub message alone, because
   * anyone with access to Redis can publish one.
   */
  async #cancelIfAsked(id: string): Promise<void> {
    const run = this.#runs.get(id)
    if (!run) return

    const cancelledBy = await this.#options.ports.jobStore.read<Identity>(id, 'cancel')
    if (cancelledBy) await run.cancel(cancelledBy)
  }
}
