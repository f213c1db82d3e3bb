/**
 * Polls `find` every 50 ms and returns its first result that is neither `undefined` nor `false`.
 * @param what describes what we are waiting for, in the error that is thrown after `timeoutMs`
 */
export async function until<T>(
  find: () => Promise<T | undefined | false> | T | undefined | false,
  what: string,
  timeoutMs = 120_000,
) {
  const deadline = Date.now() + timeoutMs
  for (;;) {
    const value = await find()
    if (value !== undefined && value !== false) return value
    if (Date.now() > deadline) throw new Error(`waited ${timeoutMs} ms for ${what}`)
    await new Promise((resolve) => setTimeout(resolve, 50))
  }
}
