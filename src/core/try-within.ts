/** A helper for optional requests, whose failure or slowness shouldn't hold up the caller. */
import { bestEffort } from './observed.ts'

/** Runs `request` with a timeout. Returns `undefined` if it fails or takes longer than `timeoutMs`. */
export function tryWithin<T>(timeoutMs: number, request: (signal: AbortSignal) => Promise<T>): Promise<T | undefined> {
  const signal = AbortSignal.timeout(timeoutMs)
  const timeout = new Promise<undefined>((resolve) => signal.addEventListener('abort', () => resolve(undefined)))
  return Promise.race([bestEffort(request(signal), 'the caller treats it like a timeout'), timeout])
}
