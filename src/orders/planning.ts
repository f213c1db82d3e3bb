/**
 * Computes the plan for an order (the user's request), which says what the command would do. Planning only reads the
 * cluster, so it's safe to repeat. An order is planned when it's typed, on every confirmation or approval, and again
 * before its job runs.
 *
 * `planOrder` calls the command's `plan` function with a timeout, and lets the features' middleware add to the plan. It
 * then runs the checks that depend on the plan: whether the plan requires a higher role, and whether it can be
 * scheduled.
 */
import type { AuditEntry } from '../core/audit.ts'
import { CardStage } from '../core/cards/outbox.ts'
import type { Answer, ChangePlan, Command, Plan } from '../core/command.ts'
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
import type { Rights } from '../core/roles.ts'
import { steadyNow } from '../core/time.ts'
import { pinDay } from '../core/values/pin-day.ts'
import { refuseIfStillJoining } from '../core/work/joining.ts'
import { planLineOfBlock } from '../syntax/already-done.ts'
import { requireDeclaredWorker } from '../syntax/command-permissions.ts'
import { convertArguments } from '../syntax/parse.ts'
import { planHash } from './agreed-plan.ts'
import { refuseUnlessItCanWait } from './due-order.ts'
import type { DispatchServices } from './events.ts'
import { aroundPlan, finishReply } from './middleware.ts'
import { nameClusterInFields } from './name-cluster.ts'
import { shortTitle, showOnCard } from './order-card.ts'
import { getPlanClusters, readingOnce } from './read-once.ts'
import { noCluster } from './read-order.ts'
import { openCluster, requesterRights, requireRequesterRole } from './rights.ts'
import { isBeforeDue } from './schedule.ts'

/** How long `withProgress` waits before it shows on the card that we're reading the cluster. */
const progressAfterMs = 1200
/** The planning timeout for commands that don't involve a cluster. */
const noClusterTimeoutMs = 20_000

interface PlanCall {
  order: Order
  command: Command
  rights: Rights
  signal: AbortSignal
  services: DispatchServices
  isOffer: boolean
}

/**
 * Returns the order's plan. Its `kind` is `answer` (a reply to show), `action` (a change to make immediately) or `job`
 * (a job to queue).
 * @throws UserError if the order is rejected
 * @throws Unavailable if Proxmox doesn't respond in time
 */
export function planOrder(order: Order, allServices: DispatchServices, { isOffer = false } = {}): Promise<Plan> {
  // Inside `readingOnce`, identical Proxmox requests are only sent once and share the response.
  return readingOnce(allServices, async (services) => {
    const plan = await aroundPlan(order, services, (current) => askCommandForPlan(current, services, { isOffer }))
    if (plan.kind === 'job') requireDeclaredWorker(order.path, plan.job.worker, services.catalogue)

    // Throw if the plan needs a higher role than the requester has, or if it's scheduled but isn't an unattended job.
    if (plan.kind === 'job' && plan.needs === 'admin') await requireRequesterRole(order, services, 'admin')
    await refuseUnlessItCanWait(order, plan, services)

    if (plan.kind === 'answer') return plan
    return { ...plan, fields: nameClusterInFields(plan.fields, order, services) }
  })
}

/** Returns the command's own plan, with a warning if what it read from the cluster may be incomplete or outdated. */
async function askCommandForPlan(
  order: Order,
  services: DispatchServices,
  { isOffer }: { isOffer: boolean },
): Promise<Plan> {
  const command = services.catalogue.commandAt(order.path)
  const { rights, proxmox } = await openForPlan(order, command, services)
  const beganAtMs = services.planReaders?.beganAtMs ?? steadyNow()

  const plan = await withTimeLimit(order.cluster, proxmox, (signal) => {
    const call = { order, command, rights, signal, services, isOffer }
    return proxmox ? planOnCluster(call, proxmox) : callCommand(call)
  })
  if (plan.kind !== 'answer') return plan

  // Check whether any of the data to show came from a node without quorum since planning began.
  const nodeWithoutQuorum = proxmox?.nodeReadWithoutQuorum?.(beganAtMs)
  if (nodeWithoutQuorum === undefined) return plan
  return { ...plan, answer: withViewpoint(plan.answer, nodeWithoutQuorum, services.strings[order.language]) }
}

/** Returns the requester's rights, and the client with which the command is planned. */
async function openForPlan(
  order: Order,
  command: Command,
  services: DispatchServices,
): Promise<{ rights: Rights; proxmox: ProxmoxPort | undefined }> {
  const clusters = getPlanClusters(services)
  const otherGuests = command.pools === 'shown' ? 'omitted' : 'nameless'
  if (command.scope === 'cluster') return openCluster(order, services, clusters, otherGuests)

  // A command such as `help` also works without a role, and then gets no client.
  const rights = await requesterRights(order, services)
  return { rights, proxmox: clusters.open(rights) }
}

/**
 * Runs `work` with one deadline for all of its requests. The deadline is longer while the cluster is responding slowly.
 */
async function withTimeLimit<T>(
  cluster: string,
  client: ProxmoxPort | undefined,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const deadline = client?.pace.startSeries('plan')
  const signal = deadline?.signal ?? AbortSignal.timeout(noClusterTimeoutMs)
  try {
    return await work(signal)
  } catch (error) {
    const hasTimedOut = error === signal.reason
    throw hasTimedOut ? new Unavailable('proxmox-slow', { service: `Proxmox ${cluster}`, cause: error }) : error
  } finally {
    deadline?.end()
  }
}

/**
 * Calls the command with a Proxmox client. The plan says which of Proxmox's lists may be incomplete because of the API
 * token's privileges.
 */
async function planOnCluster(call: PlanCall, client: ProxmoxPort): Promise<Plan> {
  const { command, order } = call
  // Proxmox silently omits whatever the API token isn't allowed to see. Track that for commands that rely on complete
  // lists, so that a card that summarizes all guests can say if some are hidden.
  const reports: HiddenList[][] = []
  const reader = judgesWholeLists(command) ? withHiddenLists(client, (lists) => reports.push(lists)) : client

  try {
    // Retry if a guest name isn't found, because Proxmox lists a renamed guest under its old name for a few seconds.
    const plan = await retryWithCurrentNames(reader, (proxmox) => callCommand(call, proxmox))
    return noteHiddenLists(plan, reports.at(-1) ?? [], { command, cluster: order.cluster, language: order.language })
  } catch (error) {
    // A node that is still joining has no certificate yet. Tell the user to wait instead of suggesting a repair.
    const refusal = call.services.explain(error)
    if (refusal instanceof UserError && refusal.code === 'node-without-certificate')
      await refuseIfStillJoining(String(refusal.values.node), client, call.services.work)

    // If the token might just not be allowed to see the VM, add the missing privilege to a "no such VM" error.
    throw await qualifyAbsence(client, error, call.signal)
  }
}

/** Builds the context that a command's `plan` function receives, and calls the function. */
async function callCommand(call: PlanCall, proxmox?: ProxmoxPort): Promise<Plan> {
  const { order, command, rights, signal, services, isOffer } = call
  const { path, cluster, language } = order
  // If there are several clusters, hide the other clusters' hosts, power devices and probes from the plan.
  const clusterServices = cluster === noCluster ? undefined : services.entriesOf?.(cluster)

  const context: Parameters<Command['plan']>[0] = {
    // `pinDay` ensures that "yesterday" still means the same day if the order is planned again after midnight.
    args: convertArguments(withDefaults(pinDay(order)), command),
    // This is undefined for commands that don't involve a cluster. The cast is safe because they don't use it.
    proxmox: proxmox as ProxmoxPort,
    cluster,
    caller: { identity: order.requester, role: rights.role, pools: rights.pools, language, tz: order.tz },
    channel: order.target,
    thread: order.thread,
    isForLater: isBeforeDue(order, services.now()),
    isOffer,
    plannedNodes: order.placement?.nodes,
    path,
    translate: createTranslate(command.text[language].strings as Record<string, string> | undefined),
    strings: services.strings[language],
    userError: UserError.unchecked,
    services: clusterServices ? { ...services, ...clusterServices } : services,
    signal,
  }
  // `laterLines` is set if the user pasted several commands at once. Those are treated as done if the cluster is
  // already in the requested state.
  return order.laterLines ? planLineOfBlock(order, command, context) : command.plan(context)
}

/** Returns the order with the defaults that users were shown in place of the arguments that they omitted. */
function withDefaults(order: Order): Order {
  const values = { ...order.values }
  for (const [name, value] of Object.entries(order.defaults ?? {})) {
    if (value !== undefined) values[name] ??= value
  }
  return { ...order, values }
}

/**
 * Adds a warning that the data comes from `node`, which has no quorum. A node in that state reports every node that it
 * can't reach as offline.
 */
function withViewpoint(card: Answer, node: string, { common }: Strings): Answer {
  const value = interpolate(common.viewpointWithoutQuorum, { node })
  return withField(card, { name: common.viewpoint, value, tone: 'warning' })
}

/**
 * Plans an order in the language of the card's audience. An answer is meant for the requester, so it uses their
 * language. A change concerns the whole channel, so it's planned again in the channel's language if one is configured.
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

/** Runs `work`, and shows on the order's card that we're reading the cluster if it takes over `progressAfterMs`. */
export async function withProgress<T>(order: Order, services: DispatchServices, work: () => Promise<T>): Promise<T> {
  const { common } = services.strings[order.language]
  const timer = setTimeout(() => {
    const progress: Message = { title: shortTitle(order.line), state: 'running' }
    if (order.cluster !== noCluster) progress.text = interpolate(common.reading, { cluster: order.cluster })
    // Use `interim`, the lowest card stage, so that this can't overwrite a result that reaches the outbox first.
    finishReply(progress, order, services)
      .then((message) => showOnCard(order, { ...message, state: 'running' }, CardStage.interim, services))
      .catch((error) => services.report(error, { card: order.card }))
  }, progressAfterMs)

  try {
    return await work()
  } finally {
    clearTimeout(timer)
  }
}

/** Records a request or a decision in the audit trail. Await this before acting, so that no action goes unrecorded. */
export async function auditOrder(
  kind: AuditEntry['kind'],
  order: Order,
  services: DispatchServices,
  details: Partial<AuditEntry> & { changePlan?: ChangePlan } = {},
): Promise<void> {
  const { requester: who, target, cluster, card, path, line } = order
  const { changePlan: plan, ...entry } = details
  const auditedPlan = plan && { title: plan.title, hash: planHash(order, plan, services), fields: plan.fields }

  await services.audit({
    kind,
    who,
    target,
    cluster: cluster === noCluster ? undefined : cluster,
    card,
    path,
    line,
    plan: auditedPlan,
    ...entry,
  })
}
