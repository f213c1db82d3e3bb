/**
 * Renders an incident as a "card": one chat message with a title, text, fields and buttons, which is edited whenever
 * the incident changes.
 *
 * An open card says what is broken, what happens next by itself and what to do (together, its "outlook"), under a title
 * like `Node pve1 offline: 1 VM affected, 1 VM recovered elsewhere`. A resolved card gives the outcome and the downtimes instead.
 * Rendering depends only on the stored incident and the reader's language and time zone, so any process can do it.
 */
import { asDetail } from '../../../core/cards/marks.ts'
import { joinFirstNames, joinInSentence } from '../../../core/cards/name-list.ts'
import { interpolate } from '../../../core/language.ts'
import { type Action, type Field, type Message, runAction, type State } from '../../../core/message.ts'
import { describeReason } from '../../../core/observed.ts'
import type { Template } from '../../../core/placeholders.ts'
import { formatDuration } from '../../../core/time.ts'
import { guestsStillDown } from '../affected.ts'
import { cephTitle, describeDegradedTime, isCephIncident } from '../ceph-card.ts'
import { offerFailback } from '../failback/displaced-guests.ts'
import { describeFaultOutcome, faultIncidentTitle, isFaultIncident, listFaultEvidence } from '../faults/fault-card.ts'
import { describeUnseenBeginning, formatDowntime, formatSpan } from '../faults/time-ranges.ts'
import { type AffectedGuest, type Incident, type IncidentEvent, isActive, mainEvent } from '../incidents.ts'
import { isOnlyAboutNodes } from '../maintenance.ts'
import { isOpenEnded } from '../oncall/oncall.ts'
import { cephOutageOf, followsGuests, hasProblem, isOutage, newestEvent } from '../outage.ts'
import { addPowerCut, buildOncallField, isPowerCut } from '../power-cut.ts'
import { describeFailedBackups, failedBackupsOf } from './failed-backups.ts'
import { findSighting, formatGuestSentence, getGuestName, joinSentences } from './guest-sentences.ts'
import {
  causeText,
  eventText,
  formatIsoTime,
  guestTitle,
  notificationText,
  plural,
  type RenderContext,
  toMessageEvent,
} from './incident-lines.ts'
import { describeFailedNode, describeIncidentOutlook, type IncidentOutlook } from './incident-outlook.ts'
import { describeStorageLoss } from './storage-loss.ts'

/** A notice, which collects events that need no action, gets no text, fields or buttons. */
export function incidentCard(incident: Incident, context: RenderContext): Message {
  const card: Message = { title: titleWithAck(incident, context), state: incidentCardState(incident) }
  const event = mainEvent(incident)
  if (event) Object.assign(card, toMessageEvent(event))
  if (incident.isNotice) return card

  card.incident = incident.id
  card.incidentState = incident.state
  const outlook = incident.state === 'resolved' ? undefined : describeIncidentOutlook(incident, context)
  const mainText = outlook ? buildOpenText(incident, outlook, context) : buildResolvedText(incident, context)
  const text = joinSentences([mainText, describeHiddenGuests(incident, context)])
  if (text !== '') card.text = text

  const evidence = listFaultEvidence(incident)
  if (outlook) evidence.push(...listStartErrorLines(incident))
  if (evidence.length > 0) card.log = evidence

  card.fields = listFields(incident, outlook, context)
  if (outlook) card.actions = listActions(incident, outlook, context)

  const failback = outlook ? undefined : offerFailback(incident, context.strings)
  if (failback) card.actions = [failback]
  return addPowerCut(card, incident, context)
}

/** Why the newest start of an affected guest has failed, while that guest does not run. */
function listStartErrorLines({ timeline, affected }: Incident): string[] {
  const waiting = new Set(affected.filter(({ state }) => state !== 'running').map(({ guest }) => guest))
  const isOpenFailure = ({ kind, cause, values, guest = '' }: IncidentEvent): boolean =>
    waiting.has(guest) && (cause === 'failed-start' || (kind === 'task.failed' && /start$/.test(String(values?.type))))
  return timeline.findLast(({ event }) => event && isOpenFailure(event))?.event?.raw?.split('\n') ?? []
}

function describeHiddenGuests({ hiddenGuests }: Incident, { strings, language }: RenderContext): string {
  return hiddenGuests
    ? interpolate(strings.incidents.hiddenGuests, { reason: describeReason(hiddenGuests, language) })
    : ''
}

/** The card of a single event that belongs to no incident. */
export const eventCard = (event: IncidentEvent, context: RenderContext): Message => ({
  title: eventText(event, { affected: [] }, context),
  state: 'info',
  ...toMessageEvent({ ...event, severity: 'info' }),
})

/** An event that a job has announced. A join takes the quorum away for seconds, which must not read like a failure. */
export function expectedEventCard(event: IncidentEvent, context: RenderContext): Message {
  const card = eventCard(event, context)
  const expected: Partial<Record<string, Template<'cluster'>>> = context.strings.incidents.expected
  const template = expected[event.kind]
  return template === undefined ? card : { ...card, title: interpolate(template, { cluster: event.cluster }) }
}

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
    return interpolate(more.backups, { guests: joinInSentence(backups.map(guestTitle), context.language), node })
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

/** The event that says what state the cluster of an outage is in now. */
function findCurrentOutageEvent(incident: Incident): IncidentEvent | undefined {
  if (hasProblem(incident, 'unseen')) return newestEvent(incident, 'cluster.unseen')
  if (hasProblem(incident, 'quorum')) return newestEvent(incident, 'quorum.lost')
  return newestEvent(incident, 'quorum.back') ?? newestEvent(incident, 'cluster.seen')
}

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
  if (node.state === 'online') {
    const online = interpolate(titles.online, { node: node.name })
    if (cephOutageOf(incident)) return `${online}: ${titles.cephUnavailable}`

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

export function incidentCardState(incident: Incident): State {
  const { state, severity, isNotice, staleSince, problems, hiddenGuests } = incident
  if (isNotice) return 'info'
  if (state === 'resolved') return hiddenGuests ? 'warning' : 'ok'
  if (isOffOnPurpose(incident)) return 'info'
  if (staleSince !== undefined) return 'stale'

  // An acknowledgement repairs nothing, so it does not count here. With degraded data everything still runs.
  const hasFailure = problems.some((problem) => isActive(problem) && problem.kind !== 'ceph.degraded')
  return severity === 'critical' && hasFailure ? 'failed' : 'warning'
}

function buildOpenText(incident: Incident, { broken }: IncidentOutlook, context: RenderContext): string {
  const texts = context.strings.incidents
  const { staleSince, problems, timeline } = incident

  const sentences: (string | undefined)[] = []
  if (staleSince) sentences.push(interpolate(texts.stale, { since: formatIsoTime(staleSince, context) }))
  sentences.push(broken, causeText(findEventToExplain(incident), context))

  const namesBeginning = broken.includes(formatIsoTime(incident.openedAt, context))
  if (!namesBeginning) sentences.push(describeUnseenBeginning(incident, context))

  const unpredicted = timeline.find(({ event }) => event?.beyond)?.event?.beyond
  if (unpredicted) sentences.push(interpolate(texts.beyond[unpredicted.why], unpredicted))

  const mustBeResolvedByHand = problems.some((problem) => problem.byHand && isActive(problem))
  if (mustBeResolvedByHand) sentences.push(texts.byHand)

  return sentences.filter(Boolean).join(' ')
}

/** The event whose likely cause the card names. Failed backups of guests have Proxmox's own reason for each. */
function findEventToExplain(incident: Incident): IncidentEvent | undefined {
  if (isOutage(incident)) return findCurrentOutageEvent(incident)
  const event = mainEvent(incident)
  return event?.kind === 'backup.failed' && event.guest !== undefined ? undefined : event
}

const maxDowntimes = 12

function buildResolvedText(incident: Incident, context: RenderContext): string {
  const sentences = [
    describeOutcome(incident, context),
    describeFaultOutcome(incident, context),
    describeDegradedTime(incident, context),
    describeDowntimes(incident, context),
    describeFirstAck(incident, context),
  ]
  return sentences.filter(Boolean).join(' ')
}

function describeDowntimes(incident: Incident, { strings, language }: RenderContext): string {
  const longestFirst = incident.affected
    .filter(({ state, downSeconds }) => state === 'running' && downSeconds !== undefined)
    .toSorted((a, b) => b.downSeconds! - a.downSeconds!)
  if (longestFirst.length === 0) return ''

  const parts = longestFirst.map((guest) => `${getGuestName(guest)} ${formatDowntime(guest, incident)}`)
  return interpolate(strings.incidents.downtimes, { guests: joinFirstNames(parts, language, maxDowntimes) })
}

/** The time is that of the first acknowledgement, so its person is named and not one who took over later. */
function describeFirstAck(incident: Incident, context: RenderContext): string {
  const { mtta } = measureResponseTimes(incident)
  const person = incident.timeline.find(({ act }) => act?.kind === 'ack')?.act?.by
  if (mtta === undefined || !person) return ''
  return interpolate(context.strings.incidents.ackedAfter, { time: formatDuration(mtta), who: context.nameOf(person) })
}

/** Guests are named, because an incident knows only its own: others may be down for another reason. */
function describeOutcome(incident: Incident, context: RenderContext): string {
  const { outcome, leftDown } = context.strings.incidents
  const { affected } = incident
  const down = guestsStillDown(incident)
  if (down.length > 0)
    return interpolate(leftDown, { guests: joinInSentence(down.map(getGuestName), context.language) })
  if (!followsGuests(incident)) return ''

  const listSighted = (...sightings: ReturnType<typeof findSighting>[]): AffectedGuest[] =>
    affected.filter((guest) => guest.state === 'running' && sightings.includes(findSighting(guest)))
  const stopped = affected.filter(({ state, isDeleted }) => state === 'off' && !isDeleted)
  const deleted = affected.filter(({ isDeleted }) => isDeleted)
  return joinSentences([
    formatGuestSentence(outcome.answers, listSighted('answers'), context),
    formatGuestSentence(outcome.running, listSighted('started', 'running'), context),
    formatGuestSentence(outcome.agentSilent, listSighted('agentSilent'), context),
    formatGuestSentence(outcome.stopped, stopped, context),
    formatGuestSentence(outcome.deleted, deleted, context),
  ])
}

/** `acknowledged by ana until …`, for cards and tables. */
export function describeState({ state, ack, resolved, lastAt }: Incident, context: RenderContext): string {
  const { isOpen, isAcknowledged, isResolved, isRecovered } = context.strings.incidents
  if (state === 'resolved') {
    const at = formatIsoTime(resolved?.at ?? lastAt, context)
    return resolved?.by
      ? interpolate(isResolved, { who: context.nameOf(resolved.by), at })
      : interpolate(isRecovered, { at })
  }
  if (state === 'open' || !ack) return isOpen
  return interpolate(isAcknowledged, { who: context.nameOf(ack.by), until: formatIsoTime(ack.until, context) })
}

/** The answer to a typed acknowledgement. The incident's own card shows the rest, and nothing is repaired yet. */
export const acknowledgedAnswer = (incident: Incident, context: RenderContext): Message => ({
  title: interpolate(context.strings.incidents.acknowledgedTitle, { title: incidentTitle(incident, context) }),
  state: 'info',
  text: describeState(incident, context),
  incident: incident.id,
  incidentState: incident.state,
})

/** A resolved incident has no outlook. Fields without a value are left out. */
function listFields(incident: Incident, outlook: IncidentOutlook | undefined, context: RenderContext): Field[] {
  const labels = context.strings.incidents.fields
  const outlookLabels = context.strings.ha.outlook.labels

  const fields: Field[] = [{ name: labels.failedBackups, value: describeFailedBackups(incident, context) }]
  if (outlook) {
    fields.push({ name: outlookLabels.next, value: outlook.next })
    fields.push({ name: outlookLabels.action, value: outlook.action })
  }

  const state = { name: labels.state, value: describeState(incident, context) }
  fields.push(incident.state === 'open' ? asDetail(state) : state)
  fields.push({ name: labels.announced, value: describeMaintenance(incident, context) })
  const notified = describeNotifications(incident, context)
  fields.push(
    isPowerCut(incident)
      ? buildOncallField(incident, notified, context)
      : asDetail({ name: labels.told, value: notified }),
  )

  if (outlook) {
    const { previous, cluster } = incident
    if (previous) fields.push(asDetail({ name: labels.previous, value: `\`incident show ${previous}\`` }))
    fields.push(asDetail({ name: labels.cluster, value: cluster }))
  }
  return fields.filter(({ value }) => value)
}

/** A window without an end no longer explains an incident once quorum has no margin. */
export function isOffOnPurpose(incident: Incident): boolean {
  const { announced, node, staleSince } = incident
  if (!announced || node === undefined || staleSince !== undefined) return false
  return isOpenEnded(announced) && isOnlyAboutNodes(incident, [node])
}

function describeMaintenance({ announced: window }: Incident, context: RenderContext): string {
  if (!window) return ''
  const texts = context.strings.incidents
  const { id, why } = window
  const until = isOpenEnded(window) ? context.strings.hosts.spare.untilBack : formatIsoTime(window.until, context)
  const values = { id, until }
  return why === undefined ? interpolate(texts.announced, values) : interpolate(texts.announcedWhy, { ...values, why })
}

const maxNotified = 6

/** Who was notified, each with the newest result. */
function describeNotifications({ timeline }: Incident, context: RenderContext): string {
  const newest = new Map<string, string>()
  for (const { told: notification } of timeline) {
    if (!notification) continue
    // Of a person who is reached on the second platform, the failure on the first one does not matter.
    const who = `${notification.how} ${notification.to.replace(/ \(.*\)$/, '')}`
    newest.delete(who)
    newest.set(who, notificationText(notification, context))
  }
  return [...newest.values()].slice(-maxNotified).join('\n')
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
const maxCommands = 5

export const takeOverAction = runAction('incident take')

function listActions({ state }: Incident, { commands }: IncidentOutlook, { strings }: RenderContext): Action[] {
  const actions: Action[] = []
  if (state === 'open') actions.push({ id: 'ack', label: strings.actions.ack, style: 'primary' })
  for (const { line, label } of commands.slice(0, maxCommands)) actions.push({ id: runAction(line), label })
  actions.push({ id: 'note', label: strings.actions.note })
  actions.push({ id: 'resolve', label: strings.actions.resolve })
  if (state === 'acknowledged') actions.push({ id: takeOverAction, label: strings.incidents.takeOver })
  return actions
}
