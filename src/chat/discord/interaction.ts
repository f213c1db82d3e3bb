/**
 * Helpers shared by the handlers of all Discord interactions (commands, clicks and forms): identifying the user and
 * channel, and acknowledging in time.
 *
 * Discord drops an interaction that gets no response within 3 s. So we acknowledge it immediately and store it in
 * Quorum's inbox queue, and the real reply follows as a message. After a reconnect, Discord may deliver an interaction
 * again. Our event ID is derived from the interaction's ID, so both deliveries count as one event.
 */
import {
  type ButtonInteraction,
  type ChatInputCommandInteraction,
  type Interaction,
  MessageFlags,
  type ModalSubmitInteraction,
} from 'discord.js'
import type { TypedLine } from '../../orders/events.ts'
import { translate } from '../texts.ts'
import { Code, isCode } from './errors.ts'
import type { OpenInteraction } from './interaction-tokens.ts'
import { lineForm } from './line.ts'
import type { ListenPorts } from './listen.ts'
import { threadKey } from './place.ts'

type StoredInteraction = ChatInputCommandInteraction | ButtonInteraction | ModalSubmitInteraction

/** How much of Discord's 3 s we may spend on a lookup before the first response. */
export const lookupTimeoutMs = 1500

export const localesOf = ({ locale, guildLocale }: Interaction): string[] =>
  guildLocale === null ? [locale] : [locale, guildLocale]

export const eventOf = ({ id }: Interaction): string => `discord:${id}`

/**
 * Returns who triggered the interaction, and where. A thread counts as its parent channel, whose roles and settings
 * apply. In a direct message, the target is the user.
 */
export function callerOf(interaction: Interaction): Pick<TypedLine, 'identity' | 'target' | 'locales'> {
  const { channel, channelId, guildId, user } = interaction
  const identity = `discord:${user.id}`
  const targetChannelId = channel?.isThread() ? (channel.parentId ?? channelId) : channelId
  return {
    identity,
    target: guildId === null ? identity : `discord:${targetChannelId}`,
    locales: localesOf(interaction),
  }
}

/** Acknowledges a command and stores it in the inbox. A command typed in a thread gets its reply in that thread. */
export async function storeLine(interaction: StoredInteraction, text: string, ports: ListenPorts): Promise<void> {
  const line: TypedLine = { event: eventOf(interaction), ...callerOf(interaction), text }
  if (interaction.isModalSubmit()) line.isFromForm = true
  if (interaction.channel?.isThread()) line.thread = threadKey(interaction.channel.id)
  await acknowledgeAndStore(interaction, [ports.cardKeys.forLine(line.event)], ports, () => ports.inbox.said(line))
}

/** Returns whether the error means that a duplicate delivery was already acknowledged, or that we were too late. */
export const isAnswered = (error: unknown): boolean => isCode(error, Code.alreadyAcknowledged, Code.unknownInteraction)

/**
 * Acknowledges an interaction immediately, and runs `store` in parallel. After a command, Discord shows the user "is
 * thinking…" until a card replaces it. After a click on a card it shows nothing, since the card itself changes.
 * @param cards the keys of the cards that may respond to the interaction
 */
export async function acknowledgeAndStore(
  interaction: StoredInteraction,
  cards: readonly string[],
  { tokens, log }: ListenPorts,
  store: () => Promise<void>,
): Promise<void> {
  // Use the ID to tell whether a form came from a card, because the card's message may no longer exist.
  const isOnCard = interaction.isButton() || (interaction.isModalSubmit() && !interaction.customId.startsWith(lineForm))
  const acknowledgement = isOnCard
    ? interaction.deferUpdate()
    : interaction.deferReply({ flags: MessageFlags.Ephemeral })
  // If a duplicate delivery has already acknowledged the interaction, its token is still usable.
  const acknowledged = acknowledgement.then(
    () => true,
    (error: unknown) => {
      if (!isAnswered(error)) log.warn({ error: (error as Error).message }, 'an interaction could not be acknowledged')
      return isCode(error, Code.alreadyAcknowledged)
    },
  )
  const openInteraction: OpenInteraction = {
    kind: isOnCard ? 'update' : 'reply',
    token: interaction.token,
    userId: interaction.user.id,
    acknowledged,
  }
  for (const card of cards) tokens.keep(card, openInteraction)

  try {
    await store()
  } catch (error) {
    log.error({ error: (error as Error).message }, 'an interaction from Discord could not be stored')
    if (!(await acknowledged)) return
    const content = `⛔ ${translate('notStored', localesOf(interaction))}`
    if (interaction.isChatInputCommand()) await interaction.editReply({ content })
    else await interaction.followUp({ content, flags: MessageFlags.Ephemeral })
  }
}
