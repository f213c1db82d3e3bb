/**
 * Empties the menu of a message after somebody has picked from it.
 *
 * Discord keeps a pick in the menu, and sends no interaction when the same options are picked again. Any edit of the
 * message resets the menu, so the message is edited with the components that it already has.
 */
import { MessageFlags, Routes, type StringSelectMenuInteraction } from 'discord.js'
import type { InteractionTokens } from './interaction-tokens.ts'
import { PrivateReplies } from './private-replies.ts'

export async function clearMenu(
  { applicationId, client: { rest }, message }: StringSelectMenuInteraction,
  cardKey: string,
  tokens: InteractionTokens,
): Promise<void> {
  const components = message.components.map((component) => component.toJSON())
  const body = { components, flags: MessageFlags.IsComponentsV2, allowed_mentions: { parse: [] } }

  // The pick was answered with a modal, so an ephemeral message is edited through the token of an earlier interaction.
  if (message.flags.has(MessageFlags.Ephemeral)) {
    await new PrivateReplies({ rest, applicationId, tokens }).edit(cardKey, message.id, [{ body }])
  } else {
    await rest.patch(Routes.channelMessage(message.channelId, message.id), { body })
  }
}
