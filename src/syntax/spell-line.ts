/**
 * Translates a command line for Spanish-speaking users: `vm set web memory:8G` becomes `vm cambiar web memoria:8G`. To
 * "spell" a command means to write it in the user's language.
 *
 * Users copy and run these lines, so a translation must not change the meaning. We parse each result again and compare
 * it with the original. If they differ, we only translate the command's name, or nothing at all.
 */
import type { Command } from '../core/command.ts'
import { UserError } from '../core/errors.ts'
import type { Language } from '../core/language.ts'
import { spanishMiddleWords } from '../core/spanish-words.ts'
import { findArg } from '../core/values/args.ts'
import type { TokenUse } from './assignment.ts'
import type { Catalogue, Entry } from './catalogue.ts'
import { readArguments } from './parse.ts'
import { spellKey, spellOption, spellValue } from './spanish-arguments.ts'
import { locateTokens, type Token, tokenize } from './tokenize.ts'

/** Command groups that stay in English. They have Spanish aliases, but Spanish speakers say `vm` and `ct`. */
const untranslatedGroups = ['vm', 'ct']

export function spellGroup(group: string, language: Language, catalogue: Catalogue): string {
  if (language === 'en' || untranslatedGroups.includes(group)) return group
  return catalogue.groups.get(group)?.aliases?.[language]?.[0] ?? group
}

/** Returns a command's full name in the given language, such as `ha grupo crear` for `ha group create`. */
export function spellPath({ path, group, command }: Entry, language: Language, catalogue: Catalogue): string {
  if (language === 'en') return path
  const words = path.split(' ')
  const last = command.text[language].aliases?.[0] ?? words.at(-1)!
  if (group === undefined) return last

  const middle = words.slice(1, -1).map((word) => spanishMiddleWords.get(word)?.[0] ?? word)
  return [spellGroup(group, language, catalogue), ...middle, last].join(' ')
}

/**
 * Translates a command line into the given language. Names, free text, quotes and a leading `/pve` are preserved. Text
 * that isn't a command is returned unchanged.
 */
export function spellLine(line: string, language: Language, catalogue: Catalogue): string {
  if (language === 'en') return line
  const prefix = /^\/?pve +/.exec(line)?.[0] ?? ''

  try {
    return prefix + spellCommand(line.slice(prefix.length).normalize('NFC'), language, catalogue)
  } catch (error) {
    if (error instanceof UserError) return line
    throw error
  }
}

function spellCommand(line: string, language: Language, catalogue: Catalogue): string {
  const located = locateTokens(line)
  const found = catalogue.findExact(located.map(({ token }) => token))
  if (!found) return line

  const { entry, rest } = found
  const path = spellPath(entry, language, catalogue)
  // Take the raw text after the command's name, so that its quotes and spacing are preserved.
  const typedArguments = line.slice(located[located.length - rest.length - 1]!.end)
  if (entry.path === 'help') return path + spellHelpTopic(typedArguments, language, catalogue)

  const spelled = path + spellArguments(typedArguments, entry, language)
  if (hasSameMeaning(spelled, found, catalogue)) return spelled
  return hasSameMeaning(path + typedArguments, found, catalogue) ? path + typedArguments : line
}

/** Translates the arguments of `help`: a command or command group, optionally followed by `all`. */
function spellHelpTopic(typedArguments: string, language: Language, catalogue: Catalogue): string {
  const [, topic = '', all] = /^\s*(.*?)\s*(\ball)?$/s.exec(typedArguments)!
  const spell = catalogue.groups.has(topic) ? spellGroup : spellCommand
  const words = [spell(topic, language, catalogue), all && spellOption(all, language)]
  return words.map((word) => (word ? ` ${word}` : '')).join('')
}

function spellArguments(text: string, { command }: Entry, language: Language): string {
  const located = locateTokens(text)
  const { uses } = readArguments(
    located.map(({ token }) => token),
    command,
  )

  let spelled = text
  // Replace from right to left so that the remaining offsets stay valid.
  for (const { token, start, end } of located.toReversed()) {
    const use = uses.get(token)
    if (use) spelled = spelled.slice(0, start) + spellWord(text.slice(start, end), use, language) + spelled.slice(end)
  }
  return spelled
}

function spellWord(word: string, { argument, hasKey }: TokenUse, language: Language): string {
  if (!hasKey) return spellValue(argument, word, language)
  // Split a word such as `memory:8G` or `--memory=8G`. Autocorrect may have turned `--` into a single dash.
  const [, dashes, separator, value] = /^(--|—|–|)[^:=]*([:=]?)(.*)$/s.exec(word)!
  return `${dashes}${spellKey(argument.name, language)}${separator}${spellValue(argument, value!, language)}`
}

/** Returns whether `line` parses to the same command and arguments as `original`. */
function hasSameMeaning(
  line: string,
  original: { entry: Entry; rest: readonly Token[] },
  catalogue: Catalogue,
): boolean {
  const found = catalogue.findExact(tokenize(line))
  if (found?.entry !== original.entry) return false
  const { command } = found.entry
  return serializeArguments(found.rest, command) === serializeArguments(original.rest, command)
}

/** Serializes arguments for comparison. Values are parsed first, so that `sí` and `true` compare equal. */
function serializeArguments(tokens: readonly Token[], command: Command): string {
  const { given, faults } = readArguments(tokens, command)
  const values = Object.entries(given.values).map(([name, value]) => [
    name,
    findArg(command.args, name)?.safeParse(value).data ?? value,
  ])
  return JSON.stringify({ ...given, values, faults: faults.map(({ code }) => code) })
}
