/**
 * Turns the entries of an incident's timeline into text, for the replies in its chat thread (its "lines") and for parts
 * of its main chat message (its card).
 *
 * An entry is a cluster event ("Node pve1 offline"), a user's action ("Resolved by ana"), a notification, or a verdict
 * on why a node went down. When many similar events share one reply, it shows their count and lists them as a log.
 */
import { summarizeVerdict, verdictMessage } from '../../../cluster/nodes/logs/describe-verdict.ts'
import { andMore } from '../../../core/cards/name-list.ts'
import { interpolate, interpolateUnchecked, type Language, type Locale } from '../../../core/language.ts'
import type { Message, State } from '../../../core/message.ts'
import type { Template, Values } from '../../../core/placeholders.ts'
import type { Strings } from '../../../core/ports.ts'
import type { Access, Identity } from '../../../core/roles.ts'
import { formatDuration, timestampMarkup } from '../../../core/time.ts'
import type {
  Act,
  AffectedGuest,
  Incident,
  IncidentEvent,
  IncidentVerdict,
  Notification,
  TimelineEntry,
} from '../incidents.ts'
import { describePush } from '../oncall/push/describe-push.ts'
import { isPushService } from '../oncall/push/push.ts'

/** The texts, language and time zone of the channel or user that a message is for. */
export interface RenderContext {
  strings: Strings
  language: Language
  tz: string
  /** Returns a user's display name. */
  nameOf(identity: Identity): string
  /** Returns whether an account belongs to the user that the message is for. Not set for a channel. */
  isReader?: ((identity: Identity) => boolean) | undefined
}

export const createRenderContext = (
  strings: Record<Language, Strings>,
  access: Access,
  { language, tz, identity: reader }: Locale & { identity?: Identity },
): RenderContext => ({
  strings: strings[language],
  language,
  tz,
  nameOf: (identity) => access.nameOf(identity),
  isReader: reader === undefined ? undefined : (identity) => access.samePerson(identity, reader),
})

/** Formats a guest for display, such as `VM 100 (web1)` or `CT 101 (dns)`. */
export function affectedTitle({ guest, name }: Pick<AffectedGuest, 'guest' | 'name'>): string {
  const [type, vmid] = guest.split(':')
  const idLabel = `${type!.toUpperCase()} ${vmid}`
  return name === undefined || name === idLabel ? idLabel : `${idLabel} (${name})`
}

/** Picks the singular or plural from a pair of texts. */
export const plural = <Text extends string>([one, many]: readonly Text[], count: number): Text =>
  count === 1 ? one! : many!

/** Formats an ISO 8601 time so that each reader sees it in their own time zone. */
export const formatIsoTime = (at: string, context: RenderContext): string => timestampMarkup(Date.parse(at), context)

const maxLogLines = 50

/** A reply in an incident's thread. A burst of similar events, such as the recovery of 50 guests, shares one. */
export interface ThreadReply {
  /** Identifies the reply within its thread. Posting the same number again edits it. */
  number: number
  message: Message
  /** The latest of the timeline entries that the reply shows. */
  newestEntry: TimelineEntry
  isShared: boolean
}

/** Builds the thread replies in which `entries` appear. An entry may share its reply with earlier entries. */
export function buildThreadReplies(
  incident: Incident,
  entries: readonly TimelineEntry[],
  context: RenderContext,
): ThreadReply[] {
  const numbers = [...new Set(entries.map(({ line }) => line))]
  return numbers.flatMap((number) => {
    const replyEntries = incident.timeline.filter((entry) => entry.line === number)
    const newestEntry = replyEntries.at(-1)
    // Skip the first event of a notice (a card for events that need no action), since the card already shows it.
    if (!newestEntry || (incident.isNotice && newestEntry.seq === 1)) return []

    const message = buildLineMessage(incident, replyEntries, context)
    return [{ number, message, newestEntry, isShared: newestEntry.crowd !== undefined }]
  })
}

/** Builds one reply from the entries that share it, which is usually just one. */
function buildLineMessage(incident: Incident, entries: readonly TimelineEntry[], context: RenderContext): Message {
  const { beyond } = context.strings.incidents
  const first = entries[0]!
  const { event } = first

  const verdict = findVerdict(first, incident)
  if (verdict) return { ...verdictMessage(verdict, context), incident: incident.id }

  const message: Message = {
    title: entryText(first, incident, context),
    state: event ? chooseLineState(event) : 'info',
  }
  if (!incident.isNotice) message.incident = incident.id
  if (!event) return message
  message.event = toMessageEvent(event)

  // A reply that many events share shows their count, and lists them in its log.
  const count = entries.at(-1)?.crowd ?? 1
  if (count > 1) {
    message.title = describeSharedLine(event, count, incident, context)
    message.event.guests = entries.flatMap((entry) => entry.event?.guest ?? [])
    message.log = entries.slice(0, maxLogLines).map((entry) => entryText(entry, incident, context))
    if (count > maxLogLines) message.log.push(andMore(count - maxLogLines, context.language))
    return message
  }

  const unpredicted = event.beyond && interpolate(beyond[event.beyond.why], event.beyond)
  const text = [unpredicted, causeText(event, context)].filter(Boolean).join(' ')
  if (text !== '') message.text = text
  if (event.raw !== undefined) message.log = event.raw.split('\n')
  return message
}

/** Returns the text for an event's likely cause, if we know it. */
export const causeText = (event: IncidentEvent | undefined, { strings }: RenderContext): string | undefined =>
  (strings.incidents.causes as Record<string, string>)[event?.cause ?? '']

/** Returns whether an `info` event is good news. For Ceph, we take every `info` event to be the end of a problem. */
const endsProblem = ({ kind }: IncidentEvent) =>
  kind.startsWith('ceph.') || /\.(back|booted|answers|running|seen|armed|error-cleared|off)$/.test(kind)

function chooseLineState(event: IncidentEvent): State {
  if (event.severity === 'info') return endsProblem(event) ? 'ok' : 'info'
  return event.severity === 'critical' ? 'failed' : 'warning'
}

/** Builds a message's machine-readable `event` property. */
export function toMessageEvent(event: IncidentEvent): NonNullable<Message['event']> {
  const { kind, cluster, severity, node, guest, from, to, at } = event
  const fields = Object.entries({ severity, node, guest, from, to, at }).filter(([, value]) => value !== undefined)
  return { kind, cluster, ...Object.fromEntries(fields) }
}

/** Builds the message for a single event that doesn't belong to an incident. */
export const eventCard = (event: IncidentEvent, context: RenderContext): Message => ({
  title: eventText(event, { affected: [] }, context),
  state: 'info',
  event: toMessageEvent({ ...event, severity: 'info' }),
})

/**
 * Builds the message for an event that a job was expected to cause. Some get a calmer text. For example, joining a node
 * costs the cluster its quorum for a few seconds, which shouldn't read like a failure.
 */
export function expectedEventCard(event: IncidentEvent, context: RenderContext): Message {
  const card = eventCard(event, context)
  const expected: Partial<Record<string, Template<'cluster'>>> = context.strings.incidents.expected
  const template = expected[event.kind]
  return template === undefined ? card : { ...card, title: interpolate(template, { cluster: event.cluster }) }
}

const findVerdict = ({ verdictIndex }: TimelineEntry, { verdicts }: Incident): IncidentVerdict | undefined =>
  verdictIndex === undefined ? undefined : verdicts?.[verdictIndex]

/** Returns the text of a timeline entry, without its time. */
export function entryText(entry: TimelineEntry, incident: Incident, context: RenderContext): string {
  const { event, act, told: notification } = entry
  const verdict = findVerdict(entry, incident)
  if (verdict) return summarizeVerdict(verdict, context)
  if (event) return eventText(event, incident, context)
  if (act) return describeAct(act, context)
  return notification ? notificationText(notification, context) : ''
}

/**
 * Returns the text of an event, including any downtime. The incident provides the guests' names, and its node tells us
 * whether a migration is a failback.
 */
export function eventText(
  event: IncidentEvent,
  incident: Pick<Incident, 'node' | 'affected'>,
  context: RenderContext,
): string {
  const { more } = context.strings.incidents
  const line = interpolateUnchecked(
    chooseTemplate(event, incident, context.strings),
    getEventTemplateValues(event, incident, context),
  )

  const { downSeconds, uncertaintySeconds } = event
  if (downSeconds === undefined) return line
  const values = { line, down: formatDuration(downSeconds) }
  if (uncertaintySeconds === undefined) return interpolate(more.down, values)
  return interpolate(more.downAbout, { ...values, uncertainty: uncertaintySeconds })
}

/** Picks a more specific text if the event's details call for one, and otherwise the default text for its kind. */
function chooseTemplate(event: IncidentEvent, { node }: Pick<Incident, 'node'>, { incidents }: Strings): string {
  const { kind, planned, cause, values, to, guest } = event
  const { more } = incidents
  if (cause === 'unfamiliar') return kind === 'guest.stuck' ? more.unfamiliarGuest : more.unfamiliarService
  if (cause === 'ordered-on-mains' && kind !== 'ups.countdown') {
    return incidents.lines[kind === 'ups.back' ? 'ups.order-ended' : 'ups.ordered']
  }
  if (cause === 'qdevice-ended') return more.qdeviceEnded
  if (cause === 'qdevice-disconnected') return more.qdeviceDisconnected
  if (cause === 'qdevice-removed') return more.qdeviceRemoved
  if (kind === 'master.dead' && event.node === undefined) return more.noManager
  if (kind === 'master.back' && cause === 'no-guests') return more.managerUnneeded
  if (kind === 'node.lost' && planned) return more.plannedLost
  if (kind === 'backup.failed' && guest === undefined) return more.backupJob
  if (kind === 'cluster.unseen' && cause !== undefined) return more.unread
  if (kind === 'quorum.margin' && Number(values?.margin) > 0) return more.marginBack
  if (kind === 'guest.moved' && node !== undefined && to === node) return more.failedBack
  return findTemplates(event, incidents)[0]!
}

/** Returns the text for one event of this kind, followed by the text for many if there is one. */
const findTemplates = ({ kind, cause }: IncidentEvent, { lines }: Strings['incidents']): readonly string[] =>
  [(lines as Record<string, string | readonly string[]>)[cause === 'failed-start' ? cause : kind] ?? kind].flat()

/** Returns the placeholder values for the texts and advice about an event. */
export function getEventTemplateValues(
  event: IncidentEvent,
  { affected }: Pick<Incident, 'affected'>,
  { strings }: RenderContext,
): Values {
  const { unknown } = strings.common
  const { node, guest, from, to, storage, cluster, values = {} } = event
  const name = affected.find((entry) => entry.guest === guest)?.name ?? values.name
  return {
    type: '',
    ...values,
    cluster,
    node: node ?? from ?? to ?? unknown,
    guest: guest === undefined ? '' : affectedTitle({ guest, name: name?.toString() }),
    vmid: guest?.split(':')[1] ?? 'VMID',
    from: from ?? node ?? unknown,
    to: to ?? node ?? unknown,
    storage: storage ?? unknown,
  }
}

function describeSharedLine(event: IncidentEvent, count: number, incident: Incident, context: RenderContext): string {
  const [, many] = findTemplates(event, context.strings.incidents)
  const { times } = context.strings.incidents.more
  return many
    ? interpolateUnchecked(many, { count })
    : interpolate(times, { count, line: eventText(event, incident, context) })
}

function describeAct({ kind, by, from, to = '', handover, text, until }: Act, context: RenderContext): string {
  const { acts } = context.strings.incidents
  const who = by === undefined ? '' : context.nameOf(by)
  if (kind === 'offer' || kind === 'revoke') return interpolate(acts[kind], { who, to })
  if (handover === 'withdrawn') return interpolate(acts.withdrawn, { who, until: formatIsoTime(until!, context) })
  // An acknowledgement with `from` has taken the incident over from that user.
  if (from !== undefined) {
    const values = { who, from: context.nameOf(from), until: formatIsoTime(until!, context) }
    return interpolate(handover === 'accepted' ? acts.accepted : acts.take, values)
  }
  const template = kind === 'resolve' && text !== undefined ? acts.resolveWhy : acts[kind]
  return interpolate(template, {
    who,
    text: text ?? '',
    until: until === undefined ? '' : formatIsoTime(until, context),
  })
}

const chatNames: Readonly<Record<string, string>> = { slack: 'Slack', discord: 'Discord' }

/** Describes who was notified and how, or why that failed. */
export function notificationText(
  notification: Notification,
  context: Pick<RenderContext, 'strings' | 'language'> & Partial<Pick<RenderContext, 'nameOf'>>,
): string {
  const { how, to, result, detail, problem } = notification
  const texts = context.strings.incidents.told
  if (isPushService(how)) return describePush({ to, service: how, problem }, context.language)

  if (how === 'pager') {
    // `detail` is the action that we sent, followed by the error if it failed.
    if (result === 'failed') return interpolate(texts.pagerFailed, { detail: detail ?? context.strings.common.unknown })
    if (detail === 'acknowledge') return texts.pagerAcknowledged
    return detail === 'resolve' ? texts.pagerResolved : texts.pager
  }

  // Split a recipient such as `ana (slack)` into name and platform. A user without a name is stored as their account.
  const [, person = to, platform = ''] = /^(.*) \((slack|discord|web)\)$/.exec(to) ?? []
  const who = context.nameOf?.(person) ?? person
  if (result === 'failed') return interpolate(texts.failed, { who })

  const chat = chatNames[platform]
  return chat ? interpolate(texts.chat, { who, chat }) : interpolate(texts.web, { who })
}
