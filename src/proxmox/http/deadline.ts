/**
 * One time limit for everything that a call to Proxmox needs: the login, the connection, the body and any retries.
 *
 * It also follows the caller's own abort signal, and keeps the two causes apart: an endpoint that has timed out is
 * asked later the next time, whereas a cancelled call says nothing about the endpoint.
 */
import { setMaxListeners } from 'node:events'

/** A time limit for a whole call with all its attempts. Call `end`, or the timer keeps the process alive. */
export interface Deadline {
  /** Aborts with the caller's reason, or with a `TimeoutError` when time is up. */
  readonly signal: AbortSignal
  readonly isCancelled: boolean
  remainingMs(): number
  /** Rejects when the signal aborts. `work` itself continues. */
  race<T>(work: Promise<T>): Promise<T>
  end(): void
}

// Not AbortSignal.timeout with AbortSignal.any: their timers cannot be cleared, and Node 20 loses track of signals that
// only such a chain holds.
export function startDeadline(timeoutMs: number, callerSignal?: AbortSignal): Deadline {
  const controller = new AbortController()
  const { signal } = controller
  const endsAtMs = performance.now() + timeoutMs
  const timer = setTimeout(
    () => controller.abort(new DOMException(`no answer within ${Math.round(timeoutMs)} ms`, 'TimeoutError')),
    timeoutMs,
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
    remainingMs: () => Math.max(0, endsAtMs - performance.now()),
    race: (work) => race(work, signal),
    end() {
      clearTimeout(timer)
      callerSignal?.removeEventListener('abort', cancel)
    },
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
