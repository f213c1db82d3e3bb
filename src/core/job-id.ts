/** `j-4f2a9c`: the first six of an id's 20 to 22 characters. The ending of a retry, such as `-r1`, is kept. */
export const shortJobId = (id: string): string => id.replace(/^(j-[^\W_]{6})[^\W_]{14,16}(?![^\W_])/, '$1')

/** People may leave out the `j-`. */
export const withJobPrefix = (given: string): string => given.trim().replace(/^(?!j-)/i, 'j-')

/** Whether `given` is this id, in full or as cards show it. */
export function isJobId(id: string, given: string): boolean {
  const wanted = withJobPrefix(given).toLowerCase()
  return wanted === id.toLowerCase() || wanted === shortJobId(id).toLowerCase()
}

/** The jobs or drills with this id. If there are none, those whose id begins with `given`. */
export function matchJobId<T extends { id: string }>(candidates: readonly T[], given: string): T[] {
  const named = candidates.filter(({ id }) => isJobId(id, given))
  if (named.length > 0) return named

  const beginning = withJobPrefix(given).toLowerCase()
  return candidates.filter(({ id }) => id.toLowerCase().startsWith(beginning))
}
