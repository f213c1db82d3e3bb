/**
 * Builds the definitions of Discord's slash commands from Quorum's command catalogue. `layout.ts` decides which command
 * goes where.
 *
 * Discord allows 8000 characters for all the names, descriptions and choices of one slash command, and `/vm` alone has
 * 25 subcommands with their options. So we rebuild each definition with shorter and shorter option descriptions until
 * it fits. Spanish texts are included twice, because Discord has the locales `es-ES` and `es-419` but no plain `es`.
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
import type { OtherName } from '../../core/values/other-names.ts'
import type { Catalogue, Entry } from '../../syntax/catalogue.ts'
import { isCompleted } from '../../syntax/completion-values.ts'
import {
  groupByWord,
  hasAtOption,
  listOtherOptions,
  type ShortPicker,
  type SlashCommand,
  slashCommands,
  splitArguments,
  wordAt,
} from './layout.ts'
import { freeText } from './line.ts'
import { cut } from './texts.ts'

export type Definition = RESTPostAPIChatInputApplicationCommandsJSONBody

const maxChoices = 25
/** Discord's limit for the combined length of a command's names, descriptions and choice values. */
export const maxCharacters = 8000
const maxDescriptionLength = 100
/** The maximum lengths that we try for option descriptions, in order, until a command fits `maxCharacters`. */
const descriptionLengths = [maxDescriptionLength, 80, 70, 60, 50, 45, 40, 35, 30, 25, 20, 15, 10, 5]

const commonStrings = {
  explain: { en: 'Only show plan', es: 'Solo ver el plan' },
  at: { en: 'Later. As 02:00', es: 'Luego. Como 02:00' },
  cluster: { en: 'Cluster', es: 'Clúster' },
}

/**
 * Short descriptions for the options that select several guests. Many subcommands repeat these options, so longer texts
 * would use up the character limit.
 */
const selectorStrings: Readonly<Record<string, Strings>> = {
  tag: { en: 'All with a tag', es: 'Toda una etiqueta' },
  node: { en: 'All on a node', es: 'Todo un nodo' },
  pool: { en: 'All in a pool', es: 'Todo un pool' },
  vmids: { en: 'As 100,101', es: 'Como 100,101' },
}

type Strings = Readonly<Record<Language, string>>

/**
 * Builds the slash commands for the catalogue. For example, `vm create` becomes the subcommand `create` of `/vm`.
 *
 * Discord itself prompts for required options. If an option is only required for certain values of another, we ask for
 * it in a form. Everyone in a channel can see the commands, and Quorum's roles decide who may run them.
 */
export function buildSlashDefinitions(
  catalogue: Catalogue,
  clusters: readonly string[] = [],
  shortPicker?: ShortPicker,
): Definition[] {
  return slashCommands(catalogue, shortPicker).map((command) =>
    buildWithinLimit((limit) => buildDefinition(command, limit, { catalogue, clusters })),
  )
}

/** Builds `/pve`, the slash command that accepts free text. */
export function freeTextDefinition(): Definition {
  const summary = { en: 'Say what you want in your own words', es: 'Di lo que quieres con tus palabras' }
  const examples = { en: 'Such as: start web1', es: 'Por ejemplo: inicia web1' }
  const line = {
    type: OptionType.String as const,
    ...buildNameAndDescription(freeText.option, examples),
    required: true,
  }
  return toDefinition(freeText.command, summary, [line])
}

interface Context {
  catalogue: Catalogue
  clusters: readonly string[]
}

/**
 * Builds one slash command. `word` is the path prefix that it stands for, such as `vm`, and `limit` is the maximum
 * length of an option's description.
 */
function buildDefinition({ name, word, entries }: SlashCommand, limit: number, context: Context): Definition {
  const [firstEntry] = entries
  // A command without subcommands, such as `/status`.
  if (entries.length === 1 && firstEntry?.path === word)
    return toDefinition(name, getSummary(firstEntry), buildOptions(firstEntry, limit, context))

  // The next word of each path becomes a subcommand (`/vm start`), or a group if more words follow (`/vm disk add`).
  const depth = word.split(' ').length
  const options = groupByWord(entries, depth).map(([childWord, childEntries]) => {
    if (wordAt(childEntries[0]!, depth + 1) === '') return buildSubcommand(childWord, childEntries[0]!, limit, context)

    const subcommands = childEntries.map((entry) => buildSubcommand(wordAt(entry, depth + 1), entry, limit, context))
    return buildSubcommandGroup(childWord, subcommands)
  })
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

/**
 * Shortens text to `limit` by dropping trailing sentences or clauses. Only cuts mid-clause if the first is too long.
 */
function shorten(text: string, limit: number): string {
  if (text.length <= limit) return text
  return /^(.+)[.;] /.exec(text.slice(0, limit + 2))?.[1] ?? cut(text, limit)
}

/** Returns the `name` and localized `description` fields for a command or option. */
function buildNameAndDescription(name: string, { en, es }: Strings, limit = maxDescriptionLength) {
  const description = shorten(en, limit) || name
  const spanish = shorten(es, limit) || name
  if (spanish === description) return { name, description }
  return { name, description, description_localizations: { 'es-ES': spanish, 'es-419': spanish } }
}

const toDefinition = (name: string, strings: Strings, options: NonNullable<Definition['options']>): Definition => ({
  ...buildNameAndDescription(name, strings),
  default_member_permissions: String(PermissionFlagsBits.UseApplicationCommands),
  options,
})

/** Builds a subcommand group, such as `disk` in `/vm disk add`. A group counts as one of a command's 25 options. */
function buildSubcommandGroup(name: string, options: APIApplicationCommandSubcommandOption[]) {
  // Discord requires a description for the group, but only displays those of its subcommands.
  return { type: OptionType.SubcommandGroup as const, name, description: name, options }
}

function buildSubcommand(
  name: string,
  entry: Entry,
  limit: number,
  context: Context,
): APIApplicationCommandSubcommandOption {
  const options = buildOptions(entry, limit, context)
  return { type: OptionType.Subcommand, ...buildNameAndDescription(name, getSummary(entry)), options }
}

function buildOptions(entry: Entry, limit: number, { clusters }: Context): APIApplicationCommandBasicOption[] {
  const { own, shared } = splitArguments(entry)
  const options = own.map((name) => buildArgumentOption(entry, name, limit))
  options.push(...listOtherOptions(entry).map((other) => buildOtherOption(entry, other, limit)))
  // Discord allows 25 options, so the arguments that don't fit share the text option `more`.
  if (shared.length > 0) {
    const usage = shared.map((name) => `${name}:…`).join(' ')
    options.push({ type: OptionType.String, ...buildNameAndDescription('more', { en: usage, es: usage }) })
  }
  if (entry.command.scope === 'cluster' && clusters.length > 1) {
    // Use autocomplete, because as choices the cluster names would count toward the limit in every subcommand.
    options.push({
      type: OptionType.String,
      ...buildNameAndDescription('cluster', commonStrings.cluster, limit),
      autocomplete: true,
    })
  }
  // A command that changes something gets `explain`, which only shows its plan.
  if (entry.command.risk !== 'reads')
    options.push({ type: OptionType.Boolean, ...buildNameAndDescription('explain', commonStrings.explain, limit) })
  if (hasAtOption(entry)) {
    options.push({
      type: OptionType.String,
      ...buildNameAndDescription('at', commonStrings.at, limit),
      max_length: maxTimeLength,
      autocomplete: true,
    })
  }
  return options
}

function buildArgumentOption(entry: Entry, name: string, limit: number): APIApplicationCommandBasicOption {
  const argFacts = describeArg(entry.command.args.shape[name] as z.ZodType)
  const baseOption = buildTypedOption(argFacts, buildNameAndDescription(name, argumentStrings(entry, name), limit))
  const hasOtherOption = listOtherOptions(entry).some(({ mainName }) => mainName === name)
  return argFacts.required && !hasOtherOption ? { ...baseOption, required: true } : baseOption
}

function buildOtherOption(entry: Entry, other: OtherName, limit: number): APIApplicationCommandBasicOption {
  const { name, mainName, meaning } = other
  const strings = {
    same: { en: `The same as ${mainName}`, es: `Lo mismo que ${mainName}` },
    opposite: { en: `The opposite of ${mainName}`, es: `Lo contrario de ${mainName}` },
  }
  const option = buildNameAndDescription(name, strings[meaning], limit)
  const { kind } = describeArg(entry.command.args.shape[mainName] as z.ZodType)
  return kind === 'boolean' ? { type: OptionType.Boolean, ...option } : { type: OptionType.String, ...option }
}

function argumentStrings({ command: { args, text } }: Entry, name: string): Strings {
  const selector = selectorStrings[name]
  // Only commands that can act on several guests have `vmids`. Elsewhere, `node` or `tag` means something else.
  if (selector && 'vmids' in args.shape) return selector
  return { en: text.en.args[name] ?? name, es: text.es.args[name] ?? name }
}

function buildTypedOption(
  facts: ArgFacts,
  nameAndDescription: ReturnType<typeof buildNameAndDescription>,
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

/** Counts the characters that apply to Discord's limit. For a localized text, only the longest version counts. */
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
