/**
 * Merges related replies for users, while scripts still get one reply per event.
 *
 * For example, "HA is fencing node pve1" and "Node pve1 is fenced" are two stages of the same thing, so they share a
 * topic. In Slack and Discord, the second reply edits the first. Scripts read the web chat's API and would miss an
 * event that was overwritten, so the web chat stores both replies and its page only shows the later one.
 */
import type { Message, Target } from '../message.ts'

export interface Reply extends Message {
  /** Users only see the last reply of each topic. The topic must be usable as a card key. */
  topic?: string
  /** Set if the reply is only for scripts, because another message gives users the same information. */
  isForPrograms?: true
}

/** Returns the card to put into the outbox for a reply, or `undefined` if the reply shouldn't be sent to its chat. */
export function routeReply<Card extends { key: string; target: Target; message: Reply }>(card: Card): Card | undefined {
  if (card.target.startsWith('web:')) return card

  const { topic = card.key, isForPrograms } = card.message
  return isForPrograms ? undefined : { ...card, key: topic }
}

/** Filters the web chat's messages down to those that users should see. `messages` must be in posting order. */
export function foldReplies<Entry extends { message: Reply }>(messages: readonly Entry[]): Entry[] {
  const lastByTopic = new Map(messages.map((entry) => [entry.message.topic, entry]))
  return messages.filter((entry) => {
    const { topic, isForPrograms } = entry.message
    return !isForPrograms && (topic === undefined || lastByTopic.get(topic) === entry)
  })
}
