import type { Listed } from './wire.ts'

/** The messages of a channel in the order in which they were posted, each in its newest revision. Never mutated. */
export type Timeline = ReadonlyMap<string, Listed>

export interface Thread {
  card: Listed
  replies: Listed[]
  /** The title of the card repeats the line that a person typed above it. */
  isEcho: boolean
}

export function merge(timeline: Timeline, listed: readonly Listed[]): Timeline {
  const next = new Map(timeline)
  for (const entry of listed) {
    const known = next.get(entry.id)
    // Revisions go back when Redis loses data; `seq` does not.
    if (!known || entry.seq > known.seq || entry.revision >= known.revision) next.set(entry.id, entry)
  }
  // The server lists messages by their latest change.
  return new Map([...next].sort(([, a], [, b]) => (a.at ?? '').localeCompare(b.at ?? '')))
}

/** The latest of their times, ISO 8601; empty where there is none. */
export function newestOf(entries: Iterable<{ at?: string }>): string {
  let newest = ''
  for (const { at = '' } of entries) if (at > newest) newest = at
  return newest
}

/** Cards with their replies. A reply to a card that is not loaded is a thread of its own. */
export function threads(timeline: Timeline): Thread[] {
  const byCard = new Map<string, Thread>()
  const typed = new Set<string>()
  for (const entry of timeline.values()) {
    const { author, message } = entry
    if (author !== 'quorum') typed.add(message.title)
    if (cardOf(entry, timeline) === entry)
      byCard.set(entry.id, { card: entry, replies: [], isEcho: author === 'quorum' && typed.has(message.title) })
  }
  for (const entry of timeline.values()) {
    const card = cardOf(entry, timeline)
    if (card !== entry) byCard.get(card.id)?.replies.push(entry)
  }
  return [...byCard.values()]
}

/** The thread whose first message has this id, or the first that is about this incident. */
export const findThread = (all: readonly Thread[], id: string): Thread | undefined =>
  all.find(({ card }) => card.id === id) ?? all.find(({ card }) => card.message.incident === id)

/** The first card of a thread: a reply can be to a reply. A message that replies to itself, directly or not, is its own card. */
function cardOf(entry: Listed, timeline: Timeline): Listed {
  let card = entry
  for (let hops = 0; hops < 4; hops++) {
    const parent = timeline.get(card.threadId ?? card.message.thread ?? card.id)
    if (!parent || parent === card) return card
    card = parent
  }
  return entry
}
