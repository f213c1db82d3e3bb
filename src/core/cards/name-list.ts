/** Shortens a long list for a card, always in the same way: the first items, then "and 3 more". */
import { defineTexts, interpolate, type Language } from '../language.ts'

/** More names do not fit into the field of a card. */
const maxNamesInField = 20
export const maxNamesInSentence = 6

const texts = defineTexts({ en: { more: 'and {count} more' }, es: { more: 'y {count} más' } })

export const andMore = (count: number, language: Language): string => interpolate(texts[language].more, { count })

/** For a list with a line for each item: `['web1', 'web2', 'and 12 more']`. */
export function shortenList(items: readonly string[], language: Language, maxCount: number): string[] {
  if (items.length <= maxCount) return [...items]
  return [...items.slice(0, maxCount), andMore(items.length - maxCount, language)]
}

/** `web1, web2`, or `web1, web2 and 12 more`. */
export function joinFirstNames(names: readonly string[], language: Language, maxCount = maxNamesInField): string {
  const first = names.slice(0, maxCount).join(', ')
  return names.length > maxCount ? `${first} ${andMore(names.length - maxCount, language)}` : first
}

/** In a sentence, a list that is whole has an "and" too: `web1 and web2`. */
export function joinInSentence(names: readonly string[], language: Language, maxCount = maxNamesInSentence): string {
  if (names.length > maxCount) return joinFirstNames(names, language, maxCount)
  return new Intl.ListFormat(language).format(names)
}
