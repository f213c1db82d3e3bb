import type { z } from 'zod'
import type { Answer } from '../../core/command.ts'
import { commandButton, type Field, type Table } from '../../core/message.ts'
import { holds } from '../../core/roles.ts'
import { type ArgFacts, describeArg } from '../../core/values/args.ts'
import { takesAt } from '../../syntax/at-argument.ts'
import { atWords } from '../../syntax/at-texts.ts'
import type { Entry } from '../../syntax/catalogue.ts'
import { wants } from '../../syntax/refusal.ts'
import { spellDescription, spellKey, spellOption } from '../../syntax/spanish-arguments.ts'
import {
  type Extent,
  holdersOf,
  isDiscord,
  otherNames,
  poolLine,
  poolsFor,
  type Reader,
  typed,
  typingLanguage,
} from './reader.ts'

type Argument = ArgFacts & { name: string }

const shortExampleCount = 2
const shortArgumentCount = 2

/** Writes the card of `help COMMAND`. The short card describes its first arguments and only names the others. */
export function aboutCommand(entry: Entry, extent: Extent, reader: Reader): Answer {
  const { say, language, services } = reader
  const { command, path } = entry
  const words = services.words[language]

  const isWhole = extent !== 'short'
  const all = listArguments(entry)
  const isMain = ({ name, required }: Argument): boolean => required || command.positionals?.includes(name) === true
  const mainFirst = all.toSorted((a, b) => Number(isMain(b)) - Number(isMain(a)))
  const described = isWhole ? all : mainFirst.slice(0, shortArgumentCount)
  const others = all.filter((argument) => !described.includes(argument))

  const examples = listExamples(entry, reader).slice(0, isWhole ? undefined : shortExampleCount)

  const fields: Field[] = [
    { name: words.say.usage, value: writeUsage(entry, isWhole ? all : all.filter(isMain), reader) },
    ...rightsFields(entry, reader),
  ]
  if (takesAt(command)) fields.push({ name: say('later'), value: writeTimes(reader), weight: 'detail' })

  const names = listOtherNames(entry, reader)
  if (names.length === 0 && extent === 'for-programs') names.push(...services.catalogue.aliasesOf(entry))
  if (names.length > 0) fields.push({ name: say('also'), value: names.join(', '), weight: 'detail' })
  fields.push({ name: words.say.examples, value: examples.join('\n') })

  const card: Answer = { title: command.text[language].summary, fields }
  if (described.length > 0) card.table = argumentTable(entry, described, reader)
  if (others.length > 0) {
    const keys = others.map(({ name }) => spellKeyFor(name, reader))
    fields.push({ name: say('moreArguments'), value: keys.join(', '), weight: 'detail' })
    card.actions = [commandButton(`help ${path} all`, say('allArguments', { count: all.length }))]
  }
  return card
}

/** Writes the card of `help at`. */
export function aboutAt(reader: Reader): Answer {
  const { say, language, services } = reader
  const key = spellKeyFor('at', reader)
  const examples = atWords[language].examples.map((time) => `/pve ${typed('vm reboot web1', reader)} ${key}:${time}`)
  return {
    title: say('laterTitle'),
    text: say('laterText', { key }),
    fields: [{ name: services.words[language].say.examples, value: examples.join('\n') }],
    actions: [commandButton('job list', say('laterJobs'))],
  }
}

const writeTimes = (reader: Reader): string => reader.say('laterTimes', { key: spellKeyFor('at', reader) })

const listArguments = ({ command }: Entry): Argument[] =>
  Object.entries(command.args.shape).map(([name, schema]) => ({ name, ...describeArg(schema as z.ZodType) }))

const spellKeyFor = (name: string, reader: Reader): string => spellKey(name, typingLanguage(reader))

function writeUsage({ path, command }: Entry, shown: readonly Argument[], reader: Reader): string {
  const parts = shown.map(({ name, required, kind }) => {
    const isPositional = !isDiscord(reader) && command.positionals?.includes(name)
    const value = kind === 'boolean' ? spellOption('true', typingLanguage(reader)) : writePlaceholder(kind, reader)
    const part = isPositional ? spellKeyFor(name, reader).toUpperCase() : `${spellKeyFor(name, reader)}:${value}`
    return required ? part : `[${part}]`
  })
  return reader.say('usage', { usage: [typed(path, reader), ...parts].join(' ') })
}

/** The kinds of argument have English names. */
const writePlaceholder = (kind: string, reader: Reader): string =>
  typingLanguage(reader) === 'en' ? kind.toUpperCase() : '…'

function argumentTable({ command }: Entry, shown: readonly Argument[], reader: Reader): Table {
  const { say, language, services } = reader
  const rows = shown.map(({ name, kind, min, max, options, required, default: fallback }) => {
    const argument = { name, schema: command.args.shape[name] }
    const spelledDefault = fallback === undefined ? say('optional') : spellOption(fallback, typingLanguage(reader))
    return [
      spellKeyFor(name, reader),
      spellDescription(argument, command.text[language].args[name] ?? '', typingLanguage(reader)),
      wants(services.words[language], { kind, min, max, options: options?.join(', ') }),
      required ? say('required') : spelledDefault,
    ]
  })
  return { columns: [say('argument'), say('about'), say('wants'), say('fallback')], rows }
}

function listExamples({ command, file, path }: Entry, reader: Reader): string[] {
  // Refused examples are useful as tests only.
  const working = command.examples.filter(({ refuses }) => refuses === undefined)
  const shown = working.length > 0 ? working : command.examples
  const inEnglish = shown.filter(({ say: line }) => line.startsWith(file))
  const lines = (inEnglish.length > 0 ? inEnglish : shown).map(({ say: line }) =>
    typed(line.replace(file, path), reader),
  )

  // The prefix marks a line as a command, which Discord's adapter then writes in its own syntax.
  const prefix = isDiscord(reader) ? '/pve ' : ''
  return [...new Set(lines)].map((line) => prefix + line)
}

function listOtherNames({ command, file, path }: Entry, reader: Reader): string[] {
  const pathWords = typed(path, reader).split(' ')
  const aliases = otherNames(command.aliases, pathWords.at(-1)!, reader).map((alias) =>
    pathWords.with(-1, alias).join(' '),
  )
  const inOtherGroups = reader.services.catalogue.entries.filter((other) => other.file === file && other.path !== path)
  return [...aliases, ...inOtherGroups.map((other) => typed(other.path, reader))]
}

function rightsFields(entry: Entry, reader: Reader): Field[] {
  const { say, language, services } = reader
  const fields: Field[] = [
    { name: say('risk'), value: riskLine(entry, reader), weight: 'detail' },
    { name: services.words[language].labels.role, value: roleLine(entry, reader), weight: 'detail' },
  ]
  if (services.access.knowsPools && entry.command.role !== 'anyone') {
    fields.push({ name: say('pools'), value: poolsLine(entry, reader), weight: 'detail' })
  }
  return fields
}

function riskLine({ command: { risk, approval } }: Entry, { say }: Reader): string {
  if (approval === undefined) return say(risk)
  return `${say(risk)}; ${approval === 'drill' ? say('drill') : say('access')}`
}

function poolsLine({ command: { pools } }: Entry, reader: Reader): string {
  if (pools === undefined) return reader.say('poolsNone')
  if (pools === 'shown') return reader.say('poolsShown')
  return reader.say('poolsWhere', { args: pools.map((name) => `${spellKeyFor(name, reader)}:`).join(', ') })
}

function roleLine(entry: Entry, reader: Reader): string {
  const { say, language, services } = reader
  const { role } = entry.command
  if (role === 'anyone') return say('anyone')

  const name = services.words[language].roles[role]
  if (holds(reader.role, role)) return name

  const pools = poolsFor(entry, reader)
  if (pools.length > 0) return poolLine(role, pools, reader)
  return say('cannot', { role: name, who: holdersOf(role, reader) })
}
