const firstDelayMs = 500
const maxDelayMs = 30_000

/** How long to wait before a delivery is tried again. The delay doubles with each failed attempt, up to a limit. */
export function backoffMs(failedAttempts: number): number {
  return Math.min(firstDelayMs * 2 ** (failedAttempts - 1), maxDelayMs)
}
