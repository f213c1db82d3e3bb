/**
 * Merges related replies in a thread.
 *
 * For example, "HA is fencing node pve1" and "Node pve1 is fenced" are two stages of the same thing, so they share a
 * topic. In Slack and Discord, the second reply edits the first. A program that follows the web chat's API would miss
 * an event that was overwritten, so the web chat stores both replies and its page only shows the later one.
 */
import type { Message, Target } from '../message.ts'

export interface Reply extends Message {
  /** Users only see the last reply of each topic. The topic must be usable as a card key. */
  topic?: string
}

/** Returns the card to put into the outbox for a reply. Outside the web chat, its topic becomes its key. */
export function routeReply<Card extends { key: string; target: Target; message: Reply }>(card: Card): Card {
  return card.target.startsWith('web:') ? card : { ...card, key: card.message.topic ?? card.key }
}

/** Keeps only the last of the web chat's messages on each topic. `messages` must be in posting order. */
export function foldReplies<Entry extends { message: Reply }>(messages: readonly Entry[]): Entry[] {
  const lastByTopic = new Map(messages.map((entry) => [entry.message.topic, entry]))
  return messages.filter((entry) => entry.message.topic === undefined || lastByTopic.get(entry.message.topic) === entry)
}
