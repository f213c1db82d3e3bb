import {
  type APIApplicationCommandBasicOption,
  type APIApplicationCommandSubcommandOption,
  ApplicationCommandOptionType as OptionType,
  PermissionFlagsBits,
  type RESTPostAPIChatInputApplicationCommandsJSONBody,
} from 'discord.js'
import type { z } from 'zod'
import { type ArgFacts, type ArgKind, describeArg } from '../../core/args.ts'
import type { Catalogue, Entry } from '../../core/catalogue.ts'
import type { Language } from '../../core/language.ts'
import { partName } from './line.ts'
import { cut } from './text.ts'

export type Definition = RESTPostAPIChatInputApplicationCommandsJSONBody

const mostOptions = 25
const mostChoices = 25
/** Discord's limit for all names, descriptions and values of a command together. */
export const mostCharacters = 8000
/** Descriptions are cut to the first of these lengths with which a command is within that limit. */
const descriptionLengths = [100, 80, 60, 45, 30, 0]

/** Arguments that are completed while one types. */
const completedKinds = new Set<ArgKind>([
  'guest',
  'node',
  'storage',
  'iso',
  'pool',
  'tag',
  'template',
  'job',
  'command',
])

const common = {
  explain: { en: 'Show the plan, do nothing', es: 'Mostrar el plan, sin hacer nada' },
  cluster: { en: 'Cluster', es: 'Clúster' },
}

type Words = Readonly<Record<Language, string>>

/**
 * Every command of the catalogue as a slash command: `vm create` is the subcommand `create` of `/vm`. Discord asks for
 * required options itself; options that only some values require are asked for in a form. Everybody in a channel sees the
 * commands, and Quorum's roles decide who may run them.
 * @throws Error if a command has more than 8,000 characters even without descriptions
 */
export function definitions(catalogue: Catalogue, clusters: readonly string[] = []): Definition[] {
  return groupByWord(catalogue.entries, 0).flatMap(([name, entries]) => ofGroup(name, entries, { catalogue, clusters }))
}

const wordAt = ({ path }: Entry, index: number): string => path.split(' ')[index] ?? ''

function groupByWord(entries: readonly Entry[], index: number): [word: string, entries: Entry[]][] {
  const words = new Set(entries.map((entry) => wordAt(entry, index)))
  return [...words].map((word) => [word, entries.filter((entry) => wordAt(entry, index) === word)])
}

interface Context {
  catalogue: Catalogue
  clusters: readonly string[]
}

function ofGroup(name: string, entries: readonly Entry[], context: Context): Definition[] {
  const [only] = entries
  if (entries.length === 1 && only && only.path === name) {
    return [fitted(name, (most) => definition(name, summaryOf(only), most, optionsOf(only, most, context)))]
  }
  const children = groupByWord(entries, 1)
  const parts = Array.from({ length: Math.ceil(children.length / mostOptions) }, (_, i) =>
    children.slice(i * mostOptions, (i + 1) * mostOptions),
  )
  const words = groupWords(name, context.catalogue)
  return parts.map((part, i) =>
    fitted(partName(name, i), (most) => {
      const options = part.map(([word, inside]) => subcommandOrGroup(word, inside, most, context))
      return definition(partName(name, i), words, most, options)
    }),
  )
}

const summaryOf = ({ command }: Entry): Words => ({ en: command.text.en.summary, es: command.text.es.summary })

function groupWords(name: string, { groups }: Catalogue): Words {
  const group = groups.get(name)
  return group ? { en: group.text.en.summary, es: group.text.es.summary } : { en: name, es: name }
}

function fitted(name: string, make: (most: number) => Definition): Definition {
  for (const most of descriptionLengths) {
    const made = make(most)
    if (characters(made) <= mostCharacters) return made
  }
  throw new Error(`/${name} has more than ${mostCharacters} characters even without descriptions`)
}

/** A name with its description in English and Spanish. If `most` is 0, the name is also the description. */
function described(name: string, { en, es }: Words, most: number) {
  const description = most === 0 ? name : cut(en, most) || name
  const spanish = most === 0 ? name : cut(es, most) || name
  if (spanish === description) return { name, description }
  return { name, description, description_localizations: { 'es-ES': spanish, 'es-419': spanish } }
}

const definition = (
  name: string,
  words: Words,
  most: number,
  options: NonNullable<Definition['options']>,
): Definition => ({
  ...described(name, words, most),
  default_member_permissions: String(PermissionFlagsBits.UseApplicationCommands),
  options,
})

/** `vm disk add` is the subcommand `add` in the group `disk`, which counts as one of the 25 options of `/vm`. */
function subcommandOrGroup(name: string, entries: readonly Entry[], most: number, context: Context) {
  const [only] = entries
  if (entries.length === 1 && only && wordAt(only, 2) === '') return subcommand(name, only, most, context)
  const options = entries.map((entry) => subcommand(wordAt(entry, 2), entry, most, context))
  // Discord requires a description of the group, but lists only those of its subcommands.
  return { type: OptionType.SubcommandGroup as const, name, description: name, options }
}

function subcommand(name: string, entry: Entry, most: number, context: Context): APIApplicationCommandSubcommandOption {
  const options = optionsOf(entry, most, context)
  return { type: OptionType.Subcommand, ...described(name, summaryOf(entry), most), options }
}

function optionsOf(entry: Entry, most: number, { clusters }: Context): APIApplicationCommandBasicOption[] {
  const { args, text, cluster } = entry.command
  const own = Object.entries(args.shape)
    .map(([name, schema]) => ({ name, facts: describeArg(schema as z.ZodType) }))
    .sort((a, b) => Number(b.facts.required) - Number(a.facts.required))
    .map(({ name, facts }) => {
      const words = { en: text.en.args[name] ?? name, es: text.es.args[name] ?? name }
      return { ...option(facts, described(name, words, most)), ...(facts.required ? { required: true } : {}) }
    })
  const choices = clusters.slice(0, mostChoices).map((value) => ({ name: value, value }))
  const which = described('cluster', common.cluster, most)
  return [
    ...own,
    ...(cluster === false || clusters.length < 2 ? [] : [{ type: OptionType.String as const, ...which, choices }]),
    ...(entry.command.risk === 'reads'
      ? []
      : [{ type: OptionType.Boolean as const, ...described('explain', common.explain, most) }]),
  ].slice(0, mostOptions)
}

function option(facts: ArgFacts, about: ReturnType<typeof described>): APIApplicationCommandBasicOption {
  const { kind, options = [], min, max, longest } = facts
  if (kind === 'boolean') return { type: OptionType.Boolean, ...about }
  if (kind === 'integer' || kind === 'vmid') {
    return {
      type: OptionType.Integer,
      ...about,
      ...(min === undefined ? {} : { min_value: min }),
      ...(max === undefined ? {} : { max_value: max }),
    }
  }
  const text = { type: OptionType.String as const, ...about, max_length: longest }
  if (completedKinds.has(kind) || options.length > mostChoices) return { ...text, autocomplete: true }
  if (kind !== 'choice') return text
  return { type: OptionType.String, ...about, choices: options.map((value) => ({ name: value, value })) }
}

interface Counted {
  name: string
  description?: string
  description_localizations?: Partial<Record<string, string | null>> | null
  options?: readonly Counted[]
  choices?: readonly { name: string; value: string | number }[]
}

/** The characters that count for Discord's limit; of a text in several languages the longest counts. */
export function characters(part: Counted | Definition): number {
  const { name, description = '', description_localizations, options = [], choices = [] } = part as Counted
  const texts = [description, ...Object.values(description_localizations ?? {})].map((text) => text?.length ?? 0)
  const inChoices = choices.reduce((sum, choice) => sum + choice.name.length + String(choice.value).length, 0)
  return name.length + Math.max(...texts) + inChoices + options.reduce((sum, option) => sum + characters(option), 0)
}
