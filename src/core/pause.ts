/**
 * Waits for `ms` milliseconds. If the signal aborts, the promise resolves immediately instead of rejecting. This uses
 * the global timer, because the tests' fake clock doesn't reach `node:timers/promises`.
 */
export function pause(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const done = () => {
      clearTimeout(timer)
      signal.removeEventListener('abort', done)
      resolve()
    }
    const timer = setTimeout(done, ms)
    signal.addEventListener('abort', done)
    if (signal.aborted) done()
  })
}
