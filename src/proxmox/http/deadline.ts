/**
 * A single timeout for everything that a Proxmox call involves: login, connecting, reading the body and any retries.
 *
 * A deadline also follows the caller's abort signal, but keeps the two causes distinguishable. An endpoint that timed
 * out is tried later next time, while a cancelled call tells us nothing about the endpoint.
 *
 * Time is counted in steps of 250 ms rather than with one timer. A step during which our own event loop was blocked (a
 * "stall") isn't counted, because the response may already have arrived and just be waiting to be processed.
 */
import { setMaxListeners } from 'node:events'

export const stepMs = 250
/** How many stalled steps we ignore at most, so that a process that keeps stalling still times out eventually. */
const maxStalledSteps = 20

/** Lets `pace.ts` extend a deadline for a slow cluster. Both methods are called after every step. */
export interface Stretch {
  /** Returns how much time to add to the timeout. */
  extraMs(): number
  /** Returns `false` to keep the deadline from expiring for another step, even if its time is up. */
  mayEnd(time: { waitedMs: number; remainingMs: number }): boolean
}

/** A timeout for a whole call, including retries. Always call `end`, or the timer keeps the process alive. */
export interface Deadline {
  /** Aborts with the caller's reason, or with a `TimeoutError` when time is up. */
  readonly signal: AbortSignal
  /** Whether the caller's signal has aborted, as opposed to the time running out. */
  readonly isCancelled: boolean
  /** Whether the deadline is extended when the cluster is slow. */
  readonly isPaced: boolean
  /** Returns the elapsed time, counted in whole steps and excluding stalls. */
  waitedMs(): number
  /** Returns what is left of the original timeout, ignoring any extension for a slow cluster. */
  remainingMs(): number
  /** Waits for `work`, but rejects as soon as the signal aborts. `work` itself isn't cancelled. */
  race<T>(work: Promise<T>): Promise<T>
  end(): void
  /** Allows the process to exit before the deadline expires. */
  unref(): void
}

/**
 * Starts a deadline whose signal aborts when the time is up or `callerSignal` aborts. It has its own timer, because the
 * timer of `AbortSignal.timeout` can't be cleared when a request ends early.
 */
export function startDeadline(timeoutMs: number, callerSignal?: AbortSignal, stretch?: Stretch): Deadline {
  const controller = new AbortController()
  const { signal } = controller
  const countdown = new Countdown(timeoutMs, stretch, (waitedMs) =>
    controller.abort(new DOMException(`no answer within ${Math.round(waitedMs)} ms`, 'TimeoutError')),
  )
  const cancel = () => controller.abort(callerSignal?.reason)
  if (callerSignal?.aborted) cancel()
  else if (callerSignal) {
    // Lift the listener limit, because a command may run many concurrent calls with the same signal.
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

/** Counts down in steps, skipping stalled ones, and calls `onEnd` when the time is up. */
class Countdown {
  waitedMs = 0
  readonly #limitMs: number
  readonly #stretch: Stretch | undefined
  readonly #onEnd: (waitedMs: number) => void
  /** The extension so far. It never shrinks, because a request sent to a slow cluster stays slow after it recovers. */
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
      this.#continueOrExpire()
    }, lengthMs)
    return this.#keepsProcessAlive ? timer : timer.unref()
  }

  #continueOrExpire(): void {
    const { waitedMs } = this
    this.#extraMs = Math.max(this.#extraMs, this.#stretch?.extraMs() ?? 0)
    const remainingMs = this.#limitMs + this.#extraMs - waitedMs
    const mayEnd = this.#stretch?.mayEnd({ waitedMs, remainingMs }) ?? true

    if (remainingMs > 0) this.#timer = this.#startStep(Math.min(stepMs, remainingMs))
    else if (mayEnd) this.#onEnd(waitedMs)
    else this.#timer = this.#startStep(stepMs)
  }
}

/** Waits for `work`, but rejects with the signal's reason as soon as it aborts. `work` itself isn't cancelled. */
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
