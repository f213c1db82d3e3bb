import type { AutocompleteInteraction, ChatInputCommandInteraction } from 'discord.js'
import { missing } from '../../core/parsing/parse.ts'
import { withTimeLimit } from '../time-limit.ts'
import { acknowledgeAndStore, askerOf, eventOf, isAnswered, lookUpMs, typedLineOf } from './interaction.ts'
import { freeText, lineOf, pathOf } from './line.ts'
import type { ListenPorts } from './listen.ts'
import { modal } from './modal.ts'
import { cut, plain } from './texts.ts'

const completeMs = 2000
const mostChoices = 25
const longestChoice = 100
const longestCustomId = 100

/** Begins the `custom_id` of a form for the missing arguments of a command; the line so far follows. */
export const lineForm = 'say:'

const commandPathOf = ({ commandName, options }: AutocompleteInteraction | ChatInputCommandInteraction): string =>
  pathOf(commandName, options.getSubcommandGroup(false), options.getSubcommand(false))

/** The options that are filled in, as text. They are nested in the subcommand, and that in its group. */
const valuesOf = ({ options }: AutocompleteInteraction | ChatInputCommandInteraction): Record<string, string> =>
  Object.fromEntries(
    options.data
      .flatMap((option) => option.options ?? [option])
      .flatMap((option) => option.options ?? [option])
      .flatMap(({ name, value }) => (value === undefined || value === '' ? [] : [[name, String(value)]])),
  )

/** Answers with the values that an option can have, while the person types. */
export async function completeOption(interaction: AutocompleteInteraction, ports: ListenPorts): Promise<void> {
  const { name, value } = interaction.options.getFocused(true)
  const { [name]: _, ...values } = valuesOf(interaction)
  const path = commandPathOf(interaction)
  const ask = { ...askerOf(interaction), path, values, argument: name, typed: String(value), most: mostChoices }
  const found = await withTimeLimit(completeMs, ports.argumentHelp.complete(ask)).catch(() => [])
  const choices = found
    .filter((choice) => choice.value !== '' && choice.value.length <= longestChoice)
    .map((choice) => ({ name: cut(plain(choice.label).trim(), longestChoice) || choice.value, value: choice.value }))
  await interaction.respond(choices)
}

/** A slash command becomes the line that one would type elsewhere. */
export async function takeCommand(interaction: ChatInputCommandInteraction, ports: ListenPorts): Promise<void> {
  const path = commandPathOf(interaction)
  const values = valuesOf(interaction)
  const entry = ports.catalogue.get(path)
  const isIncomplete = entry !== undefined && !('more' in values) && missing({ values }, entry.command).length > 0
  if (isIncomplete && (await openForm(interaction, ports, path, values))) return

  const event = eventOf(interaction)
  const text = path === freeText.command ? (values[freeText.option] ?? 'help') : lineOf(path, values)
  await acknowledgeAndStore(interaction, ports.cardOf.said(event), ports, () =>
    ports.inbox.said(typedLineOf(interaction, text)),
  )
}

/** Opens a form for the missing arguments. False if that is not possible: the answer to the command then says what is missing. */
async function openForm(
  interaction: ChatInputCommandInteraction,
  { argumentHelp, log }: ListenPorts,
  path: string,
  values: Record<string, string>,
): Promise<boolean> {
  const customId = lineForm + lineOf(path, values)
  if (customId.length > longestCustomId) return false
  const find = argumentHelp.missingFields({ ...askerOf(interaction), path, values })
  const fields = await withTimeLimit(lookUpMs, find).catch(() => undefined)
  if (!fields?.some(({ required, type }) => required && type !== 'secret')) return false
  try {
    await interaction.showModal(modal(`/${path}`, customId, fields))
  } catch (error) {
    if (isAnswered(error)) return true
    log.warn({ path, error: (error as Error).message }, 'Discord did not show a form')
    return false
  }
  return true
}
