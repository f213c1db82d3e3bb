/** Finds "did you mean" suggestions for a mistyped word, such as `web1` for `wbe1`. */

/**
 * Returns how many edits it takes to turn `a` into `b`. An edit inserts, deletes or replaces a character, or swaps two
 * adjacent ones. This is known as the optimal string alignment distance.
 */
export function editDistance(a: string, b: string): number {
  // rows[i][j] is the distance between the first i characters of `a` and the first j of `b`.
  const rows: number[][] = [Array.from({ length: b.length + 1 }, (_, j) => j)]
  for (let i = 1; i <= a.length; i++) {
    const previousRow = rows[i - 1]!
    const row = [i]
    for (let j = 1; j <= b.length; j++) {
      const byDeleting = previousRow[j]! + 1
      const byInserting = row[j - 1]! + 1
      const byReplacing = previousRow[j - 1]! + (a[i - 1] === b[j - 1] ? 0 : 1)
      const areSwapped = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1]
      const bySwapping = areSwapped ? rows[i - 2]![j - 2]! + 1 : byReplacing
      row.push(Math.min(byDeleting, byInserting, byReplacing, bySwapping))
    }
    rows.push(row)
  }
  return rows[a.length]![b.length]!
}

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
