/**
 * Takes a line that is only values as a change to the sentence before it. After "give web1 4G", "no, 8G" becomes "give web1 8G",
 * and "same for web2" becomes "give web2 4G".
 *
 * The sentence is amended and not its command, because "2 more cores" is another total for another guest.
 */

import { normalizeWord } from '../../core/normalize-word.ts'
import { isPeriod } from '../resolver/days.ts'
import { type Interpretation, likeliestOf } from '../resolver/interpret.ts'
import { isGrammar } from '../resolver/lexicon.ts'
import { symptomTerms } from '../resolver/reasons.ts'
import type { Sentence } from '../resolver/sentence.ts'
import { isUnknown, looksLikeName, type Word } from '../resolver/words.ts'
import { amendTime } from './amend-time.ts'
import { putValues, withoutNumber } from './amend-values.ts'
import { isAmount, isName, type Reader } from './completion.ts'
import { stripValueMarkers } from './markers.ts'

export interface Previous {
  sentence: string
  /** It waits for an answer, or was refused. A value then amends it without "no" or "same for". */
  isOpen: boolean
}

export interface Amendment {
  sentence: string
  /** It takes the place of the sentence before, and is no further request. */
  isCorrection: boolean
}

const linkingTerms = ['filler', 'please', 'to', 'and', 'called', 'name', 'thanks']
/** These say what a value is: "4 cores", "the vm web2". */
const labelTerms = [
  'memory',
  'cores',
  'disk',
  'space',
  'vm',
  'container',
  'node',
  'server',
  'storage',
  'template',
  'more',
]
/** These choose how: "gracefully". */
const mannerTerms = ['force', 'gracefully']

export function amend(line: string, { sentence, isOpen }: Previous, reader: Reader): Amendment | undefined {
  const withoutDenied = dropDeniedValue(line, reader.read(sentence))
  const unmarked = stripValueMarkers(withoutDenied)
  const { relations } = unmarked
  const meant = isOpen ? findMeantValue(unmarked.rest, line, sentence, reader) : undefined
  const rest = meant ?? dropReason(unmarked.rest, reader)
  const isMarked = relations.size > 0 || withoutDenied !== line
  // "web1?" after an answer asks the same about web1.
  const asksAgain = line.endsWith('?') && likeliestOf(reader.interpret(sentence))?.isChange === false
  if (!isMarked && !isOpen && !asksAgain) return undefined

  const timed = amendTime({ line, rest }, sentence, reader)
  const { words } = reader.read(timed?.rest ?? rest)
  const isNewName = words.some(({ term }) => term === 'called' || term === 'name')
  const wantsName = isNewName || (isOpen && asksForName(reader.interpret(sentence)))
  const values = listValues(words, wantsName)
  if (!values) return undefined
  if (values.length === 0) return timed && { sentence: timed.sentence, isCorrection: true }

  // An unknown word may be small talk or even a password, unless a name is expected or it resembles one: "web3" after web1.
  const stems = reader.read(sentence).words.map(({ text }) => withoutNumber(text))
  const isStray = values.some((word) => isUnknown(word) && !word.thing && !stems.includes(withoutNumber(word.text)))
  if (isStray && !wantsName && !isMarked) return undefined

  const isFurtherRequest = relations.has('repetition') || (relations.has('addition') && !isOpen)
  const isCorrection = !isFurtherRequest
  const manner = {
    words,
    isCorrection,
    isNewName,
    addsGuest: isCorrection && relations.has('addition'),
    isRefusal: relations.has('refusal'),
  }
  const amended = putValues(timed?.sentence ?? sentence, values, manner, reader)
  return amended === undefined ? undefined : { sentence: amended, isCorrection }
}

/** The card has said that a value is missing, or that the name of a new guest is taken. */
function asksForName({ readings: [reading], blocked, unaccounted = [] }: Interpretation): boolean {
  if (blocked) return blocked.isIncomplete || unaccounted.some(({ text }) => text === blocked.values.name)
  return reading?.isIncomplete === true && reading.entry.command.phrases?.defaults === undefined
}

const meantPattern =
  /\b(?:meant?|typo|wrong|instead|rather|enough|the one|use|should be|equivoque|dedo|decir|referia|basta|alcanza|suficiente|mejor|(?:la|el) que|era|usa|dejal[oa] en)\b/

/** The only new value of a line that corrects in words of its own: "wrong box, I meant web2", "8 is enough". */
function findMeantValue(rest: string, line: string, sentence: string, reader: Reader): string | undefined {
  const { words, doubts, requested } = reader.read(rest)
  const isOwnSentence =
    line.includes('?') || doubts.length > 0 || words.some((word) => word.form === 'imperative' && requested.has(word))
  if (isOwnSentence || !meantPattern.test(normalizeWord(line))) return undefined

  const before = reader.read(sentence).words
  const [value, second] = words.filter(
    ({ thing }) => thing && !before.some((word) => word.thing?.value === thing.value),
  )
  const isOfSameKind = (word: Word): boolean =>
    word.thing?.kind === value?.thing?.kind || (isAmount(word) && !isName(value!))
  const hasOtherValue = second !== undefined || words.some((word) => word.term === 'later' || looksLikeName(word))
  if (!value || hasOtherValue || value.thing?.kind === 'time' || !before.some(isOfSameKind)) return undefined

  const label = words.find(({ term }) => ['memory', 'cores', 'disk', 'more'].includes(term))
  return isName(value) ? value.text : `${value.text} ${label?.text ?? ''}`.trim()
}

/** Drops "it hangs" from "by force, it hangs". */
function dropReason(text: string, reader: Reader): string {
  const { words } = reader.read(text)
  const reason = words.filter(({ clause }) => clause > 0 && clause === words.at(-1)!.clause)
  const isSymptom =
    reason.some(({ term }) => symptomTerms.includes(term)) &&
    !reason.some(({ thing, form, term }) => thing || form || term === 'not')
  return isSymptom ? text.slice(0, words.at(-reason.length - 1)?.endIndex) : text
}

/** Drops "not web1" from "web2, not web1", if web1 is a value of the sentence before. */
function dropDeniedValue(text: string, { words }: Sentence): string {
  const values = words.filter(({ thing }) => thing).map((word) => normalizeWord(word.text).replace(/[^\w -]/g, '\\$&'))
  if (values.length === 0) return text

  const value = `(?:(?:the|to|on|el|la|al?|en) )?(?:${values.join('|')})(?![\\w-])`
  const denial = new RegExp(
    `\\b(?:(?:and |y )?not?|instead of|rather than|en (?:vez|lugar) del?) ${value}|\\b${value} no\\b(?=,)`,
  )
  const match = denial.exec(normalizeWord(text))
  return match
    ? `${text.slice(0, match.index)} ${text.slice(match.index + match[0].length)}`.replace(/^[\s,]+|[\s,]+$/g, '')
    : text
}

/** The values of a line that has nothing else. Undefined for a line with a verb, a question or a negation. */
function listValues(words: readonly Word[], wantsName: boolean): Word[] | undefined {
  const content = words.filter(
    ({ term, thing, text }) => thing || !(linkingTerms.includes(term) || /^(?:for|para|but|pero)\b/i.test(text)),
  )
  const isValue = (word: Word): boolean =>
    word.thing !== undefined || isUnknown(word) || isPeriod(word) || mannerTerms.includes(word.term)

  // "Today" is a filler everywhere else.
  const [only, second] = content
  if (!only) return words.filter(({ text }) => /^(?:today|hoy)/i.test(text))

  // A new guest may be called "wiki" or "test" as well.
  const mayBeName =
    !second &&
    !isGrammar(only.term) &&
    !['hello', 'help'].includes(only.term) &&
    (only.form === undefined || words.at(-2)?.term === 'called' || only.term === 'test')
  if (wantsName && mayBeName && !isValue(only)) return [{ ...only, term: 'unknown' }]

  const values = content.filter(isValue)
  const isOnlyValues = content.every((word) => isValue(word) || labelTerms.includes(word.term))
  return isOnlyValues && values.filter((word) => isUnknown(word) && !word.thing).length <= 1 ? values : undefined
}
