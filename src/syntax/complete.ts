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
  /** The whole line with this choice put in. */
  value: string
  label: string
  note?: string
}

interface Ask extends ValueSources {
  language: Language
  /** Whether the asker can run a command. The others are not offered. */
  may: (entry: Entry) => boolean
  limit: number
}

/**
 * What could come next in a line that is being typed, in the asker's language: groups and commands, then argument names, then
 * values from the live cluster.
 */
export async function complete(line: string, catalogue: Catalogue, ask: Ask): Promise<Completion[]> {
  // A slash alone asks for everything; `/vm list` is the same as `/pve vm list`.
  const lead = /^\s*(?:\/?pve\s+|\/pve$|\/)/.exec(line)?.[0] ?? ''
  const words = line.slice(lead.length).split(/\s+/)
  const found = catalogue.findExact(words.slice(0, -1).map((text) => ({ text, quoted: false, endsQuoted: false })))
  if (!found) return commands(lead.replace(/pve$/, 'pve '), words, catalogue, ask).slice(0, ask.limit)

  const typed = words.at(-1) ?? ''
  const before = line.slice(0, line.length - typed.length)
  const lists = ask.may(found.entry) ? ask.lists : undefined
  const offered = await completeArgument(found, typed, { ...ask, lists, language: found.language ?? ask.language })
  return offered.slice(0, ask.limit).map((completion) => ({ ...completion, value: before + completion.value }))
}

/** Completions of the last word alone. */
async function completeArgument(
  { entry, rest }: { entry: Entry; rest: readonly Token[] },
  typed: string,
  ask: Ask,
): Promise<Completion[]> {
  const { args, positionals = [], text } = entry.command
  const keys = Object.keys(args.shape)
  if (takesAt(entry.command)) keys.push(atArgument.name)

  const [, typedKey = '', typedValue = ''] = /^([^:=]+)[:=](.*)$/.exec(typed) ?? []
  const key = keys.includes(typedKey) ? typedKey : readSpanishKey(typedKey, keys)
  if (key !== undefined) {
    const values = await valuesFor(entry, key, typedValue, ask)
    return values.map(({ value, label }) => ({ value: `${typedKey}:${value}`, label }))
  }

  const { values: given, at } = readArguments(rest, entry.command).given
  if (at !== undefined) given.at = at

  const open = positionals.find((name) => !(name in given))
  const values = open === undefined ? [] : await valuesFor(entry, open, typed, ask)
  const names = keys
    .filter((name) => !(name in given))
    .filter((name) =>
      [name, spellKey(name, ask.language)].some((word) => normalizeWord(word).startsWith(normalizeWord(typed))),
    )
    .map((name) => {
      const label = `${spellKey(name, ask.language)}:`
      if (!findArg(args, name)) return { value: label, label, note: atStrings[ask.language].description }

      const description = text[ask.language].args[name] ?? ''
      return {
        value: label,
        label,
        note: spellDescription({ name, schema: args.shape[name] }, description, ask.language),
      }
    })
  return [...values, ...names]
}

async function valuesFor(entry: Entry, key: string, typed: string, ask: Ask): Promise<Completion[]> {
  const schema = findArg(entry.command.args, key)
  if (!schema) return completeTime(typed, ask.language).map(({ value, label }) => ({ value: `${value} `, label }))

  const { options } = describeArg(schema)
  if (options) {
    return options
      .filter((option) =>
        normalizeWord(`${option} ${spellOption(option, ask.language)}`).includes(normalizeWord(typed)),
      )
      .map((option) => spellOption(option, ask.language))
      .map((word) => ({ value: `${word} `, label: word }))
  }

  const values = await bestEffort(completeValue(entry, key, typed, ask), 'these are only suggestions', [])
  return values.map(({ value, label, typed: word = value }) => ({ value: `${quote(word)} `, label }))
}

const quote = (value: string) => (/\s/.test(value) ? `"${value}"` : value)

function commands(lead: string, words: string[], catalogue: Catalogue, ask: Ask): Completion[] {
  const start = normalizeWord(words.join(' '))
  return catalogue.entries
    .filter(ask.may)
    .sort((a, b) => byFrequencyOfUse(a.path, b.path))
    .flatMap((entry) => {
      // Its name in the asker's language, or the first other one that begins like this: `est` completes to `estado`.
      const names = [spellPath(entry, ask.language, catalogue), ...catalogue.namesOf(entry)]
      const name = names.find((one) => normalizeWord(one).startsWith(start))
      return name === undefined ? [] : { entry, name }
    })
    .map(({ entry, name }) => ({
      value: `${lead}${name} `,
      label: name,
      note: entry.command.text[ask.language].summary,
    }))
}
