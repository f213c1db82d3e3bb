/**
 * Builds the one-line title of an incident, for its chat message, for lists and for the pager.
 *
 * The title changes with the incident's state. For example, "Node pve1 offline: 2 VMs affected" may become "Node pve1
 * is online again: 1 VM still stopped", and finally a title that begins with "Resolved:".
 */
import { joinFewNames } from '../../../core/cards/name-list.ts'
import { interpolate } from '../../../core/language.ts'
import { guestsStillDown } from '../affected.ts'
import { cephTitle, isCephIncident } from '../ceph-card.ts'
import { faultIncidentTitle, isFaultIncident } from '../faults/fault-card.ts'
import { formatSpan, listProblemPeriods } from '../faults/time-ranges.ts'
import { type Incident, isActive, mainEvent, type TimeSpan } from '../incidents.ts'
import { cephOutageOf, findClusterOutageEvent, isClusterOutage } from '../outage.ts'
import { msBetween } from '../timeline.ts'
import { findLeadingEvent, listStillAffected } from './current-events.ts'
import { failedBackupsOf } from './failed-backups.ts'
import { countGuests } from './guest-sentences.ts'
import { affectedTitle, eventText, type RenderContext } from './incident-lines.ts'
import { describeFailedNode } from './incident-situation.ts'
import { describeStorageLoss } from './storage-loss.ts'

/**
 * Returns the title plus who has acknowledged the incident, so that colleagues see immediately that someone is on it.
 * Used for the chat message, and for lists that have no other place for the state.
 */
export const titleWithAck = (incident: Incident, context: RenderContext): string =>
  withAck(incidentTitle(incident, context), incident, context)

export function withAck(title: string, { state, ack }: Incident, context: RenderContext): string {
  if (state !== 'acknowledged' || !ack) return title
  return interpolate(context.strings.incidents.titleWithAck, { title, who: context.nameOf(ack.by) })
}

/**
 * Returns the title for the incident's type and state, such as
 * `Node pve1 offline: 1 VM affected, 1 VM recovered elsewhere`.
 */
export function incidentTitle(incident: Incident, context: RenderContext): string {
  const { more } = context.strings.incidents
  const event = mainEvent(incident)
  const eventLine = event ? eventText(event, incident, context) : incident.subject
  const line = describeStorageLoss(incident, context)?.title ?? eventLine

  // Handle notices, which collect events that need no action, before resolved incidents. They are stored as resolved.
  if (incident.isNotice) {
    const { timeline, left: omittedEntries = 0 } = incident
    const otherEvents = timeline.length + omittedEntries - 1
    return otherEvents > 0 ? interpolate(more.others, { line, count: otherEvents }) : line
  }
  if (incident.powerCut) return incident.powerCut.cards[context.language].title
  if (isCephIncident(incident)) return cephTitle(incident, context)
  if (isFaultIncident(incident)) return faultIncidentTitle(incident, context)
  if (incident.state === 'resolved') return buildResolvedTitle(incident, line, context)
  if (event?.kind === 'node.lost') return buildNodeTitle(incident, line, context)
  if (isClusterOutage(incident)) return buildOutageTitle(incident, context)

  const backups = incident.kind === 'backup.failed' ? failedBackupsOf(incident) : []
  if (backups.length > 0) {
    const node = event?.node ?? context.strings.common.unknown
    return interpolate(more.backups, { guests: joinFewNames(backups.map(affectedTitle), context.language), node })
  }

  const leadingEvent = findLeadingEvent(incident)
  const currentLine = leadingEvent && event?.guest !== undefined ? eventText(leadingEvent, incident, context) : line
  const guests = listStillAffected(incident)
  return guests.length > 1 ? `${currentLine}: ${countGuests(guests, context)}` : currentLine
}

function buildResolvedTitle(incident: Incident, line: string, context: RenderContext): string {
  const texts = context.strings.incidents
  const { node, cluster } = incident

  if (mainEvent(incident)?.kind === 'node.lost' && node !== undefined) {
    const timeOffline = formatProblemDuration(incident, `node ${node}`)
    if (timeOffline !== undefined) return interpolate(texts.node.resolved, { node, time: timeOffline })
  }

  const timeWithoutQuorum = formatProblemDuration(incident, 'quorum')
  if (timeWithoutQuorum !== undefined) return interpolate(texts.outage.resolved, { cluster, time: timeWithoutQuorum })
  return interpolate(texts.resolvedTitle, { line })
}

/**
 * Builds the title for a cluster that has lost quorum or doesn't respond. One can turn into the other, so we use the
 * event that describes the current state.
 */
function buildOutageTitle(incident: Incident, context: RenderContext): string {
  const event = findClusterOutageEvent(incident)
  const line = event ? eventText(event, incident, context) : incident.subject
  const down = guestsStillDown(incident)
  if (down.length === 0) return line
  return `${line}; ${interpolate(context.strings.incidents.node.affected, { guests: countGuests(down, context) })}`
}

/** Builds the title for a lost node. `eventLine` is the text of the event that reported the loss. */
function buildNodeTitle(incident: Incident, eventLine: string, context: RenderContext): string {
  const { node: titles } = context.strings.incidents
  const down = guestsStillDown(incident)
  const guests = countGuests(down, context)

  const node = describeFailedNode(incident)
  // The incident can stay open after its node is back, for example while guests are down. Don't say "offline" then.
  if (node.state === 'online') {
    const online = interpolate(titles.online, { node: node.name })
    if (cephOutageOf(incident)) return `${online}: ${titles.cephUnavailable}`

    // `stopped` means that Proxmox is no longer going to start the guest at boot. Other guests may still come up.
    const template = down.every(({ stopped }) => stopped) ? titles.stopped : titles.notRunning
    return down.length === 0 ? online : `${online}: ${interpolate(template, { guests })}`
  }

  const recovered = incident.affected.filter(({ state }) => state === 'running')
  const counts: string[] = []
  if (down.length > 0) counts.push(interpolate(titles.affected, { guests }))
  if (cephOutageOf(incident)) counts.unshift(titles.cephUnavailable)
  else if (recovered.length > 0)
    counts.push(interpolate(titles.recoveredElsewhere, { guests: countGuests(recovered, context) }))

  // A node that still answers us is running, so the person on call should look at its network rather than its power.
  const loss = node.isCutOff ? interpolate(titles.cutOff, { node: node.name }) : eventLine
  return counts.length === 0 ? loss : `${loss}: ${counts.join(', ')}`
}

/**
 * Formats how long a problem lasted in total, over all the times that it occurred. Returns `undefined` if it never
 * occurred or is still active.
 */
export function formatProblemDuration(incident: Incident, problemKey: string): string | undefined {
  const periods = listProblemPeriods(incident, problemKey)
  if (periods.length === 0 || periods.some(isActive)) return undefined

  // While no node responded, the cluster may have had no quorum either.
  const isCounted = ({ at }: TimeSpan) => periods.some((period) => period.at <= at && at < period.over!)
  const unseen = problemKey === 'quorum' ? listProblemPeriods(incident, 'unseen') : []
  const doubtfulPeriods = unseen.filter((period) => !isCounted(period))

  const totalMs = periods.reduce((sum, { at, over = at }) => sum + msBetween(at, over), 0)
  return formatSpan(totalMs / 1000, periods, incident, doubtfulPeriods)
}
