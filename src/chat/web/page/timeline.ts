/**
 * The page's model of a channel: its messages by ID, and how they are grouped into threads.
 *
 * Quorum edits its cards, so the same ID arrives many times, from both the event stream and the list endpoint, and not
 * always in order. `revision` counts the edits of one message, and `seq` counts all changes in the channel. `merge`
 * uses both to keep the newest copy.
 */
import { foldReplies } from '../../../core/cards/replies.ts'
import type { ChatMessage } from './wire.ts'

/** The latest revision of each message in a channel, in posting order. Never mutated. */
export type Timeline = ReadonlyMap<string, ChatMessage>

/** A message, plus the IDs of the cards that it has replaced. */
type ShownMessage = ChatMessage & { replacedIds?: string[] }

export interface Thread {
  card: ShownMessage
  replies: ShownMessage[]
}

/** Returns a new timeline that includes `listed`, keeping the newer copy of any message that is already known. */
export function merge(timeline: Timeline, listed: readonly ChatMessage[]): Timeline {
  const next = new Map(timeline)
  for (const entry of listed) {
    const existing = next.get(entry.id)
    // Also compare `seq`, because revisions can go backwards if Redis loses data, but `seq` can't.
    if (!existing || entry.seq > existing.seq || entry.revision >= existing.revision) next.set(entry.id, entry)
  }
  // Sort by post time, because the server lists messages in the order of their last change.
  return new Map([...next].sort(([, a], [, b]) => (a.at ?? '').localeCompare(b.at ?? '')))
}

/** Returns the latest `at` timestamp (ISO 8601) of the entries, or an empty string if none has one. */
export function newestOf(entries: Iterable<{ at?: string }>): string {
  let newest = ''
  for (const { at = '' } of entries) if (at > newest) newest = at
  return newest
}

/**
 * Removes each card whose successor (`replacedBy`) has arrived, and moves its replies to the successor.
 *
 * After a click, the successor takes over the card's position, so that it looks like an edit. A successor that answers
 * a typed message stays below that message, unless it is a reply to the card that it replaces.
 */
function withoutReplaced(timeline: Timeline): Timeline {
  const entries = [...timeline.values()]
  const slotsById = assignSlots(entries)
  const remainingSlots = [...new Set(slotsById.values())].sort((a, b) => a.index - b.index)

  const shown = new Map<string, ShownMessage>()
  for (const { entry, index, parent, replacedIds } of remainingSlots) {
    const threadId = slotsById.get(parent ?? '')?.entry.id ?? parent
    // Take the time from the position's original message, so that a successor keeps the time of the card that it
    // replaced.
    shown.set(entry.id, { ...entry, at: entries[index]!.at, threadId, replacedIds } as ShownMessage)
  }
  return shown
}

/** A message and the place where it is shown: its position in the channel, and the ID of its thread. */
interface Slot {
  entry: ChatMessage
  index: number
  parent: string | undefined
  replacedIds: string[]
}

/** Returns the slot for each message ID. The ID of a replaced card maps to the slot of its latest successor. */
function assignSlots(entries: readonly ChatMessage[]): Map<string, Slot> {
  const slotsById = new Map<string, Slot>()
  for (const [index, entry] of entries.entries()) {
    slotsById.set(entry.id, { entry, index, parent: entry.threadId, replacedIds: [] })
  }

  for (const { id, message } of entries) {
    const replaced = slotsById.get(id)!
    const successor = slotsById.get(message.replacedBy ?? id)
    if (!successor || successor === replaced) continue

    // If no user message comes directly before the successor, assume that a click caused it.
    const followsClick = successor.index > replaced.index && entries[successor.index - 1]!.author === 'quorum'
    const isReplyToReplaced = slotsById.get(successor.parent ?? '') === replaced
    if (followsClick || isReplyToReplaced) {
      successor.index = replaced.index
      successor.parent = replaced.parent
    }

    successor.replacedIds.push(id, ...replaced.replacedIds)
    for (const replacedId of successor.replacedIds) slotsById.set(replacedId, successor)
  }
  return slotsById
}

/** Groups the messages into threads. A reply whose parent isn't loaded becomes a thread of its own. */
export function groupIntoThreads(allMessages: Timeline): Thread[] {
  const timeline = withoutReplaced(allMessages)
  // Keep only the last message about each topic.
  const shown = foldReplies([...timeline.values()])
  const threadsByRootId = new Map<string, Thread>()
  // Create a thread for each top-level message, and then attach the replies to them.
  for (const entry of shown) {
    if (findRootCard(entry, timeline) === entry) threadsByRootId.set(entry.id, { card: entry, replies: [] })
  }
  for (const entry of shown) {
    const card = findRootCard(entry, timeline)
    if (card !== entry) threadsByRootId.get(card.id)?.replies.push(entry)
  }
  return [...threadsByRootId.values()]
}

/** Finds a thread by the ID of its first message, the ID of a card which that message replaced, or an incident ID. */
export const findThread = (allThreads: readonly Thread[], id: string): Thread | undefined =>
  allThreads.find(({ card }) => card.id === id || card.replacedIds?.includes(id)) ??
  allThreads.find(({ card }) => card.message.incident === id)

/** Follows a chain of replies up to the thread's first message. If the chain has a cycle, returns `entry` itself. */
function findRootCard(entry: ChatMessage, timeline: Timeline): ChatMessage {
  let card = entry
  const visited = new Set<ChatMessage>()
  while (!visited.has(card)) {
    visited.add(card)
    const parent = timeline.get(card.threadId ?? card.id)
    if (!parent || parent === card) return card
    card = parent
  }
  return entry
}

/**
 * Removes the messages with private images that are meant for other users.
 * @param user The selected user, or `undefined` with sign-in, in which case the server has already removed them.
 */
export function withoutPicturesOfOthers(timeline: Timeline, user: string | undefined): Timeline {
  if (user === undefined) return timeline

  const identity = `web:${user.trim().normalize('NFC').replace(/^web:/, '')}`
  return new Map([...timeline].filter(([, { onlyTo = identity }]) => onlyTo === identity))
}

/** Applies `change` to every message in the threads, including replies. */
export function mapMessages(threads: readonly Thread[], change: (listed: ChatMessage) => ChatMessage): Thread[] {
  return threads.map((thread) => ({ ...thread, card: change(thread.card), replies: thread.replies.map(change) }))
}
