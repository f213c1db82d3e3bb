/**
 * Looks after the jobs that run in this process: extends their locks, passes requests to cancel on to them, and aborts
 * those that the process has lost. `JobRunner` returns an aborted job to the queue.
 */
import type { Worker } from 'bullmq'
import { LostJob } from '../../core/errors.ts'
import type { Identity } from '../../core/roles.ts'
import type { JobRunnerOptions } from './job-runner.ts'
import { keepLock } from './locking/acquire-locks.ts'
import type { Run } from './run.ts'

/** A lock expires after 30 s, so it survives one failed extension. */
const extendLocksIntervalMs = 10_000

export class RunningJobs {
  readonly #options: JobRunnerOptions
  readonly #runs = new Map<string, Run>()
  #isClosed = false

  constructor(bull: Worker, options: JobRunnerOptions) {
    this.#options = options
    // This is BullMQ's lease on the job, not a lock on a guest. Without it, another process may be running the job.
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

  add(run: Run): void {
    // After a freeze or a loss of data in Redis, this process can get a job that it is still running.
    this.#runs.get(run.record.id)?.abort(new LostJob(`job ${run.record.id}`))
    this.#runs.set(run.record.id, run)
    if (this.#isClosed) run.abort(new LostJob('this process is stopping'))
  }

  /** A newer run of the same job stays. */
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

  async #extendLock(lock: string, run: Run): Promise<void> {
    const isExtended = await keepLock(lock, run.record, { ...this.#options, runs: this.#options.ports.runs })
    // A job on many guests may have finished with this guest in the meantime.
    if (isExtended || !run.scope.locks.needed.has(lock)) return
    // Two kinds of job go on without locks: a cancelled one follows what it has sent, and a drill restores its node.
    if (run.cancellation.isRequested || (await run.mustRestore())) return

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
