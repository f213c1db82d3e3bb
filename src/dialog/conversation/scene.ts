/** Gathers what a line is understood against: the cluster that was talked about, its names, and the subject. */

import type { Inventory, Turn } from '../../core/conversation.ts'
import { isDirectMessage } from '../../core/direct-messages.ts'
import type { Locale } from '../../core/language.ts'
import { bestEffort } from '../../core/observed.ts'
import type { Order } from '../../core/order.ts'
import type { AlertSubject } from '../../orders/alerts.ts'
import { chooseCluster } from '../../orders/choose-cluster.ts'
import type { DispatchServices, TypedLine } from '../../orders/events.ts'
import { listMissingArguments } from '../../syntax/parse.ts'
import { findNamed } from '../resolver/entities.ts'
import { type InexactLine, readInventory } from '../resolver/preview.ts'
import { splitOptions } from '../resolver/resolve-line.ts'
import { createReader, type Resolver } from './completion.ts'
import { recall } from './history.ts'
import { findAlertsAbove, findSubject, isNewer, type Subject } from './subjects.ts'

export interface Scene {
  inexactLine: InexactLine
  cluster: string | undefined
  /** The line names no cluster, and would mean another one without the conversation. */
  isClusterFromMemory: boolean
  /** These are unknown without a role, and while the cluster does not answer. */
  inventory: Inventory | undefined
  subject: Subject | undefined
  reader: Resolver
  isUnderAlert: boolean
  /** The person's turns in this cluster, the newest first. */
  turns: Turn[]
}

const isoHints = ['iso', 'system', 'create', 'clone', 'new', 'setup', 'mount', 'called', 'make', 'need', 'vm', 'server']

export async function openScene(
  { typed, locale, history }: { typed: TypedLine; locale: Locale; history: readonly Turn[] },
  alerts: readonly AlertSubject[],
  services: DispatchServices,
): Promise<Scene> {
  const named = splitOptions(typed.text).cluster
  const usual = await bestEffort(chooseCluster(named, typed, services), 'the command reports a wrong cluster itself')
  const remembered =
    alerts.length > 0 && isDirectMessage(typed) ? undefined : history.find(({ cluster }) => cluster)?.cluster
  const cluster = named === undefined ? (remembered ?? usual) : usual

  const isClusterFromMemory = cluster !== usual
  const argument = isClusterFromMemory ? cluster : named
  const clusterArgument = argument === undefined ? '' : ` cluster:${argument}`
  const inexactLine = { said: typed, locale, services, clusterArgument }

  // A list that costs requests of its own is read only for talk that may be about it.
  const unnamed = createReader(undefined, services.catalogue, [])
  const { sentence = '', line = '' } = history.find((turn) => turn.line) ?? {}
  const has = (text: string, hints: readonly string[]): boolean =>
    unnamed.read(text).words.some(({ term, thing }) => hints.includes(thing?.kind ?? term))
  const mayNameIso =
    has(typed.text, isoHints) || /^vm (?:create|clone)|content:iso/.test(line) || has(sentence, ['iso'])
  const mayNameGroup = !has(typed.text, ['size', 'memory', 'disk', 'cores']) || has(typed.text, ['group', 'ha'])
  const inventory = await readInventory(inexactLine, { mayNameIso, mayNameGroup })
  const turns = history.filter((turn) => (turn.cluster ?? cluster) === cluster)
  const subject =
    inventory && cluster !== undefined
      ? await findSubject({ history: turns, alerts, typed }, { cluster, inventory }, services)
      : undefined
  const teamNames = services.access.people.map(({ name }) => name)
  const reader = createReader(inventory, services.catalogue, teamNames)
  const isUnderAlert = alerts.length > 0
  return { inexactLine, cluster, isClusterFromMemory, inventory, subject, turns, isUnderAlert, reader }
}

/**
 * `why?` is an exact command that lacks its guest. With a question mark or under an alert it asks about the subject. Otherwise,
 * and without one subject, it opens its form as it always did.
 */
export async function withImpliedGuest(order: Order, typed: TypedLine, services: DispatchServices): Promise<Order> {
  const command = services.catalogue.commandAt(order.path)
  if (command.risk !== 'reads' || !listMissingArguments(order, command).includes('guest')) return order

  const history = await recall(typed, services)
  const alerts = await findAlertsAbove(typed, history, services)
  if (alerts.length === 0 && !typed.text.trimEnd().endsWith('?')) return order

  // Right after an alert, nobody asks "why?" about anything else.
  const ownTurns =
    typed.thread === undefined && alerts.some((alert) => isNewer(alert, history, services)) ? [] : history
  const { subject, inventory, cluster } = await openScene({ typed, locale: order, history: ownTurns }, alerts, services)
  const [only, second] = subject?.guests.length === 1 ? subject.guests : [...(subject?.nodes ?? [])]
  if (!subject || subject.isGone || cluster !== order.cluster || only === undefined || second !== undefined)
    return order

  const vmid = findNamed(only.toLowerCase(), inventory!)?.guest?.vmid
  if (vmid !== undefined && (await subject.isReplaced([vmid]))) return order
  return { ...order, values: { ...order.values, guest: only } }
}
