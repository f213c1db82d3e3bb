/** Calls `find` every 50 ms until it returns something. @param what names it in the error after `timeoutMs` */
export async function until<T>(
  find: () => Promise<T | undefined | false> | T | undefined | false,
  what: string,
  timeoutMs = 120_000,
) {
  const end = Date.now() + timeoutMs
  for (;;) {
    const value = await find()
    if (value !== undefined && value !== false) return value
    if (Date.now() > end) throw new Error(`waited ${timeoutMs} ms for ${what}`)
    await new Promise((resolve) => setTimeout(resolve, 50))
  }
}
