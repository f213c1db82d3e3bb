/**
 * The timeline of an incident: its events, what people did, and who was notified. Each entry has a line in the chat
 * thread.
 *
 * A node with a hundred guests must not flood that thread, so similar events beyond the eighth within five minutes
 * share one line, which is edited as its count grows. The timeline itself keeps its first and last 150 entries.
 */
import type { Incident, TimelineEntry } from './incidents.ts'

export const msBetween = (from: string, to: string): number => Date.parse(to) - Date.parse(from)
export const later = (a: string, b: string): string => (msBetween(a, b) > 0 ? b : a)

/** A longer timeline loses its middle. */
const keptHeadEntries = 150
const keptTailEntries = 150
/** After this many events of one kind within this time, the others share a line in the thread. */
export const maxOwnLines = 8
const sharedLineWindowMs = 5 * 60_000

type NewEntry = Pick<TimelineEntry, 'at' | 'event' | 'act' | 'told' | 'verdictIndex'>

export interface AppendOptions {
  /** Many events of this kind come at once: they share a line, so that they do not flood the channel. */
  sharesLine?: boolean
}

export function appendToTimeline(incident: Incident, entry: NewEntry, options: AppendOptions = {}): Incident {
  const { timeline } = incident
  const seq = (timeline.at(-1)?.seq ?? 0) + 1
  const all = [...timeline, { seq, line: seq, ...entry, ...findSharedLine(timeline, entry, seq, options) }]
  if (all.length <= keptHeadEntries + keptTailEntries) return { ...incident, timeline: all }

  const shortened = [...all.slice(0, keptHeadEntries), ...all.slice(-keptTailEntries)]
  const omittedCount = all.length - shortened.length
  return { ...incident, timeline: shortened, left: (incident.left ?? 0) + omittedCount }
}

/** The line that the entry shares with others, if it does. `crowd` counts the entries on that line so far. */
function findSharedLine(
  timeline: readonly TimelineEntry[],
  { event, at }: NewEntry,
  seq: number,
  { sharesLine }: AppendOptions,
): Pick<TimelineEntry, 'line' | 'crowd'> | undefined {
  if (!event) return undefined
  const similar = timeline.filter(
    (entry) => entry.event?.kind === event.kind && Math.abs(msBetween(entry.at, at)) <= sharedLineWindowMs,
  )

  const shared = similar.findLast(({ crowd }) => crowd !== undefined)
  if (shared) return { line: shared.line, crowd: shared.crowd! + 1 }

  const beginsSharedLine = sharesLine || similar.length >= maxOwnLines
  return beginsSharedLine ? { line: seq, crowd: 1 } : undefined
}

/** For every stored change; see `Incident.version`. */
export const raiseVersion = (incident: Incident): Incident => ({ ...incident, version: incident.version + 1 })
