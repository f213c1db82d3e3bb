/**
 * Resets a message's select menu after a user has picked from it.
 *
 * Discord keeps the selection, and sends no interaction if the user picks the same options again. Any edit of the
 * message resets the menu, so we edit it with the components that it already has.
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

  // We responded to the selection with a modal, so editing an ephemeral message needs an earlier interaction's token.
  if (message.flags.has(MessageFlags.Ephemeral)) {
    await new PrivateReplies({ rest, applicationId, tokens }).edit(cardKey, message.id, [{ body }])
  } else {
    await rest.patch(Routes.channelMessage(message.channelId, message.id), { body })
  }
}
