import { bestEffort } from './observed.ts'

/** Gives undefined if the request fails or takes longer. */
export function tryWithin<T>(timeoutMs: number, request: (signal: AbortSignal) => Promise<T>): Promise<T | undefined> {
  const signal = AbortSignal.timeout(timeoutMs)
  const timeout = new Promise<undefined>((resolve) => signal.addEventListener('abort', () => resolve(undefined)))
  return Promise.race([bestEffort(request(signal), 'the caller treats it like a timeout'), timeout])
}
