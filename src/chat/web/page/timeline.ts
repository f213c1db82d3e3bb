/**
 * The page's model of a channel: its messages by id, and their grouping into threads.
 *
 * Quorum edits its cards, so one id arrives many times, from both the event stream and the list, and not always in
 * order. `revision` counts the edits of one message and `seq` all changes in the channel; `merge` uses them to keep the
 * newest copy.
 */
import { foldReplies } from '../../../core/cards/replies.ts'
import type { ChatMessage } from './wire.ts'

/** The messages of a channel in the order in which they were posted, each in its newest revision. Never mutated. */
export type Timeline = ReadonlyMap<string, ChatMessage>

/** `formerIds` are those of the cards that it has replaced. */
type ShownMessage = ChatMessage & { formerIds?: string[] }

export interface Thread {
  card: ShownMessage
  replies: ShownMessage[]
  /** The title of the card repeats the line that a person typed above it. */
  isEcho: boolean
}

export function merge(timeline: Timeline, listed: readonly ChatMessage[]): Timeline {
  const next = new Map(timeline)
  for (const entry of listed) {
    const existing = next.get(entry.id)
    // Revisions go back when Redis loses data; `seq` does not.
    if (!existing || entry.seq > existing.seq || entry.revision >= existing.revision) next.set(entry.id, entry)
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

const parentOf = ({ threadId, message }: ChatMessage): string | undefined => threadId ?? message.thread

/**
 * Drops each card whose successor has arrived, and gives that its replies. After a click the successor takes the card's
 * place, like an edit. The answer to a typed line stays below that line, unless the card has begun its thread.
 */
function withoutReplaced(timeline: Timeline): Timeline {
  const entries = [...timeline.values()]
  const slots = new Map(
    entries.map((entry, index) => [entry.id, { entry, index, parent: parentOf(entry), formerIds: [] as string[] }]),
  )

  for (const { id, message } of entries) {
    const old = slots.get(id)!
    const next = slots.get(message.replacedBy ?? id)
    if (!next || next === old) continue

    const followsClick = next.index > old.index && entries[next.index - 1]!.author === 'quorum'
    if (followsClick || slots.get(next.parent ?? '') === old) {
      next.index = old.index
      next.parent = old.parent
    }
    next.formerIds.push(id, ...old.formerIds)
    for (const formerId of next.formerIds) slots.set(formerId, next)
  }

  const shown = new Map<string, ShownMessage>()
  for (const { entry, index, parent, formerIds } of [...new Set(slots.values())].sort((a, b) => a.index - b.index)) {
    const threadId = slots.get(parent ?? '')?.entry.id ?? parent
    shown.set(entry.id, { ...entry, at: entries[index]!.at, threadId, formerIds } as ShownMessage)
  }
  return shown
}

/** Cards with their replies. A reply to a card that is not loaded is a thread of its own. */
export function groupIntoThreads(allMessages: Timeline): Thread[] {
  const timeline = withoutReplaced(allMessages)
  const shown = foldReplies([...timeline.values()])
  const byCard = new Map<string, Thread>()
  const typedLines = new Set<string>()
  for (const entry of shown) {
    const { author, message } = entry
    if (author !== 'quorum') typedLines.add(message.title)
    if (findRootCard(entry, timeline) === entry)
      byCard.set(entry.id, { card: entry, replies: [], isEcho: author === 'quorum' && typedLines.has(message.title) })
  }
  for (const entry of shown) {
    const card = findRootCard(entry, timeline)
    if (card !== entry) byCard.get(card.id)?.replies.push(entry)
  }
  return [...byCard.values()]
}

/** The thread whose first message has or has replaced this id, or the first that is about this incident. */
export const findThread = (allThreads: readonly Thread[], id: string): Thread | undefined =>
  allThreads.find(({ card }) => card.id === id || card.formerIds?.includes(id)) ??
  allThreads.find(({ card }) => card.message.incident === id)

/** The first card of a thread: a reply can be to a reply. A message that replies to itself, directly or not, is its own card. */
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

/** @param user the name that was chosen on a page without sign-in. With sign-in, the server has left those pictures out. */
export function withoutPicturesOfOthers(timeline: Timeline, user: string | undefined): Timeline {
  if (user === undefined) return timeline

  const identity = `web:${user.trim().normalize('NFC').replace(/^web:/, '')}`
  return new Map([...timeline].filter(([, { onlyTo = identity }]) => onlyTo === identity))
}

/** Applies a change to the first message and the replies of each thread. */
export function mapMessages(threads: readonly Thread[], change: (listed: ChatMessage) => ChatMessage): Thread[] {
  return threads.map((thread) => ({ ...thread, card: change(thread.card), replies: thread.replies.map(change) }))
}
