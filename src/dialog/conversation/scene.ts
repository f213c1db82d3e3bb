/**
 * Loads the context needed to understand a free-text chat message such as "reboot it". This "scene" consists of the
 * cluster that the conversation is about, the names in that cluster, and the guests or nodes that were last discussed
 * (the "subject").
 */

import type { Inventory, Turn } from '../../core/conversation.ts'
import { isDirectMessage } from '../../core/direct-messages.ts'
import type { Locale } from '../../core/language.ts'
import { bestEffort } from '../../core/observed.ts'
import type { Order } from '../../core/order.ts'
import type { AlertSubject } from '../../orders/alerts.ts'
import { chooseCluster } from '../../orders/choose-cluster.ts'
import type { DispatchServices, Line, TypedLine } from '../../orders/events.ts'
import { listMissingArguments } from '../../syntax/parse.ts'
import { findNamed } from '../resolver/entities.ts'
import { type InexactLine, readInventory } from '../resolver/preview.ts'
import { createReader, type Resolver } from './completion.ts'
import { recall } from './history.ts'
import { findAlertsAbove, findSubject, isNewer, type Subject } from './subjects.ts'

export interface Scene {
  /** The message, and what the resolver needs in order to reply to it. */
  inexactLine: InexactLine
  cluster: string | undefined
  /** Whether we took the cluster from the conversation, and the message would otherwise apply to a different one. */
  isClusterFromMemory: boolean
  /**
   * The names in the cluster. This and `subject` are `undefined` if the user has no role or the cluster isn't
   * responding.
   */
  inventory: Inventory | undefined
  subject: Subject | undefined
  reader: Resolver
  /** Whether the message may be a reaction to an alert in its thread or channel. */
  isUnderAlert: boolean
  /** The user's earlier messages and clicks about this cluster, newest first. */
  turns: Turn[]
}

interface SceneSource {
  typed: TypedLine
  /** The value of `cluster:` in the message. */
  namedCluster: string | undefined
  locale: Locale
  history: readonly Turn[]
}

/** Terms that suggest that a message may mention an ISO image. */
const isoHints = ['iso', 'system', 'create', 'clone', 'new', 'setup', 'mount', 'called', 'make', 'need', 'vm', 'server']

/**
 * Builds the scene for a message. The cluster is the one that the message specifies, or else the one from the
 * conversation, or else the default.
 */
export async function openScene(
  { typed, namedCluster, locale, history }: SceneSource,
  alerts: readonly AlertSubject[],
  services: DispatchServices,
): Promise<Scene> {
  // Choose the cluster. After a new alert in a direct message, the earlier conversation no longer decides it.
  const clusterWithoutHistory = await bestEffort(
    chooseCluster(namedCluster, typed, services),
    'the command reports a wrong cluster itself',
  )
  const rememberedCluster =
    alerts.length > 0 && isDirectMessage(typed) ? undefined : history.find(({ cluster }) => cluster)?.cluster
  const cluster = namedCluster === undefined ? (rememberedCluster ?? clusterWithoutHistory) : clusterWithoutHistory

  const isClusterFromMemory = cluster !== clusterWithoutHistory
  const argument = isClusterFromMemory ? cluster : namedCluster
  const clusterArgument = argument === undefined ? '' : ` cluster:${argument}`
  const inexactLine = { said: typed, locale, services, clusterArgument }

  // Listing ISO images and HA groups takes extra requests, so first parse the message without names to see if it may
  // need them.
  const readerWithoutNames = createReader(undefined, services.catalogue, [])
  const { sentence = '', line = '' } = history.find((turn) => turn.line) ?? {}
  const mentions = (text: string, hints: readonly string[]): boolean =>
    readerWithoutNames.read(text).words.some(({ term, thing }) => hints.includes(thing?.kind ?? term))
  const mayNameIso =
    mentions(typed.text, isoHints) || /^vm (?:create|clone)|content:iso/.test(line) || mentions(sentence, ['iso'])
  // A message about a guest's hardware doesn't need the HA groups, unless it also mentions HA or a group.
  const mayNameGroup =
    !mentions(typed.text, ['size', 'memory', 'disk', 'cores']) || mentions(typed.text, ['group', 'ha'])
  const inventory = await readInventory(inexactLine, { mayNameIso, mayNameGroup })
  // Find the subject among the turns that are about this cluster, or about no particular cluster.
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
 * Fills in the missing guest of a read-only command such as `why?` from the conversation. This only applies if the
 * command ends in a question mark or follows an alert, and there is exactly one subject. Otherwise the order is
 * returned unchanged, and the user is asked for the guest in a form.
 */
export async function withImpliedGuest(
  order: Order,
  { typed, parsed }: Line,
  services: DispatchServices,
): Promise<Order> {
  const command = services.catalogue.commandAt(order.path)
  if (command.risk !== 'reads' || !listMissingArguments(order, command).includes('guest')) return order

  const history = await recall(typed, services)
  const alerts = await findAlertsAbove(typed, history, services)
  if (alerts.length === 0 && !typed.text.trimEnd().endsWith('?')) return order

  // Right after a new alert, "why?" is about that alert, so ignore the earlier conversation.
  const relevantTurns =
    typed.thread === undefined && alerts.some((alert) => isNewer(alert, history, services)) ? [] : history
  const { subject, inventory, cluster } = await openScene(
    { typed, namedCluster: parsed.entry && parsed.given.cluster, locale: order, history: relevantTurns },
    alerts,
    services,
  )
  // Use the subject's only guest or, failing that, its only node.
  const [only, second] = subject?.guests.length === 1 ? subject.guests : [...(subject?.nodes ?? [])]
  if (!subject || subject.isGone || cluster !== order.cluster || only === undefined || second !== undefined)
    return order

  // Don't use the guest if its VMID has been reused since it was discussed.
  const vmid = findNamed(only.toLowerCase(), inventory!)?.guest?.vmid
  if (vmid !== undefined && (await subject.isReplaced([vmid]))) return order
  return { ...order, values: { ...order.values, guest: only } }
}
