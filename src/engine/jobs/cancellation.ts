/**
 * Decides what a cancel does to a job that runs.
 *
 * Proxmox cannot take back a rollback, a request to HA or a node's shutdown, and any task may end before its stop
 * arrives. So a cancel only forbids further changes. A worker that has sent something runs on, with its locks, until it
 * has read its result back or comes to its next change. A worker that has sent nothing is interrupted. Each part (child
 * job) is judged by itself.
 *
 * After a crash the stored request cancels the next run from its start, and the journal says what has been sent.
 */
import { setMaxListeners } from 'node:events'
import { Cancelled } from '../../core/errors.ts'
import type { CancelCourse } from '../../core/services.ts'
import { steadyNow } from '../../core/time.ts'
import { type JobRequest, mustRestore, type Worker } from '../../core/worker.ts'
import { listWrites, parseStep } from './journal.ts'
import type { StoredRun } from './runs.ts'

/** The part number of a job's own steps. */
export const wholeJob = 0

/** How long a cancelled job waits for a result that it cannot read. Its locks may be needed to rescue a dead node's guests. */
export const silenceTimeoutMs = 120_000

export class Cancellation {
  readonly #request = new AbortController()
  readonly #error: Cancelled
  readonly #sentSteps: { part: number; name: string }[] = []
  readonly #interrupters: (() => void)[] = []
  #hasCutShort = false

  constructor(id: string, stored: StoredRun) {
    this.#error = new Cancelled(id)
    // Each task of a job on many guests listens.
    setMaxListeners(0, this.signal)
    for (const { step } of listWrites(stored)) this.noteSent(step)
  }

  /** Aborts with the request. */
  get signal(): AbortSignal {
    return this.#request.signal
  }

  get isRequested(): boolean {
    return this.signal.aborted
  }

  /** Some of the work was left undone, so the job ends as cancelled even if its worker catches the error. */
  get hasCutShort(): boolean {
    return this.#hasCutShort
  }

  request(): void {
    this.#request.abort(this.#error)
    for (const interrupt of this.#interrupters.splice(0)) interrupt()
  }

  noteSent(step: string): void {
    this.#sentSteps.push(parseStep(step))
  }

  hasSent(part: number): boolean {
    return this.#sentSteps.some((sent) => part === wholeJob || sent.part === part)
  }

  /** Call this before anything that a cancelled job must not begin. @throws Cancelled */
  throwIfRequested(): void {
    if (!this.isRequested) return
    this.#hasCutShort = true
    throw this.#error
  }

  /** Wraps a polled read, so that it throws `Cancelled` once it has failed for too long and the job is cancelled. */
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

  /** Returns a signal that aborts with the request, unless this part has something to follow by then. */
  createInterruption(part: number, { interruptible, pointOfNoReturn }: Worker): AbortSignal {
    const interruption = new AbortController()
    const interrupt = (): void => {
      const isPastReturn = this.#sentSteps.some((sent) => sent.part === part && sent.name === pointOfNoReturn)
      const runsOn = interruptible ? isPastReturn : this.hasSent(part)
      if (!runsOn) interruption.abort(this.#error)
    }

    if (this.isRequested) interrupt()
    else this.#interrupters.push(interrupt)
    return interruption.signal
  }
}

const findWorkerOfStep = ({ worker, payload }: JobRequest, step: string): Worker =>
  worker.parts?.(payload)[parseStep(step).part - 1]?.worker ?? worker

/** A task such as `hastop` only hands a request to HA, which carries it out even if the task is stopped. */
export function isStoppable(job: JobRequest, { step, upid }: { step: string; upid: string }): boolean {
  const isHaRequest = upid.split(':')[5]?.startsWith('ha')
  return !isHaRequest && !findWorkerOfStep(job, step).unstoppable
}

/** Tells from the job's latest write what people can expect of a cancel. */
export function predictCourse(job: JobRequest, stored: StoredRun): CancelCourse {
  if (stored.hasBegun && mustRestore(job)) return 'restoring'

  const latest = listWrites(stored).at(-1)
  if (!latest || latest.state === 'noted') return 'stopping'

  const { step, upid, state } = latest
  if (upid !== undefined) return isStoppable(job, { step, upid }) ? 'stopping' : 'finishing'

  // A request that has no answer yet may still start a task.
  const mayBeStopped = state === 'open' && !findWorkerOfStep(job, step).unstoppable
  return mayBeStopped ? 'stopping' : 'finishing'
}
