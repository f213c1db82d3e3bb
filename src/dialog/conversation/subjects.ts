/**
 * Finds what a person was talking about: the guests and nodes of their last line or of the alert above it, and the last list.
 *
 * Only names are remembered. They are looked up in what the person may see now, so memory gives no rights. Proxmox gives a free
 * VMID to the next guest, so each guest also has the time at which it was talked about.
 */
import type { z } from 'zod'
import type { Card } from '../../core/cards/outbox.ts'
import { conversationLifetimeMs, type Inventory, type Turn } from '../../core/conversation.ts'
import { isDirectMessage } from '../../core/direct-messages.ts'
import { findReplacedGuests } from '../../core/guests/guest-identity.ts'
import { describeArg } from '../../core/values/args.ts'
import type { AlertSubject } from '../../orders/alerts.ts'
import type { DispatchServices, TypedLine } from '../../orders/events.ts'
import { tryReadLine } from '../../orders/read-order.ts'
import type { Catalogue } from '../../syntax/catalogue.ts'
import { readArguments } from '../../syntax/parse.ts'
import { type Entity, findNamed, listGuestsWithInitial } from '../resolver/entities.ts'

export interface Subject {
  /** As a sentence would name them. */
  guests: string[]
  /** Also hosts that have yet to join. */
  nodes: string[]
  /** The last whole sentence and the last command, which give the topic. */
  said: string
  /** The node of the guest, if there is one guest. */
  hosts: string[]
  /** What "the second one" counts in. */
  list: string[]
  /** A guest that was talked about cannot be found any more. */
  isGone: boolean
  /** The talk was about something else that can be deleted, such as a snapshot of the guest. */
  hasOtherObject: boolean
  /** Whether one of these VMIDs is no longer the guest that was talked about. */
  isReplaced(vmids: readonly number[]): Promise<boolean>
}

/** The alerts that a line stands under. In a direct message, only those that have come since the person's last command. */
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

/** Whether an alert has come since the person's last command. */
export const isNewer = ({ ageMs }: AlertSubject, history: readonly Turn[], { now }: DispatchServices): boolean =>
  ageMs < now() - (history.find(({ line }) => line !== undefined)?.atMs ?? 0)

/** These commands are about things that a guest has. Their tables may begin with a guest, but list no guests. */
const partsPattern = /snapshot|rollback|backup|disk|nic|cdrom|device|storage|task|job|incident|audit|recap|^ha /

/** @param history the newest turn first */
export async function findSubject(
  { history, alerts, typed }: { history: readonly Turn[]; alerts: readonly AlertSubject[]; typed: TypedLine },
  { cluster, inventory }: { cluster: string; inventory: Inventory },
  services: DispatchServices,
): Promise<Subject> {
  // A new alert is what the person is looking at in a direct message. In a channel it may be as well as their own subject.
  const hasNewAlert = typed.thread === undefined && alerts.some((alert) => isNewer(alert, history, services))
  const turns = hasNewAlert && isDirectMessage(typed) ? [] : history.filter(({ sentence }) => sentence !== undefined)
  const mentions: Mention[] = []
  for (const turn of turns) {
    // Looking up the rows of a list takes time in a large cluster, and only the newest list counts.
    const hasList = mentions.some(({ list, things }) => list !== undefined && things.length > 0)
    if (!hasList) mentions.push(await readMention(turn, inventory, services))
  }
  const ownAlerts = alerts.filter((alert) => alert.cluster === cluster)
  const alertMention = toAlertMention(ownAlerts, inventory)
  mentions.push(alertMention)

  // The nodes in the answer of `status` do not take the place of an alert's guest.
  const isOverview = ({ path }: Mention): boolean => alerts.length > 0 && ['status', 'down'].includes(path)
  const newest = mentions.find((mention) => (mention.things.length > 0 || mention.isGone) && !isOverview(mention))
  const things = withoutRepeats([...(hasNewAlert ? alertMention.things : []), ...(newest?.things ?? [])])
  const guests = things.filter(({ guest }) => guest)
  const listed = mentions.find(({ list }) => list !== undefined)

  return {
    hosts: guests.length === 1 ? [guests[0]!.guest!.node] : [],
    guests: guests.map((thing) => nameOf(thing, inventory)),
    nodes: things.filter(({ kind }) => kind === 'node' || kind === 'host').map(({ value }) => value),
    said: `${turns.find(({ sentence, line, request }) => !request || sentence !== line)?.sentence ?? ''}. ${turns[0]?.line ?? ''}`,
    list: listed?.list ?? [],
    isGone: newest?.isGone ?? false,
    hasOtherObject: newest !== mentions[0] || partsPattern.test(newest?.path ?? ''),
    async isReplaced(vmids) {
      const isAbout = (mention: Mention | undefined): boolean => vmids.some((vmid) => mention?.vmids.includes(vmid))
      const source = [newest, listed, alertMention].find(isAbout)
      if (!source) return false

      const proxmox = services.clusters.get(cluster)
      const atSeconds =
        source.seenAtSeconds ?? (await proxmox.nodeTime('localhost')) - (services.now() - source.atMs) / 1000
      return (await findReplacedGuests(proxmox, { vmids: [...vmids], atSeconds })).length > 0
    },
  }
}

/** What one turn or alert has named. */
interface Mention {
  path: string
  things: Entity[]
  list: string[] | undefined
  isGone: boolean
  /** The guests that existed then. One that the turn creates is not among them. */
  vmids: number[]
  atMs: number
  /** On the cluster's clock, if the card has it. */
  seenAtSeconds: number | undefined
}

/** A failed node can have a thousand guests, and a question names only a few. */
const maxAlertReferences = 20

function toAlertMention(alerts: readonly AlertSubject[], inventory: Inventory): Mention {
  const references = alerts.flatMap(({ node, vmids }) => [...(node === undefined ? [] : [node]), ...vmids.map(String)])
  const things = findThings(references.slice(0, maxAlertReferences), inventory)
  const seenAtSeconds = Math.min(...alerts.map((alert) => alert.seenAtSeconds))
  const isGone = references.length > 0 && things.length === 0
  return { path: '', things, list: undefined, isGone, vmids: listVmids(things), atMs: 0, seenAtSeconds }
}

async function readMention(
  turn: Turn,
  inventory: Inventory,
  { catalogue, outbox }: DispatchServices,
): Promise<Mention> {
  const card = await outbox.find(turn.card)
  const { path, guests, nodes, created } = listReferences(turn.line ?? '', catalogue)
  const rows = turn.choices?.length ? [...turn.choices] : listRows(card, path, inventory, catalogue)
  const listed = findThings(path.startsWith('ha group') ? [] : (rows ?? []), inventory)
  const rowThings = listed.filter(({ kind }) => kind !== 'template' || listed.every((row) => row.kind === kind))

  // A sentence may name more than its command has taken: "are web1 and db1 running?"
  const inSentence = findThings(turn.sentence?.split(/[^\w.-]+/) ?? [], inventory).filter(
    ({ value }) => !/^\d+$/.test(value),
  )
  const named =
    created === undefined
      ? [...findThings([...guests, ...nodes], inventory), ...inSentence]
      : findThings([created], inventory)
  const isAboutRows =
    turn.choices !== undefined || named.length === 0 || (path.endsWith(' list') && !named.some(({ guest }) => guest))
  const hosts = named.filter(({ kind }) => kind === 'host')
  const things = withoutRepeats(hosts.length > 0 ? hosts : [...(isAboutRows ? rowThings : []), ...named])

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

/** The guests and nodes in the arguments of an exact line, and the name of the guest that it creates. */
function listReferences(
  line: string,
  catalogue: Catalogue,
): { path: string; guests: string[]; nodes: string[]; created?: string | undefined } {
  const read = tryReadLine(line, catalogue)
  if (!read) return { path: '', guests: [], nodes: [] }

  const { path, command } = read.entry
  const { values } = readArguments(read.rest, command).given
  const listValues = (kind: string, listNames: readonly string[]): string[] =>
    Object.entries(values)
      .filter(([name]) => listNames.includes(name) || describeArg(command.args.shape[name] as z.ZodType).kind === kind)
      .flatMap(([, value]) => (value === 'all' ? [] : value.split(/[,; ]+/)))

  const created = 'vmid' in command.args.shape ? values.name : undefined
  return { path, guests: listValues('guest', ['vmids', 'guests']), nodes: listValues('node', ['host']), created }
}

/** What a card lists: the rows of its table, or what its buttons are about, as under `down`. */
function listRows(
  card: Card | undefined,
  path: string,
  inventory: Inventory,
  catalogue: Catalogue,
): string[] | undefined {
  const { table, actions = [], error } = card?.message ?? {}
  const firstCells = table?.rows.map(([cell = '']) => cell)

  if (/^cluster (?:info|join)$/.test(path) && inventory.listed?.host?.length) return [...inventory.listed.host]
  if (/^ha group(?:s| list)$/.test(path)) return firstCells
  if (path === 'storage contents') return table?.rows.map((row) => row.find((cell) => cell.endsWith('.iso')) ?? row[0]!)
  if (path.endsWith(' snapshots')) return firstCells?.map((name) => `snapshot ${name}`)
  if (partsPattern.test(path) && path !== 'ha status') return firstCells?.filter((cell) => /^[ij]-/.test(cell))

  const onButtons = actions.flatMap(({ line = '' }) => listReferences(line, catalogue).guests)
  const things = findThings(firstCells ?? (path === 'down' && !error ? onButtons : []), inventory)
  return things.length === 0 ? undefined : things.map((thing) => nameOf(thing, inventory))
}

function findThings(references: readonly string[], inventory: Inventory): Entity[] {
  const names = references.map((reference) => reference.toLowerCase().replace(/^(?:vm|ct):/, '')).filter(Boolean)
  const things = [...new Set(names)].flatMap((name) => findNamed(name, inventory) ?? [])
  return things.filter(({ kind }) => kind !== 'storage' && kind !== 'group')
}

const withoutRepeats = (things: readonly Entity[]): Entity[] => [
  ...new Map(things.map((thing) => [thing.guest?.vmid ?? thing.value, thing])).values(),
]

const listVmids = (things: readonly Entity[]): number[] => things.flatMap(({ guest }) => guest?.vmid ?? [])

/** Proxmox lets several guests have the same name, and lists none for the guests of a node that has long been offline. */
function nameOf({ guest, value }: Entity, inventory: Inventory): string {
  if (!guest) return value

  const isShared = listGuestsWithInitial(guest.name, inventory).some(
    ({ name, vmid }) => name === guest.name && vmid !== guest.vmid,
  )
  return isShared || !/^[a-z][\w.-]*$/i.test(guest.name) ? String(guest.vmid) : guest.name
}
