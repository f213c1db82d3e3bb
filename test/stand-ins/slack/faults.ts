/**
 * Lets tests make upcoming API calls fail, for example with a rate limit. The fake Slack and Discord servers both use
 * it. Faults are queued per method, and each call uses up the oldest one.
 */
export type Fault =
  | { kind: 'rateLimit'; retryAfterSeconds: number }
  | { kind: 'fail'; status: number }
  | { kind: 'error'; code: string }
  | { kind: 'hang' }
  | { kind: 'dropAfterProcessing' }

export interface FaultControls {
  /** Responds to the next `times` calls of `method` with 429 and this `Retry-After`. */
  rateLimit(method: string, times: number, retryAfterSeconds: number): void
  /** Responds to the next call with this HTTP status and an empty body. */
  fail(method: string, status: number, times?: number): void
  /** Responds to the next call with `{ok: false, error: code}`. */
  error(method: string, code: string, times?: number): void
  /** Accepts the next call, but never processes or answers it. Its socket stays open until the server closes. */
  hang(method: string, times?: number): void
  /** Processes the next call, and then resets the connection instead of responding. */
  dropAfterProcessing(method: string, times?: number): void
}

export interface Faults extends FaultControls {
  /** Removes and returns the method's next fault, if there is one. */
  take(method: string): Fault | undefined
}

export function createFaults(): Faults {
  const waiting = new Map<string, Fault[]>()
  function add(method: string, times: number, fault: Fault): void {
    waiting.set(method, [...(waiting.get(method) ?? []), ...Array<Fault>(times).fill(fault)])
  }
  return {
    rateLimit: (method, times, retryAfterSeconds) => add(method, times, { kind: 'rateLimit', retryAfterSeconds }),
    fail: (method, status, times = 1) => add(method, times, { kind: 'fail', status }),
    error: (method, code, times = 1) => add(method, times, { kind: 'error', code }),
    hang: (method, times = 1) => add(method, times, { kind: 'hang' }),
    dropAfterProcessing: (method, times = 1) => add(method, times, { kind: 'dropAfterProcessing' }),
    take: (method) => waiting.get(method)?.shift(),
  }
}
