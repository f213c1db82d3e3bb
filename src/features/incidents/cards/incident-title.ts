/** Words an incident in one line, for its card, for lists and for the pager. The title follows the incident's state. */
import { joinInSentence } from '../../../core/cards/name-list.ts'
import { interpolate } from '../../../core/language.ts'
import { guestsStillDown } from '../affected.ts'
import { cephTitle, isCephIncident } from '../ceph-card.ts'
import { faultIncidentTitle, isFaultIncident } from '../faults/fault-card.ts'
import { formatSpan } from '../faults/time-ranges.ts'
import { type AffectedGuest, type Incident, isActive, mainEvent } from '../incidents.ts'
import { cephOutageOf, findCurrentOutageEvent, isOutage } from '../outage.ts'
import { failedBackupsOf } from './failed-backups.ts'
import { affectedTitle, eventText, plural, type RenderContext } from './incident-lines.ts'
import { describeFailedNode } from './incident-outlook.ts'
import { describeStorageLoss } from './storage-loss.ts'

/** What and on what: `Node pve1 offline: 1 VM affected, 1 VM recovered elsewhere`. */
export function incidentTitle(incident: Incident, context: RenderContext): string {
  const guests = countGuests(listRecovered(incident), context)
  return buildTitle(incident, interpolate(context.strings.incidents.node.recoveredElsewhere, { guests }), context)
}

/** For the card, and for lists that have no other place for the state. Colleagues see at once that somebody is on it. */
export function titleWithAck(incident: Incident, context: RenderContext): string {
  const { state, ack } = incident
  const title = incidentTitle(incident, context)
  if (state !== 'acknowledged' || !ack) return title
  return interpolate(context.strings.incidents.titleWithAck, { title, who: context.nameOf(ack.by) })
}

/** The rules of a pager may match this title, so it keeps its released words: `Node pve1 offline: 1 recovered`. */
export function titleForPager(incident: Incident, context: RenderContext): string {
  const count = listRecovered(incident).length
  return buildTitle(incident, interpolate(context.strings.incidents.node.recovered, { count }), context)
}

const listRecovered = ({ affected }: Incident): AffectedGuest[] => affected.filter(({ state }) => state === 'running')

function buildTitle(incident: Incident, recoveredText: string, context: RenderContext): string {
  const { more } = context.strings.incidents
  const event = mainEvent(incident)
  const eventLine = event ? eventText(event, incident, context) : incident.subject
  const line = describeStorageLoss(incident, context)?.title ?? eventLine

  // A notice collects events that need no action. It is stored as resolved, so it must come before that case.
  if (incident.isNotice) {
    const { timeline, left: omittedEntries = 0 } = incident
    const otherEvents = timeline.length + omittedEntries - 1
    return otherEvents > 0 ? interpolate(more.others, { line, count: otherEvents }) : line
  }
  if (incident.powerCut) return incident.powerCut.cards[context.language].title
  if (isCephIncident(incident)) return cephTitle(incident, context)
  if (isFaultIncident(incident)) return faultIncidentTitle(incident, context)
  if (incident.state === 'resolved') return buildResolvedTitle(incident, line, context)
  if (event?.kind === 'node.lost') return buildNodeTitle(incident, line, recoveredText, context)
  if (isOutage(incident)) return buildOutageTitle(incident, context)

  const backups = incident.kind === 'backup.failed' ? failedBackupsOf(incident) : []
  if (backups.length > 0) {
    const node = event?.node ?? context.strings.common.unknown
    return interpolate(more.backups, { guests: joinInSentence(backups.map(affectedTitle), context.language), node })
  }
  return incident.affected.length > 1 ? `${line}: ${countGuests(incident.affected, context)}` : line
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

/** The cluster has lost quorum or does not answer. One can turn into the other, so the current event gives the title. */
function buildOutageTitle(incident: Incident, context: RenderContext): string {
  const event = findCurrentOutageEvent(incident)
  const line = event ? eventText(event, incident, context) : incident.subject
  const down = guestsStillDown(incident)
  if (down.length === 0) return line
  return `${line}; ${interpolate(context.strings.incidents.node.affected, { guests: countGuests(down, context) })}`
}

/** A node that is only cut off is "offline" here too, because the rules of a pager may match this title. */
function buildNodeTitle(
  incident: Incident,
  offlineTitle: string,
  recoveredText: string,
  context: RenderContext,
): string {
  const { node: titles } = context.strings.incidents
  const down = guestsStillDown(incident)
  const guests = countGuests(down, context)

  const node = describeFailedNode(incident)
  // The incident can stay open after its node is back, as for guests that are down. "Offline" would then be wrong.
  if (node.state === 'online') {
    const online = interpolate(titles.online, { node: node.name })
    if (cephOutageOf(incident)) return `${online}: ${titles.cephUnavailable}`

    // `stopped` means that Proxmox will no longer start the guest at boot. Other guests may still come up by themselves.
    const template = down.every(({ stopped }) => stopped) ? titles.stopped : titles.notRunning
    return down.length === 0 ? online : `${online}: ${interpolate(template, { guests })}`
  }

  const counts: string[] = []
  if (down.length > 0) counts.push(interpolate(titles.affected, { guests }))
  if (cephOutageOf(incident)) counts.unshift(titles.cephUnavailable)
  else if (listRecovered(incident).length > 0) counts.push(recoveredText)
  return counts.length === 0 ? offlineTitle : `${offlineTitle}: ${counts.join(', ')}`
}

/** How long a problem lasted, over all the times that it returned. Only a problem that has ended has a duration. */
export function formatProblemDuration({ timeline, problems }: Incident, problemKey: string): string | undefined {
  const periods = problems.filter(({ key }) => key === problemKey)
  if (periods.length === 0 || periods.some(isActive)) return undefined

  let totalMs = 0
  for (const { kind, at, over = at } of periods) {
    // An event has a `since` if its problem began before it could be reported.
    const since = timeline.find(({ event }) => event?.kind === kind && event.at === at)?.event?.since
    totalMs += Date.parse(over) - Date.parse(since ?? at)
  }
  return formatSpan(totalMs / 1000, { at: periods[0]!.at, over: periods.at(-1)!.over }, { timeline })
}

function countGuests(guests: readonly AffectedGuest[], { strings }: RenderContext): string {
  const { vm, ct, guests: mixed } = strings.incidents.counts
  const types = new Set(guests.map(({ guest }) => guest.split(':')[0]))
  const count = guests.length
  if (types.size > 1) return interpolate(mixed, { count })
  return interpolate(plural(types.has('ct') ? ct : vm, count), { count })
}
