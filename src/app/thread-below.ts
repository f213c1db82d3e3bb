/**
 * Finds the thread under one of Quorum's chat messages (a card). We identify cards by our own keys, whereas Slack and
 * Discord identify a thread by their ID for its first message.
 */
import * as discord from '../chat/discord/place.ts'
import * as slack from '../chat/slack/location.ts'
import { platformOf } from '../engine/messaging/card-store.ts'
import type { Runtime } from './runtime.ts'

/**
 * Returns the ID of the thread under a card, or `undefined` if the card hasn't been posted. It also returns `undefined`
 * for the web chat, which uses the card's key as the thread ID and so needs no lookup.
 */
export async function findThreadBelow(key: string, { cards }: Runtime): Promise<string | undefined> {
  const card = await cards.get(key)
  if (card?.posted === undefined) return undefined

  switch (platformOf(card.target)) {
    case 'slack': {
      const { channel, ts } = slack.MessageLocation.parse(card.posted)
      return slack.threadKey(channel, ts)
    }
    case 'discord':
      return discord.threadKey(discord.parsePlace(card.posted).message)
    default:
      return undefined
  }
}
