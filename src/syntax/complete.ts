/**
 * Autocompletes a command line as the user types it, in their language. For example, `vm start w` suggests
 * `vm start web1`.
 *
 * What we suggest depends on how far they have got:
 * - Until the words identify a command, we suggest commands.
 * - After that, we suggest values for the next positional argument, and the names of the other arguments.
 * - After `key:`, we suggest values for that argument.
 *
 * Values come from the live cluster. If that request fails, we just don't suggest any.
 */
import type { Language } from '../core/language.ts'
import { normalizeWord } from '../core/normalize-word.ts'
import { bestEffort } from '../core/observed.ts'
import { describeArg, findArg } from '../core/values/args.ts'
import { atArgument, takesAt } from './at-argument.ts'
import { atStrings } from './at-texts.ts'
import type { Catalogue, Entry } from './catalogue.ts'
import { completeTime, completeValue, type ValueSources } from './completion-values.ts'
import { byFrequencyOfUse } from './everyday.ts'
import { readArguments, type Token } from './parse.ts'
import { readSpanishKey, spellDescription, spellKey, spellOption } from './spanish-arguments.ts'
import { spellPath } from './spell-line.ts'

export { type Choice, choices } from '../core/cards/choices.ts'

export interface Completion {
  /** The whole line with this completion applied. */
  value: string
  label: string
  note?: string
}

interface CompletionOptions {
  language: Language
  /** Returns whether the user may run a command. Commands that they can't run aren't suggested. */
  may(entry: Entry): Promise<boolean>
  /**
   * Returns where the values for a command come from, or `undefined` if the user may see none.
   * @param typedCluster the line's `cluster:` argument, if it has one
   */
  sourcesFor(entry: Entry, typedCluster: string | undefined): Promise<ValueSources | undefined>
  limit: number
}

interface ArgumentOptions extends ValueSources {
  language: Language
}

/** Returns up to `settings.limit` completions for a partly typed line. */
export async function complete(line: string, catalogue: Catalogue, settings: CompletionOptions): Promise<Completion[]> {
  // Strip the optional prefix. `/vm list` is the same as `/pve vm list`, and a lone slash suggests every command.
  const prefix = /^\s*(?:\/?pve\s+|\/pve$|\/)/.exec(line)?.[0] ?? ''
  const words = line.slice(prefix.length).split(/\s+/)
  const found = catalogue.findExact(words.slice(0, -1).map((text) => ({ text, quoted: false, endsQuoted: false })))
  if (!found) {
    const commands = await completeCommand(prefix.replace(/pve$/, 'pve '), words, catalogue, settings)
    return commands.slice(0, settings.limit)
  }

  const typed = words.at(-1) ?? ''
  const before = line.slice(0, line.length - typed.length)
  const { cluster } = readArguments(found.rest, found.entry.command).given
  const sources = (await settings.sourcesFor(found.entry, cluster)) ?? { proxmox: undefined }
  const completions = await completeArgument(found, typed, {
    ...sources,
    language: found.language ?? settings.language,
  })
  return completions.slice(0, settings.limit).map((completion) => ({ ...completion, value: before + completion.value }))
}

/** Completes the last word of a line whose command is known. The values only replace that word. */
async function completeArgument(
  { entry, rest }: { entry: Entry; rest: readonly Token[] },
  typed: string,
  settings: ArgumentOptions,
): Promise<Completion[]> {
  const { args, positionals = [], text } = entry.command
  const keys = Object.keys(args.shape)
  if (takesAt(entry.command)) keys.push(atArgument.name)

  // After `key:`, suggest values for that argument.
  const [, typedKey = '', typedValue = ''] = /^([^:=]+)[:=](.*)$/.exec(typed) ?? []
  const key = keys.includes(typedKey) ? typedKey : readSpanishKey(typedKey, keys)
  if (key !== undefined) {
    const values = await completeValues(entry, key, typedValue, settings)
    return values.map(({ value, label }) => ({ value: `${typedKey}:${value}`, label }))
  }

  // Otherwise, suggest values for the next positional argument, followed by the keys that haven't been used yet.
  const { values: given, at } = readArguments(rest, entry.command).given
  if (at !== undefined) given.at = at

  const nextPositional = positionals.find((name) => !(name in given))
  const values = nextPositional === undefined ? [] : await completeValues(entry, nextPositional, typed, settings)
  const names = keys
    .filter((name) => !(name in given))
    .filter((name) =>
      [name, spellKey(name, settings.language)].some((word) => normalizeWord(word).startsWith(normalizeWord(typed))),
    )
    .map((name) => {
      const label = `${spellKey(name, settings.language)}:`
      // The only key without a schema is the built-in `at:`.
      if (!findArg(args, name)) return { value: label, label, note: atStrings[settings.language].description }

      const description = text[settings.language].args[name] ?? ''
      return {
        value: label,
        label,
        note: spellDescription({ name, schema: args.shape[name] }, description, settings.language),
      }
    })
  return [...values, ...names]
}

/** Suggests values for one argument. A key without a schema is the built-in `at:`. */
async function completeValues(
  entry: Entry,
  key: string,
  typed: string,
  settings: ArgumentOptions,
): Promise<Completion[]> {
  const schema = findArg(entry.command.args, key)
  if (!schema) return completeTime(typed, settings.language).map(({ value, label }) => ({ value: `${value} `, label }))

  const { options } = describeArg(schema)
  if (options) {
    return options
      .filter((option) =>
        normalizeWord(`${option} ${spellOption(option, settings.language)}`).includes(normalizeWord(typed)),
      )
      .map((option) => spellOption(option, settings.language))
      .map((word) => ({ value: `${word} `, label: word }))
  }

  const values = await bestEffort(completeValue(entry, key, typed, settings), 'these are only suggestions', [])
  return values.map(({ value, label, typed: word = value }) => ({ value: `${quote(word)} `, label }))
}

const quote = (value: string) => (/\s/.test(value) ? `"${value}"` : value)

async function completeCommand(
  prefix: string,
  words: string[],
  catalogue: Catalogue,
  { language, may }: CompletionOptions,
): Promise<Completion[]> {
  const start = normalizeWord(words.join(' '))
  const matches = catalogue.entries
    .toSorted((a, b) => byFrequencyOfUse(a.path, b.path))
    .flatMap((entry) => {
      // Use the first of its names that matches, preferring the user's language. For example, `est` completes to
      // `estado`.
      const names = [spellPath(entry, language, catalogue), ...catalogue.namesOf(entry)]
      const name = names.find((candidate) => normalizeWord(candidate).startsWith(start))
      return name === undefined ? [] : { entry, name }
    })

  const isAllowed = await Promise.all(matches.map(({ entry }) => may(entry)))
  return matches
    .filter((_, i) => isAllowed[i])
    .map(({ entry, name }) => ({ value: `${prefix}${name} `, label: name, note: entry.command.text[language].summary }))
}
