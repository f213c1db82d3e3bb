/**
 * Compares the events that Quorum's watcher reported while replaying a recorded HA scenario with the events that really
 * happened in it. Each real event must be reported once, and nothing untrue may be reported.
 */
import type { ClusterEvent } from '../../../src/core/cluster-events.ts'
import type { Expected, Scenario } from './scenarios.ts'

/** An event that the watcher reported, with the time and the real node states of the poll that produced it. */
export interface Told {
  t: number
  nodes: { [node: string]: string }
  event: ClusterEvent
}

/**
 * Kinds of event that we accept although the scenario's log doesn't list them, since they follow from the recording.
 */
const unloggedKinds = new Set(['quorum.margin', 'cluster.unseen', 'cluster.seen', 'master.dead'])

const clusterWideKind = /^(quorum|master|ha|cluster)\./

export const nameOf = ({ kind, guest, node }: ClusterEvent) =>
  `${kind} ${clusterWideKind.test(kind) ? '' : (guest ?? node ?? '')}`

export interface Verdict {
  missed: Expected[]
  /** Events that weren't reported, but that polling couldn't have detected. */
  hidden: Expected[]
  /** Reported events that didn't happen. */
  invented: Told[]
  matched: number
}

/**
 * Matches the reported events with the expected ones.
 * @param early whether polling began before the first HA master's first round, so that startup events are required too
 */
export function compare({ expected, frames }: Scenario, reported: readonly Told[], early = false): Verdict {
  const unmatched = [...reported]
  const missed: Expected[] = []
  const hidden: Expected[] = []
  for (const wanted of expected) {
    const index = unmatched.findIndex(
      ({ event }) => nameOf(event) === `${wanted.kind} ${wanted.subject}` && (!wanted.to || event.to === wanted.to),
    )
    if (index >= 0) unmatched.splice(index, 1)
    else if (wanted.hidden !== undefined || (wanted.early && !early)) hidden.push(wanted)
    else missed.push(wanted)
  }
  const invented = unmatched.filter(
    (report) => !isJustified(report, reported) && !isThereFromStart(report, reported, frames),
  )
  return { missed, hidden, invented, matched: reported.length - unmatched.length }
}

const faultyStates: Record<string, string> = { 'guest.error': 'error', 'guest.no-target': 'recovery' }

/**
 * Returns whether this is the first report of a fault that the guest had from the start, which the log doesn't list.
 */
function isThereFromStart(report: Told, all: readonly Told[], frames: Scenario['frames']): boolean {
  const { kind, guest } = report.event
  const firstEntry = frames.flatMap(({ ha = [] }) => ha).find(({ sid, crm_state }) => sid === guest && crm_state)
  const isFirstReport = all.find(({ event }) => nameOf(event) === nameOf(report.event)) === report
  return kind in faultyStates && firstEntry?.crm_state === faultyStates[kind] && isFirstReport
}

/**
 * Returns whether a report that has no match in the log is nevertheless true:
 * - `master.back` must follow `master.dead`, and the node must be online.
 * - `guest.running` may occur once for each earlier `guest.recovered`.
 * - `node.lost` and `node.back` can come from corosync, which the log doesn't cover. They must alternate, and agree
 *   with the node's real state.
 */
function isJustified(report: Told, all: readonly Told[]): boolean {
  const { kind, guest, node = '' } = report.event
  if (kind === 'master.back') {
    const earlier = all.slice(0, all.indexOf(report)).findLast(({ event }) => event.kind.startsWith('master.'))
    return earlier?.event.kind === 'master.dead' && report.nodes[node] === 'online'
  }
  if (kind === 'guest.running') {
    const earlierForGuest = all.slice(0, all.indexOf(report)).filter(({ event }) => event.guest === guest)
    return (
      earlierForGuest.filter(({ event }) => event.kind === kind).length <
      earlierForGuest.filter(({ event }) => event.kind === 'guest.recovered').length
    )
  }
  if (kind !== 'node.lost' && kind !== 'node.back') return unloggedKinds.has(kind)
  const before = all
    .slice(0, all.indexOf(report))
    .filter(({ event }) => /^node\.(lost|back)$/.test(event.kind) && event.node === node)
  const alternates = before.at(-1)?.event.kind !== kind
  return alternates && (report.nodes[node] === 'online') === (kind === 'node.back')
}

export const lineOf = ({ t, event }: Told) => {
  const { from, to, planned, cause, downSeconds } = event
  const route = to === undefined ? '' : from === undefined || from === to ? ` → ${to}` : ` ${from} → ${to}`
  const details = [planned && 'planned', cause, downSeconds !== undefined && `down ${downSeconds} s`].filter(Boolean)
  return `${t} ${nameOf(event)}${route}${details.length > 0 ? ` (${details.join(', ')})` : ''}`
}
