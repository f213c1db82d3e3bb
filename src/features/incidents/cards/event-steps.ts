/**
 * Says which events are steps of one thing, and so share a reply in the thread of an incident or a job. See
 * core/cards/replies.ts.
 */
import type { IncidentEvent, TimelineEntry } from '../incidents.ts'

interface EventStep {
  /** The same for the beginning and the end. */
  subject: string
  isEnd: boolean
}

export function findStep({ kind, node, guest, to }: IncidentEvent): EventStep | undefined {
  if (kind === 'node.fencing') return { subject: `fencing ${node}`, isEnd: false }
  if (kind === 'node.fenced') return { subject: `fencing ${node}`, isEnd: true }
  if (kind === 'guest.recovered') return { subject: `restart ${guest} ${to}`, isEnd: false }
  if (kind === 'guest.running') return { subject: `restart ${guest} ${node}`, isEnd: true }
  return undefined
}

/**
 * The line of the thread at which the thing began that `entry` is a step of. If something else has happened to its guest in
 * between, such as an error, the end gets a reply of its own, so that the thread does not end with the error.
 */
export function findFirstLine(entry: TimelineEntry, timeline: readonly TimelineEntry[]): number | undefined {
  const step = findOwnStep(entry)
  if (!step) return undefined
  if (!step.isEnd) return entry.line

  const guest = entry.event?.guest
  const isRelated = (other: TimelineEntry): boolean =>
    guest === undefined ? findOwnStep(other)?.subject === step.subject : other.event?.guest === guest
  const previous = timeline.findLast((other) => other.seq < entry.seq && isRelated(other))
  const previousStep = previous && findOwnStep(previous)
  return previousStep?.subject === step.subject && !previousStep.isEnd ? previous?.line : undefined
}

/** A line that many guests share is not replaced by news of one. */
const findOwnStep = ({ event, crowd }: TimelineEntry): EventStep | undefined =>
  event && crowd === undefined ? findStep(event) : undefined

/** A vote is back because its node or QDevice is, which has a reply of its own. */
export const isImplied = ({ kind, values }: IncidentEvent): boolean =>
  kind === 'quorum.margin' && Number(values?.margin) > 0
