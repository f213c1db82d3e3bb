/**
 * Renders an incident's chat card, which is shown in channels, in direct messages to on-call users and by
 * `incident show`. The card has three forms:
 *
 * - An open or acknowledged incident shows buttons and its "outlook": what is broken, what will happen automatically,
 *   and what the user should do.
 * - A resolved incident shows the outcome and the downtimes.
 * - A notice, which collects events that need no action, shows only a title.
 *
 * The result depends only on the stored incident and the reader's language and time zone, so any process can render the
 * same card.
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
import { causeText, formatIsoTime, notificationText, type RenderContext, toMessageEvent } from './incident-lines.ts'
import { describeIncidentOutlook, type IncidentOutlook } from './incident-outlook.ts'
import { incidentTitle, titleWithAck } from './incident-title.ts'

/** The most suggested commands that get a button. Any others only appear in the card's text. */
const maxCommandButtons = 5
const maxListedDowntimes = 12
const maxListedNotifications = 6

/** A sentence of the card's text, or `undefined` to leave it out. Fields with an empty value are left out too. */
type Sentence = string | undefined
type CardBody = { sentences: Sentence[]; log: string[]; fields: Field[]; actions: Action[] }

/**
 * Renders the card for a chat. It hides the log behind a button, and puts the "What to do" field directly above the
 * buttons.
 */
export function incidentCard(incident: Incident, context: RenderContext): Message {
  const { log, ...card } = wholeIncidentCard(incident, context)
  if (log) {
    card.actions = [...(card.actions ?? []), commandButton(toShowLine(incident), context.strings.incidents.showLog)]
  }
  return moveAdviceLast(card, context)
}

/** Returns the command that shows the incident in full. */
export const toShowLine = ({ id }: Incident): string => `incident show ${id}`

/**
 * Rearranges the card so that nothing comes between "What to do" and the buttons. Chats print detail fields after all
 * other fields, so we turn the details into a line of the text instead.
 */
function moveAdviceLast(card: Message, { strings }: RenderContext): Message {
  const { next, action } = strings.ha.outlook.labels
  const { text = '', fields = [] } = card
  if (!fields.some(({ name }) => name === action)) return card

  const advice = fields.filter(({ name }) => name === next || name === action)
  const facts = fields.filter((field) => field.weight !== 'detail' && !advice.includes(field))
  const details = fields
    .filter(({ weight }) => weight === 'detail')
    .map(({ name, value }) => `${name}: ${value.replaceAll('\n', '; ')}`)
  return { ...card, text: `${text}\n${details.join(' · ')}`.trim(), fields: [...facts, ...advice] }
}

/**
 * Renders every part of the card, including the log, with each detail in a field of its own. `incident show` shows all
 * of it, while `status` and push notifications pick their parts from it.
 */
export function wholeIncidentCard(incident: Incident, context: RenderContext): Message {
  const card: Message = { title: titleWithAck(incident, context), state: incidentCardState(incident) }
  // Attach the event, the incident's ID and its state as structured data for clients of the chat's API.
  const event = mainEvent(incident)
  if (event) card.event = toMessageEvent(event)
  if (incident.isNotice) return card
  card.incident = incident.id
  card.incidentState = incident.state

  const body = incident.state === 'resolved' ? buildResolvedBody(incident, context) : buildOpenBody(incident, context)
  const text = joinSentences([...body.sentences, describeHiddenGuests(incident, context)])
  if (text !== '') card.text = text
  if (body.log.length > 0) card.log = body.log
  card.fields = body.fields.filter(({ value }) => value)
  if (body.actions.length > 0) card.actions = body.actions

  // For a power cut, the text from the UPS shutdown rule replaces ours, and its fields and buttons come first.
  return addPowerCut(card, incident, context)
}

/** Returns the card's state, which determines its colour. The first rule that applies wins. */
export function incidentCardState(incident: Incident): State {
  const { state, severity, isNotice, staleSince, problems, hiddenGuests } = incident
  if (isNotice) return 'info'
  // If some guests are hidden from our API token, they could still be down, so don't show the incident as green.
  if (state === 'resolved') return hiddenGuests ? 'warning' : 'ok'
  if (isOffOnPurpose(incident)) return 'info'
  // We can't read the cluster or the watcher has stopped, so the problems may have changed without us noticing.
  if (staleSince !== undefined) return 'stale'

  // An acknowledgement doesn't fix anything, so it doesn't affect the colour. Degraded Ceph data isn't a failure,
  // because everything is still running.
  const hasFailure = problems.some((problem) => isActive(problem) && problem.kind !== 'ceph.degraded')
  return severity === 'critical' && hasFailure ? 'failed' : 'warning'
}

/**
 * Returns whether the incident is only about a node announced as off until further notice, such as a spare. Always
 * `false` while the incident is stale.
 */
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

/** Returns the text of an unresolved incident's card: what is broken, its likely cause, and any caveats. */
function describeFailure(incident: Incident, { broken }: IncidentOutlook, context: RenderContext): Sentence[] {
  const texts = context.strings.incidents
  const { staleSince, problems, timeline } = incident

  const sentences: Sentence[] = []
  if (staleSince) sentences.push(interpolate(texts.stale, { since: formatIsoTime(staleSince, context) }))
  sentences.push(broken, causeText(findEventToExplain(incident), context))

  // If the failure began while no watcher was running, we only know a range of times. Add that range unless the outlook
  // already mentions it.
  const mentionsStartTime = broken.includes(formatIsoTime(incident.openedAt, context))
  if (!mentionsStartTime) sentences.push(describeUnseenBeginning(incident, context))

  // Mention it if a job, such as a drill, caused more trouble than it had announced, or for longer.
  const unpredicted = timeline.find(({ event }) => event?.beyond)?.event?.beyond
  if (unpredicted) sentences.push(interpolate(texts.beyond[unpredicted.why], unpredicted))

  // Some problems are never ended by an event, such as a failed backup that doesn't mention a guest.
  const mustBeResolvedByHand = problems.some((problem) => problem.byHand && isActive(problem))
  if (mustBeResolvedByHand) sentences.push(texts.byHand)
  return sentences
}

/**
 * Returns the event whose likely cause the card explains. Skips a guest's failed backup, which has Proxmox's reason.
 */
function findEventToExplain(incident: Incident): IncidentEvent | undefined {
  if (isOutage(incident)) return findCurrentOutageEvent(incident)
  const event = mainEvent(incident)
  return event?.kind === 'backup.failed' && event.guest !== undefined ? undefined : event
}

/** Returns Proxmox's error lines for the latest failed start of an affected guest that still isn't running. */
function listStartErrorLines({ timeline, affected }: Incident): string[] {
  const waiting = new Set(affected.filter(({ state }) => state !== 'running').map(({ guest }) => guest))
  const isOpenFailure = ({ kind, cause, values, guest = '' }: IncidentEvent): boolean =>
    // `/start$/` matches the types of start tasks, such as `qmstart` and `vzstart`.
    waiting.has(guest) && (cause === 'failed-start' || (kind === 'task.failed' && /start$/.test(String(values?.type))))
  return timeline.findLast(({ event }) => event && isOpenFailure(event))?.event?.raw?.split('\n') ?? []
}

export const takeOverAction = runAction('incident take')
export const handOverAction = runAction('page handover')
export const acceptHandoverAction = runAction('page accept')

/** Returns the buttons for an unresolved incident. */
function listActions(incident: Incident, { commands }: IncidentOutlook, { strings }: RenderContext): Action[] {
  const { state } = incident
  const actions: Action[] = []
  if (state === 'open') actions.push({ id: 'ack', label: strings.actions.ack, style: 'primary' })
  for (const { line, label } of commands.slice(0, maxCommandButtons)) actions.push({ id: runAction(line), label })
  actions.push({ id: 'note', label: strings.actions.note })
  actions.push({ id: 'resolve', label: strings.actions.resolve })
  if (state === 'acknowledged') actions.push({ id: handOverAction, label: strings.incidents.handOver })
  if (findPendingHandover(incident)) actions.push({ id: acceptHandoverAction, label: strings.incidents.acceptHandover })
  // Put "take over" last instead of where Acknowledge was. Otherwise a colleague who clicks Acknowledge a moment too
  // late would take over the incident.
  if (state === 'acknowledged') actions.push({ id: takeOverAction, label: strings.incidents.takeOver })
  return actions
}

function describeHiddenGuests({ hiddenGuests }: Incident, { strings, language }: RenderContext): Sentence {
  if (!hiddenGuests) return undefined
  return interpolate(strings.incidents.hiddenGuests, { reason: describeReason(hiddenGuests, language) })
}

/**
 * Describes what became of the affected guests. We list them by name instead of saying that all guests are running
 * again, because others may be down for reasons that this incident doesn't know about.
 */
function describeOutcome(incident: Incident, context: RenderContext): Sentence {
  const { outcome, leftDown } = context.strings.incidents
  const { affected } = incident
  const down = guestsStillDown(incident)
  // A user can resolve an incident while guests are still down.
  if (down.length > 0)
    return interpolate(leftDown, { guests: joinInSentence(down.map(getGuestName), context.language) })
  if (!followsGuests(incident)) return undefined

  // Group the guests by what we observed, so we don't claim that a guest responds just because its process runs.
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
  return interpolate(strings.incidents.downtimes, { guests: joinFirstNames(parts, language, maxListedDowntimes) })
}

/** Describes how long the first acknowledgement took and who made it, even if someone else took over later. */
function describeFirstAck(incident: Incident, context: RenderContext): Sentence {
  const { mtta } = measureResponseTimes(incident)
  const person = incident.timeline.find(({ act }) => act?.kind === 'ack')?.act?.by
  if (mtta === undefined || !person) return undefined
  return interpolate(context.strings.incidents.ackedAfter, { time: formatDuration(mtta), who: context.nameOf(person) })
}

/**
 * Returns the fields about the response to the incident: who is handling it, which maintenance window covers it, and
 * who was notified. Fields wrapped in `asDetail` are shown last and in small print.
 */
function listResponseFields(incident: Incident, context: RenderContext): Field[] {
  const labels = context.strings.incidents.fields
  const state = { name: labels.state, value: describeState(incident, context) }
  const notifications = listNewestNotifications(incident)
  const value = notifications.map((notification) => notificationText(notification, context)).join('\n')
  // Show this field prominently during a power cut, because the channel needs to see whether anyone was woken up before
  // the cluster shuts down.
  const notified = isPowerCut(incident)
    ? buildOncallField(incident, value, context)
    : asDetail({ name: labels.told, value })
  return [
    incident.state === 'open' ? asDetail(state) : state,
    { name: labels.handover, value: describePendingHandover(incident, context) },
    { name: labels.announced, value: describeMaintenance(incident, context) },
    notified,
  ]
}

/** Describes the incident's state for cards and tables, such as `acknowledged by ana until …`. */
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

/** Describes the handover to a colleague that is waiting for a reply. Returns an empty string if there is none. */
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

/** Returns the most recent notifications, keeping only the latest result for each recipient and method. */
function listNewestNotifications({ timeline }: Incident): Notification[] {
  const newest = new Map<string, Notification>()
  for (const { told: notification } of timeline) {
    if (!notification) continue
    // Strip the platform from `ana (discord)`, so that this delivery replaces an earlier failure to reach `ana`.
    const recipientKey = `${notification.how} ${notification.to.replace(/ \(.*\)$/, '')}`
    // Delete the old entry first so that the recipient moves to the end of the map, which is the part that we show.
    newest.delete(recipientKey)
    newest.set(recipientKey, notification)
  }
  return [...newest.values()].slice(-maxListedNotifications)
}

/** Returns the seconds from the incident's creation to its first acknowledgement (MTTA) and its resolution (MTTR). */
export function measureResponseTimes({ learntAt, firstAckAt, resolved }: Incident): { mtta?: number; mttr?: number } {
  const secondsUntil = (at: string) => Math.max(0, Math.round((Date.parse(at) - Date.parse(learntAt)) / 1000))

  const times: { mtta?: number; mttr?: number } = {}
  if (firstAckAt !== undefined) times.mtta = secondsUntil(firstAckAt)
  if (resolved !== undefined) times.mttr = secondsUntil(resolved.at)
  return times
}

/**
 * Builds the reply to a typed acknowledgement. It is brief because the incident's card shows the rest, and its state is
 * `info` because nothing has been fixed yet.
 */
export const acknowledgedAnswer = (incident: Incident, context: RenderContext): Message => ({
  title: interpolate(context.strings.incidents.acknowledgedTitle, { title: incidentTitle(incident, context) }),
  state: 'info',
  text: describeState(incident, context),
  incident: incident.id,
  incidentState: incident.state,
})
