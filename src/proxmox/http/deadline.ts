/**
 * One time limit for everything that a call to Proxmox needs: the login, the connection, the body and any retries.
 *
 * It also follows the caller's own abort signal, and keeps the two causes apart: an endpoint that has timed out is
 * asked later the next time, whereas a cancelled call says nothing about the endpoint.
 *
 * The time is counted in steps. A step in which this process stalled does not count, since the answer may have arrived.
 */
import { setMaxListeners } from 'node:events'

export const stepMs = 250
/** A process that never stops stalling must still reach its limits. */
const maxStalledSteps = 20

/** Makes a limit follow the pace of a cluster. Both are asked at every step. */
export interface Stretch {
  extraMs(): number
  mayEnd(time: { waitedMs: number; remainingMs: number }): boolean
}

/** A time limit for a whole call with all its attempts. Call `end`, or the timer keeps the process alive. */
export interface Deadline {
  /** Aborts with the caller's reason, or with a `TimeoutError` when time is up. */
  readonly signal: AbortSignal
  readonly isCancelled: boolean
  /** It follows the pace of a cluster. */
  readonly isPaced: boolean
  /** In whole steps, and without stalls. */
  waitedMs(): number
  /** What is left of the limit as it was given, without the extra time of a slow cluster. */
  remainingMs(): number
  /** Rejects when the signal aborts. `work` itself continues. */
  race<T>(work: Promise<T>): Promise<T>
  end(): void
  /** Lets the process exit before the limit has ended. */
  unref(): void
}

// Not AbortSignal.timeout with AbortSignal.any: their timers cannot be cleared, and Node 20 loses track of signals that
// only such a chain holds.
export function startDeadline(timeoutMs: number, callerSignal?: AbortSignal, stretch?: Stretch): Deadline {
  const controller = new AbortController()
  const { signal } = controller
  const countdown = new Countdown(timeoutMs, stretch, (waitedMs) =>
    controller.abort(new DOMException(`no answer within ${Math.round(waitedMs)} ms`, 'TimeoutError')),
  )
  const cancel = () => controller.abort(callerSignal?.reason)
  if (callerSignal?.aborted) cancel()
  else if (callerSignal) {
    // Many calls of one plan listen to it at once.
    setMaxListeners(0, callerSignal)
    callerSignal.addEventListener('abort', cancel, { once: true })
  }
  return {
    signal,
    get isCancelled() {
      return callerSignal?.aborted ?? false
    },
    isPaced: stretch !== undefined,
    waitedMs: () => countdown.waitedMs,
    remainingMs: () => Math.max(0, timeoutMs - countdown.waitedMs),
    unref: () => countdown.unref(),
    race: (work) => race(work, signal),
    end() {
      countdown.stop()
      callerSignal?.removeEventListener('abort', cancel)
    },
  }
}

class Countdown {
  waitedMs = 0
  readonly #limitMs: number
  readonly #stretch: Stretch | undefined
  readonly #onEnd: (waitedMs: number) => void
  /** It never shrinks, because a request that was sent to a slow cluster stays slow when that recovers. */
  #extraMs = 0
  #stalledSteps = 0
  #timer: NodeJS.Timeout
  #keepsProcessAlive = true

  constructor(limitMs: number, stretch: Stretch | undefined, onEnd: (waitedMs: number) => void) {
    this.#limitMs = limitMs
    this.#stretch = stretch
    this.#onEnd = onEnd
    this.#timer = this.#startStep(Math.min(stepMs, limitMs))
  }

  stop(): void {
    clearTimeout(this.#timer)
  }

  unref(): void {
    this.#keepsProcessAlive = false
    this.#timer.unref()
  }

  #startStep(lengthMs: number): NodeJS.Timeout {
    const beganAtMs = performance.now()
    const timer = setTimeout(() => {
      const hasStalled = performance.now() - beganAtMs > lengthMs + stepMs
      if (hasStalled && this.#stalledSteps < maxStalledSteps) this.#stalledSteps += 1
      else this.waitedMs += lengthMs
      this.#judge()
    }, lengthMs)
    return this.#keepsProcessAlive ? timer : timer.unref()
  }

  #judge(): void {
    const { waitedMs } = this
    this.#extraMs = Math.max(this.#extraMs, this.#stretch?.extraMs() ?? 0)
    const remainingMs = this.#limitMs + this.#extraMs - waitedMs
    const mayEnd = this.#stretch?.mayEnd({ waitedMs, remainingMs }) ?? true

    if (remainingMs > 0) this.#timer = this.#startStep(Math.min(stepMs, remainingMs))
    else if (mayEnd) this.#onEnd(waitedMs)
    else this.#timer = this.#startStep(stepMs)
  }
}

/** Rejects with the signal's reason when it aborts. `work` itself continues. */
export async function race<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  work.catch(() => {}) // Otherwise a failure after the abort would be an unhandled rejection.
  signal.throwIfAborted()
  let onAbort = () => {}
  const aborted = new Promise<never>((_, reject) => {
    onAbort = () => reject(signal.reason)
    signal.addEventListener('abort', onAbort, { once: true })
  })
  try {
    return await Promise.race([work, aborted])
  } finally {
    signal.removeEventListener('abort', onAbort)
  }
}
