/** Timeouts for promises: one for work that has to succeed, and one for optional requests. */
import { bestEffort } from './observed.ts'

const maxStepMs = 250

class TimeLimitExceeded extends Error {}

/**
 * Rejects if `work` takes longer than `ms`, and ignores its later result. It doesn't fire early just because this
 * process was briefly blocked.
 *
 * We count the time in short steps, so that a stall of this process only counts as one step. After a stall, Node runs
 * timers before it reads the responses that arrived in the meantime, so a single timer would time out wrongly.
 */
export async function withTimeLimit<T>(ms: number, work: Promise<T>): Promise<T> {
  let remainingSteps = Math.ceil(ms / maxStepMs)
  let timer: NodeJS.Timeout | undefined
  const timeout = new Promise<never>((_, reject) => {
    timer = setInterval(() => {
      remainingSteps -= 1
      if (remainingSteps <= 0) reject(new TimeLimitExceeded(`no answer within ${ms} ms`))
    }, ms / remainingSteps)
  })
  return Promise.race([work, timeout]).finally(() => clearInterval(timer))
}

/**
 * Runs an optional request, whose failure or slowness shouldn't hold up the caller. Returns `undefined` if it fails or
 * takes longer than `timeoutMs`.
 */
export function tryWithin<T>(timeoutMs: number, request: (signal: AbortSignal) => Promise<T>): Promise<T | undefined> {
  const signal = AbortSignal.timeout(timeoutMs)
  const timeout = new Promise<undefined>((resolve) => signal.addEventListener('abort', () => resolve(undefined)))
  return Promise.race([bestEffort(request(signal), 'the caller treats it like a timeout'), timeout])
}
