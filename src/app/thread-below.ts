/** Slack and Discord identify a thread by their own id of its first message, so this file maps cards to those ids. */
import * as discord from '../chat/discord/place.ts'
import * as slack from '../chat/slack/place.ts'
import { platformOf } from '../engine/messaging/outbox.ts'
import type { Runtime } from './runtime.ts'

/** In the web chat a thread is named by the key of its card, so nothing needs to be looked up there. */
export async function findThreadBelow(key: string, { cards }: Runtime): Promise<string | undefined> {
  const card = await cards.get(key)
  if (card?.posted === undefined) return undefined

  switch (platformOf(card.target)) {
    case 'slack': {
      const { channel, ts } = slack.parsePlace(card.posted)
      return slack.threadKey(channel, ts)
    }
    case 'discord':
      return discord.threadKey(discord.parsePlace(card.posted).message)
    default:
      return undefined
  }
}
