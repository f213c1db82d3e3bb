/**
 * Handles button clicks and form submissions from Discord.
 *
 * Each button is on a card (one of Quorum's messages), and its `custom_id` identifies the card and the action. Most
 * clicks are just stored in the inbox queue, and the bot handles them later. Buttons that open a form are the
 * exception: Discord only shows a form as the first response, within 3 s, so we look the form up here with a timeout.
 */
import {
  type ButtonInteraction,
  MessageFlags,
  type ModalSubmitInteraction,
  type StringSelectMenuInteraction,
} from 'discord.js'
import { type Language, pickLanguage } from '../../core/language.ts'
import { buttonId, type FormField, opensForm, readButtonId } from '../../core/message.ts'
import { bestEffort } from '../../core/observed.ts'
import { withTimeLimit } from '../../core/time-limit.ts'
import type { Click } from '../../orders/events.ts'
import { clickOn, withFaultAsHint } from '../cards.ts'
import { translate } from '../texts.ts'
import { clearMenu } from './clear-menu.ts'
import { acknowledgeAndStore, callerOf, eventOf, localesOf, lookupTimeoutMs, storeLine } from './interaction.ts'
import { completedLine, lineForm } from './line.ts'
import type { ListenPorts } from './listen.ts'
import { modal, submittedValues, withOpeningId, withoutOpeningId } from './modal.ts'
import { moreMenu, render, revealButton } from './render.ts'

interface FoundForm {
  title: string
  fields: readonly FormField[]
  faultyNames?: string[]
  language?: Language | undefined
}

/** Handles a click on a card's button. The button's `custom_id`, and that of any form it opens, is from `buttonId`. */
export async function handleButton(interaction: ButtonInteraction, ports: ListenPorts): Promise<void> {
  if (interaction.customId.startsWith(revealButton)) return revealDirectMessage(interaction, ports)

  // Acknowledge and ignore a button whose ID we can't parse.
  const button = readButtonId(interaction.customId)
  if (!button) {
    await interaction.deferUpdate()
    return
  }

  if (opensForm(button.action)) return openCommandForm(interaction, ports, button)

  // An incident's note button and a form card's submit button open a modal. Any other button has no form.
  const form = await bestEffort(
    withTimeLimit(lookupTimeoutMs, findForm(interaction, ports, button)),
    'the click is then answered by a card',
  )
  if (!form) return storeClick(interaction, ports, button)

  // Make the modal's ID unique, or phones would keep showing an earlier form with the same ID.
  const customId = withOpeningId(interaction.customId, interaction)
  await interaction.showModal(modal(form.title, customId, form.fields, form.faultyNames, form.language))
}

/** Opens a card's form with the fields that the user picked in its "More options" menu. */
export async function handleMoreMenu(interaction: StringSelectMenuInteraction, ports: ListenPorts): Promise<void> {
  const submitId = interaction.customId.slice(moreMenu.length)
  const card = readButtonId(submitId)?.card ?? ''
  const lookup = withTimeLimit(lookupTimeoutMs, findCardForm(interaction, ports, card))
  const form = await bestEffort(lookup, 'the person is told')
  if (form) {
    const customId = withOpeningId(submitId, interaction)
    await interaction.showModal(modal(form.title, customId, form.fields, interaction.values, form.language))
  } else {
    const content = `⛔ ${translate('noMoreOptions', localesOf(interaction))}`
    await interaction.reply({ content, flags: MessageFlags.Ephemeral })
  }

  // Read the card again, so that clearing the menu doesn't bring back a form that has just been closed.
  if ((await ports.card(card))?.message.form) await clearMenu(interaction, card, ports.tokens)
}

/**
 * Opens the form for a command's button. We store the click either way, because the resulting card receives the form's
 * values, and can open the form if the user closed it or the lookup was too slow.
 */
async function openCommandForm(
  interaction: ButtonInteraction,
  ports: ListenPorts,
  button: Pick<Click, 'action' | 'card'>,
): Promise<void> {
  const click: Click = { event: eventOf(interaction), ...callerOf(interaction), ...button }
  const form = await bestEffort(
    withTimeLimit(lookupTimeoutMs, ports.prepareForm(click)),
    'the click is then answered by a card',
  )
  if (!form) return storeClick(interaction, ports, button)

  const customId = withOpeningId(buttonId({ id: 'form.submit' }, form.card), interaction)
  const dialog = modal(form.title, customId, form.fields, [], form.language)
  await Promise.all([interaction.showModal(dialog), ports.inbox.clicked(click)])
}

/** Handles the "Show" button, which privately shows a user the direct message that Discord wouldn't deliver. */
async function revealDirectMessage(interaction: ButtonInteraction, ports: ListenPorts): Promise<void> {
  const key = interaction.customId.slice(revealButton.length)
  const locales = localesOf(interaction)

  const card = await withTimeLimit(lookupTimeoutMs, ports.card(key))
  if (!card || card.target !== callerOf(interaction).identity) {
    await interaction.reply({ content: `⛔ ${translate('notYours', locales)}`, flags: MessageFlags.Ephemeral })
    return
  }

  const { components, flags } = render(card.message, key, { language: pickLanguage(...locales) ?? 'en' })
  await interaction.reply({ components, flags: flags | MessageFlags.Ephemeral })
}

async function findForm(
  interaction: ButtonInteraction,
  ports: ListenPorts,
  { action, card }: Pick<Click, 'action' | 'card'>,
): Promise<FoundForm | undefined> {
  if (action === 'note') return ports.note({ ...callerOf(interaction), card })
  return action === 'form.submit' ? findCardForm(interaction, ports, card) : undefined
}

/** Returns the form stored on a card, but only to its requester. Anyone in the channel can press a card's buttons. */
async function findCardForm(
  interaction: ButtonInteraction | StringSelectMenuInteraction,
  ports: ListenPorts,
  card: string,
): Promise<FoundForm | undefined> {
  if (!(await ports.mayOpenForm({ card, identity: callerOf(interaction).identity }))) return undefined

  const { message, language } = (await ports.card(card)) ?? {}
  if (!message?.form) return undefined

  const faults = message.error?.fields ?? {}
  const fields = message.form.fields.map((field) => withFaultAsHint(field, faults))
  return { title: message.title, fields, faultyNames: Object.keys(faults), language }
}

export async function handleModalSubmit(interaction: ModalSubmitInteraction, ports: ListenPorts): Promise<void> {
  const customId = withoutOpeningId(interaction.customId)
  const values = submittedValues(interaction)

  // A form was opened either by a card's button, or by a slash command with missing arguments.
  if (!customId.startsWith(lineForm)) {
    const button = readButtonId(customId)
    if (button) await storeClick(interaction, ports, { ...button, values })
    return
  }

  await storeLine(interaction, completedLine(customId.slice(lineForm.length), values), ports)
}

async function storeClick(
  interaction: ButtonInteraction | ModalSubmitInteraction,
  ports: ListenPorts,
  click: Pick<Click, 'action' | 'card' | 'plan' | 'values'>,
): Promise<void> {
  const event = eventOf(interaction)
  // Include the `forLine` key, because a button that runs a command gets the same reply as a typed command.
  const cards = [ports.cardKeys.forClick(event), ports.cardKeys.forLine(event), clickOn(click.card)]
  await acknowledgeAndStore(interaction, cards, ports, () =>
    ports.inbox.clicked({ event, ...callerOf(interaction), ...click }),
  )
}
