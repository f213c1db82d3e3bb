/**
 * Carries out a plan that needs no further confirmation or approval. A job is queued for a worker, and an action is
 * performed directly in this process.
 *
 * After a crash, the same order arrives again, but nothing happens twice: the job gets the same ID, and `services.once`
 * skips the action.
 */

import type { AuditedGuest } from '../core/audit.ts'
import { CardStage } from '../core/cards/outbox.ts'
import { type ActionPlan, type ChangePlan, type JobPlan, listWarningTexts } from '../core/command.ts'
import { type Message, opensForm } from '../core/message.ts'
import type { Order, OrderedJob, PressedButton } from '../core/order.ts'
import type { OwnOrder } from '../core/work/own-work.ts'
import { isPrivateResult } from './audience.ts'
import type { DispatchServices } from './events.ts'
import { buildJob } from './job-record.ts'
import {
  type Agreement,
  agreementField,
  isInDirectMessage,
  showChange,
  showOnCard,
  toRequesterOnly,
  withWarnings,
} from './order-card.ts'
import { readAuditedGuests } from './order-guests.ts'
import { auditOrder } from './planning.ts'
import { tryReadLine } from './read-order.ts'
import { describeQueuedJob } from './schedule.ts'

declare module '../core/command.ts' {
  interface JobPlan {
    /** The stopped guests that the job starts, whatever its command. `withStartGuard` sets this. */
    startedVmids?: readonly number[]
  }
}

const maxSearchedCards = 20

interface AllowedChange<P extends ChangePlan> {
  order: Order
  plan: P
  /** Who confirmed or approved the change, for display on the card. Undefined if no one had to. */
  agreement: Agreement | undefined
}

/** Queues the plan's job, or performs its action and shows the result. */
export async function carryOutPlan(
  order: Order,
  plan: ChangePlan,
  services: DispatchServices,
  agreement?: Agreement,
): Promise<void> {
  if (plan.kind === 'job') return queueJob({ order, plan, agreement }, services)

  const { card, requester, target, cluster, path, line } = order
  // An order that needs no cluster has an empty name there, which the audit trail leaves out.
  const auditEntry = { card, who: requester, target, cluster: cluster === '' ? undefined : cluster, path, line }
  await services.once(auditEntry, () => performAction({ order, plan, agreement }, services))
}

async function queueJob(change: AllowedChange<JobPlan>, services: DispatchServices): Promise<void> {
  const { order, plan, agreement } = change
  const job = await buildJob(order, plan, services, agreement)

  const guests = await readAuditedGuests(order, plan.job, services)
  await auditOrder('ordered', order, services, { changePlan: plan, guests, approvals: job.approvedBy, job: job.id })

  // Show the card before queueing the job. If we crash in between, the message is redelivered and the job is queued
  // then. The other way around, the card could be missing permanently.
  const card = describeQueuedJob(job, services.strings[order.language], services.now())
  await showChange(order, card, CardStage.queued, services)

  const offeredButtons = await findOfferedButtons(job, plan, guests, services)
  if (offeredButtons.length > 0) job.offeredButtons = offeredButtons
  await services.enqueue(job)
}

/**
 * Returns the buttons on the cards of earlier jobs that would do what this job does to one of its guests, such as
 * Start on the card of a new VM.
 */
async function findOfferedButtons(
  job: OrderedJob,
  { startedVmids = [] }: JobPlan,
  guests: readonly AuditedGuest[],
  services: DispatchServices,
): Promise<PressedButton[]> {
  const { catalogue, outbox, work } = services
  const vmids = new Set([...(job.seen?.vmids ?? []), ...startedVmids].map(String))
  if (vmids.size === 0 || job.dueAtMs !== undefined) return []

  const isDoneByJob = (line: string): boolean => {
    const [, path = '', vmid = ''] = /^(.+) (\d+)$/.exec(line) ?? []
    if (!vmids.has(vmid)) return false

    const entry = tryReadLine(path, catalogue)?.entry
    const isStart = entry?.path.endsWith(' start') === true && startedVmids.includes(Number(vmid))
    return isStart || entry?.command === catalogue.commandAt(job.path)
  }
  // The job that created a guest only has its name, unless the user chose the VMID.
  const guestNames = new Set([...vmids, ...guests.map(({ name }) => name?.toLowerCase())])
  const isAboutSameGuest = ({ path, subjects: { changes, uses } }: OwnOrder): boolean =>
    path !== job.path && [...changes, ...uses].some((subject) => guestNames.has(subject.replace('guest:', '')))

  const earlierJobs = (await work.listEnded(job.cluster, isAboutSameGuest)).slice(0, maxSearchedCards)
  const cards = await Promise.all(earlierJobs.map(({ card }) => outbox.find(card)))
  return cards
    .filter((card) => card !== undefined)
    .flatMap(({ key, message: { actions = [] } }) =>
      actions
        .filter(({ id, line = '' }) => !opensForm(id) && isDoneByJob(line))
        .map(({ id }) => ({ card: key, action: id })),
    )
}

async function performAction(change: AllowedChange<ActionPlan>, services: DispatchServices): Promise<void> {
  const { order, plan } = change
  const result = await buildResultCard(await plan.act(order.card), change, services)

  // Hide the button that triggered the change. For jobs, this happens when the job is queued.
  if (order.pressed && hasMadeChange(order, result, services)) await services.outbox.hideButton?.(order.pressed)

  const mustHideResult = isPrivateResult(order, plan, services) && !isInDirectMessage(order)
  if (mustHideResult) await showPrivateResult(result, change, services)
  else await showChange(order, result, CardStage.decided, services)
}

/** Adds a button for the next setup step to an action's result, and either who agreed to it or the plan's warnings. */
async function buildResultCard(
  result: Message,
  { order, plan, agreement }: AllowedChange<ActionPlan>,
  services: DispatchServices,
): Promise<Message> {
  if (!agreement) {
    // Nobody was asked, so the result is the only card that can show the plan's warnings.
    const warned = withWarnings(result, listWarningTexts(plan), services.strings[order.language])
    return services.nextSteps.addToResult(warned, order, services)
  }

  const card = await services.nextSteps.addToResult(result, order, services)
  const { fields = [] } = card
  return { ...card, fields: [...fields, agreementField(agreement, order, services)] }
}

/** Returns whether an action made its change. False for read-only commands, whose buttons can be pressed again. */
function hasMadeChange(order: Order, result: Message, services: DispatchServices): boolean {
  const command = services.catalogue.commandAt(order.path)
  return command.risk !== 'reads' && result.state !== 'failed' && result.state !== 'refused'
}

/** Shows the result to the requester only. If the channel has seen a question about it, it gets the outcome too. */
async function showPrivateResult(
  result: Message,
  { order, agreement }: AllowedChange<ActionPlan>,
  services: DispatchServices,
): Promise<void> {
  const privateOrder = toRequesterOnly(order)
  if (!agreement) {
    await showChange(privateOrder, result, CardStage.decided, services)
    return
  }

  // The channel gets no buttons, and no image such as a VM's screen. The requester gets the image on a second card.
  const { image, actions: _actions, ...outcome } = result
  await showChange(order, outcome, CardStage.decided, services)
  if (image) await showOnCard({ ...privateOrder, card: `${order.card}-private` }, result, CardStage.decided, services)
}
