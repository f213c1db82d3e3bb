/**
 * What the handlers of all Discord interactions (commands, clicks and forms) share: reading who asked and where, and
 * acknowledging in time.
 *
 * Discord drops an interaction that is not answered within 3 s. So it is acknowledged at once and stored in Quorum's
 * inbox, and the real answer follows as a message. After a reconnect Discord can deliver an interaction again; the
 * event id is made from the interaction's id, so both deliveries count as one.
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

/** The share of Discord's 3 s that a lookup before the first response may take. */
export const lookupTimeoutMs = 1500

export const localesOf = ({ locale, guildLocale }: Interaction): string[] =>
  guildLocale === null ? [locale] : [locale, guildLocale]

export const eventOf = ({ id }: Interaction): string => `discord:${id}`

/** Who and where. A thread counts as its channel, whose roles and settings apply. The target of a direct message is its person. */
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

/** Acknowledges a command, and stores it as a line. One from a thread is answered in that thread. */
export async function storeLine(interaction: StoredInteraction, text: string, ports: ListenPorts): Promise<void> {
  const line: TypedLine = { event: eventOf(interaction), ...callerOf(interaction), text }
  if (interaction.channel?.isThread()) line.thread = threadKey(interaction.channel.id)
  await acknowledgeAndStore(interaction, [ports.cardKeys.forLine(line.event)], ports, () => ports.inbox.said(line))
}

/** Another delivery of the same interaction was answered already, or Discord waits no longer. */
export const isAnswered = (error: unknown): boolean => isCode(error, Code.alreadyAcknowledged, Code.unknownInteraction)

/**
 * Acknowledges an interaction at once, and stores it meanwhile. After a command Discord shows "is thinking…" to its author
 * until a card answers it; after a click on a card it shows nothing, since the card itself changes.
 * @param cards the keys of the cards that may answer it
 */
export async function acknowledgeAndStore(
  interaction: StoredInteraction,
  cards: readonly string[],
  { tokens, log }: ListenPorts,
  store: () => Promise<void>,
): Promise<void> {
  // The message from which a card's form came may be gone, so only the id tells what the form belongs to.
  const isOnCard = interaction.isButton() || (interaction.isModalSubmit() && !interaction.customId.startsWith(lineForm))
  const acknowledgement = isOnCard
    ? interaction.deferUpdate()
    : interaction.deferReply({ flags: MessageFlags.Ephemeral })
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
