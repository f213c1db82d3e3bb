/**
 * Builds the definitions of Discord's slash commands from Quorum's catalogue of commands. layout.ts decides which
 * command goes where.
 *
 * Discord allows 8000 characters for all names, descriptions and choices of one slash command, and `/vm` alone has 25
 * subcommands with their options. So each definition is built with ever shorter descriptions of its options until it
 * fits. Spanish is given twice, because Discord has the locales `es-ES` and `es-419` but no plain `es`.
 */
import {
  type APIApplicationCommandBasicOption,
  type APIApplicationCommandIntegerOption,
  type APIApplicationCommandSubcommandOption,
  ApplicationCommandOptionType as OptionType,
  PermissionFlagsBits,
  type RESTPostAPIChatInputApplicationCommandsJSONBody,
} from 'discord.js'
import type { z } from 'zod'
import type { Language } from '../../core/language.ts'
import { type ArgFacts, describeArg } from '../../core/values/args.ts'
import { maxTimeLength } from '../../core/values/later-time.ts'
import type { Catalogue, Entry } from '../../syntax/catalogue.ts'
import { isCompleted } from '../../syntax/completion-values.ts'
import {
  groupByWord,
  hasAtOption,
  type ShortPicker,
  type SlashCommand,
  slashCommands,
  slashNameOf,
  splitArguments,
  wordAt,
} from './layout.ts'
import { formerSubcommand, freeText } from './line.ts'
import { cut } from './texts.ts'

export type Definition = RESTPostAPIChatInputApplicationCommandsJSONBody

const maxChoices = 25
/** Discord's limit for all names, descriptions and values of a command together. */
export const maxCharacters = 8000
const maxDescriptionLength = 100
/** Descriptions of options are shortened to the first of these lengths with which a command is within that limit. */
const descriptionLengths = [maxDescriptionLength, 80, 70, 60, 50, 45, 40, 35, 30, 25, 20, 15, 10, 5]

const commonStrings = {
  explain: { en: 'Only show plan', es: 'Solo ver el plan' },
  at: { en: 'Later. As 02:00', es: 'Luego. Como 02:00' },
  cluster: { en: 'Cluster', es: 'Clúster' },
  formerName: { en: 'Former name of', es: 'Nombre anterior de' },
}

/** The options that select several guests are repeated in many subcommands, so long texts would crowd out all others. */
const selectorStrings: Readonly<Record<string, Strings>> = {
  tag: { en: 'All with a tag', es: 'Toda una etiqueta' },
  node: { en: 'All on a node', es: 'Todo un nodo' },
  pool: { en: 'All in a pool', es: 'Todo un pool' },
  vmids: { en: 'As 100,101', es: 'Como 100,101' },
}

type Strings = Readonly<Record<Language, string>>

/**
 * The commands of the catalogue as slash commands: `vm create` is the subcommand `create` of `/vm`. Discord asks for
 * required options itself; options that only some values require are asked for in a form. Everybody in a channel sees the
 * commands, and Quorum's roles decide who may run them.
 */
export function buildSlashDefinitions(
  catalogue: Catalogue,
  clusters: readonly string[] = [],
  shortPicker?: ShortPicker,
): Definition[] {
  const commands = slashCommands(catalogue, shortPicker)
  return commands.map((command) =>
    buildWithinLimit((limit) => buildDefinition(command, limit, { catalogue, clusters, commands })),
  )
}

export function freeTextDefinition(): Definition {
  const summary = { en: 'Say what you want in your own words', es: 'Di lo que quieres con tus palabras' }
  const examples = { en: 'Such as: start web1', es: 'Por ejemplo: inicia web1' }
  const line = { type: OptionType.String as const, ...describeName(freeText.option, examples), required: true }
  return toDefinition(freeText.command, summary, [line])
}

interface Context {
  catalogue: Catalogue
  clusters: readonly string[]
  commands: readonly SlashCommand[]
}

function buildDefinition({ name, word, entries, isFormer }: SlashCommand, limit: number, context: Context): Definition {
  const [firstEntry] = entries
  if (entries.length === 1 && firstEntry?.path === word)
    return toDefinition(name, getSummary(firstEntry), buildOptions(firstEntry, limit, context))

  const depth = word.split(' ').length
  const makeSubcommand = isFormer ? buildFormerSubcommand : buildSubcommand
  const options = groupByWord(entries, depth).map(([child, childEntries]) => {
    if (wordAt(childEntries[0]!, depth + 1) === '') return makeSubcommand(child, childEntries[0]!, limit, context)

    const subcommands = childEntries.map((entry) => makeSubcommand(wordAt(entry, depth + 1), entry, limit, context))
    return buildSubcommandGroup(child, subcommands)
  })
  for (const entry of entries) {
    const formerName = formerSubcommand(entry.path)
    if (formerName) options.push(buildFormerSubcommand(formerName, entry, limit, context))
  }
  return toDefinition(name, groupStrings(word, context.catalogue), options)
}

const getSummary = ({ command }: Entry): Strings => ({ en: command.text.en.summary, es: command.text.es.summary })

function groupStrings(name: string, { groups }: Catalogue): Strings {
  const group = groups.get(name)
  return group ? { en: group.text.en.summary, es: group.text.es.summary } : { en: name, es: name }
}

function buildWithinLimit(build: (limit: number) => Definition): Definition {
  for (const limit of descriptionLengths) {
    const definition = build(limit)
    if (countCharacters(definition) <= maxCharacters) return definition
  }
  return build(1)
}

/** Leaves out the last sentences or clauses, and cuts within one only if the first is too long. */
function shorten(text: string, limit: number): string {
  if (text.length <= limit) return text
  return /^(.+)[.;] /.exec(text.slice(0, limit + 2))?.[1] ?? cut(text, limit)
}

function describeName(name: string, { en, es }: Strings, limit = maxDescriptionLength) {
  const description = shorten(en, limit) || name
  const spanish = shorten(es, limit) || name
  if (spanish === description) return { name, description }
  return { name, description, description_localizations: { 'es-ES': spanish, 'es-419': spanish } }
}

const toDefinition = (name: string, strings: Strings, options: NonNullable<Definition['options']>): Definition => ({
  ...describeName(name, strings),
  default_member_permissions: String(PermissionFlagsBits.UseApplicationCommands),
  options,
})

/** `vm disk add` is the subcommand `add` in the group `disk`, which counts as one of the 25 options of `/vm`. */
function buildSubcommandGroup(name: string, options: APIApplicationCommandSubcommandOption[]) {
  // Discord requires a description of the group, but lists only those of its subcommands.
  return { type: OptionType.SubcommandGroup as const, name, description: name, options }
}

function buildSubcommand(
  name: string,
  entry: Entry,
  limit: number,
  context: Context,
): APIApplicationCommandSubcommandOption {
  const options = buildOptions(entry, limit, context)
  return { type: OptionType.Subcommand, ...describeName(name, getSummary(entry)), options }
}

/** Says which name is the current one, so that a newcomer does not look for a difference between the two. */
function buildFormerSubcommand(
  name: string,
  entry: Entry,
  limit: number,
  context: Context,
): APIApplicationCommandSubcommandOption {
  const current = slashNameOf(entry, context.commands)
  const strings = { en: `${commonStrings.formerName.en} ${current}`, es: `${commonStrings.formerName.es} ${current}` }
  return { type: OptionType.Subcommand, ...describeName(name, strings), options: buildOptions(entry, limit, context) }
}

function buildOptions(entry: Entry, limit: number, { clusters }: Context): APIApplicationCommandBasicOption[] {
  const { own, shared } = splitArguments(entry)
  const options = own.map((name) => buildArgumentOption(entry, name, limit))
  if (shared.length > 0) {
    const usage = shared.map((name) => `${name}:…`).join(' ')
    options.push({ type: OptionType.String, ...describeName('more', { en: usage, es: usage }) })
  }
  if (entry.command.cluster !== false && clusters.length > 1) {
    // As choices, the names would count towards the limit once in every subcommand.
    options.push({
      type: OptionType.String,
      ...describeName('cluster', commonStrings.cluster, limit),
      autocomplete: true,
    })
  }
  if (entry.command.risk !== 'reads')
    options.push({ type: OptionType.Boolean, ...describeName('explain', commonStrings.explain, limit) })
  if (hasAtOption(entry)) {
    options.push({
      type: OptionType.String,
      ...describeName('at', commonStrings.at, limit),
      max_length: maxTimeLength,
      autocomplete: true,
    })
  }
  return options
}

function buildArgumentOption(entry: Entry, name: string, limit: number): APIApplicationCommandBasicOption {
  const facts = describeArg(entry.command.args.shape[name] as z.ZodType)
  const baseOption = option(facts, describeName(name, argumentStrings(entry, name), limit))
  return facts.required ? { ...baseOption, required: true } : baseOption
}

function argumentStrings({ command: { args, text } }: Entry, name: string): Strings {
  const selector = selectorStrings[name]
  if (selector && 'vmids' in args.shape) return selector
  return { en: text.en.args[name] ?? name, es: text.es.args[name] ?? name }
}

function option(
  facts: ArgFacts,
  nameAndDescription: ReturnType<typeof describeName>,
): APIApplicationCommandBasicOption {
  const { kind, options = [], min, max, longest } = facts
  if (kind === 'boolean') return { type: OptionType.Boolean, ...nameAndDescription }
  if (kind === 'integer' || kind === 'vmid') {
    const integer: APIApplicationCommandIntegerOption = { type: OptionType.Integer, ...nameAndDescription }
    if (min !== undefined) integer.min_value = min
    if (max !== undefined) integer.max_value = max
    return integer
  }

  const text = { type: OptionType.String as const, ...nameAndDescription, max_length: longest }
  if (isCompleted(nameAndDescription.name, facts) || options.length > maxChoices) return { ...text, autocomplete: true }
  if (kind !== 'choice') return text
  return { type: OptionType.String, ...nameAndDescription, choices: options.map((value) => ({ name: value, value })) }
}

interface CountedPart {
  name: string
  description?: string
  description_localizations?: Partial<Record<string, string | null>> | null
  options?: readonly CountedPart[]
  choices?: readonly { name: string; value: string | number }[]
}

/** The characters that count for Discord's limit; of a text in several languages the longest counts. */
export function countCharacters(part: CountedPart | Definition): number {
  const { name, description = '', description_localizations, options = [], choices = [] } = part as CountedPart
  const texts = [description, ...Object.values(description_localizations ?? {})].map((text) => text?.length ?? 0)
  const choiceCharacters = choices.reduce((sum, choice) => sum + choice.name.length + String(choice.value).length, 0)
  return (
    name.length +
    Math.max(...texts) +
    choiceCharacters +
    options.reduce((sum, option) => sum + countCharacters(option), 0)
  )
}
