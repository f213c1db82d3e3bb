/**
 * Suggests the rejected command again with a mistyped word corrected, for the buttons of "Did you mean app1?". For
 * example, `vm set ap1 memory:3G` becomes `vm set app1 memory:3G`.
 *
 * The error quotes the mistyped word as `given`, and hint-rules.ts says which of its values lists the valid words.
 */
import { closestMatches, editDistance } from '../core/closest-matches.ts'
import type { UserError } from '../core/errors.ts'
import { describeArg, findArg } from '../core/values/args.ts'
import type { Catalogue, Entry } from './catalogue.ts'
import { findHintRule } from './hint-rules.ts'
import { readArguments } from './parse.ts'
import type { FoundCommand } from './parse-line.ts'
import { type Arguments, isAccepted, type Suggestion, toArguments, writeArguments } from './repair-hint.ts'
import { isFreeText } from './typed-value.ts'

/** Returns the typed command once for each valid word that resembles the mistyped one, closest first. */
export function suggestCorrections(error: UserError, typed: FoundCommand, catalogue: Catalogue): Suggestion[] {
  const { entry } = typed
  const given = String(error.values.given)
  const words = listSimilarWords(error, entry)
  // If two words are equally close, as `pve1` and `pve2` are to `pve9`, we can't tell which one was meant.
  const [first = '', second] = words
  const isGuess = second !== undefined && editDistance(given, first) >= editDistance(given, second)

  const correct = error.code === 'unknown-argument-near' ? correctName : correctValue
  return words.flatMap((word): Suggestion[] => {
    const corrected = correct(typed, given, word)
    const line = corrected && writeArguments(entry, corrected.values)
    if (!corrected || !line || !isAccepted(line, catalogue)) return []

    const difference = { changed: { [corrected.name]: corrected.shown }, removed: [], isReplacement: true }
    const { values } = corrected
    return [{ entry, written: line, line, values, difference, isComplete: true, opens: 'nothing', isGuess }]
  })
}

function listSimilarWords({ code, values }: UserError, { file }: Entry): string[] {
  const { similarWordsIn, validWordsIn } = findHintRule(file, code)
  const readList = (name: string): string[] => values[name]?.toString().split(', ') ?? []

  if (similarWordsIn !== undefined) return readList(similarWordsIn)
  return validWordsIn === undefined ? [] : closestMatches(String(values.given), readList(validWordsIn))
}

interface Corrected {
  /** All arguments of the corrected line. */
  values: Arguments
  /** The argument that has changed. */
  name: string
  /** The part of its value that a label should show. */
  shown: string
}

/** Corrects the name of an argument, as in `memroy:3G`. */
function correctName({ entry, rest }: FoundCommand, given: string, name: string): Corrected | undefined {
  const mistyped = new RegExp(`^(-*)${RegExp.escape(given)}(?=$|[:=])`, 'i')
  const tokens = rest.map((token) => ({ ...token, text: token.text.replace(mistyped, `$1${name}`) }))
  const read = readArguments(tokens, entry.command)

  const values = toArguments(read.given)
  const shown = values[name]
  return read.faults.length === 0 && shown !== undefined ? { values, name, shown } : undefined
}

/**
 * Corrects a value, or one item of it, as in `guests:web1,ap1`, `nodes:pev2:3` or `disk:Storag:32G`. Returns
 * `undefined` unless exactly one argument has the word.
 */
function correctValue({ entry, rest }: FoundCommand, given: string, word: string): Corrected | undefined {
  const { given: typed, faults } = readArguments(rest, entry.command)
  const values = toArguments(typed)
  const mistyped = new RegExp(`(?<=^|[,\\s])${RegExp.escape(given)}(?=$|[,\\s:])`, 'i')

  const [name, otherName] = Object.keys(values).filter((key) => isReference(entry, key) && mistyped.test(values[key]!))
  if (faults.length > 0 || name === undefined || otherName !== undefined) return undefined
  return { values: { ...values, [name]: values[name]!.replace(mistyped, () => word) }, name, shown: word }
}

/** Returns whether an argument can refer to something that exists, unlike a new guest's name or a comment. */
function isReference({ command }: Entry, name: string): boolean {
  const schema = findArg(command.args, name)
  return !isFreeText(name) && (schema === undefined || describeArg(schema).kind !== 'name')
}
