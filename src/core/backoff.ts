/** Computes the exponential backoff for retrying a failed delivery, such as a chat message or a page. */

const firstDelayMs = 500
const maxDelayMs = 30_000

/** Returns how long to wait before the next attempt. The delay doubles with each failure, up to `maxDelayMs`. */
export function backoffMs(failedAttempts: number): number {
  return Math.min(firstDelayMs * 2 ** (failedAttempts - 1), maxDelayMs)
}
