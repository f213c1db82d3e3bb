/**
 * Translates a command line for a Spanish reader: `vm set web memory:8G` becomes `vm cambiar web memoria:8G`.
 *
 * People copy such lines, so a translation must not change the meaning. Each result is parsed again and compared with
 * the original. If they differ, only the command's name is translated, or nothing at all.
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

/** Spanish speakers say `vm` and `ct`, although these groups have Spanish aliases too. */
const untranslatedGroups = ['vm', 'ct']

export function spellGroup(group: string, language: Language, catalogue: Catalogue): string {
  if (language === 'en' || untranslatedGroups.includes(group)) return group
  return catalogue.groups.get(group)?.aliases?.[language]?.[0] ?? group
}

/** The words of a command as a reader of this language types them: `ha grupo crear`. */
export function spellPath({ path, group, command }: Entry, language: Language, catalogue: Catalogue): string {
  if (language === 'en') return path
  const words = path.split(' ')
  const last = command.aliases?.[language]?.[0] ?? words.at(-1)!
  if (group === undefined) return last

  const middle = words.slice(1, -1).map((word) => spanishMiddleWords.get(word)?.[0] ?? word)
  return [spellGroup(group, language, catalogue), ...middle, last].join(' ')
}

/**
 * Writes a line as a reader of this language would type it. Names, free text, quotes and a leading `/pve` stay.
 * A text that is no command is returned as it is.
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
  const typedArguments = line.slice(located[located.length - rest.length - 1]!.end)
  if (entry.path === 'help') return path + spellHelpTopic(typedArguments, language, catalogue)

  const spelled = path + spellArguments(typedArguments, entry, language)
  if (isSameOrder(spelled, found, catalogue)) return spelled
  return isSameOrder(path + typedArguments, found, catalogue) ? path + typedArguments : line
}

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
  for (const { token, start, end } of located.toReversed()) {
    const use = uses.get(token)
    if (use) spelled = spelled.slice(0, start) + spellWord(text.slice(start, end), use, language) + spelled.slice(end)
  }
  return spelled
}

function spellWord(word: string, { argument, hasKey }: TokenUse, language: Language): string {
  if (!hasKey) return spellValue(argument, word, language)
  const [, dashes, separator, value] = /^(--|—|–|)[^:=]*([:=]?)(.*)$/s.exec(word)!
  return `${dashes}${spellKey(argument.name, language)}${separator}${spellValue(argument, value!, language)}`
}

function isSameOrder(line: string, original: { entry: Entry; rest: readonly Token[] }, catalogue: Catalogue): boolean {
  const found = catalogue.findExact(tokenize(line))
  if (found?.entry !== original.entry) return false
  const { command } = found.entry
  return serializeArguments(found.rest, command) === serializeArguments(original.rest, command)
}

/** Values are compared after their conversion, since `sí` and `true` are the same. */
function serializeArguments(tokens: readonly Token[], command: Command): string {
  const { given, faults } = readArguments(tokens, command)
  const values = Object.entries(given.values).map(([name, value]) => [
    name,
    findArg(command.args, name)?.safeParse(value).data ?? value,
  ])
  return JSON.stringify({ ...given, values, faults: faults.map(({ code }) => code) })
}
