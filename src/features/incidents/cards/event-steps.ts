/**
 * Pairs up events that are the beginning and end of one process, so that they share a reply in the chat thread of an
 * incident or job.
 *
 * For example, "Node pve1 is fenced" replaces "HA is fencing node pve1" instead of being posted below it. See
 * core/cards/replies.ts for how the replies are merged.
 */
import type { IncidentEvent, TimelineEntry } from '../incidents.ts'

interface EventStep {
  /** Identifies the process. It is the same for the beginning and the end. */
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
 * Returns the thread line (reply number) at which the entry's process began, or `undefined` if the entry needs its own
 * reply. An end also gets its own reply if something else has happened to its guest in between, such as an error, so
 * that the error isn't the last thing in the thread.
 */
export function findFirstReplyNumber(entry: TimelineEntry, timeline: readonly TimelineEntry[]): number | undefined {
  const step = findUnsharedStep(entry)
  if (!step) return undefined
  if (!step.isEnd) return entry.line

  // Find the previous entry about the same guest or, for fencing, about the same process. It must be the beginning.
  const guest = entry.event?.guest
  const isRelated = (other: TimelineEntry): boolean =>
    guest === undefined ? findUnsharedStep(other)?.subject === step.subject : other.event?.guest === guest
  const previous = timeline.findLast((other) => other.seq < entry.seq && isRelated(other))
  const previousStep = previous && findUnsharedStep(previous)
  return previousStep?.subject === step.subject && !previousStep.isEnd ? previous?.line : undefined
}

/** Like `findStep`, but ignores a line that many events share, which news about one guest mustn't replace. */
const findUnsharedStep = ({ event, crowd }: TimelineEntry): EventStep | undefined =>
  event && crowd === undefined ? findStep(event) : undefined

/**
 * Returns whether another reply makes this event redundant. A spare vote normally comes back because a node did, and
 * that has its own reply.
 */
export const isImplied = ({ kind, values }: IncidentEvent): boolean =>
  kind === 'quorum.margin' && Number(values?.margin) > 0
