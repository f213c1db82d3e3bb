/**
 * Handles Discord's slash commands, and autocompletes their options while the user types.
 *
 * Quorum parses text commands on every platform, so we convert a slash command back to a command line, such as
 * `/vm start guest:web1`, and store it in the inbox queue. If arguments are missing, we open a form instead. The
 * partial command line is kept in the form's `custom_id`, so we don't have to store anything until the form is
 * submitted.
 */
import type { AutocompleteInteraction, ChatInputCommandInteraction } from 'discord.js'
import { bestEffort } from '../../core/observed.ts'
import { withTimeLimit } from '../../core/time-limit.ts'
import { listMissingArguments } from '../../syntax/parse.ts'
import { callerOf, isAnswered, lookupTimeoutMs, storeLine } from './interaction.ts'
import { formatLine, freeText, lineForm, pathOf } from './line.ts'
import type { ListenPorts } from './listen.ts'
import { modal, withOpeningId } from './modal.ts'
import { cut, plain } from './texts.ts'

const completionTimeoutMs = 2000
const maxChoices = 25
const maxChoiceLength = 100
const maxCustomIdLength = 100

const readCommandPath = ({ commandName, options }: AutocompleteInteraction | ChatInputCommandInteraction): string =>
  pathOf(commandName, options.getSubcommandGroup(false), options.getSubcommand(false))

/** Returns the filled-in options as strings. They can be nested in a subcommand, which can be nested in a group. */
const readOptionValues = ({ options }: AutocompleteInteraction | ChatInputCommandInteraction): Record<string, string> =>
  Object.fromEntries(
    options.data
      .flatMap((option) => option.options ?? [option])
      .flatMap((option) => option.options ?? [option])
      .flatMap(({ name, value }) => (value === undefined || value === '' ? [] : [[name, String(value)]])),
  )

/** Responds to an autocomplete request with suggestions for the option that the user is typing. */
export async function completeOption(interaction: AutocompleteInteraction, ports: ListenPorts): Promise<void> {
  const { name, value } = interaction.options.getFocused(true)
  const { [name]: _, ...values } = readOptionValues(interaction)
  const path = readCommandPath(interaction)

  const request = { ...callerOf(interaction), path, values, argument: name, typed: String(value), limit: maxChoices }
  const completion = withTimeLimit(completionTimeoutMs, ports.argumentHelp.complete(request))
  const suggestions = (await bestEffort(completion, 'these are only suggestions')) ?? []

  const choices = suggestions
    .filter((choice) => choice.value !== '' && choice.value.length <= maxChoiceLength)
    .map((choice) => ({ name: cut(plain(choice.label).trim(), maxChoiceLength) || choice.value, value: choice.value }))
  await interaction.respond(choices)
}

/** Stores a slash command in the inbox as a command line, or opens a form if required arguments are missing. */
export async function handleSlashCommand(interaction: ChatInputCommandInteraction, ports: ListenPorts): Promise<void> {
  const path = readCommandPath(interaction)
  const values = readOptionValues(interaction)

  const entry = ports.catalogue.get(path)
  // `more` holds raw arguments that we don't parse here, so it may contain the ones that seem to be missing.
  const isIncomplete =
    entry !== undefined && !('more' in values) && listMissingArguments({ values }, entry.command).length > 0
  if (isIncomplete && (await openForm(interaction, ports, path, values)) === 'answered') return

  const text = path === freeText.command ? (values[freeText.option] ?? 'help') : formatLine(path, values)
  await storeLine(interaction, text, ports)
}

/** Opens a form for the missing arguments. On `no-form`, the command's reply will say what is missing instead. */
async function openForm(
  interaction: ChatInputCommandInteraction,
  { argumentHelp, log }: ListenPorts,
  path: string,
  values: Record<string, string>,
): Promise<'answered' | 'no-form'> {
  const customId = withOpeningId(lineForm + formatLine(path, values), interaction)
  if (customId.length > maxCustomIdLength) return 'no-form'

  const lookup = argumentHelp.missingFields({ ...callerOf(interaction), path, values })
  const form = await bestEffort(withTimeLimit(lookupTimeoutMs, lookup), 'the card then asks for what is missing')
  if (!form?.fields.some(({ required, type }) => required && type !== 'secret')) return 'no-form'

  // This form has no card with a "More options" menu, so fill the remaining slots with advanced fields.
  const allNames = form.fields.map(({ name }) => name)
  try {
    await interaction.showModal(modal(form.title, customId, form.fields, allNames))
    return 'answered'
  } catch (error) {
    if (isAnswered(error)) return 'answered'
    log.warn({ path, error: (error as Error).message }, 'Discord did not show a form')
    return 'no-form'
  }
}
