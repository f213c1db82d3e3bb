import { fill } from '../../../core/language.ts'
import { type Action, type Field, type Message, runAction, type State } from '../../../core/message.ts'
import { formatDuration } from '../../../core/time.ts'
import { guestsStillDown } from '../affected.ts'
import { cephTitle, describeDegradedTime, isCephIncident } from '../ceph-card.ts'
import { type Affected, type Incident, type IncidentEvent, isActive, mainEvent } from '../incidents.ts'
import { followsGuests, hasProblem, isOutage, newestEvent } from '../outage.ts'
import { describeFailedBackups, failedBackupsOf } from './failed-backups.ts'
import { aboutGuests, joinSentences, listNames, nameOf } from './guest-sentences.ts'
import {
  causeText,
  eventOf,
  eventText,
  guestTitle,
  notificationText,
  plural,
  type Reader,
  when,
} from './incident-lines.ts'
import { type IncidentOutlook, nodeOf, outlookOf } from './incident-outlook.ts'

/** The card of an incident as it is now: what is broken, what happens next, what to do, and buttons for what can be done. */
export function incidentCard(incident: Incident, reader: Reader): Message {
  const event = mainEvent(incident)
  const card: Message = {
    title: titleOf(incident, reader),
    state: stateOf(incident),
    ...(event ? eventOf(event) : {}),
  }
  if (incident.isNotice) return card
  const outlook = incident.state === 'resolved' ? undefined : outlookOf(incident, reader)
  const text = outlook ? openText(incident, outlook, reader) : resolvedText(incident, reader)
  return {
    ...card,
    incident: incident.id,
    ...(text === '' ? {} : { text }),
    fields: fieldsOf(incident, outlook, reader),
    ...(outlook ? { actions: actionsOf(incident, outlook, reader) } : {}),
  }
}

/** The card of a single event that belongs to no incident. */
export const eventCard = (event: IncidentEvent, reader: Reader): Message => ({
  title: eventText(event, { affected: [] }, reader),
  state: 'info',
  ...eventOf({ ...event, severity: 'info' }),
})

/** What and on what: `Node pve1 offline: 1 VM affected, 1 recovered`. */
export function titleOf(incident: Incident, reader: Reader): string {
  const { more, resolvedTitle, outage, node: titles } = reader.words.incidents
  const { affected, timeline, left = 0, node, cluster } = incident
  const event = mainEvent(incident)
  const line = event ? eventText(event, incident, reader) : incident.subject
  if (incident.isNotice) {
    const others = timeline.length + left - 1
    return others > 0 ? fill(more.others, { line, count: others }) : line
  }
  if (isCephIncident(incident)) return cephTitle(incident, reader)
  const isNodeLost = event?.kind === 'node.lost'
  if (incident.state === 'resolved') {
    const offline = isNodeLost ? durationOf(incident, `node ${node}`) : undefined
    if (offline !== undefined) return fill(titles.resolved, { node, time: offline })
    const time = durationOf(incident, 'quorum')
    return time === undefined ? fill(resolvedTitle, { line }) : fill(outage.resolved, { cluster, time })
  }
  if (isNodeLost) return nodeTitle(incident, line, reader)
  if (isOutage(incident)) return outageTitle(incident, reader)
  const backups = incident.kind === 'backup.failed' ? failedBackupsOf(incident) : []
  if (backups.length > 0)
    return fill(more.backups, { guests: listNames(backups.map(guestTitle), reader), node: event?.node })
  return affected.length > 1 ? `${line}: ${countGuests(affected, reader)}` : line
}

/** The event that says what state the cluster of an outage is in now. */
function currentOutageEvent(incident: Incident): IncidentEvent | undefined {
  if (hasProblem(incident, 'unseen')) return newestEvent(incident, 'cluster.unseen')
  if (hasProblem(incident, 'quorum')) return newestEvent(incident, 'quorum.lost')
  return newestEvent(incident, 'quorum.back') ?? newestEvent(incident, 'cluster.seen')
}

function outageTitle(incident: Incident, reader: Reader): string {
  const event = currentOutageEvent(incident)
  const line = event ? eventText(event, incident, reader) : incident.subject
  const down = guestsStillDown(incident)
  if (down.length === 0) return line
  return `${line}; ${fill(reader.words.incidents.node.affected, { guests: countGuests(down, reader) })}`
}

function nodeTitle(incident: Incident, offline: string, reader: Reader): string {
  const { node: titles } = reader.words.incidents
  const down = guestsStillDown(incident)
  const guests = countGuests(down, reader)
  if (nodeOf(incident).state === 'online') {
    const online = fill(titles.online, { node: incident.node })
    const template = down.some(({ stopped }) => stopped) ? titles.stopped : titles.notRunning
    return down.length === 0 ? online : `${online}: ${fill(template, { guests })}`
  }
  const recovered = incident.affected.filter(({ state }) => state === 'running').length
  const counts = [
    ...(down.length > 0 ? [fill(titles.affected, { guests })] : []),
    ...(recovered > 0 ? [fill(titles.recovered, { count: recovered })] : []),
  ]
  return counts.length === 0 ? offline : `${offline}: ${counts.join(', ')}`
}

/** How long a problem lasted, over all the times that it returned; undefined: it goes on, or there was none. */
function durationOf({ timeline, problems }: Incident, problemKey: string): string | undefined {
  const periods = problems.filter(({ key }) => key === problemKey)
  if (periods.length === 0 || periods.some(isActive)) return undefined
  let totalMs = 0
  for (const { kind, at, over = at } of periods) {
    const since = timeline.find(({ event }) => event?.kind === kind && event.at === at)?.event?.since
    totalMs += Date.parse(over) - Date.parse(since ?? at)
  }
  return formatDuration(totalMs / 1000)
}

function countGuests(guests: readonly Affected[], { words }: Reader): string {
  const { vm, ct, guests: mixed } = words.incidents.counts
  const types = new Set(guests.map(({ guest }) => guest.split(':')[0]))
  const count = guests.length
  return fill(types.size > 1 ? mixed : plural(types.has('ct') ? ct : vm, count), { count })
}

export function stateOf({ state, severity, isNotice, staleSince, problems }: Incident): State {
  if (isNotice) return 'info'
  if (state === 'resolved') return 'ok'
  if (staleSince !== undefined) return 'stale'
  // An acknowledgement repairs nothing, so it does not count here. With degraded data everything still runs.
  const hasFailure = problems.some((problem) => isActive(problem) && problem.kind !== 'ceph.degraded')
  return severity === 'critical' && hasFailure ? 'failed' : 'warning'
}

function openText(incident: Incident, { broken }: IncidentOutlook, reader: Reader): string {
  const { stale, byHand, beyond } = reader.words.incidents
  const { staleSince, problems, timeline } = incident
  const unpredicted = timeline.find(({ event }) => event?.beyond)?.event?.beyond
  const isByHand = problems.some((problem) => problem.byHand && isActive(problem))
  const sentences = [
    staleSince && fill(stale, { since: when(staleSince, reader) }),
    broken,
    causeText(explainedEvent(incident), reader),
    unpredicted && fill(beyond[unpredicted.why], unpredicted),
    isByHand && byHand,
  ]
  return sentences.filter(Boolean).join(' ')
}

/** The event whose likely cause the card names. Failed backups of guests have Proxmox's own reason for each. */
function explainedEvent(incident: Incident): IncidentEvent | undefined {
  if (isOutage(incident)) return currentOutageEvent(incident)
  const event = mainEvent(incident)
  return event?.kind === 'backup.failed' && event.guest !== undefined ? undefined : event
}

const mostDowntimes = 12

/** Downtimes, and how soon somebody acknowledged the incident. */
function resolvedText(incident: Incident, reader: Reader): string {
  const { downtimes, ackedAfter, moreGuests } = reader.words.incidents
  const { affected, timeline } = incident
  const times = affected
    .filter(({ state, downSeconds }) => state === 'running' && downSeconds !== undefined)
    .toSorted((a, b) => b.downSeconds! - a.downSeconds!)
    .map((guest) => `${nameOf(guest)} ${formatDuration(guest.downSeconds!)}`)
  const rest = times.splice(mostDowntimes).length
  if (rest > 0) times.push(fill(moreGuests, { count: rest }))
  const { mtta } = timesOf(incident)
  // The time is that of the first acknowledgement, so its person is named and not one who took over later.
  const who = timeline.find(({ act }) => act?.kind === 'ack')?.act?.by
  const sentences = [
    describeOutcome(incident, reader),
    describeDegradedTime(incident, reader),
    times.length > 0 && fill(downtimes, { guests: times.join(', ') }),
    mtta !== undefined && who && fill(ackedAfter, { time: formatDuration(mtta), who: reader.nameOf(who) }),
  ]
  return sentences.filter(Boolean).join(' ')
}

/** Guests are named, because an incident knows only its own: others may be down for another reason. */
function describeOutcome(incident: Incident, reader: Reader): string {
  const { outcome, leftDown } = reader.words.incidents
  const { affected } = incident
  const down = guestsStillDown(incident)
  if (down.length > 0) return fill(leftDown, { guests: listNames(down.map(nameOf), reader) })
  if (!followsGuests(incident)) return ''
  const running = affected.filter(({ state }) => state === 'running')
  const stopped = affected.filter(({ state, isDeleted }) => state === 'off' && !isDeleted)
  const deleted = affected.filter(({ isDeleted }) => isDeleted)
  return joinSentences([
    aboutGuests(outcome.running, running, reader),
    aboutGuests(outcome.stopped, stopped, reader),
    aboutGuests(outcome.deleted, deleted, reader),
  ])
}

/** `acknowledged by ana until …`, for cards and tables. */
export function describeState({ state, ack, resolved, lastAt }: Incident, reader: Reader): string {
  const { isOpen, isAcknowledged, isResolved, isRecovered } = reader.words.incidents
  if (state === 'resolved') {
    const at = when(resolved?.at ?? lastAt, reader)
    return resolved?.by ? fill(isResolved, { who: reader.nameOf(resolved.by), at }) : fill(isRecovered, { at })
  }
  if (state === 'open' || !ack) return isOpen
  return fill(isAcknowledged, { who: reader.nameOf(ack.by), until: when(ack.until, reader) })
}

/** The answer to a typed acknowledgement. The incident's own card shows the rest, and nothing is repaired yet. */
export const acknowledgedAnswer = (incident: Incident, reader: Reader): Message => ({
  title: fill(reader.words.incidents.acknowledgedTitle, { title: titleOf(incident, reader) }),
  state: 'info',
  text: describeState(incident, reader),
  incident: incident.id,
})

/** @param outlook undefined: the incident is resolved */
function fieldsOf(incident: Incident, outlook: IncidentOutlook | undefined, reader: Reader): Field[] {
  const { incidents, ha } = reader.words
  const { fields, announced: plain, announcedWhy } = incidents
  const { announced, previous, cluster } = incident
  const maintenance =
    announced &&
    fill(announced.why === undefined ? plain : announcedWhy, { ...announced, until: when(announced.until, reader) })
  const all = [
    { name: fields.failedBackups, value: describeFailedBackups(incident, reader) },
    { name: ha.outlook.labels.next, value: outlook?.next },
    { name: ha.outlook.labels.action, value: outlook?.action },
    { name: fields.state, value: describeState(incident, reader), isDetail: incident.state === 'open' },
    { name: fields.announced, value: maintenance },
    { name: fields.told, value: notificationsText(incident, reader), isDetail: true },
    { name: fields.previous, value: outlook && previous && `\`incident show ${previous}\``, isDetail: true },
    { name: fields.cluster, value: outlook && cluster, isDetail: true },
  ]
  return all.flatMap(({ name, value, isDetail }): Field[] => {
    if (!value) return []
    return isDetail ? [{ name, value, weight: 'detail' }] : [{ name, value }]
  })
}

const mostNotified = 6

/** Who was notified, each with the newest result. */
function notificationsText({ timeline }: Incident, reader: Reader): string {
  const newest = new Map<string, string>()
  for (const { told } of timeline) {
    if (!told) continue
    // Of a person who is reached on the second platform, the failure on the first one does not matter.
    const who = `${told.how} ${told.to.replace(/ \(.*\)$/, '')}`
    newest.delete(who)
    newest.set(who, notificationText(told, reader))
  }
  return [...newest.values()].slice(-mostNotified).join('\n')
}

/** Seconds from the creation of the incident until it was acknowledged (MTTA) and resolved (MTTR). */
export function timesOf({ learntAt, firstAckAt, resolved }: Incident): { mtta?: number; mttr?: number } {
  const secondsUntil = (at: string) => Math.max(0, Math.round((Date.parse(at) - Date.parse(learntAt)) / 1000))
  return {
    ...(firstAckAt === undefined ? {} : { mtta: secondsUntil(firstAckAt) }),
    ...(resolved === undefined ? {} : { mttr: secondsUntil(resolved.at) }),
  }
}

/** More commands than this stand in the text alone. */
const mostCommands = 5

export const takeOverAction = runAction('incident take')

function actionsOf(
  { state }: Incident,
  { commands }: IncidentOutlook,
  { words: { actions, incidents } }: Reader,
): Action[] {
  return [
    ...(state === 'open' ? [{ id: 'ack', label: actions.ack, style: 'primary' } as const] : []),
    ...commands.slice(0, mostCommands).map(({ line, label }) => ({ id: runAction(line), label })),
    { id: 'note', label: actions.note },
    { id: 'resolve', label: actions.resolve },
    ...(state === 'acknowledged' ? [{ id: takeOverAction, label: incidents.takeOver }] : []),
  ]
}
