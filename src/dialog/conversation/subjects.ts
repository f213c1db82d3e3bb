/**
 * Works out what a conversation is about, so that a message such as "reboot it" or "the second one" can be resolved.
 * This "subject" consists of the guests and nodes from the user's last message or from the alert above it, and the last
 * list that we showed.
 *
 * The history only stores names. We look them up in what the user is allowed to see now, so it can't grant any access.
 * Because Proxmox reuses VMIDs, we also track when each guest was mentioned, to detect that it has been replaced.
 */
import type { z } from 'zod'
import type { Card } from '../../core/cards/outbox.ts'
import { conversationLifetimeMs, type Inventory, type Turn } from '../../core/conversation.ts'
import { isDirectMessage } from '../../core/direct-messages.ts'
import { findReplacedGuests } from '../../core/guests/guest-identity.ts'
import { findRecordId } from '../../core/table.ts'
import { describeArg } from '../../core/values/args.ts'
import type { AlertSubject } from '../../orders/alerts.ts'
import type { DispatchServices, TypedLine } from '../../orders/events.ts'
import { tryReadLine } from '../../orders/read-order.ts'
import type { Catalogue } from '../../syntax/catalogue.ts'
import { readArguments } from '../../syntax/parse.ts'
import { type Entity, findNamed, listGuestsWithInitial } from '../resolver/entities.ts'

export interface Subject {
  /** The guests' names, or their VMIDs where a name would be ambiguous. */
  guests: string[]
  /** The nodes' names, including hosts that haven't joined the cluster yet. */
  nodes: string[]
  /** The last full sentence and the last command line, joined by `. `. Used to infer the topic. */
  said: string
  /** The node that the guest is on, if there is exactly one guest. */
  hosts: string[]
  /** The entries of the last list, which "the second one" refers to. */
  list: string[]
  /** Whether a guest that was discussed can no longer be found. */
  isGone: boolean
  /** Whether the conversation was about something else that could be deleted, such as one of the guest's snapshots. */
  hasOtherObject: boolean
  /** Returns whether any of these VMIDs now belongs to a different guest than the one that was discussed. */
  isReplaced(vmids: readonly number[]): Promise<boolean>
}

/**
 * Returns the alerts that a message may refer to: the alert of its thread, recent alerts in a channel, or in a direct
 * message the alerts that arrived after the user's last command.
 */
export async function findAlertsAbove(
  typed: TypedLine,
  history: readonly Turn[],
  services: DispatchServices,
): Promise<AlertSubject[]> {
  const alerts = (await services.alerts?.subjectsAbove(typed)) ?? []
  if (typed.thread !== undefined) return alerts
  if (isDirectMessage(typed)) return alerts.filter((alert) => isNewer(alert, history, services))
  return alerts.filter(({ ageMs }) => ageMs < conversationLifetimeMs)
}

/** Returns whether an alert arrived after the user's last command. */
export const isNewer = ({ ageMs }: AlertSubject, history: readonly Turn[], { now }: DispatchServices): boolean =>
  ageMs < now() - (history.find(({ line }) => line !== undefined)?.atMs ?? 0)

/**
 * Matches commands about a guest's parts or history, such as snapshots. Their tables may start with a guest column, but
 * aren't lists of guests.
 */
const partsPattern = /snapshot|rollback|backup|disk|nic|cdrom|device|storage|task|job|incident|audit|recap|^ha /

/**
 * Returns the subject of the conversation, based on the most recent turn or alert that mentions a guest or node.
 * @param history the user's earlier messages and clicks, newest first
 */
export async function findSubject(
  { history, alerts, typed }: { history: readonly Turn[]; alerts: readonly AlertSubject[]; typed: TypedLine },
  { cluster, inventory }: { cluster: string; inventory: Inventory },
  services: DispatchServices,
): Promise<Subject> {
  // In a direct message, a new alert replaces the previous subject. In a channel, the user may mean either.
  const hasNewAlert = typed.thread === undefined && alerts.some((alert) => isNewer(alert, history, services))
  const turns = hasNewAlert && isDirectMessage(typed) ? [] : history.filter(({ sentence }) => sentence !== undefined)
  const mentions: Mention[] = []
  for (const turn of turns) {
    // Stop at the newest list. Older lists don't matter, and looking up their rows is slow in a large cluster.
    const hasList = mentions.some(({ list, things }) => list !== undefined && things.length > 0)
    if (!hasList) mentions.push(await readMention(turn, inventory, services))
  }
  const clusterAlerts = alerts.filter((alert) => alert.cluster === cluster)
  const alertMention = toAlertMention(clusterAlerts, inventory)
  mentions.push(alertMention)

  // An overview such as `status` lists nodes, but shouldn't displace the guest of an alert.
  const isOverview = ({ path }: Mention): boolean => alerts.length > 0 && ['status', 'down'].includes(path)
  const newest = mentions.find((mention) => (mention.things.length > 0 || mention.isGone) && !isOverview(mention))
  const alertThings = hasNewAlert ? alertMention.things : []
  const things = withoutRepeats([...alertThings, ...(newest?.things ?? [])])
  const guests = things.filter(({ guest }) => guest)
  const listed = mentions.find(({ list }) => list !== undefined)

  return {
    hosts: guests.length === 1 ? [guests[0]!.guest!.node] : [],
    guests: guests.map((thing) => nameOf(thing, inventory)),
    nodes: things.filter(({ kind }) => kind === 'node' || kind === 'host').map(({ value }) => value),
    // For example, "reboot web1 please. vm reboot web1". Skip amendments, whose sentence is just their command line.
    said: `${turns.find(({ sentence, line, request }) => !request || sentence !== line)?.sentence ?? ''}. ${turns[0]?.line ?? ''}`,
    list: listed?.list ?? [],
    isGone: newest?.isGone ?? false,
    // Also true if the latest turn named no guest or node, since it was then about something else.
    hasOtherObject: newest !== mentions[0] || partsPattern.test(newest?.path ?? ''),
    async isReplaced(vmids) {
      const isAbout = (mention: Mention | undefined): boolean => vmids.some((vmid) => mention?.vmids.includes(vmid))
      const source = [newest, listed, alertMention].find(isAbout)
      if (!source) return false

      const scope = { cluster, channel: typed.target }
      const rights = await services.access.rightsOf(typed.identity, services.catalogue.commandAt('vm list'), scope)
      const proxmox = services.clusters.open(rights)
      if (!proxmox) return false

      // Without a timestamp from the cluster, convert the time of the mention to the cluster's clock.
      const atSeconds =
        source.seenAtSeconds ?? (await proxmox.nodeTime('localhost')) - (services.now() - source.atMs) / 1000
      return (await findReplacedGuests(proxmox, { vmids: [...vmids], atSeconds })).length > 0
    },
  }
}

/** The guests and nodes that one turn or alert referred to. */
interface Mention {
  /** The command's path, or an empty string if there was no command. */
  path: string
  things: Entity[]
  list: string[] | undefined
  isGone: boolean
  /** The VMIDs of the guests that existed at the time. Empty if the command creates a guest. */
  vmids: number[]
  atMs: number
  /** When the card was shown, on the cluster's clock, if it recorded that. */
  seenAtSeconds: number | undefined
}

/** Limits the lookups for an alert. A failed node can have a thousand guests, and we only ever suggest a few. */
const maxAlertReferences = 20

function toAlertMention(alerts: readonly AlertSubject[], inventory: Inventory): Mention {
  const references = alerts
    .flatMap(({ node, vmids }) => [node, ...vmids.map(String)])
    .filter((reference) => reference !== undefined)
  const things = findThings(references.slice(0, maxAlertReferences), inventory)
  const seenAtSeconds = Math.min(...alerts.map((alert) => alert.seenAtSeconds))
  const isGone = references.length > 0 && things.length === 0
  return { path: '', things, list: undefined, isGone, vmids: listVmids(things), atMs: 0, seenAtSeconds }
}

/** Collects the guests and nodes from a turn's command, its sentence and the card that we replied with. */
async function readMention(
  turn: Turn,
  inventory: Inventory,
  { catalogue, outbox }: DispatchServices,
): Promise<Mention> {
  const card = await outbox.find(turn.card)
  const { path, guests, nodes, created } = listReferences(turn.line ?? '', catalogue)
  const rows = turn.choices?.length ? [...turn.choices] : listRows(card, path, inventory, catalogue)
  // The rows of an `ha group` command aren't guests. Templates only count if the list has nothing else.
  const listed = findThings(path.startsWith('ha group') ? [] : (rows ?? []), inventory)
  const rowThings = listed.filter(({ kind }) => kind !== 'template' || listed.every((row) => row.kind === kind))

  // The sentence may mention more guests than its command uses, as in "are web1 and db1 running?".
  const inSentence = findThings(turn.sentence?.split(/[^\w.-]+/) ?? [], inventory).filter(
    ({ value }) => !/^\d+$/.test(value),
  )
  const named =
    created === undefined
      ? [...findThings([...guests, ...nodes], inventory), ...inSentence]
      : findThings([created], inventory)
  // The listed rows are part of the subject if they were choices, if nothing was named, or for a list that names no
  // guest.
  const isAboutRows =
    turn.choices !== undefined || named.length === 0 || (path.endsWith(' list') && !named.some(({ guest }) => guest))
  // A host that has yet to join the cluster displaces everything else as the subject.
  const hosts = named.filter(({ kind }) => kind === 'host')
  const candidates = isAboutRows ? [...rowThings, ...named] : named
  const things = withoutRepeats(hosts.length > 0 ? hosts : candidates)

  return {
    path,
    things,
    list: rows,
    isGone: (created === undefined ? guests : [created]).some(
      (reference) => findThings([reference], inventory).length === 0,
    ),
    vmids: created === undefined ? listVmids([...things, ...rowThings]) : [],
    atMs: turn.atMs,
    seenAtSeconds: card?.seenAtSeconds,
  }
}

/** Returns the guests and nodes in a command line's arguments, and the name of the guest that it creates, if any. */
function listReferences(
  line: string,
  catalogue: Catalogue,
): { path: string; guests: string[]; nodes: string[]; created?: string | undefined } {
  const parsed = tryReadLine(line, catalogue)
  if (!parsed) return { path: '', guests: [], nodes: [] }

  const { path, command } = parsed.entry
  const { values } = readArguments(parsed.rest, command).given
  const listValues = (kind: string, listNames: readonly string[]): string[] =>
    Object.entries(values)
      .filter(([name]) => listNames.includes(name) || describeArg(command.args.shape[name] as z.ZodType).kind === kind)
      .flatMap(([, value]) => (value === 'all' ? [] : value.split(/[,; ]+/)))

  // A `vmid` argument is the VMID for a new guest, as in `vm clone`, so `name` is then that guest's name.
  const created = 'vmid' in command.args.shape ? values.name : undefined
  return { path, guests: listValues('guest', ['vmids', 'guests']), nodes: listValues('node', ['host']), created }
}

/**
 * Returns the entries that a reply listed, or `undefined` if it wasn't a list. These are usually the first column of
 * its table, or the VMIDs if it has them, since guests can share a name. For `down`, they can also be the guests that
 * its buttons act on.
 */
function listRows(
  card: Card | undefined,
  path: string,
  inventory: Inventory,
  catalogue: Catalogue,
): string[] | undefined {
  const { table, actions = [], error, kind } = card?.message ?? {}
  const firstCells = table?.rows.map(([cell = '']) => cell)

  if (/^cluster (?:info|join)$/.test(path) && inventory.listed?.host?.length) return [...inventory.listed.host]
  if (/^ha group(?:s| list)$/.test(path)) return firstCells
  if (path === 'storage contents') return table?.rows.map((row) => row.find((cell) => cell.endsWith('.iso')) ?? row[0]!)
  if (path.endsWith(' snapshots')) return firstCells?.map((name) => `snapshot ${name}`)
  // From these tables, only keep incident and job IDs.
  if (partsPattern.test(path) && path !== 'ha status') return table?.rows.flatMap((row) => findRecordId(row) ?? [])

  const keyColumn = Math.max(0, table?.columns.indexOf('VMID') ?? 0)
  const keys = table?.rows.map((row) => row[keyColumn] ?? '')
  const onButtons = actions.flatMap(({ line = '' }) => listReferences(line, catalogue).guests)
  const things = findThings(keys ?? (path === 'down' && !error && !kind ? onButtons : []), inventory)
  return things.length === 0 ? undefined : things.map((thing) => nameOf(thing, inventory))
}

/** Looks up names and VMIDs in the inventory. Skips storages, HA groups and anything that isn't found. */
function findThings(references: readonly string[], inventory: Inventory): Entity[] {
  const names = references.map((reference) => reference.toLowerCase().replace(/^(?:vm|ct):/, '')).filter(Boolean)
  const things = [...new Set(names)].flatMap((name) => findNamed(name, inventory) ?? [])
  return things.filter(({ kind }) => kind !== 'storage' && kind !== 'group')
}

const withoutRepeats = (things: readonly Entity[]): Entity[] => [
  ...new Map(things.map((thing) => [thing.guest?.vmid ?? thing.value, thing])).values(),
]

const listVmids = (things: readonly Entity[]): number[] => things.flatMap(({ guest }) => guest?.vmid ?? [])

/**
 * Returns the name to use in a sentence. Falls back to a guest's VMID if its name is shared or unusable, since Proxmox
 * allows duplicate names and lists none for the guests of a node that has been offline for a long time.
 */
function nameOf({ guest, value }: Entity, inventory: Inventory): string {
  if (!guest) return value

  const isShared = listGuestsWithInitial(guest.name, inventory).some(
    ({ name, vmid }) => name === guest.name && vmid !== guest.vmid,
  )
  return isShared || !/^[a-z][\w.-]*$/i.test(guest.name) ? String(guest.vmid) : guest.name
}
