/**
 * Decides how many words of a command line make up one argument's value, and cleans up that value.
 *
 * Users don't put quotes around `memory:4 GB`, `guests:web1, db1` or `at:sat 22:00`. So a list continues after a comma,
 * and a quantity or time takes the longest run of words that its schema accepts. Punctuation from the surrounding
 * sentence is removed, except in free text.
 */
import type { z } from 'zod'
import { type ArgKind, describeArg } from '../core/values/args.ts'
import { parseDurationMs } from '../core/values/duration.ts'
import { parseSize } from '../core/values/size.ts'
import { cleanName, withoutInvisible, withoutPunctuation } from './pasted.ts'
import type { Token } from './tokenize.ts'

/**
 * The arguments that accept free text. A name means the same in every command, so we can identify these and lists by
 * name.
 */
const freeTextNames = ['comment', 'description', 'key', 'notes', 'text', 'why']
const listNames = ['accept', 'content', 'guests', 'may', 'nodes', 'order', 'ports', 'prefer', 'tags', 'vmids']
const kindsWithUnit: readonly ArgKind[] = ['size', 'disk', 'newSize', 'lifetime', 'choice', 'integer']
/** How many extra words a quantity can have. `1 h 30 min` has three after the first. */
const maxUnitWords = 3
/** How many extra words a time can have. `el 3 de enero de 2027 a las 6 de la tarde` has eleven after the first. */
const maxTimeWords = 11

export interface Argument {
  name: string
  schema: z.ZodType
}

interface ReadValue {
  value: string
  /** How many of the tokens after the first belong to the value. */
  extraCount: number
}

export const isFreeText = (name: string): boolean => freeTextNames.includes(name)

/**
 * Reads the value that starts with the token `first`. It extends into the `following` tokens if they are its unit
 * (`4 GB`), the rest of a time (`sat 22:00`) or more list items (`web1, db1`).
 */
export function readValue(argument: Argument, first: Token, following: readonly Token[]): ReadValue {
  if (listNames.includes(argument.name)) return readList(argument, first, following)

  const { kind } = describeArg(argument.schema)
  if (kind === 'time' || kind === 'day') return readTime(argument, first, following)
  if (kindsWithUnit.includes(kind)) return readQuantity(argument, first, following)
  return { value: cleanValue(argument, first), extraCount: 0 }
}

function readList(argument: Argument, first: Token, following: readonly Token[]): ReadValue {
  const words = [first, ...following]
  const extraCount = words.findIndex(({ text }, i) => !continuesList(text, following[i]?.text ?? ''))

  const list = join(words.slice(0, extraCount + 1), ',')
  return { value: cleanValue(argument, { ...list, text: list.text.replaceAll(',,', ',') }), extraCount }
}

function readQuantity(argument: Argument, first: Token, following: readonly Token[]): ReadValue {
  const valid = findLongestValid(argument, first, following.slice(0, maxUnitWords))

  // Keep the unit with an invalid number, so that the error is about `2,048 MB` rather than an extra word `MB`.
  return valid ?? joinWords(argument, first, following.slice(0, isUnit(following[0]?.text ?? '') ? 1 : 0))
}

/**
 * Reads a time or day. An invalid one keeps the following words, so that the error is about `next week` rather than an
 * extra word `week`.
 */
function readTime(argument: Argument, first: Token, following: readonly Token[]): ReadValue {
  const more = first.endsQuoted ? [] : following.slice(0, maxTimeWords)
  return findLongestValid(argument, first, more) ?? joinWords(argument, first, more)
}

/** Returns the longest run of tokens that the schema accepts, so that `1 h 30 min` isn't cut off after `1 h`. */
function findLongestValid(argument: Argument, first: Token, following: readonly Token[]): ReadValue | undefined {
  for (let extraCount = following.length; extraCount >= 0; extraCount--) {
    const candidate = joinWords(argument, first, following.slice(0, extraCount))
    if (argument.schema.safeParse(candidate.value).success) return candidate
  }
  return undefined
}

const joinWords = (argument: Argument, first: Token, extra: readonly Token[]): ReadValue => ({
  value: cleanValue(argument, join([first, ...extra], ' ')),
  extraCount: extra.length,
})

function isUnit(word: string): boolean {
  const quantity = `1 ${withoutPunctuation(word)}`
  return word !== '' && (parseSize(quantity, 'G') ?? parseDurationMs(quantity)) !== undefined
}

/**
 * Returns whether the word `next` belongs to the same list as `item`. Nodes with priorities need no comma
 * (`pve1:3 pve2:2`). In `web1, db1, 02:30`, the time is the next argument despite the comma.
 */
function continuesList(item: string, next: string): boolean {
  if (next === '' || /^\d+:/.test(next)) return false
  return item.endsWith(',') || (/:\d+$/.test(item) && /:\d+[.,]?$/.test(next))
}

/** Joins tokens into one, which gets the quote flags of the last token. */
export const join = (words: readonly Token[], separator: string): Token => ({
  ...words.at(-1)!,
  text: words.map(({ text }) => text).join(separator),
})

/** Removes characters that the user can't have meant as part of the value, such as a sentence's final period. */
export function cleanValue({ name, schema }: Argument, { text, endsQuoted }: Token): string {
  if (isFreeText(name)) return text

  const { kind } = describeArg(schema)
  const takesAnyCharacter = kind === 'text' || kind === 'iso'
  if (takesAnyCharacter && endsQuoted) return text

  const visible = withoutInvisible(text)
  // Paths, URLs and LDAP names can contain dashes and end with a dot, so only strip a trailing comma.
  if (kind === 'text' && /[/=]/.test(text)) return visible.replace(/,$/, '')

  const clean = cleanName(endsQuoted ? visible : withoutPunctuation(visible))
  // Accept `#100` for the VMID `100`.
  return clean.replace(/(?<=^|,)#(?=\d{3,9}(?:,|$))/g, '')
}
