/** Shortens job IDs for display, and matches the IDs that users type against full ones. */

/**
 * Shortens a job ID for display, keeping the first six of its 20 to 22 characters, as in `j-4f2a9c`. A retry suffix
 * such as `-r1` is kept. In the pattern, `[^\W_]` matches a letter or digit.
 */
export const shortJobId = (id: string): string => id.replace(/^(j-[^\W_]{6})[^\W_]{14,16}(?![^\W_])/, '$1')

/** Adds the `j-` prefix to a typed job ID if the user left it out. */
export const withJobPrefix = (typed: string): string => typed.trim().replace(/^(?!j-)/i, 'j-')

/** Returns whether the typed text refers to this job ID, either in full or in its short form. Ignores case. */
export function isJobId(id: string, typed: string): boolean {
  const wanted = withJobPrefix(typed).toLowerCase()
  return wanted === id.toLowerCase() || wanted === shortJobId(id).toLowerCase()
}

/** Returns the jobs or drills that have the typed ID or, if there are none, those whose ID starts with it. */
export function matchJobId<T extends { id: string }>(candidates: readonly T[], typed: string): T[] {
  const exactMatches = candidates.filter(({ id }) => isJobId(id, typed))
  if (exactMatches.length > 0) return exactMatches

  const prefix = withJobPrefix(typed).toLowerCase()
  return candidates.filter(({ id }) => id.toLowerCase().startsWith(prefix))
}
