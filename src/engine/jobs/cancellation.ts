/**
 * Decides what happens to a running job when a user cancels it.
 *
 * Proxmox can't take back a rollback, an HA request or a node shutdown, and any task may finish before our stop request
 * arrives. So cancelling only forbids further changes. A worker that hasn't sent anything yet is interrupted. A worker
 * that has sent a change keeps running, and keeps its locks, until it has read back the result or reaches its next
 * change. If a job consists of several parts (child jobs), this is decided for each part separately.
 *
 * The cancel request is stored, so after a crash the next run is cancelled from the start. The job's journal tells us
 * what had already been sent.
 */
import { setMaxListeners } from 'node:events'
import { Cancelled } from '../../core/errors.ts'
import type { CancelCourse } from '../../core/services.ts'
import { steadyNow } from '../../core/time.ts'
import { type JobRequest, mustUndo, type Worker } from '../../core/worker.ts'
import type { StoredJob } from './job-store.ts'
import { listWrites, parseStep } from './journal.ts'

/** The part number that stands for the job as a whole. Its child jobs are numbered from 1. */
export const wholeJob = 0

/**
 * How long a cancelled job keeps waiting for a result that it can't read. It must give up eventually, because its locks
 * may be needed to rescue the guests of a dead node.
 */
export const silenceTimeoutMs = 120_000

/** Tracks whether one run of a job has been cancelled, and which of its steps have already sent a change. */
export class Cancellation {
  readonly #request = new AbortController()
  readonly #error: Cancelled
  readonly #sentSteps: { part: number; name: string }[] = []
  readonly #interrupters: (() => void)[] = []
  #hasCutShort = false

  constructor(id: string, stored: StoredJob) {
    this.#error = new Cancelled(id)
    // Lift the listener limit, because a job on many guests adds a listener for each task.
    setMaxListeners(0, this.signal)
    for (const { step } of listWrites(stored)) this.noteSent(step)
  }

  /** A signal that aborts as soon as cancellation is requested. */
  get signal(): AbortSignal {
    return this.#request.signal
  }

  get isRequested(): boolean {
    return this.signal.aborted
  }

  /**
   * Whether cancelling caused some work to be skipped. If so, the job finishes as cancelled even if its worker catches
   * the `Cancelled` error.
   */
  get hasCutShort(): boolean {
    return this.#hasCutShort
  }

  request(): void {
    this.#request.abort(this.#error)
    for (const interrupt of this.#interrupters.splice(0)) interrupt()
  }

  /** Records that the step has sent a change. */
  noteSent(step: string): void {
    this.#sentSteps.push(parseStep(step))
  }

  /** Returns whether the given part has sent a change. For `wholeJob`, a change from any part counts. */
  hasSent(part: number): boolean {
    return this.#sentSteps.some((sent) => part === wholeJob || sent.part === part)
  }

  /**
   * Throws `Cancelled` if the job has been cancelled. Call this before anything that a cancelled job must not start.
   */
  throwIfRequested(): void {
    if (!this.isRequested) return
    this.#hasCutShort = true
    throw this.#error
  }

  /**
   * Wraps a function that is polled. If the job is cancelled and `read` hasn't succeeded for `silenceTimeoutMs`, the
   * wrapper throws `Cancelled` instead of the read's own error.
   */
  limitSilence<T>(read: () => Promise<T>, now: () => number = steadyNow): () => Promise<T> {
    let answeredAtMs = now()
    return async () => {
      try {
        const value = await read()
        answeredAtMs = now()
        return value
      } catch (error) {
        if (now() - answeredAtMs >= silenceTimeoutMs) this.throwIfRequested()
        throw error
      }
    }
  }

  /**
   * Returns a signal that aborts when the job is cancelled, unless this part has sent a change by then and must wait
   * for its result. An `interruptible` worker is aborted even in that case, unless it has sent the step that it
   * names in `until`.
   */
  createInterruption(part: number, { interruptible }: Worker): AbortSignal {
    const mustKeepRunning = (): boolean => {
      if (interruptible === undefined) return this.hasSent(part)
      if (interruptible === true) return false
      return this.#sentSteps.some((sent) => sent.part === part && sent.name === interruptible.until)
    }

    const interruption = new AbortController()
    const interrupt = (): void => {
      if (!mustKeepRunning()) interruption.abort(this.#error)
    }

    if (this.isRequested) interrupt()
    else this.#interrupters.push(interrupt)
    return interruption.signal
  }
}

/** Returns the worker that runs a step: the second child job's worker for `2/apply`, or the job's own for `apply`. */
const findWorkerOfStep = ({ worker, payload }: JobRequest, step: string): Worker =>
  worker.parts?.(payload)[parseStep(step).part - 1]?.worker ?? worker

/**
 * Returns whether cancelling the job should stop this Proxmox task. HA tasks such as `hastop` can't be stopped
 * usefully, because they only pass a request to HA, which carries it out regardless.
 */
export function isStoppable(job: JobRequest, { step, upid }: { step: string; upid: string }): boolean {
  // The sixth field of a UPID is the task type.
  const isHaRequest = upid.split(':')[5]?.startsWith('ha')
  return !isHaRequest && findWorkerOfStep(job, step).onCancel !== 'finish-task'
}

/** Predicts from the job's latest write what cancelling will do, so that we can tell the user what to expect. */
export function predictCourse(job: JobRequest, stored: StoredJob): CancelCourse {
  if (stored.hasStoredProgress && mustUndo(job)) return 'restoring'

  const latest = listWrites(stored).at(-1)
  // There is nothing to wait for if nothing was sent, or if the latest change was left to a user (`noted`).
  if (!latest || latest.state === 'noted') return 'stopping'

  const { step, upid, state } = latest
  if (upid !== undefined) return isStoppable(job, { step, upid }) ? 'stopping' : 'finishing'

  // A request that has no response yet may still start a task, which we could then stop.
  const mayBeStopped = state === 'open' && findWorkerOfStep(job, step).onCancel !== 'finish-task'
  return mayBeStopped ? 'stopping' : 'finishing'
}
