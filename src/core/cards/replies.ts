/**
 * Gives people one reply for each thing that happened, and programs one for each event.
 *
 * "HA is fencing node pve1" and "Node pve1 is fenced" are two steps of one thing, so they have the same topic. In Slack and
 * Discord the second edits the first. Programs read the web chat's API and would miss an event that was edited away, so there
 * both are posted, and the page shows the later one.
 */
import type { Message, Target } from '../message.ts'

export interface Reply extends Message {
  /** Of the replies with one topic, people see only the last. It must be fit to be the key of a card. */
  topic?: string
  /** Another message tells people the same. */
  isForPrograms?: true
}

/** The card to put into the outbox for a reply, or undefined if its chat does not get it. */
export function routeReply<Card extends { key: string; target: Target; message: Reply }>(card: Card): Card | undefined {
  if (card.target.startsWith('web:')) return card

  const { topic = card.key, isForPrograms } = card.message
  return isForPrograms ? undefined : { ...card, key: topic }
}

/** What people see of the web chat's messages, which are given in the order in which they were posted. */
export function foldReplies<Listed extends { message: Reply }>(messages: readonly Listed[]): Listed[] {
  const lastByTopic = new Map(messages.map((listed) => [listed.message.topic, listed]))
  return messages.filter((listed) => {
    const { topic, isForPrograms } = listed.message
    return !isForPrograms && (topic === undefined || lastByTopic.get(topic) === listed)
  })
}
