/**
 * Asks a command for its plan. Planning only reads the cluster, so it is safe to repeat: an order is planned when it is
 * typed, at each confirmation or approval, and before its job runs.
 *
 * `planOrder` calls the command's `plan` under a time limit, adds the warnings that concern every command, and checks
 * what depends on the plan: whether it needs a higher role, and whether it can be scheduled.
 */
import type { AuditEntry } from '../core/audit.ts'
import { CardStage } from '../core/cards/outbox.ts'
import type { Answer, ChangePlan, Command, Plan, RunPlan } from '../core/command.ts'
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
import { type Message, withField } from '../core/message.ts'
import type { Order } from '../core/order.ts'
import type { ProxmoxPort, Strings } from '../core/ports.ts'
import { steadyNow } from '../core/time.ts'
import { pinDay } from '../core/values/pin-day.ts'
import { refuseIfStillJoining } from '../core/work/joining.ts'
import type { Interruption, JobRequest } from '../core/worker.ts'
import { planLineOfBlock } from '../syntax/met-goal.ts'
import { convertArguments } from '../syntax/parse.ts'
import { planHash } from './agreed-plan.ts'
import { refuseUnlessItCanWait } from './due-order.ts'
import type { DispatchServices } from './events.ts'
import { withLead } from './lead.ts'
import { nameClusterInFields } from './name-cluster.ts'
import { shortTitle, showOnCard } from './order-card.ts'
import { getPlanReader, readingOnce } from './read-once.ts'
import { limitToPools, requesterRights, requireRequesterRole } from './rights.ts'
import { isBeforeDue } from './schedule.ts'

/** After this time the card says that the cluster is being read. */
const progressAfterMs = 1200
/** The limit for a command that concerns no cluster. */
const withoutClusterMs = 20_000
const noCluster = ''

interface PlanCall {
  order: Order
  command: Command
  rights: Awaited<ReturnType<typeof requesterRights>>
  signal: AbortSignal
  services: DispatchServices
}

/** @throws UserError if the order is refused, and Unavailable if Proxmox does not answer in time */
export function planOrder(order: Order, allServices: DispatchServices): Promise<Plan> {
  // Within `readingOnce`, identical reads share one request.
  return readingOnce(allServices, async (services) => {
    const { cluster, language } = order
    const command = services.catalogue.commandAt(order.path)
    const rights = await requesterRights(order, services)
    const client = cluster === noCluster ? undefined : getPlanReader(services, cluster)
    const beganAtMs = services.planReaders?.beganAtMs ?? steadyNow()

    let { plan, hiddenLists } = await withTimeLimit(cluster, client, async (signal) => {
      const call = { order, command, rights, signal, services }
      return client ? planOnCluster(call, client) : { plan: await callCommand(call), hiddenLists: [] }
    })

    // Only a student's lab sets `amendPlan`, to say what a change costs in the exam.
    if (plan.kind !== 'answer' && services.amendPlan) plan = services.amendPlan(plan, order, command)
    if (plan.kind === 'run') plan = warnOfOwnGuest(plan, order, services)
    plan = noteHiddenLists(plan, hiddenLists, { command, cluster, language })

    // Both throw: if this plan needs a higher role than the requester's, and if `at:` schedules what is no unattended job.
    if (plan.kind === 'run' && plan.role) await requireRequesterRole(order, services, plan.role)
    await refuseUnlessItCanWait(order, plan, services)
    if (plan.kind !== 'answer') return { ...plan, fields: nameClusterInFields(plan.fields, order, services) }

    const nodeWithoutQuorum = client?.nodeReadWithoutQuorum?.(beganAtMs)
    if (nodeWithoutQuorum === undefined) return plan
    return { ...plan, answer: withViewpoint(plan.answer, nodeWithoutQuorum, services.strings[language]) }
  })
}

/** All reads of a plan share one limit, which grows while the cluster answers slowly. */
async function withTimeLimit<T>(
  cluster: string,
  client: ProxmoxPort | undefined,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const deadline = client?.pace.startSeries('plan')
  const signal = deadline?.signal ?? AbortSignal.timeout(withoutClusterMs)
  try {
    return await work(signal)
  } catch (error) {
    const hasTimedOut = error === signal.reason
    throw hasTimedOut ? new Unavailable('proxmox-slow', { service: `Proxmox ${cluster}`, cause: error }) : error
  } finally {
    deadline?.end()
  }
}

async function planOnCluster(call: PlanCall, client: ProxmoxPort): Promise<{ plan: Plan; hiddenLists: HiddenList[] }> {
  // Proxmox silently omits what the token may not see. A card that sums up all guests must say if some are hidden.
  const reports: HiddenList[][] = []
  const reader = judgesWholeLists(call.command) ? withHiddenLists(client, (lists) => reports.push(lists)) : client

  try {
    // Proxmox lists a renamed guest under its old name for some seconds.
    const plan = await retryWithCurrentNames(reader, (proxmox) => callCommand(call, proxmox))
    return { plan, hiddenLists: reports.at(-1) ?? [] }
  } catch (error) {
    // A node that is still joining has no certificate yet. The person should wait, not repair it.
    const refusal = call.services.explain(error)
    if (refusal instanceof UserError && refusal.code === 'node-without-certificate')
      await refuseIfStillJoining(String(refusal.values.node), client, call.services.work)

    // "No such VM" also names the missing privilege, if the token may just not see the VM.
    throw await qualifyAbsence(client, error, call.signal)
  }
}

async function callCommand(call: PlanCall, proxmox?: ProxmoxPort): Promise<Plan> {
  const { order, command, rights, signal, services } = call
  const { path, cluster, language } = order
  // Lists show the requester's pools only. Other commands see all guests, to notice whom they would affect.
  const visibleCluster = proxmox && command.pools === 'shown' ? limitToPools(proxmox, rights.pools) : proxmox
  // With several clusters, this hides the hosts, power devices and probes of the others from the plan.
  const clusterServices = cluster === noCluster ? undefined : services.entriesOf?.(cluster)

  const context: Parameters<Command['plan']>[0] = {
    // `pinDay` keeps "yesterday" the same day when the order is planned again after midnight.
    args: convertArguments(pinDay(order), command),
    // A command that concerns no cluster gets no client, and uses none.
    proxmox: visibleCluster as ProxmoxPort,
    cluster,
    caller: { identity: order.requester, role: rights.role, pools: rights.pools, language, tz: order.tz },
    channel: order.target,
    thread: order.thread,
    isForLater: isBeforeDue(order, services.now()),
    plannedNodes: order.placement?.nodes,
    path,
    translate: createTranslate(command.text[language].strings as Record<string, string> | undefined),
    userError: UserError.unchecked,
    services: clusterServices ? { ...services, ...clusterServices } : services,
    signal,
  }
  return order.laterLines ? planLineOfBlock(order, command, context) : command.plan(context)
}

/** Warns if the job would stop the guest in which Quorum itself runs. This changes neither the plan's risk nor its hash. */
function warnOfOwnGuest(plan: RunPlan, { cluster, language }: Order, { power, strings }: DispatchServices): RunPlan {
  const place = power.findOwnPlace(cluster)
  if (place.kind !== 'guest') return plan

  const interruption = listInterruptions(plan.job).find(({ vmid }) => vmid === place.vmid)
  if (!interruption) return plan

  const warning = interpolate(strings[language].hosts.ownGuest[interruption.effect], { vmid: place.vmid })
  return { ...plan, warnings: [warning, ...plan.warnings] }
}

const listInterruptions = ({ worker, payload }: JobRequest): readonly Interruption[] =>
  worker.interrupts?.(payload) ?? worker.parts?.(payload).flatMap(listInterruptions) ?? []

/** A node without quorum calls every node that it does not reach offline, so the card names the node that answered. */
function withViewpoint(card: Answer, node: string, { common }: Strings): Answer {
  const value = interpolate(common.viewpointWithoutQuorum, { node })
  return withField(card, { name: common.viewpoint, value, tone: 'warning' })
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
    const progress: Message = { title: shortTitle(order.line), state: 'running' }
    if (order.cluster !== noCluster) progress.text = interpolate(common.reading, { cluster: order.cluster })
    // `interim` is the lowest stage, so this never replaces a result that reaches the outbox first.
    withLead(progress, order, services)
      .then((message) => showOnCard(order, { ...message, state: 'running' }, CardStage.interim, services))
      .catch((error) => services.report(error, { card: order.card }))
  }, progressAfterMs)

  try {
    return await work()
  } finally {
    clearTimeout(timer)
  }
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
