/**
 * Polls `find` and returns its first result that is neither `undefined` nor `false`. It polls every 50 ms at first, and
 * less often during a long wait, because most polls are requests that take CPU time from the tests beside it.
 * @param what describes what we are waiting for, in the error that is thrown after `timeoutMs`
 */
export async function until<T>(
  find: () => Promise<T | undefined | false> | T | undefined | false,
  what: string,
  timeoutMs = 120_000,
) {
  const beganMs = Date.now()
  for (;;) {
    const value = await find()
    if (value !== undefined && value !== false) return value

    const waitedMs = Date.now() - beganMs
    if (waitedMs > timeoutMs) throw new Error(`waited ${timeoutMs} ms for ${what}`)
    await new Promise((resolve) => setTimeout(resolve, waitedMs < 3000 ? 50 : 200))
  }
}
