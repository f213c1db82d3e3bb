/**
 * Renders an incident's card, for its channels, the direct messages of on-call and `incident show`. It has three forms:
 *
 * - Open or acknowledged: what is broken, what happens next by itself and what to do (together, the "outlook"), with buttons.
 * - Resolved: the outcome and the downtimes.
 * - A notice, which collects events that need no action: only a title.
 *
 * Rendering depends only on the stored incident and the reader's language and time zone, so any process can repeat it.
 */
import { asDetail } from '../../../core/cards/marks.ts'
import { joinFirstNames, joinInSentence } from '../../../core/cards/name-list.ts'
import { interpolate } from '../../../core/language.ts'
import { type Action, commandButton, type Field, type Message, runAction, type State } from '../../../core/message.ts'
import { describeReason } from '../../../core/observed.ts'
import { formatDuration } from '../../../core/time.ts'
import { guestsStillDown } from '../affected.ts'
import { describeDegradedTime } from '../ceph-card.ts'
import { suggestFailback } from '../failback/displaced-guests.ts'
import { describeFaultOutcome, listFaultEvidence } from '../faults/fault-card.ts'
import { describeUnseenBeginning, formatGuestDowntime } from '../faults/time-ranges.ts'
import { findPendingHandover } from '../handover.ts'
import {
  type AffectedGuest,
  type Incident,
  type IncidentEvent,
  isActive,
  mainEvent,
  type Notification,
} from '../incidents.ts'
import { isOnlyAboutNodes } from '../maintenance.ts'
import { isOpenEnded } from '../oncall/oncall.ts'
import { findCurrentOutageEvent, followsGuests, isOutage } from '../outage.ts'
import { addPowerCut, buildOncallField, isPowerCut } from '../power-cut.ts'
import { describeFailedBackups } from './failed-backups.ts'
import { findSighting, formatGuestSentence, getGuestName, joinSentences } from './guest-sentences.ts'
import {
  causeText,
  formatIsoTime,
  notificationText,
  plainNotificationText,
  type RenderContext,
  toMessageEvent,
} from './incident-lines.ts'
import { describeIncidentOutlook, type IncidentOutlook } from './incident-outlook.ts'
import { incidentTitle, titleWithAck } from './incident-title.ts'

/** Further commands get no button, and only stand in the text. */
const maxCommands = 5
const maxDowntimes = 12
const maxNotified = 6

/** A sentence that does not apply is left out of the card, as is a field with an empty value. */
type Sentence = string | undefined
type CardBody = { sentences: Sentence[]; log: string[]; fields: Field[]; actions: Action[] }

/** Renders the card for a chat, where the buttons follow "What to do" and the log is behind a button. */
export function incidentCard(incident: Incident, context: RenderContext): Message {
  const card = wholeIncidentCard(incident, context)
  if (card.log) {
    card.isLogForPrograms = true
    card.actions = [...(card.actions ?? []), commandButton(toShowLine(incident), context.strings.incidents.showLog)]
  }
  return moveAdviceLast(card, context)
}

export const toShowLine = ({ id }: Incident): string => `incident show ${id}`

/**
 * Rearranges the card for people so that nothing stands between "What to do" and the buttons. Chats print details
 * after all other fields, so the details become a line of the text. Programs still read the fields as they were.
 */
function moveAdviceLast(card: Message, { strings }: RenderContext): Message {
  const { next, action } = strings.ha.outlook.labels
  const { text = '', fields = [] } = card
  if (!fields.some(({ name }) => name === action)) return card

  const advice = fields.filter(({ name }) => name === next || name === action)
  const facts = fields.filter((field) => field.weight !== 'detail' && !advice.includes(field))
  const details = fields
    .filter(({ weight }) => weight === 'detail')
    .map(({ name, value, short = value }) => `${name}: ${short.replaceAll('\n', '; ')}`)
  return { ...card, abridged: { text: `${text}\n${details.join(' · ')}`.trim(), fields: [...facts, ...advice] } }
}

/** Renders every part of the card, including the log, for `incident show`. */
export function wholeIncidentCard(incident: Incident, context: RenderContext): Message {
  const card: Message = { title: titleWithAck(incident, context), state: incidentCardState(incident) }
  // Programs that read the chat's API get the event, the id and the state as data.
  const event = mainEvent(incident)
  if (event) Object.assign(card, toMessageEvent(event))
  if (incident.isNotice) return card
  card.incident = incident.id
  card.incidentState = incident.state

  const body = incident.state === 'resolved' ? buildResolvedBody(incident, context) : buildOpenBody(incident, context)
  const text = joinSentences([...body.sentences, describeHiddenGuests(incident, context)])
  if (text !== '') card.text = text
  if (body.log.length > 0) card.log = body.log
  card.fields = body.fields.filter(({ value }) => value)
  if (body.actions.length > 0) card.actions = body.actions

  // In a power cut, the UPS's own text replaces this one, and its fields and buttons come first.
  return addPowerCut(card, incident, context)
}

/** The card's colour. The first rule that applies wins. */
export function incidentCardState(incident: Incident): State {
  const { state, severity, isNotice, staleSince, problems, hiddenGuests } = incident
  if (isNotice) return 'info'
  // Guests that the API token may not see could still be down, so green would claim too much.
  if (state === 'resolved') return hiddenGuests ? 'warning' : 'ok'
  if (isOffOnPurpose(incident)) return 'info'
  // The cluster cannot be read or the watcher has stopped, so the problems may have changed unseen.
  if (staleSince !== undefined) return 'stale'

  // An acknowledgement repairs nothing, so it does not count here. With degraded data everything still runs.
  const hasFailure = problems.some((problem) => isActive(problem) && problem.kind !== 'ceph.degraded')
  return severity === 'critical' && hasFailure ? 'failed' : 'warning'
}

/** A node that was announced as off until further notice, such as a spare, is no failure while nothing else is wrong. */
export function isOffOnPurpose(incident: Incident): boolean {
  const { announced, node, staleSince } = incident
  if (!announced || node === undefined || staleSince !== undefined) return false
  return isOpenEnded(announced) && isOnlyAboutNodes(incident, [node])
}

function buildOpenBody(incident: Incident, context: RenderContext): CardBody {
  const { previous, cluster } = incident
  const labels = context.strings.incidents.fields
  const outlookLabels = context.strings.ha.outlook.labels
  const outlook = describeIncidentOutlook(incident, context)

  const fields: Field[] = [
    { name: labels.failedBackups, value: describeFailedBackups(incident, context) },
    { name: outlookLabels.next, value: outlook.next },
    { name: outlookLabels.action, value: outlook.action },
    ...listResponseFields(incident, context),
  ]
  if (previous) fields.push(asDetail({ name: labels.previous, value: `\`incident show ${previous}\`` }))
  fields.push(asDetail({ name: labels.cluster, value: cluster }))

  const sentences = describeFailure(incident, outlook, context)
  const log = [...listFaultEvidence(incident), ...listStartErrorLines(incident)]
  return { sentences, log, fields, actions: listActions(incident, outlook, context) }
}

function buildResolvedBody(incident: Incident, context: RenderContext): CardBody {
  const sentences = [
    describeOutcome(incident, context),
    describeFaultOutcome(incident, context),
    describeDegradedTime(incident, context),
    describeDowntimes(incident, context),
    describeFirstAck(incident, context),
  ]
  const fields = [
    { name: context.strings.incidents.fields.failedBackups, value: describeFailedBackups(incident, context) },
    ...listResponseFields(incident, context),
  ]
  // The only button left moves recovered guests back to the node that they came from.
  const failback = suggestFailback(incident, context.strings)
  return { sentences, log: listFaultEvidence(incident), fields, actions: failback ? [failback] : [] }
}

function describeFailure(incident: Incident, { broken }: IncidentOutlook, context: RenderContext): Sentence[] {
  const texts = context.strings.incidents
  const { staleSince, problems, timeline } = incident

  const sentences: Sentence[] = []
  if (staleSince) sentences.push(interpolate(texts.stale, { since: formatIsoTime(staleSince, context) }))
  sentences.push(broken, causeText(findEventToExplain(incident), context))

  // A failure in a period without a watcher has only a range of times. The outlook may have given that range already.
  const namesBeginning = broken.includes(formatIsoTime(incident.openedAt, context))
  if (!namesBeginning) sentences.push(describeUnseenBeginning(incident, context))

  // A job, such as a drill, caused more than it had announced, or for longer.
  const unpredicted = timeline.find(({ event }) => event?.beyond)?.event?.beyond
  if (unpredicted) sentences.push(interpolate(texts.beyond[unpredicted.why], unpredicted))

  // No event ends such a problem, for example a failed backup that names no guest.
  const mustBeResolvedByHand = problems.some((problem) => problem.byHand && isActive(problem))
  if (mustBeResolvedByHand) sentences.push(texts.byHand)
  return sentences
}

/** The event whose likely cause the card names. Failed backups of guests have Proxmox's own reason for each. */
function findEventToExplain(incident: Incident): IncidentEvent | undefined {
  if (isOutage(incident)) return findCurrentOutageEvent(incident)
  const event = mainEvent(incident)
  return event?.kind === 'backup.failed' && event.guest !== undefined ? undefined : event
}

/** Why the newest start of an affected guest has failed, while that guest does not run. */
function listStartErrorLines({ timeline, affected }: Incident): string[] {
  const waiting = new Set(affected.filter(({ state }) => state !== 'running').map(({ guest }) => guest))
  const isOpenFailure = ({ kind, cause, values, guest = '' }: IncidentEvent): boolean =>
    waiting.has(guest) && (cause === 'failed-start' || (kind === 'task.failed' && /start$/.test(String(values?.type))))
  return timeline.findLast(({ event }) => event && isOpenFailure(event))?.event?.raw?.split('\n') ?? []
}

export const takeOverAction = runAction('incident take')
export const handOverAction = runAction('page handover')
export const acceptHandoverAction = runAction('page accept')

function listActions(incident: Incident, { commands }: IncidentOutlook, { strings }: RenderContext): Action[] {
  const { state } = incident
  const actions: Action[] = []
  if (state === 'open') actions.push({ id: 'ack', label: strings.actions.ack, style: 'primary' })
  for (const { line, label } of commands.slice(0, maxCommands)) actions.push({ id: runAction(line), label })
  actions.push({ id: 'note', label: strings.actions.note })
  actions.push({ id: 'resolve', label: strings.actions.resolve })
  if (state === 'acknowledged') actions.push({ id: handOverAction, label: strings.incidents.handOver })
  if (findPendingHandover(incident)) actions.push({ id: acceptHandoverAction, label: strings.incidents.acceptHandover })
  // Last, and not in the place of Acknowledge: a colleague's late click on that button must not take the incident over.
  if (state === 'acknowledged') actions.push({ id: takeOverAction, label: strings.incidents.takeOver })
  return actions
}

function describeHiddenGuests({ hiddenGuests }: Incident, { strings, language }: RenderContext): Sentence {
  if (!hiddenGuests) return undefined
  return interpolate(strings.incidents.hiddenGuests, { reason: describeReason(hiddenGuests, language) })
}

/** Names the guests instead of saying "all run again": others may be down for a reason that this incident does not know. */
function describeOutcome(incident: Incident, context: RenderContext): Sentence {
  const { outcome, leftDown } = context.strings.incidents
  const { affected } = incident
  const down = guestsStillDown(incident)
  // A person can resolve an incident while guests are still down.
  if (down.length > 0)
    return interpolate(leftDown, { guests: joinInSentence(down.map(getGuestName), context.language) })
  if (!followsGuests(incident)) return undefined

  // Only what was seen is claimed: a guest whose process runs is not said to answer.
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

function describeDowntimes(incident: Incident, { strings, language }: RenderContext): Sentence {
  const longestFirst = incident.affected
    .filter(({ state, downSeconds }) => state === 'running' && downSeconds !== undefined)
    .toSorted((a, b) => b.downSeconds! - a.downSeconds!)
  if (longestFirst.length === 0) return undefined

  const parts = longestFirst.map((guest) => `${getGuestName(guest)} ${formatGuestDowntime(guest, incident)}`)
  return interpolate(strings.incidents.downtimes, { guests: joinFirstNames(parts, language, maxDowntimes) })
}

/** The time is that of the first acknowledgement, so its person is named and not one who took over later. */
function describeFirstAck(incident: Incident, context: RenderContext): Sentence {
  const { mtta } = measureResponseTimes(incident)
  const person = incident.timeline.find(({ act }) => act?.kind === 'ack')?.act?.by
  if (mtta === undefined || !person) return undefined
  return interpolate(context.strings.incidents.ackedAfter, { time: formatDuration(mtta), who: context.nameOf(person) })
}

/** Who is on it, which maintenance window covers it, and who was notified. A detail is shown small, and last. */
function listResponseFields(incident: Incident, context: RenderContext): Field[] {
  const labels = context.strings.incidents.fields
  const state = { name: labels.state, value: describeState(incident, context) }
  const notifications = listNewestNotifications(incident)
  const value = notifications.map((notification) => notificationText(notification, context)).join('\n')
  const short = notifications.map((notification) => plainNotificationText(notification, context)).join('\n')
  // Before a shutdown on battery, the channel must see whether anybody was woken.
  const notified = isPowerCut(incident)
    ? buildOncallField(incident, value, context)
    : asDetail({ name: labels.told, value })
  if (short !== value) notified.short = short
  return [
    incident.state === 'open' ? asDetail(state) : state,
    { name: labels.handover, value: describePendingHandover(incident, context) },
    { name: labels.announced, value: describeMaintenance(incident, context) },
    notified,
  ]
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

/** Describes the handover that waits for an answer. The text is empty if there is none. */
export function describePendingHandover(incident: Incident, context: RenderContext): string {
  const handover = findPendingHandover(incident)
  if (!handover) return ''

  const values = { who: context.nameOf(handover.from), to: handover.to, at: formatIsoTime(handover.at, context) }
  return interpolate(context.strings.incidents.pendingHandover, values)
}

function describeMaintenance({ announced: window }: Incident, context: RenderContext): string {
  if (!window) return ''
  const texts = context.strings.incidents
  const { id, why } = window
  const until = isOpenEnded(window) ? context.strings.hosts.spare.untilBack : formatIsoTime(window.until, context)
  const values = { id, until }
  return why === undefined ? interpolate(texts.announced, values) : interpolate(texts.announcedWhy, { ...values, why })
}

/** Who was notified, each with the newest result. */
function listNewestNotifications({ timeline }: Incident): Notification[] {
  const newest = new Map<string, Notification>()
  for (const { told: notification } of timeline) {
    if (!notification) continue
    // The platform is cut from `ana (discord)`, so that this delivery replaces an earlier failure to reach `ana`.
    const who = `${notification.how} ${notification.to.replace(/ \(.*\)$/, '')}`
    // Deleting moves the person to the end of the map, which is the part that is shown.
    newest.delete(who)
    newest.set(who, notification)
  }
  return [...newest.values()].slice(-maxNotified)
}

/** Seconds from the creation of the incident until it was acknowledged (MTTA) and resolved (MTTR). */
export function measureResponseTimes({ learntAt, firstAckAt, resolved }: Incident): { mtta?: number; mttr?: number } {
  const secondsUntil = (at: string) => Math.max(0, Math.round((Date.parse(at) - Date.parse(learntAt)) / 1000))

  const times: { mtta?: number; mttr?: number } = {}
  if (firstAckAt !== undefined) times.mtta = secondsUntil(firstAckAt)
  if (resolved !== undefined) times.mttr = secondsUntil(resolved.at)
  return times
}

/** The answer to a typed acknowledgement. The incident's own card shows the rest, and nothing is repaired yet. */
export const acknowledgedAnswer = (incident: Incident, context: RenderContext): Message => ({
  title: interpolate(context.strings.incidents.acknowledgedTitle, { title: incidentTitle(incident, context) }),
  state: 'info',
  text: describeState(incident, context),
  incident: incident.id,
  incidentState: incident.state,
})
