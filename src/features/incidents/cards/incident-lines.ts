/** Puts the entries of an incident's timeline into words, as lines in its thread and as parts of its card. */
import { summarizeVerdict, verdictMessage } from '../../../cluster/nodes/logs/describe-verdict.ts'
import { fill, type Language, type Locale, type Values } from '../../../core/language.ts'
import type { Message, State } from '../../../core/message.ts'
import type { Words } from '../../../core/ports.ts'
import type { Access, Identity } from '../../../core/roles.ts'
import { formatDuration, moment } from '../../../core/time.ts'
import type { Act, Affected, Entry, Incident, IncidentEvent, IncidentVerdict, Notification } from '../incidents.ts'
import { describePush } from '../oncall/push/describe-push.ts'
import { isPushService } from '../oncall/push/push.ts'

/** Language and time zone of the channel or person that a card is for. */
export interface Reader {
  words: Words
  language: Language
  tz: string
  /** The name of a person, as cards show it. */
  nameOf(identity: Identity): string
}

export const createReader = (words: Record<Language, Words>, access: Access, { language, tz }: Locale): Reader => ({
  words: words[language],
  language,
  tz,
  nameOf: (identity) => access.nameOf(identity),
})

/** `VM 100 (web1)`, `CT 101 (dns)`. */
export function guestTitle({ guest, name }: Pick<Affected, 'guest' | 'name'>): string {
  const [type, vmid] = guest.split(':')
  const number = `${type!.toUpperCase()} ${vmid}`
  return name === undefined || name === number ? number : `${number} (${name})`
}

/** Of two texts, the one for a single thing or the one for several. */
export const plural = ([one, many]: readonly string[], count: number): string => (count === 1 ? one! : many!)

/** An ISO 8601 time, shown in each reader's time zone. */
export const when = (at: string, reader: Reader): string => moment(Date.parse(at), reader)

const mostLogged = 50

/**
 * The lines of the thread in which `entries` appear. An entry may share its line with earlier ones, so `line` identifies it
 * and posting it again updates it.
 */
export function threadLines(
  incident: Incident,
  entries: readonly Entry[],
  reader: Reader,
): { line: number; message: Message; order: number }[] {
  const numbers = [...new Set(entries.map(({ line }) => line))]
  return numbers.flatMap((line) => {
    const onLine = incident.timeline.filter((entry) => entry.line === line)
    const newest = onLine.at(-1)
    // The card of a notice already shows its first event.
    if (!newest || (incident.isNotice && newest.seq === 1)) return []
    return [{ line, message: lineMessage(incident, onLine, reader), order: newest.seq }]
  })
}

function lineMessage(incident: Incident, entries: readonly Entry[], reader: Reader): Message {
  const { beyond, moreGuests } = reader.words.incidents
  const first = entries[0]!
  const { event } = first

  const verdict = findVerdict(first, incident)
  if (verdict) return { ...verdictMessage(verdict, reader), incident: incident.id }

  const message: Message = { title: entryText(first, incident, reader), state: event ? lineState(event) : 'info' }
  if (!incident.isNotice) message.incident = incident.id
  if (!event) return message
  Object.assign(message, eventOf(event))

  const count = entries.at(-1)?.crowd ?? 1
  if (count > 1) {
    message.title = manyText(event, count, incident, reader)
    if (message.event) message.event.guests = entries.flatMap((entry) => entry.event?.guest ?? [])
    message.log = entries.slice(0, mostLogged).map((entry) => entryText(entry, incident, reader))
    if (count > mostLogged) message.log.push(fill(moreGuests, { count: count - mostLogged }))
    return message
  }

  const unpredicted = event.beyond && fill(beyond[event.beyond.why], event.beyond)
  const text = [unpredicted, causeText(event, reader)].filter(Boolean).join(' ')
  if (text !== '') message.text = text
  if (event.raw !== undefined) message.log = [event.raw]
  return message
}

/** The likely cause of an event, where it is known. */
export const causeText = (event: IncidentEvent | undefined, { words }: Reader): string | undefined =>
  (words.incidents.causes as Record<string, string>)[event?.cause ?? '']

const endsProblem = ({ kind }: IncidentEvent) =>
  kind.startsWith('ceph.') || /\.(back|running|seen|armed|error-cleared|off)$/.test(kind)

function lineState(event: IncidentEvent): State {
  if (event.severity === 'info') return endsProblem(event) ? 'ok' : 'info'
  return event.severity === 'critical' ? 'failed' : 'warning'
}

/** Kinds that the contract of `Message.event` does not include; messages have only a text for them. */
const textOnlyKinds: ReadonlySet<string> = new Set([
  'guest.running',
  'guest.unmanaged',
  'lrm.back',
  'master.back',
  'task.done',
  'backup.done',
  'replication.done',
])

/** `Message.event`, as the contract defines it. */
export function eventOf(event: IncidentEvent): Pick<Message, 'event'> {
  const { kind, cluster, severity, node, guest, from, to, at } = event
  if (textOnlyKinds.has(kind)) return {}
  const fields = Object.entries({ severity, node, guest, from, to, at }).filter(([, value]) => value !== undefined)
  return { event: { kind, cluster, ...Object.fromEntries(fields) } }
}

const findVerdict = ({ verdictIndex }: Entry, { verdicts }: Incident): IncidentVerdict | undefined =>
  verdictIndex === undefined ? undefined : verdicts?.[verdictIndex]

/** What one entry of the timeline says, without its time. */
export function entryText(entry: Entry, incident: Incident, reader: Reader): string {
  const { event, act, told } = entry
  const verdict = findVerdict(entry, incident)
  if (verdict) return summarizeVerdict(verdict, reader)
  if (event) return eventText(event, incident, reader)
  if (act) return actText(act, reader)
  return told ? notificationText(told, reader) : ''
}

/** What an event says in words. The incident names the guests, and the node to which one fails back. */
export function eventText(event: IncidentEvent, incident: Pick<Incident, 'node' | 'affected'>, reader: Reader): string {
  const { more } = reader.words.incidents
  const line = fill(chooseTemplate(event, incident, reader.words), valuesOf(event, incident, reader))

  const { downSeconds, uncertaintySeconds } = event
  if (downSeconds === undefined) return line
  const template = uncertaintySeconds === undefined ? more.down : more.downAbout
  return fill(template, { line, down: formatDuration(downSeconds), uncertainty: uncertaintySeconds })
}

function chooseTemplate(event: IncidentEvent, { node }: Pick<Incident, 'node'>, { incidents }: Words): string {
  const { kind, planned, cause, values, to, guest } = event
  const { more } = incidents
  if (cause === 'unfamiliar') return kind === 'guest.stuck' ? more.unfamiliarGuest : more.unfamiliarService
  if (cause === 'ordered-on-mains' && kind !== 'ups.countdown') {
    return incidents.lines[kind === 'ups.back' ? 'ups.order-ended' : 'ups.ordered']
  }
  if (kind === 'master.dead' && event.node === undefined) return more.noManager
  if (kind === 'master.back' && cause === 'no-guests') return more.managerUnneeded
  if (kind === 'node.lost' && planned) return more.plannedLost
  if (kind === 'backup.failed' && guest === undefined) return more.backupJob
  if (kind === 'cluster.unseen' && cause !== undefined) return more.unread
  if (kind === 'quorum.margin' && Number(values?.margin) > 0) return more.marginBack
  if (kind === 'guest.moved' && node !== undefined && to === node) return more.failedBack
  return textsFor(kind, incidents)[0]!
}

/** The text for one event of this kind, and the one for many if there is one. */
const textsFor = (kind: string, { lines }: Words['incidents']): readonly string[] =>
  [(lines as Record<string, string | readonly string[]>)[kind] ?? kind].flat()

/** What the templates of lines and advice may name. */
export function valuesOf(event: IncidentEvent, { affected }: Pick<Incident, 'affected'>, { words }: Reader): Values {
  const { unknown } = words.say
  const { node, guest, from, to, storage, cluster, values = {} } = event
  const name = affected.find((entry) => entry.guest === guest)?.name ?? values.name
  return {
    type: '',
    ...values,
    cluster,
    node: node ?? from ?? to ?? unknown,
    guest: guest === undefined ? '' : guestTitle({ guest, name: name?.toString() }),
    vmid: guest?.split(':')[1] ?? 'VMID',
    from: from ?? node ?? unknown,
    to: to ?? node ?? unknown,
    storage: storage ?? unknown,
  }
}

function manyText(event: IncidentEvent, count: number, incident: Incident, reader: Reader): string {
  const [, many] = textsFor(event.kind, reader.words.incidents)
  const { times } = reader.words.incidents.more
  return many ? fill(many, { count }) : fill(times, { count, line: eventText(event, incident, reader) })
}

function actText({ kind, by, from, text, until }: Act, reader: Reader): string {
  const { acts } = reader.words.incidents
  const who = by === undefined ? '' : reader.nameOf(by)
  if (from !== undefined) return fill(acts.take, { who, from: reader.nameOf(from), until: when(until!, reader) })
  const template = kind === 'resolve' && text !== undefined ? acts.resolveWhy : acts[kind]
  return fill(template, { who, text, until: until === undefined ? undefined : when(until, reader) })
}

export function notificationText(
  { how, to, result, detail, problem }: Notification,
  { words, language }: Pick<Reader, 'words' | 'language'>,
): string {
  if (isPushService(how)) return describePush({ to, service: how, problem }, language)

  const text = fill(words.incidents.told[result], { to, how: words.incidents.how[how] })
  return detail === undefined ? text : `${text}: ${detail}`
}
