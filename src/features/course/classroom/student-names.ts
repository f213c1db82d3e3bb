/**
 * Compares students' names loosely. A returning student rarely types their name exactly as before, so `pérez, ana` must
 * still find `Ana Perez`.
 */

/** Compares strings ignoring case and accents. */
const collator = new Intl.Collator('en', { sensitivity: 'base' })

const isSameText = (a: string, b: string): boolean => collator.compare(a, b) === 0

/** Splits a name into words. Apostrophes are dropped first, because O'Brien is also written OBrien. */
const splitIntoWords = (name: string): string[] => name.replace(/['’´`]/g, '').match(/[\p{L}\p{M}\p{N}]+/gu) ?? []

/** Returns whether two names differ only in case, accents, punctuation, spacing or word order. */
export function areNamesAlike(first: string, second: string): boolean {
  const firstWords = splitIntoWords(first)
  const secondWords = splitIntoWords(second)
  if (firstWords.length === 0 || secondWords.length === 0) return isSameText(first, second)

  const joinSorted = (words: readonly string[]): string => words.toSorted(collator.compare).join('')
  const isSameInOrder = isSameText(firstWords.join(''), secondWords.join(''))
  return isSameInOrder || isSameText(joinSorted(firstWords), joinSorted(secondWords))
}

const hasWord = (name: string, word: string): boolean => splitIntoWords(name).some((other) => isSameText(other, word))

export const haveWordInCommon = (first: string, second: string): boolean =>
  splitIntoWords(first).some((word) => hasWord(second, word))

/** Returns whether `short` has two or more words that are all in `full`, like `Ana Pérez` in `Ana María Pérez`. */
export function isShortFormOf(short: string, full: string): boolean {
  const words = splitIntoWords(short)
  return words.length >= 2 && words.every((word) => hasWord(full, word))
}

/**
 * Returns the people whose name matches according to `areNamesAlike`. If any of them differ from `name` only in case
 * and accents, returns just those.
 */
export function filterByName<Person>(
  people: readonly Person[],
  name: string,
  nameOf: (person: Person) => string,
): Person[] {
  const alike = people.filter((person) => areNamesAlike(nameOf(person), name))
  const same = alike.filter((person) => isSameText(nameOf(person), name))
  return same.length > 0 ? same : alike
}
