import { asDetail } from '../../../core/cards/marks.ts'
import { fill } from '../../../core/language.ts'
import { type Action, type Field, type Message, runAction, type State } from '../../../core/message.ts'
import { describeReason } from '../../../core/observed.ts'
import { formatDuration } from '../../../core/time.ts'
import { guestsStillDown } from '../affected.ts'
import { cephTitle, describeDegradedTime, isCephIncident } from '../ceph-card.ts'
import { offerFailback } from '../failback/displaced-guests.ts'
import { describeFaultOutcome, faultIncidentTitle, isFaultIncident, listFaultEvidence } from '../faults/fault-card.ts'
import { describeUnseenBeginning, formatDowntime, formatSpan } from '../faults/time-ranges.ts'
import { type Affected, type Incident, type IncidentEvent, isActive, mainEvent } from '../incidents.ts'
import { cephOutageOf, followsGuests, hasProblem, isOutage, newestEvent } from '../outage.ts'
import { addPowerCut, buildOncallField, isPowerCut } from '../power-cut.ts'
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
import { describeFailedNode, describeIncidentOutlook, type IncidentOutlook } from './incident-outlook.ts'

/** The card of an incident as it is now: what is broken, what happens next, what to do, and buttons for what can be done. */
export function incidentCard(incident: Incident, reader: Reader): Message {
  const card: Message = { title: incidentTitle(incident, reader), state: incidentCardState(incident) }
  const event = mainEvent(incident)
  if (event) Object.assign(card, eventOf(event))
  if (incident.isNotice) return card

  card.incident = incident.id
  card.incidentState = incident.state
  const outlook = incident.state === 'resolved' ? undefined : describeIncidentOutlook(incident, reader)
  const mainText = outlook ? openText(incident, outlook, reader) : resolvedText(incident, reader)
  const text = joinSentences([mainText, describeHiddenGuests(incident, reader)])
  if (text !== '') card.text = text

  const evidence = listFaultEvidence(incident)
  if (evidence.length > 0) card.log = evidence

  card.fields = listFields(incident, outlook, reader)
  if (outlook) card.actions = listActions(incident, outlook, reader)

  const failback = outlook ? undefined : offerFailback(incident, reader.words)
  if (failback) card.actions = [failback]
  return addPowerCut(card, incident, reader)
}

function describeHiddenGuests({ hiddenGuests }: Incident, { words, language }: Reader): string {
  return hiddenGuests ? fill(words.incidents.hiddenGuests, { reason: describeReason(hiddenGuests, language) }) : ''
}

/** The card of a single event that belongs to no incident. */
export const eventCard = (event: IncidentEvent, reader: Reader): Message => ({
  title: eventText(event, { affected: [] }, reader),
  state: 'info',
  ...eventOf({ ...event, severity: 'info' }),
})

/** An event that a job has announced. A join takes the quorum away for seconds, which must not read like a failure. */
export function expectedEventCard(event: IncidentEvent, reader: Reader): Message {
  const card = eventCard(event, reader)
  const { expected } = reader.words.incidents
  const template = (expected as Record<string, string>)[event.kind]
  return template === undefined ? card : { ...card, title: fill(template, { cluster: event.cluster }) }
}

/** What and on what: `Node pve1 offline: 1 VM affected, 1 recovered`. */
export function incidentTitle(incident: Incident, reader: Reader): string {
  const { more } = reader.words.incidents
  const event = mainEvent(incident)
  const line = event ? eventText(event, incident, reader) : incident.subject

  if (incident.isNotice) {
    const { timeline, left: omittedEntries = 0 } = incident
    const otherEvents = timeline.length + omittedEntries - 1
    return otherEvents > 0 ? fill(more.others, { line, count: otherEvents }) : line
  }
  if (incident.powerCut) return incident.powerCut.cards[reader.language].title
  if (isCephIncident(incident)) return cephTitle(incident, reader)
  if (isFaultIncident(incident)) return faultIncidentTitle(incident, reader)
  if (incident.state === 'resolved') return resolvedTitle(incident, line, reader)
  if (event?.kind === 'node.lost') return nodeTitle(incident, line, reader)
  if (isOutage(incident)) return outageTitle(incident, reader)

  const backups = incident.kind === 'backup.failed' ? failedBackupsOf(incident) : []
  if (backups.length > 0) {
    return fill(more.backups, { guests: listNames(backups.map(guestTitle), reader), node: event?.node })
  }
  return incident.affected.length > 1 ? `${line}: ${countGuests(incident.affected, reader)}` : line
}

function resolvedTitle(incident: Incident, line: string, reader: Reader): string {
  const texts = reader.words.incidents
  const { node, cluster } = incident

  if (mainEvent(incident)?.kind === 'node.lost') {
    const timeOffline = formatProblemDuration(incident, `node ${node}`)
    if (timeOffline !== undefined) return fill(texts.node.resolved, { node, time: timeOffline })
  }

  const timeWithoutQuorum = formatProblemDuration(incident, 'quorum')
  if (timeWithoutQuorum !== undefined) return fill(texts.outage.resolved, { cluster, time: timeWithoutQuorum })
  return fill(texts.resolvedTitle, { line })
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

function nodeTitle(incident: Incident, offlineTitle: string, reader: Reader): string {
  const { node: titles } = reader.words.incidents
  const down = guestsStillDown(incident)
  const guests = countGuests(down, reader)

  if (describeFailedNode(incident).state === 'online') {
    const online = fill(titles.online, { node: incident.node })
    if (cephOutageOf(incident)) return `${online}: ${titles.cephUnavailable}`

    const template = down.every(({ stopped }) => stopped) ? titles.stopped : titles.notRunning
    return down.length === 0 ? online : `${online}: ${fill(template, { guests })}`
  }

  const recoveredCount = incident.affected.filter(({ state }) => state === 'running').length
  const counts: string[] = []
  if (down.length > 0) counts.push(fill(titles.affected, { guests }))
  if (cephOutageOf(incident)) counts.unshift(titles.cephUnavailable)
  else if (recoveredCount > 0) counts.push(fill(titles.recovered, { count: recoveredCount }))
  return counts.length === 0 ? offlineTitle : `${offlineTitle}: ${counts.join(', ')}`
}

/** How long a problem lasted, over all the times that it returned. Only a problem that has ended has a duration. */
export function formatProblemDuration({ timeline, problems }: Incident, problemKey: string): string | undefined {
  const periods = problems.filter(({ key }) => key === problemKey)
  if (periods.length === 0 || periods.some(isActive)) return undefined

  let totalMs = 0
  for (const { kind, at, over = at } of periods) {
    const since = timeline.find(({ event }) => event?.kind === kind && event.at === at)?.event?.since
    totalMs += Date.parse(over) - Date.parse(since ?? at)
  }
  return formatSpan(totalMs / 1000, { at: periods[0]!.at, over: periods.at(-1)!.over }, { timeline })
}

function countGuests(guests: readonly Affected[], { words }: Reader): string {
  const { vm, ct, guests: mixed } = words.incidents.counts
  const types = new Set(guests.map(({ guest }) => guest.split(':')[0]))
  const count = guests.length
  if (types.size > 1) return fill(mixed, { count })
  return fill(plural(types.has('ct') ? ct : vm, count), { count })
}

export function incidentCardState({ state, severity, isNotice, staleSince, problems, hiddenGuests }: Incident): State {
  if (isNotice) return 'info'
  if (state === 'resolved') return hiddenGuests ? 'warning' : 'ok'
  if (staleSince !== undefined) return 'stale'

  // An acknowledgement repairs nothing, so it does not count here. With degraded data everything still runs.
  const hasFailure = problems.some((problem) => isActive(problem) && problem.kind !== 'ceph.degraded')
  return severity === 'critical' && hasFailure ? 'failed' : 'warning'
}

function openText(incident: Incident, { broken }: IncidentOutlook, reader: Reader): string {
  const texts = reader.words.incidents
  const { staleSince, problems, timeline } = incident

  const sentences: (string | undefined)[] = []
  if (staleSince) sentences.push(fill(texts.stale, { since: when(staleSince, reader) }))
  sentences.push(broken, causeText(explainedEvent(incident), reader))

  const namesBeginning = broken.includes(when(incident.openedAt, reader))
  if (!namesBeginning) sentences.push(describeUnseenBeginning(incident, reader))

  const unpredicted = timeline.find(({ event }) => event?.beyond)?.event?.beyond
  if (unpredicted) sentences.push(fill(texts.beyond[unpredicted.why], unpredicted))

  const mustBeResolvedByHand = problems.some((problem) => problem.byHand && isActive(problem))
  if (mustBeResolvedByHand) sentences.push(texts.byHand)

  return sentences.filter(Boolean).join(' ')
}

/** The event whose likely cause the card names. Failed backups of guests have Proxmox's own reason for each. */
function explainedEvent(incident: Incident): IncidentEvent | undefined {
  if (isOutage(incident)) return currentOutageEvent(incident)
  const event = mainEvent(incident)
  return event?.kind === 'backup.failed' && event.guest !== undefined ? undefined : event
}

const mostDowntimes = 12

function resolvedText(incident: Incident, reader: Reader): string {
  const sentences = [
    describeOutcome(incident, reader),
    describeFaultOutcome(incident, reader),
    describeDegradedTime(incident, reader),
    describeDowntimes(incident, reader),
    describeFirstAck(incident, reader),
  ]
  return sentences.filter(Boolean).join(' ')
}

function describeDowntimes(incident: Incident, { words }: Reader): string {
  const longestFirst = incident.affected
    .filter(({ state, downSeconds }) => state === 'running' && downSeconds !== undefined)
    .toSorted((a, b) => b.downSeconds! - a.downSeconds!)
  if (longestFirst.length === 0) return ''

  const parts = longestFirst
    .slice(0, mostDowntimes)
    .map((guest) => `${nameOf(guest)} ${formatDowntime(guest, incident)}`)
  const omittedCount = longestFirst.length - parts.length
  if (omittedCount > 0) parts.push(fill(words.incidents.moreGuests, { count: omittedCount }))
  return fill(words.incidents.downtimes, { guests: parts.join(', ') })
}

/** The time is that of the first acknowledgement, so its person is named and not one who took over later. */
function describeFirstAck(incident: Incident, reader: Reader): string {
  const { mtta } = measureResponseTimes(incident)
  const person = incident.timeline.find(({ act }) => act?.kind === 'ack')?.act?.by
  if (mtta === undefined || !person) return ''
  return fill(reader.words.incidents.ackedAfter, { time: formatDuration(mtta), who: reader.nameOf(person) })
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
  title: fill(reader.words.incidents.acknowledgedTitle, { title: incidentTitle(incident, reader) }),
  state: 'info',
  text: describeState(incident, reader),
  incident: incident.id,
  incidentState: incident.state,
})

/** A resolved incident has no outlook. Fields without a value are left out. */
function listFields(incident: Incident, outlook: IncidentOutlook | undefined, reader: Reader): Field[] {
  const labels = reader.words.incidents.fields
  const outlookLabels = reader.words.ha.outlook.labels

  const fields: Field[] = [{ name: labels.failedBackups, value: describeFailedBackups(incident, reader) }]
  if (outlook) {
    fields.push({ name: outlookLabels.next, value: outlook.next })
    fields.push({ name: outlookLabels.action, value: outlook.action })
  }

  const state = { name: labels.state, value: describeState(incident, reader) }
  fields.push(incident.state === 'open' ? asDetail(state) : state)
  fields.push({ name: labels.announced, value: describeMaintenance(incident, reader) })
  const notified = notificationsText(incident, reader)
  fields.push(
    isPowerCut(incident)
      ? buildOncallField(incident, notified, reader)
      : asDetail({ name: labels.told, value: notified }),
  )

  if (outlook) {
    const { previous, cluster } = incident
    if (previous) fields.push(asDetail({ name: labels.previous, value: `\`incident show ${previous}\`` }))
    fields.push(asDetail({ name: labels.cluster, value: cluster }))
  }
  return fields.filter(({ value }) => value)
}

function describeMaintenance({ announced: window }: Incident, reader: Reader): string {
  if (!window) return ''
  const texts = reader.words.incidents
  const template = window.why === undefined ? texts.announced : texts.announcedWhy
  return fill(template, { ...window, until: when(window.until, reader) })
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
export function measureResponseTimes({ learntAt, firstAckAt, resolved }: Incident): { mtta?: number; mttr?: number } {
  const secondsUntil = (at: string) => Math.max(0, Math.round((Date.parse(at) - Date.parse(learntAt)) / 1000))

  const times: { mtta?: number; mttr?: number } = {}
  if (firstAckAt !== undefined) times.mtta = secondsUntil(firstAckAt)
  if (resolved !== undefined) times.mttr = secondsUntil(resolved.at)
  return times
}

/** Further commands get no button, and only stand in the text. */
const mostCommands = 5

export const takeOverAction = runAction('incident take')

function listActions({ state }: Incident, { commands }: IncidentOutlook, { words }: Reader): Action[] {
  const actions: Action[] = []
  if (state === 'open') actions.push({ id: 'ack', label: words.actions.ack, style: 'primary' })
  for (const { line, label } of commands.slice(0, mostCommands)) actions.push({ id: runAction(line), label })
  actions.push({ id: 'note', label: words.actions.note })
  actions.push({ id: 'resolve', label: words.actions.resolve })
  if (state === 'acknowledged') actions.push({ id: takeOverAction, label: words.incidents.takeOver })
  return actions
}
