/**
 * Matches the name that somebody types with those of the class.
 *
 * A returning student rarely types their name exactly as before: `pérez, ana` must find `Ana Perez`.
 */

/** It ignores case and accents. */
const collator = new Intl.Collator('en', { sensitivity: 'base' })

const isSameText = (a: string, b: string): boolean => collator.compare(a, b) === 0

/** An apostrophe is inside a word: O'Brien is also written OBrien. */
const splitIntoWords = (name: string): string[] => name.replace(/['’´`]/g, '').match(/[\p{L}\p{M}\p{N}]+/gu) ?? []

/** Whether two names differ only in case, accents, punctuation, spaces or the order of their words. */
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

/** Whether `short` has at least two words, and all are in `full`, as with `Ana Pérez` and `Ana María Pérez Mora`. */
export function isShortFormOf(short: string, full: string): boolean {
  const words = splitIntoWords(short)
  return words.length >= 2 && words.every((word) => hasWord(full, word))
}

/** Finds those whose name is alike. If some of them have the words in the same order too, it finds only these. */
export function filterByName<Person>(
  people: readonly Person[],
  name: string,
  nameOf: (person: Person) => string,
): Person[] {
  const alike = people.filter((person) => areNamesAlike(nameOf(person), name))
  const same = alike.filter((person) => isSameText(nameOf(person), name))
  return same.length > 0 ? same : alike
}
