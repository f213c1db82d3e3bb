/** Finds "did you mean" suggestions for a mistyped word, such as `web1` for `wbe1`. */
import compareWords from 'damerau-levenshtein'

/**
 * Returns how many edits it takes to turn `a` into `b`. An edit inserts, deletes or replaces a character, or swaps two
 * adjacent ones. This is known as the optimal string alignment distance.
 */
export const editDistance = (a: string, b: string): number => compareWords(a, b).steps

/** We truncate words to this length, because `editDistance` takes time proportional to the product of both lengths. */
const maxWordLength = 64

/**
 * Returns up to `limit` candidates that are similar to `typed`, closest first. Ties keep their original order. The
 * longer the typed word, the more typos it may contain.
 */
export function closestMatches(typed: string, candidates: Iterable<string>, limit = 3): string[] {
  const word = typed.toLowerCase().slice(0, maxWordLength)
  const maxDistance = countAllowedEdits(word)
  return [...new Set(candidates)]
    .map((candidate) => ({ candidate, distance: measureDistance(word, candidate.toLowerCase()) }))
    .filter(({ distance }) => distance <= maxDistance)
    .sort((a, b) => a.distance - b.distance)
    .slice(0, limit)
    .map(({ candidate }) => candidate)
}

function countAllowedEdits(word: string): number {
  if (word.length <= 4) return 1
  if (word.length <= 6) return 2
  return 3
}

/**
 * Returns 0.5 if `word` is a prefix or a long part of the candidate, which beats any typo, or else the edit distance.
 */
function measureDistance(word: string, candidate: string): number {
  const isPrefix = word.length >= 2 && candidate.startsWith(word)
  const isLongPart = word.length >= 4 && candidate.includes(word)
  if (isPrefix || isLongPart) return 0.5
  return editDistance(word, candidate.slice(0, maxWordLength))
}
