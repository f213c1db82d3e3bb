/**
 * Asks a command for its plan: what an order (a typed command line) would do. Planning only reads the cluster.
 *
 * An order is planned several times: when it is typed, at each confirmation or approval, and before its job runs.
 * `planHash` tells whether the result is still the same.
 *
 * Proxmox's list of guests lags by some seconds, and silently omits what the token may not see. The command gets a
 * client that makes up for the lag. For a command that judges whole lists, the card also says if some are hidden.
 */

import type { AuditEntry } from '../core/audit.ts'
import { CardStage } from '../core/cards/outbox.ts'
import type { Answer, ChangePlan, Plan, RunPlan } from '../core/command.ts'
import { Unavailable, UserError } from '../core/errors.ts'
import {
  type HiddenList,
  judgesWholeLists,
  noteHiddenLists,
  qualifyAbsence,
  withHiddenLists,
} from '../core/evidence/hidden-lists.ts'
import { retryWithCurrentNames } from '../core/guests/renamed-guests.ts'
import { createTranslate, interpolate } from '../core/language.ts'
import type { Field } from '../core/message.ts'
import { withField } from '../core/message.ts'
import { noNode, type Order } from '../core/order.ts'
import type { ProxmoxPort, Strings } from '../core/ports.ts'
import { steadyNow } from '../core/time.ts'
import { pinDay } from '../core/values/pin-day.ts'
import { refuseIfStillJoining } from '../core/work/joining.ts'
import { convertArguments } from '../syntax/parse.ts'
import { refuseUnlessItCanWait } from './due-order.ts'
import type { DispatchServices } from './events.ts'
import { withLead } from './lead.ts'
import { nameClusterInPlan } from './name-cluster.ts'
import { shortTitle, showOnCard } from './order-card.ts'
import { warnOfOwnGuest } from './own-guest.ts'
import { getPlanReader, readingOnce } from './read-once.ts'
import { limitToPools, requesterRights, requireRequesterRole } from './rights.ts'
import { isBeforeDue } from './schedule.ts'

/** After this time the card says that the cluster is being read. */
const progressAfterMs = 1200
/** The limit for a command that concerns no cluster. */
const withoutClusterMs = 20_000

/**
 * Asks the command what the order would do. This only reads the cluster.
 * @throws UserError
 */
export const planOrder = (order: Order, services: DispatchServices): Promise<Plan> =>
  readingOnce(services, (shared) => askCommand(order, shared))

async function askCommand(order: Order, services: DispatchServices): Promise<Plan> {
  const { path, cluster, language } = order
  const command = services.catalogue.commandAt(path)
  const { role, pools } = await requesterRights(order, services)
  const strings = command.text[language].strings as Record<string, string> | undefined
  const client = cluster === '' ? undefined : getPlanReader(services, cluster)
  const limit = client?.pace.startSeries('plan')
  const signal = limit?.signal ?? AbortSignal.timeout(withoutClusterMs)

  const planWith = async (proxmox?: ProxmoxPort): Promise<Plan> => {
    // Lists show the requester's pools only. Other commands see all guests, to notice whom they would affect.
    const visibleCluster = proxmox && command.pools === 'shown' ? limitToPools(proxmox, pools) : proxmox
    return command.plan({
      args: convertArguments(pinDay(order), command),
      // A command that concerns no cluster gets no client, and uses none.
      proxmox: visibleCluster as ProxmoxPort,
      cluster,
      caller: { identity: order.requester, role, pools, language, tz: order.tz },
      channel: order.target,
      thread: order.thread,
      isForLater: isBeforeDue(order, services.now()),
      plannedNodes: order.placement?.nodes,
      path,
      translate: createTranslate(strings),
      userError: UserError.unchecked,
      services: services.entriesOf && cluster !== '' ? { ...services, ...services.entriesOf(cluster) } : services,
      signal,
    })
  }

  const beganAtMs = services.planReaders?.beganAtMs ?? steadyNow()
  let reader = client
  let hiddenLists: HiddenList[] = []
  if (reader && judgesWholeLists(command)) {
    reader = withHiddenLists(reader, (lists) => {
      hiddenLists = lists
    })
  }

  const planning = reader ? retryWithCurrentNames(reader, planWith) : planWith()
  const commandPlan = await planning
    .catch(async (error) => {
      const refusal = services.explain(error)
      if (client && refusal instanceof UserError && refusal.code === 'node-without-certificate')
        await refuseIfStillJoining(String(refusal.values.node), client, services.work)

      throw client ? await qualifyAbsence(client, error, signal) : error
    })
    .catch((error) => {
      const hasTimedOut = error === signal.reason
      throw hasTimedOut ? new Unavailable('proxmox-slow', { service: `Proxmox ${cluster}`, cause: error }) : error
    })
    .finally(() => limit?.end())

  const amended = commandPlan.kind === 'answer' ? undefined : services.amendPlan?.(commandPlan, order, command)
  const warned = warnOfOwnGuest(amended ?? commandPlan, order, services)
  const plan = noteHiddenLists(warned, hiddenLists, { command, cluster, language })
  if (plan.kind === 'run' && plan.role) await requireRequesterRole(order, services, plan.role)
  await refuseUnlessItCanWait(order, plan, services)

  const viewpoint = client?.nodeReadWithoutQuorum?.(beganAtMs)
  if (plan.kind !== 'answer' || viewpoint === undefined) return nameClusterInPlan(plan, order, services)
  return { ...plan, answer: withViewpoint(plan.answer, viewpoint, services.strings[language]) }
}

/** A node without quorum calls every node that it does not reach offline, so the card names the node that answered. */
function withViewpoint(card: Answer, node: string, { common }: Strings): Answer {
  const field: Field = {
    name: common.viewpoint,
    value: interpolate(common.viewpointWithoutQuorum, { node }),
    tone: 'warning',
  }
  return withField(card, field)
}

/**
 * Plans an order in the language of those who read its card. An answer is for the requester; a change concerns the whole
 * channel, so it is planned again in the channel's language where one is configured.
 */
export function planForReaders(order: Order, services: DispatchServices): Promise<{ order: Order; plan: Plan }> {
  return readingOnce(services, async (shared) => {
    const plan = await planOrder(order, shared)
    const language = services.channels.languageOf(order.target) ?? order.language
    if (plan.kind === 'answer' || order.explain || language === order.language) return { order, plan }

    const translated = { ...order, language }
    return { order: translated, plan: await planOrder(translated, shared) }
  })
}

/** Says on the card that the cluster is being read if `work` takes longer than a moment. */
export async function withProgress<T>(order: Order, services: DispatchServices, work: () => Promise<T>): Promise<T> {
  const { common } = services.strings[order.language]
  const timer = setTimeout(() => {
    const note = order.cluster === '' ? {} : { text: interpolate(common.reading, { cluster: order.cluster }) }
    withLead({ title: shortTitle(order.line), state: 'running', ...note }, order, services)
      .then((message) => showOnCard(order, { ...message, state: 'running' }, CardStage.interim, services))
      .catch((error) => services.report(error, { card: order.card }))
  }, progressAfterMs)

  try {
    return await work()
  } finally {
    clearTimeout(timer)
  }
}

/** The time on the clock that dates the job of a plan, in seconds. */
export async function readPlanClock(
  { cluster }: Order,
  { node }: RunPlan,
  services: DispatchServices,
): Promise<number> {
  return node === noNode ? services.now() / 1000 : services.clusters.get(cluster).nodeTime(node)
}

/** Identifies what people confirm and approve: if the plan changes in a way that matters, so does its hash. */
export function planHash(order: Order, plan: ChangePlan, { catalogue, hash }: DispatchServices): string {
  const risk = plan.risk === undefined ? {} : { risk: plan.risk }
  if (plan.kind === 'act') return hash({ values: order.values, state: plan.state ?? null, ...risk })
  const { worker, payload } = plan.job
  return hash({ worker: catalogue.workerName(worker), payload, cluster: order.cluster, state: plan.state, ...risk })
}

/** Writes to the audit trail what is wanted or was decided. Wait for it before acting: nothing happens unrecorded. */
export async function auditOrder(
  kind: AuditEntry['kind'],
  order: Order,
  services: DispatchServices,
  details: Partial<AuditEntry> & { changePlan?: ChangePlan } = {},
): Promise<void> {
  const { requester: who, target, cluster, card, path, line } = order
  const { changePlan: plan, ...entry } = details
  const planned = plan && { title: plan.title, hash: planHash(order, plan, services), fields: plan.fields }

  await services.audit({ kind, who, target, cluster: cluster || undefined, card, path, line, plan: planned, ...entry })
}
