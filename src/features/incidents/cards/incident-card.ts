/**
 * Renders an incident's chat card, which is shown in channels, in direct messages to on-call users and by
 * `incident show`. The card has three forms:
 *
 * - An open or acknowledged incident shows buttons and the situation: what is broken, what will happen automatically,
 *   and what the user should do.
 * - A resolved incident shows the outcome and the downtimes.
 * - An informational incident, which collects events that need no action, shows only a title.
 *
 * Who was notified, and how, is only in the card's thread.
 *
 * The result depends only on the stored incident and the reader's language and time zone, so any process can render the
 * same card.
 */
import { asDetail } from '../../../core/cards/marks.ts'
import { joinFewNames, joinFirstNames } from '../../../core/cards/name-list.ts'
import { interpolate } from '../../../core/language.ts'
import type { Field, Message, State } from '../../../core/message.ts'
import { describeReason } from '../../../core/observed.ts'
import { formatDuration } from '../../../core/time.ts'
import { guestsStillDown } from '../affected.ts'
import { describeDegradedTime } from '../ceph-card.ts'
import { describeFaultOutcome, listFaultEvidence } from '../faults/fault-card.ts'
import { describeUnseenBeginning, formatGuestDowntime } from '../faults/time-ranges.ts'
import { findPendingHandover } from '../handover.ts'
import {
  type AffectedGuest,
  type Incident,
  type IncidentEvent,
  isActive,
  isInformational,
  mainEvent,
} from '../incidents.ts'
import { getMaintenanceWindow, isOnlyAboutNodes } from '../maintenance.ts'
import { isOpenEnded } from '../oncall/oncall.ts'
import { findClusterOutageEvent, isClusterOutage, isNodeOrClusterFailure } from '../outage.ts'
import { addPowerCut } from '../power-cut.ts'
import { describeFailedBackups } from './failed-backups.ts'
import { findSighting, formatGuestSentence, getGuestName, joinSentences } from './guest-sentences.ts'
import { listCardButtons } from './incident-buttons.ts'
import { causeText, formatIsoTime, type RenderContext, toMessageEvent } from './incident-lines.ts'
import { describeSituation, type Situation } from './incident-situation.ts'
import { incidentTitle, titleWithAck } from './incident-title.ts'

/** How many downtimes the card's text has. `incident show` adds the others. */
const maxListedDowntimes = 3

/** A sentence of the card's text, or `undefined` to leave it out. */
type Sentence = string | undefined
/** A field of the card. It is left out if it has no value. */
type OptionalField = Omit<Field, 'value'> & { value: string | undefined }

interface CardBody {
  sentences: Sentence[]
  fields: OptionalField[]
  log: string[]
}

const hasValue = (field: OptionalField): field is Field => Boolean(field.value)

/**
 * Renders the card for a chat. It leaves the log and the details to `incident show`, so that "What to do" is directly
 * above the buttons.
 */
export function incidentCard(incident: Incident, context: RenderContext): Message {
  const { log, ...card } = wholeIncidentCard(incident, context)
  if (isInformational(incident)) return card

  card.fields = (card.fields ?? []).filter(({ weight }) => weight !== 'detail')
  const actions = listCardButtons(incident, context, { hasLog: log !== undefined })
  if (actions.length > 0) card.actions = actions
  return card
}

/**
 * Renders every part of the card but its buttons. `incident show` shows all of it, while `status` and push
 * notifications pick their parts from it.
 */
export function wholeIncidentCard(incident: Incident, context: RenderContext): Message {
  const card: Message = { title: titleWithAck(incident, context), state: incidentCardState(incident) }
  // Attach the event, the incident's ID and its state as structured data for clients of the chat's API.
  const event = mainEvent(incident)
  if (event) card.event = toMessageEvent(event)
  if (isInformational(incident)) return card
  card.incident = incident.id
  card.incidentState = incident.state

  const body = incident.state === 'resolved' ? buildResolvedBody(incident, context) : buildOpenBody(incident, context)
  const text = joinSentences([...body.sentences, describeHiddenGuests(incident, context)])
  if (text !== '') card.text = text
  if (body.log.length > 0) card.log = body.log
  card.fields = body.fields.filter(hasValue)

  // For a power cut, the text from the UPS shutdown rule replaces ours, and its fields come first.
  return addPowerCut(card, incident, context)
}

/** Returns the card's state, which determines its colour. */
export function incidentCardState(incident: Incident): State {
  if (isInformational(incident)) return 'info'
  return incident.state === 'resolved' ? chooseResolvedState(incident) : chooseUnresolvedState(incident)
}

/** If some guests are hidden from our API token, they could still be down, so the incident isn't shown as green. */
const chooseResolvedState = ({ hiddenGuests }: Incident): State => (hiddenGuests ? 'warning' : 'ok')

/** An acknowledgement doesn't fix anything, so it doesn't affect the result. */
function chooseUnresolvedState(incident: Incident): State {
  // We can't read the cluster or the watcher has stopped, so the problems may have changed without us noticing.
  if (incident.staleSince !== undefined) return 'stale'
  if (isOffOnPurpose(incident)) return 'info'

  // Degraded Ceph data isn't a failure, because everything is still running.
  const hasFailure = incident.problems.some((problem) => isActive(problem) && problem.kind !== 'ceph.degraded')
  return incident.severity === 'critical' && hasFailure ? 'failed' : 'warning'
}

/**
 * Returns whether the incident is only about a node whose maintenance window has no end, such as a spare. Always
 * `false` while the incident is stale.
 */
export function isOffOnPurpose(incident: Incident): boolean {
  const { node, staleSince } = incident
  const window = getMaintenanceWindow(incident)
  if (!window || node === undefined || staleSince !== undefined) return false
  return isOpenEnded(window) && isOnlyAboutNodes(incident, [node])
}

function buildOpenBody(incident: Incident, context: RenderContext): CardBody {
  const { previous } = incident
  const labels = context.strings.incidents.fields
  const adviceLabels = context.strings.ha.outlook.labels
  const situation = describeSituation(incident, context)

  const fields: OptionalField[] = [
    { name: labels.failedBackups, value: describeFailedBackups(incident, context) },
    ...listResponseFields(incident, context),
    { name: adviceLabels.next, value: situation.next },
    { name: adviceLabels.action, value: situation.action },
  ]
  if (previous) fields.push(asDetail({ name: labels.previous, value: `\`incident show ${previous}\`` }))

  return {
    sentences: describeFailure(incident, situation, context),
    fields,
    log: [...listFaultEvidence(incident), ...listStartErrorLines(incident)],
  }
}

function buildResolvedBody(incident: Incident, context: RenderContext): CardBody {
  const labels = context.strings.incidents.fields
  const downtimes = listDowntimes(incident)
  const sentences = [
    describeOutcome(incident, context),
    describeFaultOutcome(incident, context),
    describeDegradedTime(incident, context),
    describeDowntimes(downtimes, context),
    describeFirstAck(incident, context),
  ]
  const otherDowntimes = joinFirstNames(downtimes.slice(maxListedDowntimes), context.language)
  const fields = [
    { name: labels.failedBackups, value: describeFailedBackups(incident, context) },
    ...listResponseFields(incident, context),
    asDetail({ name: labels.otherDowntimes, value: otherDowntimes }),
  ]
  return { sentences, log: listFaultEvidence(incident), fields }
}

/** Returns the text of an unresolved incident's card: what is broken, its likely cause, and any caveats. */
function describeFailure(incident: Incident, { broken }: Situation, context: RenderContext): Sentence[] {
  const texts = context.strings.incidents
  const { staleSince, problems, timeline } = incident

  const sentences: Sentence[] = []
  if (staleSince) sentences.push(interpolate(texts.stale, { since: formatIsoTime(staleSince, context) }))
  sentences.push(broken, causeText(findEventToExplain(incident), context))

  // If the failure began while no watcher was running, we only know a range of times. Add that range unless the text
  // already mentions it.
  const mentionsStartTime = broken.includes(formatIsoTime(incident.openedAt, context))
  if (!mentionsStartTime) sentences.push(describeUnseenBeginning(incident, context))

  // Name a job, such as a drill, that caused the problem. One that only ran at the same time is named in the thread.
  const cause = timeline.find(({ event }) => event?.beyond?.why === 'late')?.event?.beyond
  if (cause) sentences.push(interpolate(texts.beyond.late, cause))

  // Some problems are never ended by an event, such as a failed backup that doesn't mention a guest.
  const mustBeResolvedByHand = problems.some((problem) => problem.byHand && isActive(problem))
  if (mustBeResolvedByHand) sentences.push(texts.byHand)
  return sentences
}

/**
 * Returns the event whose likely cause the card explains. Skips a guest's failed backup, which has Proxmox's reason.
 */
function findEventToExplain(incident: Incident): IncidentEvent | undefined {
  if (isClusterOutage(incident)) return findClusterOutageEvent(incident)
  const event = mainEvent(incident)
  return event?.kind === 'backup.failed' && event.guest !== undefined ? undefined : event
}

/** Returns Proxmox's error lines for the latest failed start of an affected guest that still isn't running. */
function listStartErrorLines({ timeline, affected }: Incident): string[] {
  const notRunning = new Set(affected.filter(({ state }) => state !== 'running').map(({ guest }) => guest))
  const failedStarts = timeline.flatMap(({ event }) => event ?? []).filter(isFailedStart)
  const latest = failedStarts.findLast(({ guest }) => guest !== undefined && notRunning.has(guest))
  return latest?.raw?.split('\n') ?? []
}

function isFailedStart({ kind, cause, values }: IncidentEvent): boolean {
  // The type of a start task is `qmstart` or `vzstart`, for example.
  const isStartTask = String(values?.type).endsWith('start')
  return cause === 'failed-start' || (kind === 'task.failed' && isStartTask)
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
  if (down.length > 0) {
    return interpolate(leftDown, { guests: joinFewNames(down.map(getGuestName), context.language) })
  }
  if (!isNodeOrClusterFailure(incident)) return undefined

  // Group the guests by what we observed, so we don't claim that a guest responds just because its process runs.
  const running = affected.filter(({ state }) => state === 'running')
  const { answers = [], agentSilent = [] } = Object.groupBy(running, (guest) => findSighting(guest))
  const withoutSignal = running.filter((guest) => ['started', 'running'].includes(findSighting(guest)))
  const stopped = affected.filter(({ state, isDeleted }) => state === 'off' && !isDeleted)
  const deleted = affected.filter(({ isDeleted }) => isDeleted)
  return joinSentences([
    formatGuestSentence(outcome.answers, answers, context),
    formatGuestSentence(outcome.running, withoutSignal, context),
    formatGuestSentence(outcome.agentSilent, agentSilent, context),
    formatGuestSentence(outcome.stopped, stopped, context),
    formatGuestSentence(outcome.deleted, deleted, context),
  ])
}

const hasRecovered = (guest: AffectedGuest): guest is AffectedGuest & { downSeconds: number } =>
  guest.state === 'running' && guest.downSeconds !== undefined

/** Returns each recovered guest with its downtime, such as `web1 2 min 56 s`, the longest first. */
function listDowntimes(incident: Incident): string[] {
  const longestFirst = incident.affected.filter(hasRecovered).toSorted((a, b) => b.downSeconds - a.downSeconds)
  return longestFirst.map((guest) => `${getGuestName(guest)} ${formatGuestDowntime(guest, incident)}`)
}

function describeDowntimes(downtimes: readonly string[], { strings, language }: RenderContext): Sentence {
  if (downtimes.length === 0) return undefined
  return interpolate(strings.incidents.downtimes, { guests: joinFirstNames(downtimes, language, maxListedDowntimes) })
}

/** Describes how long the first acknowledgement took and who made it, even if someone else took over later. */
function describeFirstAck(incident: Incident, context: RenderContext): Sentence {
  const { mtta } = measureResponseTimes(incident)
  const person = incident.timeline.find(({ act }) => act?.kind === 'ack')?.act?.by
  if (mtta === undefined || !person) return undefined
  return interpolate(context.strings.incidents.ackedAfter, { time: formatDuration(mtta), who: context.nameOf(person) })
}

/**
 * Returns the fields about the response to the incident. The state is a detail, because the title already has it,
 * except for who has resolved the incident.
 */
function listResponseFields(incident: Incident, context: RenderContext): OptionalField[] {
  const labels = context.strings.incidents.fields
  const state = { name: labels.state, value: describeState(incident, context) }
  return [
    incident.resolved?.by === undefined ? asDetail(state) : state,
    { name: labels.handover, value: describePendingHandover(incident, context) },
    { name: labels.maintenance, value: describeMaintenance(incident, context) },
  ]
}

/** Describes the incident's state for cards and tables, such as `acknowledged by ana until …`. */
export function describeState({ state, ack, resolved, lastAt }: Incident, context: RenderContext): string {
  const { isOpen, isAcknowledged, isResolved, isRecovered } = context.strings.incidents
  if (state === 'resolved') {
    const at = formatIsoTime(resolved?.at ?? lastAt, context)
    if (!resolved?.by) return interpolate(isRecovered, { at })
    return interpolate(isResolved, { who: context.nameOf(resolved.by), at })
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

function describeMaintenance(incident: Incident, context: RenderContext): string | undefined {
  const window = getMaintenanceWindow(incident)
  if (!window) return undefined

  const { incidents: texts, hosts } = context.strings
  const { id, why } = window
  const until = isOpenEnded(window) ? hosts.spare.untilBack : formatIsoTime(window.until, context)
  if (why === undefined) return interpolate(texts.inMaintenance, { id, until })
  return interpolate(texts.inMaintenanceWhy, { id, until, why })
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
