/**
 * Describes how a web chat message relates to others, and whether it still needs attention. The chat keeps these links
 * in an index, so that it can find a thread or the open incidents without reading a whole channel.
 */
import type { ListedMessage } from '../message.ts'

export interface MessageLinks {
  /** Set for the card of an unresolved incident, and for a card that waits for a decision. */
  open: 'incident' | 'question' | undefined
  incident: string | undefined
  replacedBy: string | undefined
  threadId: string | undefined
}

type Entry = Pick<ListedMessage, 'id' | 'threadId' | 'message'>

export function linksOf(entry: Entry): MessageLinks {
  const { incident, replacedBy } = entry.message
  return { open: findOpenKind(entry), incident, replacedBy, threadId: entry.threadId }
}

function findOpenKind({ id, message }: Entry): MessageLinks['open'] {
  // Only an incident's own cards, whose IDs start with `i-`, are kept up to date. A reply to `incident show` isn't.
  const isUnresolved = message.incidentState === 'open' || message.incidentState === 'acknowledged'
  if (id.startsWith('i-') && isUnresolved) return 'incident'

  // A card with a `kind` only asks what a sentence meant, which users are free to ignore.
  const awaitsDecision = message.state === 'waiting' && message.kind === undefined && message.actions?.length
  return awaitsDecision ? 'question' : undefined
}
