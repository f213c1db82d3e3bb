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

/** Finds at most one student, also in a stored class with names that are alike, so that one try never tests two PINs. */
export function findByName<Named extends { name: string }>(
  students: readonly Named[],
  name: string,
): Named | undefined {
  const alike = students.filter((student) => areNamesAlike(student.name, name))
  return alike.length === 1 ? alike[0] : alike.find((student) => isSameText(student.name, name))
}
