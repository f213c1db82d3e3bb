/**
 * Parses the text of one line into its command and that command's arguments. For example, `vm stop web1` yields the
 * entry of `vm stop` and the values `{ guest: 'web1' }`.
 *
 * Nothing here throws, because a text that isn't a valid command may still be a sentence. The result has the error, and
 * the caller decides whether to show it.
 */
import { UserError } from '../core/errors.ts'
import type { Language } from '../core/language.ts'
import type { Catalogue, Entry } from './catalogue.ts'
import { type CheckedArguments, checkArguments } from './parse.ts'
import { toBareLine } from './pasted.ts'
import { findLengthError, type Token, tryTokenize } from './tokenize.ts'

/** The maximum number of characters of an unknown command that we quote in an error message. */
const maxQuotedLength = 80

/** The command at the start of a line (`entry`), and the remaining tokens, which are its arguments (`rest`). */
export interface FoundCommand {
  entry: Entry
  rest: readonly Token[]
  /** The language that the command was typed in. Undefined if its words don't belong to exactly one language. */
  language?: Language | undefined
  /** Set if the text is only the name of a command group, such as `vm`. It is read as `help vm`. */
  isGroupAlone?: true
}

/** A line that starts with the name of a command. It has an `error` if the rest doesn't fit that command. */
interface WithCommand extends FoundCommand, CheckedArguments {
  text: string
}

interface WithoutCommand {
  text: string
  entry?: undefined
  error: UserError
}

export type ParsedLine = WithCommand | WithoutCommand

export function parseLine(text: string, catalogue: Catalogue): ParsedLine {
  const found = findCommand(text, catalogue)
  if (found instanceof UserError) return { text, error: found }
  return { text, ...found, ...checkArguments(found.rest, found.entry.command) }
}

/**
 * Returns the command that the text starts with. If there is none, returns one of the errors `too-long`, `open-quote`,
 * `empty`, `unknown-command` and `unknown-command-in-group`.
 */
export function findCommand(text: string, catalogue: Catalogue): FoundCommand | UserError {
  const tokens = findLengthError(text) ?? tryTokenize(toBareLine(text))
  if (tokens instanceof UserError) return tokens

  const [first, second] = tokens
  if (!first) return new UserError('empty')

  const exactMatch = catalogue.findExact(tokens)
  if (exactMatch) return exactMatch

  const group = catalogue.groupNamed(first.text)
  if (!group) return new UserError('unknown-command', { given: first.text.slice(0, maxQuotedLength) })

  const help = catalogue.get('help')
  if (help && !second) return { entry: help, rest: tokens, language: group.language, isGroupAlone: true }

  const given = `${first.text} ${second?.text ?? ''}`.trim().slice(0, maxQuotedLength)
  return new UserError('unknown-command-in-group', { given, group: group.name })
}
