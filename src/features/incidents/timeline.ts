import type { Entry, Incident } from './incidents.ts'

export const msBetween = (from: string, to: string): number => Date.parse(to) - Date.parse(from)
export const later = (a: string, b: string): string => (msBetween(a, b) > 0 ? b : a)

/** A longer timeline loses its middle. */
const keepFirst = 150
const keepLast = 150
/** After this many events of one kind within this time, the others share a line in the thread. */
export const mostOwnLines = 8
const withinMs = 5 * 60_000

type NewEntry = Pick<Entry, 'at' | 'event' | 'act' | 'told'>

/**
 * Adds an entry to the timeline.
 * @param sharesLine many events of this kind come at once: they share a line, so that they do not flood the channel
 */
export function append(incident: Incident, entry: NewEntry, sharesLine = false): Incident {
  const { timeline } = incident
  const seq = (timeline.at(-1)?.seq ?? 0) + 1
  const all = [...timeline, { seq, line: seq, ...entry, ...sharedLine(timeline, entry, seq, sharesLine) }]
  if (all.length <= keepFirst + keepLast) return { ...incident, timeline: all }
  const kept = [...all.slice(0, keepFirst), ...all.slice(-keepLast)]
  return { ...incident, timeline: kept, left: (incident.left ?? 0) + all.length - kept.length }
}

/** The line that the entry shares with others; undefined: it has its own. */
function sharedLine(
  timeline: readonly Entry[],
  { event, at }: NewEntry,
  seq: number,
  sharesLine: boolean,
): Pick<Entry, 'line' | 'crowd'> | undefined {
  if (!event) return undefined
  const similar = timeline.filter(
    (entry) => entry.event?.kind === event.kind && Math.abs(msBetween(entry.at, at)) <= withinMs,
  )
  const shared = similar.findLast(({ crowd }) => crowd !== undefined)
  if (shared) return { line: shared.line, crowd: shared.crowd! + 1 }
  return sharesLine || similar.length >= mostOwnLines ? { line: seq, crowd: 1 } : undefined
}

/** For every stored change; see `Incident.version`. */
export const raiseVersion = (incident: Incident): Incident => ({ ...incident, version: incident.version + 1 })
