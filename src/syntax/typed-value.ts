/**
 * Decides how many words of a line make up one argument's value, and cleans that value.
 *
 * People do not quote `memory:4 GB`, `guests:web1, db1` or `at:sat 22:00`. So a list goes on after a comma, and a
 * quantity or a time takes the longest run of words that its schema accepts. Punctuation of the surrounding sentence is
 * removed, except from free text.
 */
import type { z } from 'zod'
import { type ArgKind, describeArg } from '../core/values/args.ts'
import { parseDurationMs } from '../core/values/duration.ts'
import { parseSize } from '../core/values/size.ts'
import { cleanName, withoutInvisible, withoutPunctuation } from './pasted.ts'
import type { Token } from './tokenize.ts'

/** An argument has the same name in every command, so its name says whether its text is free or a list. */
const freeTextNames = ['comment', 'description', 'key', 'notes', 'text', 'why']
const listNames = ['accept', 'content', 'guests', 'may', 'nodes', 'order', 'ports', 'prefer', 'tags', 'vmids']
const kindsWithUnit: readonly ArgKind[] = ['size', 'disk', 'newSize', 'lifetime', 'choice', 'integer']
/** `1 h 30 min` has three words after its first. */
const maxUnitWords = 3
/** `el 3 de enero de 2027 a las 6 de la tarde` has eleven. */
const maxTimeWords = 11

export interface Argument {
  name: string
  schema: z.ZodType
}

interface ReadValue {
  value: string
  /** How many of the following words belong to it. */
  extraCount: number
}

export const isFreeText = (name: string): boolean => freeTextNames.includes(name)

/**
 * Reads the value that begins with `first`. It continues in the words that follow if they are its unit (`4 GB`) or more
 * items of its list (`web1, db1`).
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

  // A wrong number keeps its unit, so that the refusal is about `2,048 MB` and not about an extra word `MB`.
  return valid ?? joinWords(argument, first, following.slice(0, isUnit(following[0]?.text ?? '') ? 1 : 0))
}

/** A wrong time keeps the words after it, so that the refusal is about `next week` and not about an extra word `week`. */
function readTime(argument: Argument, first: Token, following: readonly Token[]): ReadValue {
  const more = first.endsQuoted ? [] : following.slice(0, maxTimeWords)
  return findLongestValid(argument, first, more) ?? joinWords(argument, first, more)
}

/** The longest valid reading wins, so that `1 h 30 min` is not cut after `1 h`. */
function findLongestValid(argument: Argument, first: Token, following: readonly Token[]): ReadValue | undefined {
  for (let extraCount = following.length; extraCount >= 0; extraCount--) {
    const reading = joinWords(argument, first, following.slice(0, extraCount))
    if (argument.schema.safeParse(reading.value).success) return reading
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

/** Nodes with priorities need no comma: `pve1:3 pve2:2`. In `web1, db1, 02:30` the time is the next argument. */
function continuesList(item: string, next: string): boolean {
  if (next === '' || /^\d+:/.test(next)) return false
  return item.endsWith(',') || (/:\d+$/.test(item) && /:\d+[.,]?$/.test(next))
}

export const join = (words: readonly Token[], separator: string): Token => ({
  ...words.at(-1)!,
  text: words.map(({ text }) => text).join(separator),
})

/** Removes what cannot be meant as a part of this argument's value. */
export function cleanValue({ name, schema }: Argument, { text, endsQuoted }: Token): string {
  if (isFreeText(name)) return text

  const { kind } = describeArg(schema)
  const takesAnyCharacter = kind === 'text' || kind === 'iso'
  if (takesAnyCharacter && endsQuoted) return text

  const visible = withoutInvisible(text)
  // Paths, addresses and LDAP names can have dashes and can end with a dot.
  if (kind === 'text' && /[/=]/.test(text)) return visible.replace(/,$/, '')

  const clean = cleanName(endsQuoted ? visible : withoutPunctuation(visible))
  // People write a VMID as `#100`.
  return clean.replace(/(?<=^|,)#(?=\d{3,9}(?:,|$))/g, '')
}
