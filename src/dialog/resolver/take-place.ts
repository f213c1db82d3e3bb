/**
 * Finds the words of a sentence that fill one place of a command's phrase, such as the person in `wake {person} up`.
 *
 * Most places take a value of their own kind. New names, people and free text cannot be looked up in the cluster, so
 * they are found by their position.
 */
import { hasTerm, isGrammar } from './lexicon.ts'
import type { Pattern } from './phrase-index.ts'
import type { Sentence } from './sentence.ts'
import type { WordPool } from './word-pool.ts'
import { isUnknown, type Word } from './words.ts'

export function takePlace(place: string, pattern: Pattern, sentence: Sentence, pool: WordPool): string | undefined {
  if (place === 'text') return takeRest(sentence, pool)
  if (place === 'name') {
    const word =
      pool.findNewName(pattern.entry.command) ??
      pool.listUnused((candidate) => isUnknown(candidate) || endsAsName(candidate, pool)).at(-1)
    return word && pool.takeText(word, place)
  }

  if (place === 'person' || place === 'colleague') {
    const word = place === 'person' ? findPerson(pattern, pool) : findColleague(pool)
    return word && pool.takeText(word, place)
  }

  // A sentence with a grantee is clear about its command, whose form asks for a path that is missing or mistyped.
  if (place === 'scope') pool.emptyPlaces.delete(place)

  const [word] = pool.listEntities([place])
  return word && pool.take(word)
}

/** Any unknown word may be a person. A name in the team comes first, unless the phrase takes several people in their order. */
function findPerson({ places }: Pattern, pool: WordPool): Word | undefined {
  const [first] = pool.listUnused((word) => isUnknown(word) || word.thing?.kind === 'person')
  const takesSeveral = places.filter((place) => place === 'person').length > 1
  return takesSeveral ? first : (pool.listEntities(['person'])[0] ?? first)
}

/** A name in the team or a mention, as the object of the phrase: "alert ana", but not "alerts for ana". */
function findColleague(pool: WordPool): Word | undefined {
  return pool.listEntities(['person']).find((word) => {
    const before = pool.wordBefore(word)
    return before !== undefined && (pool.used.has(before) || before.term === 'to')
  })
}

/** In "rename files to backup", the last word is a name, whatever it means elsewhere. */
function endsAsName(word: Word, pool: WordPool): boolean {
  if (word !== pool.words.at(-1) || word.thing) return false
  return !isGrammar(word.term) && isGrammar(pool.wordBefore(word)?.term ?? 'unknown')
}

/** Free text is everything after the words of the phrase, as it was typed. */
function takeRest({ words, text }: Sentence, pool: WordPool): string | undefined {
  const last = words.findLast((word) => pool.used.has(word))
  const rest = words.slice(last ? words.indexOf(last) + 1 : 0)
  const followsPerson = last?.thing?.kind === 'person'
  if (rest.length === 0 || (followsPerson && !isMessage(rest))) return undefined

  for (const word of rest) pool.takeText(word, 'text')
  const typed = text.slice(last?.endIndex).trim()
  return followsPerson ? typed.replace(/^(?:that|que)\s+/i, '') : typed
}

/** After a person's name, "please" is no message, and neither is a condition or a time: "notify ana when it is done". */
function isMessage(words: readonly Word[]): boolean {
  const beginsCondition = hasTerm(words[0], 'if', 'when', 'later', 'because')
  // "Pon a ana de guardia" changes the shift, and sends her nothing.
  const namesShift = words.every((word) => hasTerm(word, 'filler', 'please', 'oncall'))
  return !beginsCondition && !namesShift && words.some(({ term }) => term !== 'please')
}
