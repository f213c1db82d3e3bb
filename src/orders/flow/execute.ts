/**
 * Takes an order as far as it can go without further input. dispatch.ts calls `executeOrder` for each typed line.
 *
 * 1. An order that depends on unfinished work waits (wait.ts), and missing arguments open a form.
 * 2. The command makes a plan: an `answer` to show, an `act` that is done at once, or a `run`, which becomes a job.
 * 3. A risky change waits for a confirmation, and decisions.ts continues from there. Any other goes to carry-out.ts.
 *
 * After a crash the same line is handled again. The key of the card and the id of the job follow from the chat's event
 * id, so that gives the same card and the same job.
 */
import type { AuditEntry } from '../../core/audit.ts'
import { CardStage } from '../../core/cards/outbox.ts'
import { approvalClasses, type ChangePlan, type Plan } from '../../core/command.ts'
import { UserError } from '../../core/errors.ts'
import { requireSameGuests } from '../../core/guests/guest-identity.ts'
import type { Locale } from '../../core/language.ts'
import { lineOfAction, type Message } from '../../core/message.ts'
import type { Order, PendingOrder } from '../../core/order.ts'
import { roleToRequest } from '../../core/roles.ts'
import { convertArguments, listMissingArguments } from '../../syntax/parse.ts'
import { isAgreedPlan } from '../agreed-plan.ts'
import { approvalsNeeded, askToApproveOffer, askToConfirm, needsTypedName } from '../approvals.ts'
import { carryOutPlan, withClaim } from '../carry-out.ts'
import type { Click, DispatchServices } from '../events.ts'
import { showForm } from '../form.ts'
import { withLead } from '../lead.ts'
import { explainedCard, isInDirectMessage, showOnCard, toRequesterOnly } from '../order-card.ts'
import { bindToSeenGuests, readPlannedGuests } from '../order-guests.ts'
import { auditOrder, planForReaders, withProgress } from '../planning.ts'
import { readingOnce } from '../read-once.ts'
import { readOrder } from '../read-order.ts'
import { locateOrder, requireRequesterRole } from '../rights.ts'
import { refuseUnseenApproval } from '../unseen-approval.ts'
import { type Dependencies, findDependencies } from '../waiting/dependencies.ts'
import { dropLine } from '../waiting/drop-line.ts'
import { findNeededWork, refuseMistypedName } from '../waiting/needed-work.ts'
import { readOutcomes } from '../waiting/order-outcome.ts'
import { findSecondThoughts } from '../waiting/second-thoughts.ts'
import { deferOrder } from '../waiting/wait.ts'
import { withPageButton } from './page-for-role.ts'

interface Planned<P extends Plan = Plan> {
  order: Order
  plan: P
  /** The hash of a plan that the requester has already seen and confirmed, by pressing the button of an offer. */
  agreedPlan?: string | undefined
}

/** `stale`: the requester has confirmed a plan, but the cluster has changed since, and the plan with it. */
type Confirmation = 'not-needed' | 'missing' | 'stale' | 'given'

const noDependencies: Dependencies = { blockers: [], overtaken: [], earlier: [] }

/** @throws UserError if the order is refused */
export async function executeOrder(order: Order, services: DispatchServices, agreedPlan?: string): Promise<void> {
  const planned = await planOrWait(order, services)
  if (planned !== 'waits') await followPlan({ ...planned, agreedPlan }, services)
}

/**
 * Plans an order, unless it must first wait for its form or for other work.
 * @param before the form or the wait that it comes from
 */
export function planOrWait(
  order: Order,
  services: DispatchServices,
  before?: PendingOrder,
): Promise<Planned | 'waits'> {
  return readingOnce(services, async (shared) => {
    const command = services.catalogue.commandAt(order.path)
    const missingNames = listMissingArguments(order, command)
    // Converting the values refuses wrong ones before the cluster is read.
    if (missingNames.length === 0) convertArguments(order, command)

    // In a pasted block, a form waits for the lines before it, which may create what the form has to list.
    const opensFormNow = missingNames.length > 0 && order.follows === undefined
    const dependencies = opensFormNow ? noDependencies : await findDependencies(order, shared)
    if (dependencies.blockers.length > 0) {
      await refuseMistypedName(order, dependencies.earlier, shared)
      await deferOrder(dependencies.blockers, order, services, { before })
      return 'waits'
    }
    if (missingNames.length > 0) {
      await showForm(order, services, before)
      return 'waits'
    }

    try {
      // Where roles are limited to pools, this refuses guests outside the requester's pools, and pins names to VMIDs.
      const located = await locateOrder(order, shared)
      return await withProgress(located, services, () => planForReaders(located, shared))
    } catch (refusal) {
      if (!(refusal instanceof UserError)) throw refusal

      const needed = await findNeededWork(order, refusal, dependencies, shared)
      if (needed.length === 0) throw refusal

      const cards = needed.map(({ card }) => card)
      await deferOrder(await readOutcomes(cards, services), order, services, { before, refusal })
      return 'waits'
    }
  })
}

/** Shows an answer, explains a change (`--explain`), or goes on to make it. */
export async function followPlan(planned: Planned, services: DispatchServices, before?: PendingOrder): Promise<void> {
  const { plan, agreedPlan } = planned
  // The name is looked up each time, because somebody else may go on with an order, such as an update that has stopped.
  const order = { ...planned.order, requesterName: services.access.nameOf(planned.order.requester) }

  if (plan.kind === 'answer') {
    const { isPrivate, ...answer } = plan.answer
    const withNextStep = await services.nextSteps.addToResult({ state: 'info', ...answer }, order, services)
    const message = await withLead(await withPageButton(withNextStep, order, services), order, services)
    await showOnCard(isPrivate ? toRequesterOnly(order) : order, message, chooseStage(message, before), services)
  } else if (order.explain) {
    const message = explainedCard(order, plan, services.strings[order.language])
    await showOnCard(order, message, chooseStage(message, before), services)
  } else {
    await askOrCarryOut({ order, plan, agreedPlan }, services, before)
  }
}

/** A card never goes back to a lower stage. An answer must replace its form, but a provisional one must not hide a result. */
function chooseStage({ state }: Message, before: PendingOrder | undefined): number {
  if (before) return CardStage.decided
  return state === 'running' ? CardStage.interim : CardStage.waiting
}

async function askOrCarryOut(planned: Planned<ChangePlan>, services: DispatchServices, before?: PendingOrder) {
  const { order, plan } = planned
  // The order is refused if its guest was deleted while it waited, and the VMID given to another.
  if (before && order.seen) await requireSameGuests(services.clusters.get(order.cluster), order.seen)

  const details: Partial<AuditEntry> = {}
  if (before?.kind === 'form') details.action = 'form.submit'
  await auditOrder('asked', order, services, { changePlan: plan, ...details })
  // Colleagues cannot see a direct message, so a change that is asked for there about an incident shows in its thread.
  if (services.catalogue.commandAt(order.path).risk !== 'reads') await services.alerts?.traceChange(order)

  const thoughts = before?.kind === 'wait' ? await findSecondThoughts(before, services) : {}
  // Even a harmless change asks if it has waited for long, because nobody expects it any more.
  const confirmation = thoughts.question ? 'missing' : judgeConfirmation(planned, services)
  if (confirmation === 'not-needed') return carryOutPlan(order, plan, services)

  if (confirmation === 'given') {
    await auditOrder('confirmed', order, services, { action: 'confirm', changePlan: plan, approvals: [] })
    if (approvalsNeeded(order, plan, services) === 0) return carryOutPlan(order, plan, services, { approvedBy: [] })
    await askToApproveOffer(await withSeenGuests(order, plan, services), plan, services)
  } else {
    const isChanged = confirmation === 'stale'
    const options = { ...thoughts, after: before, isChanged }
    await askToConfirm(await withSeenGuests(order, plan, services), plan, services, options)
  }

  // If an approval is needed and no channel would show the request, a refusal replaces the question, or it would expire unseen.
  if (isInDirectMessage(order)) await refuseUnseenApproval(order.card, services)
}

function judgeConfirmation({ order, plan, agreedPlan }: Planned<ChangePlan>, services: DispatchServices): Confirmation {
  const isRisky = approvalClasses(services.catalogue.commandAt(order.path), plan).length > 0
  // Quorum has chosen the values of a proposed order, so the person checks them whatever the risk.
  const isNeeded = isRisky || order.isProposed === true
  if (agreedPlan === undefined) return isNeeded ? 'missing' : 'not-needed'

  // Even a harmless job asks again if it would do something other than what its button has promised.
  if (!isAgreedPlan(plan, agreedPlan, order, services)) return isNeeded || plan.kind === 'run' ? 'stale' : 'not-needed'
  if (!isNeeded) return 'not-needed'

  // Somebody without an approver types the target's name instead, and a button cannot stand in for that.
  return needsTypedName(order, plan, services) ? 'missing' : 'given'
}

/** Records which guests the plan is about, because Proxmox may give their VMIDs to others before people click. */
async function withSeenGuests(order: Order, plan: ChangePlan, services: DispatchServices): Promise<Order> {
  if (plan.kind === 'act') return order

  const planned = await readPlannedGuests(order, plan.job, services)
  if (planned.vmids.length === 0) return order

  const atSeconds = await services.clusters.get(order.cluster).nodeTime(plan.node)
  return { ...order, seen: { ...planned, atSeconds } }
}

/**
 * Goes on with an order whose wait for other work is over.
 * @throws UserError, after which the order is still pending
 */
export async function resumeOrder(pending: PendingOrder, services: DispatchServices): Promise<void> {
  const { order } = pending
  // The requester may have lost their role during the wait.
  await requireRequesterRole(order, services, roleToRequest(services.catalogue.commandAt(order.path)))
  const planned = await planOrWait(order, services, pending).catch((error) => dropIfNeeded(error, pending, services))
  if (planned === 'waits' || planned === 'dropped') return

  await withClaim(pending, services, (claimed) => followPlan(planned, services, claimed))
}

/** An order that is refused after the failure or cancel of earlier work has needed its result, and is dropped. */
async function dropIfNeeded(error: unknown, pending: PendingOrder, services: DispatchServices): Promise<'dropped'> {
  const awaited = error instanceof UserError ? await readOutcomes(pending.waitsFor ?? [], services) : []
  const needed = awaited.find(({ state }) => state === 'failed' || state === 'cancelled')
  if (!needed) throw error

  await dropLine(pending, needed, services)
  return 'dropped'
}

/**
 * Runs a line as if the person who clicked had typed it in the card's thread.
 * @param seenAtSeconds for a line about guests: when the card saw them. A newer guest with the same VMID is refused.
 */
export async function executeLine(
  line: string,
  { event, identity, target, card, action, locales }: Click,
  locale: Locale,
  services: DispatchServices,
  seenAtSeconds?: number,
): Promise<void> {
  const typed = { event, identity, target, thread: card, text: `/pve ${line}`, locales }
  const order = await readOrder(typed, locale, services)
  // Buttons such as Note run a command too, but can be used any number of times.
  if (lineOfAction(action) !== undefined) order.pressed = { card, action }
  if (seenAtSeconds === undefined) return executeOrder(order, services)

  await executeOrder(await bindToSeenGuests(order, seenAtSeconds, services), services)
}
