/**
 * Formats the lines of a recap, such as "At 02:14 Ana rebooted web1." There is one line for each incident, group of
 * similar changes or group of failed backups. The sentence templates are in `texts.ts`.
 *
 * Error messages and job titles come from Proxmox or from users, so we remove secrets and control characters and
 * truncate them before quoting them.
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

/** Formats a time to begin a sentence: `At 02:14` for today, or `On` with the date and time for any other day. */
function describeTime(atMs: number, { nowMs }: Recap, context: RenderContext): string {
  const { at, on } = texts[context.language]
  const toDayNumber = (ms: number): number => Math.floor(toWallClock(ms, context.tz) / dayMs)
  if (toDayNumber(atMs) === toDayNumber(nowMs)) return interpolate(at, { time: timestampMarkup(atMs, context, 'time') })
  return interpolate(on, { time: timestampMarkup(atMs, context) })
}

/** Like `describeTime`, but in lowercase for use in the middle of a sentence. */
export const describeTimeWithin = (atMs: number, recap: Recap, context: RenderContext): string =>
  describeTime(atMs, recap, context).replace(/^./, (letter) => letter.toLowerCase())

/** Turns text from a user or Proxmox into one short line that is safe to quote. */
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

/** Describes a group of similar changes in one sentence, followed by who approved them, if anyone. */
export function describeChangeGroup(group: NonEmpty<Change>, recap: Recap, context: RenderContext): string {
  const strings = texts[context.language]
  const [first] = group
  const { deed, outcome, approvers } = first

  const guests = group.flatMap(({ vmids, atMs }) => vmids.map((vmid) => ({ vmid, atMs })))
  const isOfSeveralGuests = guests.some(({ vmid }) => vmid !== guests[0]?.vmid)
  // Add "(3 times)" to a group, unless the sentence lists several guests instead.
  const isRepeated = group.length > 1 && !(deed.kind === 'guests' && isOfSeveralGuests)

  const what = describeObject(first, nameGuests(guests, recap, context), context)
  // Each verb has a past form ("started web1") and an infinitive for failures ("tried to start web1").
  const [pastForm, infinitive] = strings.verbs['verb' in deed ? deed.verb : deed.kind]
  const sentence = interpolate(strings.outcomes[outcome], {
    when: describeTime(first.atMs, recap, context),
    who: nameActor(first.actor, context),
    did: pastForm ? interpolate(pastForm, { what }) : '',
    do: infinitive ? interpolate(infinitive, { what }) : '',
    times: isRepeated ? interpolate(strings.times, { count: group.length }) : '',
    reason: describeReason(first.error),
    canceller: first.cancelledBy ? getPersonName(first.cancelledBy, context) : 'Quorum',
  })
  if (approvers.length === 0) return sentence

  const names = approvers.map((who) => getPersonName(who, context))
  return `${sentence} ${interpolate(strings.approved, { people: joinInSentence(names, context.language) })}`
}

/** Lists the guests by name. The recap's subject comes first, so that it is never hidden in "12 more". */
function nameGuests(guests: readonly { vmid: number; atMs: number }[], recap: Recap, context: RenderContext): string {
  const { subject } = recap
  const namesByVmid = new Map<number, string>()
  if (subject.kind === 'guest') namesByVmid.set(subject.vmid, subject.name)
  for (const { vmid, atMs } of guests) namesByVmid.set(vmid, recap.nameGuest(vmid, atMs))
  return joinInSentence([...namesByVmid.values()], context.language)
}

/** Returns the object of the sentence, such as "web1 to pve2" for a migration. */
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

  // Quote the job's title, which viewers can also see in `job list`. The full command line is only shown to admins, in
  // `audit list`.
  const { path = '', title } = order ?? {}
  return title === undefined ? `\`${path}\`` : interpolate(strings.quoted, { text: toQuote(title) })
}

/** Describes a group of failed backups, who requested them and whether a later backup succeeded. */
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
  // If Quorum didn't see the incident begin, say that instead of giving a start time.
  const unseenBeginning = describeUnseenBeginning(incident, context)
  const title = incidentTitle(incident, context)
  const when = describeTimeWithin(openedMs, recap, context)
  const time = formatDuration((recap.nowMs - openedMs) / 1000)
  const beginning = unseenBeginning ? `${title}.` : interpolate(strings.open, { title, when, time })

  let response = strings.unacknowledged
  if (incident.ack) {
    // An acknowledgement that no longer shows in the incident's state has expired.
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

/**
 * Says what went wrong in a resolved incident and for how long. The cases, in order: a node was offline, the incident
 * has no problems or one that never ended, a power cut, and any other problem.
 */
function describeProblem(incident: Incident, recap: Recap, context: RenderContext): string {
  const strings = texts[context.language].incident
  const { openedAt, problems, node } = incident
  const openedMs = Date.parse(openedAt)
  const when = describeTime(openedMs, recap, context)

  const isNodeLoss = mainEvent(incident)?.kind === 'node.lost'
  const timeOffline = isNodeLoss ? formatProblemDuration(incident, `node ${node}`) : undefined
  if (node !== undefined && timeOffline !== undefined)
    return interpolate(strings.pastOfNode, { when, node, time: timeOffline })

  // A user can resolve an incident long after its problems ended, or before. So use the incident's own duration only if
  // we don't know when its problems ended.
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
  const time = formatSpan(
    (overMs - openedMs) / 1000,
    [{ at: openedAt, over: new Date(overMs).toISOString() }],
    incident,
  )
  return interpolate(strings.past, { when, title, time })
}

/** Returns a title for what originally went wrong. For guests that crashed or froze, it includes the cause. */
function nameProblem(incident: Incident, context: RenderContext): string {
  const faultsByGuest = new Map(faultsOf(incident).map((problem) => [problem.fault.guest, problem]))
  if (faultsByGuest.size > 0) return faultTitle([...faultsByGuest.values()], context)

  const event = mainEvent(incident)
  return event ? eventText(event, incident, context) : incident.subject
}

/** Describes the downtime of the recap's guest, or the longest downtime if the recap isn't about a guest. */
function describeDowntime(incident: Incident, { subject }: Recap, context: RenderContext): string | undefined {
  const candidates = incident.affected.filter(
    ({ guest }) => subject.kind !== 'guest' || vmidOfSid(guest) === subject.vmid,
  )
  const [longest] = candidates.sort((a, b) => (b.downSeconds ?? 0) - (a.downSeconds ?? 0))
  if (!longest?.downSeconds) return undefined

  const values = { guest: longest.name ?? longest.guest, time: formatGuestDowntime(longest, incident) }
  return interpolate(texts[context.language].incident.downtime, values)
}

/**
 * Describes an incident's cause. An outage has a diagnosis (verdict) for each node. Among the nodes that the recap
 * covers, we prefer one that explains a reboot, because it is the most informative.
 */
function describeCause(incident: Incident, { subject }: Recap, context: RenderContext): string | undefined {
  const verdicts = incident.verdicts?.filter(({ node }) => subject.kind !== 'node' || node === subject.node) ?? []
  const verdict = verdicts.findLast(hasRebooted) ?? verdicts.findLast(({ cause }) => cause === 'cut-off')
  return verdict ? `${summarizeVerdict(verdict, context)}.` : causeText(mainEvent(incident), context)
}

/** Explains which data is missing from the recap, and why. */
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
