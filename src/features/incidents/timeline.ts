/**
 * Appends to an incident's timeline, which records its events, what users did and who was notified. Each entry is shown
 * as a message, called a line, in the incident's chat thread.
 *
 * A failed node with a hundred guests mustn't flood that thread. So after eight events of the same kind within five
 * minutes, further ones share one line, which is edited as its count grows. The timeline itself only keeps its first
 * and last 150 entries.
 */
import type { Incident, TimelineEntry } from './incidents.ts'

export const msBetween = (from: string, to: string): number => Date.parse(to) - Date.parse(from)
export const later = (a: string, b: string): string => (msBetween(a, b) > 0 ? b : a)

/** A timeline that is longer than these two together loses entries from its middle. */
const keptHeadEntries = 150
const keptTailEntries = 150
/** How many events of one kind get their own line within `sharedLineWindowMs`. Any others share a line. */
export const maxOwnReplies = 8
const sharedLineWindowMs = 5 * 60_000

type NewEntry = Pick<TimelineEntry, 'at' | 'event' | 'act' | 'told' | 'verdictIndex'>

export interface AppendOptions {
  /** Makes the event share a line right away. Use this when many of its kind arrive at once. */
  sharesReply?: boolean
}

/** Returns the incident with the entry appended. `left` counts the entries that were dropped from the middle. */
export function appendToTimeline(incident: Incident, entry: NewEntry, options: AppendOptions = {}): Incident {
  const { timeline } = incident
  const seq = (timeline.at(-1)?.seq ?? 0) + 1
  const extended = [...timeline, { seq, line: seq, ...entry, ...findSharedLine(timeline, entry, seq, options) }]
  if (extended.length <= keptHeadEntries + keptTailEntries) return { ...incident, timeline: extended }

  const shortened = [...extended.slice(0, keptHeadEntries), ...extended.slice(-keptTailEntries)]
  const omittedCount = extended.length - shortened.length
  return { ...incident, timeline: shortened, left: (incident.left ?? 0) + omittedCount }
}

/**
 * Returns the line that the entry shares with similar events, or `undefined` if it gets its own. `crowd` is the number
 * of entries on that line so far.
 */
function findSharedLine(
  timeline: readonly TimelineEntry[],
  { event, at }: NewEntry,
  seq: number,
  { sharesReply }: AppendOptions,
): Pick<TimelineEntry, 'line' | 'crowd'> | undefined {
  if (!event) return undefined
  const similar = timeline.filter(
    (entry) => entry.event?.kind === event.kind && Math.abs(msBetween(entry.at, at)) <= sharedLineWindowMs,
  )

  const shared = similar.findLast(({ crowd }) => crowd !== undefined)
  if (shared) return { line: shared.line, crowd: shared.crowd! + 1 }

  const beginsSharedLine = sharesReply || similar.length >= maxOwnReplies
  return beginsSharedLine ? { line: seq, crowd: 1 } : undefined
}

/** Increments the version, which every stored change must do. See `Incident.version`. */
export const raiseVersion = (incident: Incident): Incident => ({ ...incident, version: incident.version + 1 })
