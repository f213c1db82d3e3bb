/**
 * Writes the lines of a recap: one for each incident, group of changes or group of failed backups, with its time and
 * the person behind it.
 *
 * Error messages and job titles come from Proxmox or from people, so they are stripped of secrets and control
 * characters and shortened before they are quoted.
 */
import { vmidOfSid } from '../../cluster/guests/ha-state.ts'
import { summarizeVerdict } from '../../cluster/nodes/logs/describe-verdict.ts'
import { hasRebooted } from '../../cluster/nodes/logs/verdict.ts'
import type { Who } from '../../core/audit.ts'
import { joinInSentence } from '../../core/cards/name-list.ts'
import { interpolate } from '../../core/language.ts'
import { redact } from '../../core/redact.ts'
import { formatDuration, timestampMarkup } from '../../core/time.ts'
import { toWallClock } from '../../core/values/wall-clock.ts'
import { shownTaskId } from '../../proxmox/tasks/task-history.ts'
import { joinSentences } from '../incidents/cards/guest-sentences.ts'
import { describePendingHandover } from '../incidents/cards/incident-card.ts'
import { causeText, eventText, plural, type RenderContext } from '../incidents/cards/incident-lines.ts'
import { formatProblemDuration, incidentTitle } from '../incidents/cards/incident-title.ts'
import { faultTitle } from '../incidents/faults/fault-card.ts'
import { faultsOf } from '../incidents/faults/guest-fault.ts'
import { describeUnseenBeginning, formatGuestDowntime, formatSpan } from '../incidents/faults/time-ranges.ts'
import { type Incident, isActive, mainEvent } from '../incidents/incidents.ts'
import { isPowerCut } from '../incidents/power-cut.ts'
import { describeUnwatched } from '../watch/unwatched-card.ts'
import { endOfIncidentMs } from './build-recap.ts'
import type { Actor, Change, FailedBackup, Recap, RecapGap } from './recap.ts'
import type { NonEmpty } from './sum-up.ts'
import { texts } from './texts.ts'

const dayMs = 86_400_000
const maxQuoteLength = 100

/** `At 02:14` for today, and with its date for any other day. */
function describeTime(atMs: number, { nowMs }: Recap, context: RenderContext): string {
  const { at, on } = texts[context.language]
  const toDayNumber = (ms: number): number => Math.floor(toWallClock(ms, context.tz) / dayMs)
  if (toDayNumber(atMs) === toDayNumber(nowMs)) return interpolate(at, { time: timestampMarkup(atMs, context, 'time') })
  return interpolate(on, { time: timestampMarkup(atMs, context) })
}

/** The same inside a sentence. */
export const describeTimeWithin = (atMs: number, recap: Recap, context: RenderContext): string =>
  describeTime(atMs, recap, context).replace(/^./, (letter) => letter.toLowerCase())

/** Makes one short line of text from people or from Proxmox. */
function toQuote(text: string): string {
  const line = redact(text)
    .replace(/[\s\p{C}]+/gu, ' ')
    .replaceAll('`', "'")
  const characters = [...line.trim().replace(/\.$/, '')]
  return characters.length > maxQuoteLength
    ? `${characters.slice(0, maxQuoteLength - 1).join('')}…`
    : characters.join('')
}

const describeReason = (error: string | undefined): string => (error ? `: ${toQuote(error)}` : '')

const getPersonName = ({ person, identity }: Who, context: RenderContext): string => person ?? context.nameOf(identity)

function nameActor(actor: Actor, context: RenderContext): string {
  if (actor.kind === 'person') return getPersonName(actor.who, context)

  const { actors } = texts[context.language]
  if (actor.kind === 'proxmox') return interpolate(actors.proxmox, { user: toQuote(actor.user) })
  return actor.kind === 'node' ? interpolate(actors.node, actor) : actors[actor.kind]
}

export function describeChangeGroup(group: NonEmpty<Change>, recap: Recap, context: RenderContext): string {
  const strings = texts[context.language]
  const [first] = group
  const { deed, outcome, approvers } = first

  const guests = group.flatMap(({ vmids, atMs }) => vmids.map((vmid) => ({ vmid, atMs })))
  const isOfSeveralGuests = guests.some(({ vmid }) => vmid !== guests[0]?.vmid)
  const isRepeated = group.length > 1 && !(deed.kind === 'guests' && isOfSeveralGuests)

  const what = describeObject(first, nameGuests(guests, recap, context), context)
  const [did, toDo] = strings.verbs['verb' in deed ? deed.verb : deed.kind]
  const sentence = interpolate(strings.outcomes[outcome], {
    when: describeTime(first.atMs, recap, context),
    who: nameActor(first.actor, context),
    did: did ? interpolate(did, { what }) : '',
    do: toDo ? interpolate(toDo, { what }) : '',
    times: isRepeated ? interpolate(strings.times, { count: group.length }) : '',
    reason: describeReason(first.error),
    canceller: first.cancelledBy ? getPersonName(first.cancelledBy, context) : 'Quorum',
  })
  if (approvers.length === 0) return sentence

  const names = approvers.map((who) => getPersonName(who, context))
  return `${sentence} ${interpolate(strings.approved, { people: joinInSentence(names, context.language) })}`
}

/** The guest that the recap is about comes first, so that it is never among the "12 more". */
function nameGuests(guests: readonly { vmid: number; atMs: number }[], recap: Recap, context: RenderContext): string {
  const { subject } = recap
  const namesByVmid = new Map<number, string>()
  if (subject.kind === 'guest') namesByVmid.set(subject.vmid, subject.name)
  for (const { vmid, atMs } of guests) namesByVmid.set(vmid, recap.nameGuest(vmid, atMs))
  return joinInSentence([...namesByVmid.values()], context.language)
}

function describeObject({ deed, actor, nodes, order }: Change, guests: string, context: RenderContext): string {
  const strings = texts[context.language]
  if (deed.kind === 'abort') return ''
  if (deed.kind === 'node') return deed.node

  const [node] = nodes
  const withNode = (what: string): string =>
    node === undefined ? what : interpolate(strings.onNode, { guests: what, node })
  if (deed.kind === 'task') return withNode(toQuote(deed.title))

  if (deed.kind === 'guests') {
    if (deed.destination !== undefined) return interpolate(strings.toNode, { guests, node: deed.destination })
    const isStartByHa = (actor.kind === 'ha' || actor.kind === 'haOrRoot') && deed.verb === 'start'
    return isStartByHa ? withNode(guests) : guests
  }

  // The title is what `job list` shows to viewers. The typed line is for admins, in `audit list`.
  const { path = '', title } = order ?? {}
  return title === undefined ? `\`${path}\`` : interpolate(strings.quoted, { text: toQuote(title) })
}

export function describeBackups(group: NonEmpty<FailedBackup>, recap: Recap, context: RenderContext): string {
  const { backup } = texts[context.language]
  const [{ atMs, node, upid, vmid, error, laterSuccess, requester }] = group
  const values = { when: describeTime(atMs, recap, context), reason: describeReason(error) }
  if (vmid === undefined) return interpolate(backup.ofJob, { ...values, node, task: shownTaskId(upid) })

  const guests = group.map((failure) => ({ vmid: failure.vmid ?? vmid, atMs }))
  const laterSuccessText =
    typeof laterSuccess === 'number'
      ? interpolate(backup.succeeded, { when: describeTimeWithin(laterSuccess, recap, context) })
      : backup[laterSuccess]

  return joinSentences([
    interpolate(plural(backup.ofGuests, group.length), { ...values, guests: nameGuests(guests, recap, context) }),
    requester && interpolate(backup.requested, { who: nameActor(requester, context) }),
    laterSuccessText,
  ])
}

export function describeOpenIncident(incident: Incident, recap: Recap, context: RenderContext): string {
  const strings = texts[context.language].incident
  const openedMs = Date.parse(incident.openedAt)
  const unseenBeginning = describeUnseenBeginning(incident, context)
  const title = incidentTitle(incident, context)
  const when = describeTimeWithin(openedMs, recap, context)
  const time = formatDuration((recap.nowMs - openedMs) / 1000)
  const beginning = unseenBeginning ? `${title}.` : interpolate(strings.open, { title, when, time })

  let response = strings.unacknowledged
  if (incident.ack) {
    const template = incident.state === 'acknowledged' ? strings.acknowledged : strings.expired
    response = interpolate(template, { who: context.nameOf(incident.ack.by) })
  }
  return joinSentences([
    beginning,
    unseenBeginning,
    describeCause(incident, recap, context),
    response,
    describePendingHandover(incident, context),
  ])
}

export function describePastIncident(incident: Incident, recap: Recap, context: RenderContext): string {
  const strings = texts[context.language].incident
  const { ack, resolved, announced } = incident

  return joinSentences([
    describeProblem(incident, recap, context),
    describeUnseenBeginning(incident, context),
    describeDowntime(incident, recap, context),
    describeCause(incident, recap, context),
    announced && strings.announced,
    ack && interpolate(strings.acknowledged, { who: context.nameOf(ack.by) }),
    resolved?.by && interpolate(strings.resolvedBy, { who: context.nameOf(resolved.by) }),
  ])
}

function describeProblem(incident: Incident, recap: Recap, context: RenderContext): string {
  const strings = texts[context.language].incident
  const { openedAt, problems, node } = incident
  const openedMs = Date.parse(openedAt)
  const when = describeTime(openedMs, recap, context)

  const isNodeLoss = mainEvent(incident)?.kind === 'node.lost'
  const timeOffline = isNodeLoss ? formatProblemDuration(incident, `node ${node}`) : undefined
  if (node !== undefined && timeOffline !== undefined)
    return interpolate(strings.pastOfNode, { when, node, time: timeOffline })

  // A person can resolve an incident long after its problems have ended, and also before.
  const title = nameProblem(incident, context)
  if (problems.length === 0 || problems.some(isActive)) {
    return interpolate(strings.closed, {
      when,
      title,
      time: formatDuration((endOfIncidentMs(incident) - openedMs) / 1000),
    })
  }

  const overMs = problems.reduce((latestMs, { over = '' }) => Math.max(latestMs, Date.parse(over)), 0)
  const timeWithoutPower = isPowerCut(incident) ? formatProblemDuration(incident, 'power') : undefined
  if (timeWithoutPower !== undefined) {
    const backMs = Date.parse(problems.findLast(({ key }) => key === 'power')?.over ?? openedAt)
    const end = describeTimeWithin(backMs, recap, context)
    return interpolate(strings.pastPowerCut, { when, title, end, time: timeWithoutPower })
  }
  const time = formatSpan((overMs - openedMs) / 1000, { at: openedAt, over: new Date(overMs).toISOString() }, incident)
  return interpolate(strings.past, { when, title, time })
}

/** What went wrong, whatever has become of it. For guests that died or froze, this has the cause. */
function nameProblem(incident: Incident, context: RenderContext): string {
  const faultsByGuest = new Map(faultsOf(incident).map((problem) => [problem.fault.guest, problem]))
  if (faultsByGuest.size > 0) return faultTitle([...faultsByGuest.values()], context)

  const event = mainEvent(incident)
  return event ? eventText(event, incident, context) : incident.subject
}

/** The downtime of the guest that the recap is about, or else the longest one. */
function describeDowntime(incident: Incident, { subject }: Recap, context: RenderContext): string | undefined {
  const candidates = incident.affected.filter(
    ({ guest }) => subject.kind !== 'guest' || vmidOfSid(guest) === subject.vmid,
  )
  const [longest] = candidates.sort((a, b) => (b.downSeconds ?? 0) - (a.downSeconds ?? 0))
  if (!longest?.downSeconds) return undefined

  const values = { guest: longest.name ?? longest.guest, time: formatGuestDowntime(longest, incident) }
  return interpolate(texts[context.language].incident.downtime, values)
}

/** An outage has a verdict for each node. Of those that the recap is about, one that explains a reboot says the most. */
function describeCause(incident: Incident, { subject }: Recap, context: RenderContext): string | undefined {
  const verdicts = incident.verdicts?.filter(({ node }) => subject.kind !== 'node' || node === subject.node) ?? []
  const verdict = verdicts.findLast(hasRebooted) ?? verdicts.findLast(({ cause }) => cause === 'cut-off')
  return verdict ? `${summarizeVerdict(verdict, context)}.` : causeText(mainEvent(incident), context)
}

export function describeGap(gap: RecapGap, context: RenderContext): string {
  if (gap.kind === 'unwatched') return describeUnwatched(gap.period, context).join(' ')

  const { gaps } = texts[context.language]
  if (gap.kind === 'nodes')
    return interpolate(gap.areSpares ? gaps.spares : gaps.nodes, { nodes: joinInSentence(gap.nodes, context.language) })
  if (!('beforeMs' in gap)) return gaps[gap.kind]

  const before = timestampMarkup(gap.beforeMs, context)
  if (gap.kind === 'oldTasks')
    return interpolate(gaps.oldTasks, { nodes: joinInSentence(gap.nodes, context.language), before })
  return interpolate(gaps[gap.kind], { before })
}
