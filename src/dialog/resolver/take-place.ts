/**
 * Finds the words in a free-text sentence that fill one slot ("place") of a command's phrase. For the phrase
 * `wake {person} up`, the sentence "wake ana up" fills `{person}` with "ana".
 *
 * Most slots take a value of the same kind, such as a known guest for `{guest}`. New names, people and free text can't
 * be looked up in the cluster, so we find those by their position.
 */
import { hasTerm, isGrammar } from './lexicon.ts'
import type { Pattern } from './phrase-index.ts'
import type { Sentence } from './sentence.ts'
import type { WordPool } from './word-pool.ts'
import { isUnknown, type Word } from './words.ts'

/** Returns the value for a slot and marks its words as used in `pool`. Returns `undefined` if the sentence has none. */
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

  // Don't penalize a missing scope. A grantee already identifies the command, and its form will ask for the path.
  if (place === 'scope') pool.emptyPlaces.delete(place)

  const [word] = pool.listEntities([place])
  return word && pool.take(word)
}

/**
 * Finds a person, which may be any unknown word. Team members are preferred, unless the phrase takes several people in
 * order.
 */
function findPerson({ places }: Pattern, pool: WordPool): Word | undefined {
  const [first] = pool.listUnused((word) => isUnknown(word) || word.thing?.kind === 'person')
  const takesSeveral = places.filter((place) => place === 'person').length > 1
  return takesSeveral ? first : (pool.listEntities(['person'])[0] ?? first)
}

/** Finds a team member or @-mention that is the phrase's object, as in "alert ana" but not "alerts for ana". */
function findColleague(pool: WordPool): Word | undefined {
  return pool.listEntities(['person']).find((word) => {
    const before = pool.wordBefore(word)
    return before !== undefined && (pool.used.has(before) || before.term === 'to')
  })
}

/** Returns whether a sentence's last word is a name despite having another meaning, as in "rename files to backup". */
function endsAsName(word: Word, pool: WordPool): boolean {
  if (word !== pool.words.at(-1) || word.thing) return false
  return !isGrammar(word.term) && isGrammar(pool.wordBefore(word)?.term ?? 'unknown')
}

/** Takes everything after the phrase's last word as free text, exactly as it was typed. */
function takeRest({ words, text }: Sentence, pool: WordPool): string | undefined {
  const last = words.findLast((word) => pool.used.has(word))
  const rest = words.slice(last ? words.indexOf(last) + 1 : 0)
  const followsPerson = last?.thing?.kind === 'person'
  if (rest.length === 0 || (followsPerson && !isMessage(rest))) return undefined

  for (const word of rest) pool.takeText(word, 'text')
  const typed = text.slice(last?.endIndex).trim()
  return followsPerson ? typed.replace(/^(?:that|que)\s+/i, '') : typed
}

/**
 * Returns whether the words after a person's name are a message for them. A lone "please" isn't, and neither is a
 * condition or a time, as in "notify ana when it is done".
 */
function isMessage(words: readonly Word[]): boolean {
  const beginsCondition = hasTerm(words[0], 'if', 'when', 'later', 'because')
  // "Pon a ana de guardia" (put ana on call) changes the shift rather than sending her a message.
  const namesShift = words.every((word) => hasTerm(word, 'filler', 'please', 'oncall'))
  return !beginsCondition && !namesShift && words.some(({ term }) => term !== 'please')
}
