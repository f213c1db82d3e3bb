/**
 * Takes an order (the user's request) as far as it can go without further input. dispatch.ts calls `executeOrder` for
 * each typed command.
 *
 * 1. If the order depends on unfinished work, it waits (see wait.ts). If arguments are missing, we show a form.
 * 2. The command returns a plan: an `answer` to show, an `act` to perform immediately, or a `run`, which becomes a job.
 * 3. A risky change waits for a confirmation, and decisions.ts takes over from there. Other changes go straight to
 *    carry-out.ts.
 *
 * After a crash, the same message is handled again. The card key and the job ID are derived from the chat event's ID,
 * so this results in the same card and the same job.
 */

import type { AuditEntry } from '../../core/audit.ts'
import { CardStage } from '../../core/cards/outbox.ts'
import { approvalClasses, type ChangePlan, type Plan } from '../../core/command.ts'
import { UserError } from '../../core/errors.ts'
import type { Locale } from '../../core/language.ts'
import { lineOfAction, type Message } from '../../core/message.ts'
import type { Order, PendingOrder } from '../../core/order.ts'
import { roleToRequest } from '../../core/roles.ts'
import { convertArguments, listMissingArguments } from '../../syntax/parse.ts'
import { approvalsNeeded, askToApproveOffer, askToConfirm, needsTypedName } from '../approvals.ts'
import { findAnswerAudience, isPrivateResult } from '../audience.ts'
import { carryOutPlan, withClaim } from '../carry-out.ts'
import type { Click, DispatchServices } from '../events.ts'
import { showForm } from '../form.ts'
import { finishReply } from '../middleware.ts'
import { hasTriedPrecaution } from '../missed-precautions.ts'
import { explainedCard, isInDirectMessage, showOnCard, toRequesterOnly } from '../order-card.ts'
import { bindToSeenGuests, readPlannedGuests, requireSeenGuests } from '../order-guests.ts'
import { type AgreedPlan, listPlanChanges } from '../plan-changes.ts'
import { auditOrder, planForReaders, withProgress } from '../planning.ts'
import { readingOnce } from '../read-once.ts'
import { readOrder } from '../read-order.ts'
import { refuseIfRemoved } from '../removed-since.ts'
import { locateOrder, requireRequesterRole } from '../rights.ts'
import { refuseUnseenApproval } from '../unseen-approval.ts'
import { type Dependencies, findDependencies } from '../waiting/dependencies.ts'
import { dropLine } from '../waiting/drop-line.ts'
import { findNeededWork, refuseMistypedName } from '../waiting/needed-work.ts'
import { readOutcomes } from '../waiting/order-outcome.ts'
import { findSecondThoughts, type SecondThoughts } from '../waiting/second-thoughts.ts'
import { deferOrder } from '../waiting/wait.ts'
import { withPageButton } from './page-for-role.ts'

interface Planned<P extends Plan = Plan> {
  order: Order
  plan: P
  /** The plan that the requester has already seen and confirmed by accepting an offer, if any. */
  agreedPlan?: AgreedPlan | undefined
}

/** The status of the requester's confirmation. It is also `missing` if the plan has changed since they gave it. */
type Confirmation = 'not-needed' | 'missing' | 'given'

const noDependencies: Dependencies = { blockers: [], overtaken: [], earlier: [] }

/**
 * Plans an order and acts on the plan, unless the order first has to wait for a form or for other work.
 * @param agreedPlan a plan that the requester has already confirmed
 * @throws UserError if the order is rejected
 */
export async function executeOrder(order: Order, services: DispatchServices, agreedPlan?: AgreedPlan): Promise<void> {
  const planned = await planOrWait(order, services)
  if (planned !== 'waits') await followPlan({ ...planned, agreedPlan }, services)
}

/**
 * Plans an order. Returns `'waits'` instead if we showed a form for missing arguments or queued the order behind other
 * work.
 * @param before the pending form or wait that the order is resuming from, if any
 */
export function planOrWait(
  order: Order,
  services: DispatchServices,
  before?: PendingOrder,
): Promise<Planned | 'waits'> {
  return readingOnce(services, async (shared) => {
    const command = services.catalogue.commandAt(order.path)
    const missingNames = listMissingArguments(order, command)
    // Convert the values just to validate them, so that invalid ones are rejected before we read the cluster.
    if (missingNames.length === 0) convertArguments(order, command)

    // In a pasted block of commands, the form waits for the earlier ones, which may create something it has to list.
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
      // If roles are limited to pools, this rejects guests outside the requester's pools and resolves guest names to
      // VMIDs.
      const located = await locateOrder(order, shared)
      return await withProgress(located, services, () => planForReaders(located, shared))
    } catch (refusal) {
      if (!(refusal instanceof UserError)) throw refusal

      // The requester's own unfinished work may fix the error. If so, wait for that work instead of failing.
      const neededWork = await findNeededWork(order, refusal, dependencies, shared)
      if (neededWork.length === 0) throw refusal

      const cards = neededWork.map(({ card }) => card)
      await deferOrder(await readOutcomes(cards, services), order, services, { before, refusal })
      return 'waits'
    }
  })
}

/**
 * Acts on a plan: shows it if it's an answer, describes the change for `--explain`, and otherwise starts the change.
 */
export async function followPlan(planned: Planned, services: DispatchServices, before?: PendingOrder): Promise<void> {
  const { plan, agreedPlan } = planned
  // Look up the requester's name every time, because a different user may take over an order, such as a stopped update.
  const order = { ...planned.order, requesterName: services.access.nameOf(planned.order.requester) }
  const addressed = isPrivateResult(order, plan, services) ? toRequesterOnly(order) : order

  if (plan.kind === 'answer') {
    const { isPrivate: _isPrivate, ...answer } = plan.answer
    const withNextStep = await services.nextSteps.addToResult({ state: 'info', ...answer }, order, services)
    const message = await finishReply(await withPageButton(withNextStep, order, services), order, services)
    const audience = await findAnswerAudience(order, services)
    await showOnCard({ ...addressed, audience }, message, chooseStage(message, before), services)
  } else if (order.explain) {
    const message = explainedCard(order, plan, services.strings[order.language])
    await showOnCard(addressed, message, chooseStage(message, before), services)
  } else {
    await askOrCarryOut({ order, plan, agreedPlan }, services, before)
  }
}

/**
 * Returns the stage to show a reply at. A card never goes back to a lower stage, so a reply to a pending order needs a
 * stage high enough to replace its form, and a provisional reply needs one low enough not to hide a result.
 */
function chooseStage({ state }: Message, before: PendingOrder | undefined): number {
  if (before) return CardStage.decided
  return state === 'running' ? CardStage.interim : CardStage.waiting
}

/** Records the request in the audit trail, then either makes the change or asks for a confirmation or approval. */
async function askOrCarryOut(planned: Planned<ChangePlan>, services: DispatchServices, before?: PendingOrder) {
  const { order, plan, agreedPlan } = planned
  // Reject the order if its guest was deleted during the wait and the VMID now belongs to a different guest.
  if (before && order.seen) await requireSeenGuests(order, order.seen, services)

  const details: Partial<AuditEntry> = {}
  if (before?.kind === 'form') details.action = 'form.submit'
  await auditOrder('asked', order, services, { changePlan: plan, ...details })
  // Colleagues can't see direct messages, so if the change was requested in one and concerns an incident, also show it
  // in the incident's thread.
  if (services.catalogue.commandAt(order.path).risk !== 'reads') await services.alerts?.traceChange(order)

  const changes = agreedPlan ? listPlanChanges(agreedPlan, plan, order, services) : []
  const confirmation = getConfirmationStatus(planned, changes, services)
  const hasWaited = before?.kind === 'wait'
  if (confirmation === 'not-needed' && !hasWaited) return carryOutPlan(order, plan, services)

  // Collect any reasons to reconsider the change, such as a long delay or a backup that was refused.
  let reasonsToReconsider: SecondThoughts = {}
  if (hasWaited) reasonsToReconsider = await findSecondThoughts(before, services)
  else if (await hasTriedPrecaution(order, services))
    reasonsToReconsider = await findSecondThoughts({ order }, services)
  // After a long wait, ask for a confirmation even if the change is harmless, because the user no longer expects it.
  if (confirmation === 'not-needed' && !reasonsToReconsider.question) return carryOutPlan(order, plan, services)

  if (confirmation === 'given' && !reasonsToReconsider.question && !reasonsToReconsider.remark) {
    await auditOrder('confirmed', order, services, { action: 'confirm', changePlan: plan, approvals: [] })
    if (approvalsNeeded(order, plan, services) === 0) return carryOutPlan(order, plan, services, { approvedBy: [] })
    await askToApproveOffer(await withSeenGuests(order, plan, services), plan, services)
  } else {
    const options = { ...reasonsToReconsider, after: before, changes }
    await askToConfirm(await withSeenGuests(order, plan, services), plan, services, options)
  }

  // If the order needs an approval but no channel would show the request, replace the question with an error. Otherwise
  // it would expire without any approver seeing it.
  if (isInDirectMessage(order)) await refuseUnseenApproval(order.card, services)
}

/** Determines whether the change needs the requester's confirmation and, if so, whether they have already given it. */
function getConfirmationStatus(
  { order, plan, agreedPlan }: Planned<ChangePlan>,
  changes: readonly string[],
  services: DispatchServices,
): Confirmation {
  const isRisky = approvalClasses(services.catalogue.commandAt(order.path), plan).length > 0
  // Quorum chose the values of a proposed order itself, so the user has to check them regardless of the risk.
  const isNeeded = isRisky || order.isProposed === true
  if (agreedPlan === undefined) return isNeeded ? 'missing' : 'not-needed'

  // If the plan differs from the one that the user accepted, ask again. For a job, do so even if it's harmless.
  if (changes.length > 0) return isNeeded || plan.kind === 'run' ? 'missing' : 'not-needed'
  if (!isNeeded) return 'not-needed'

  // A requester who has no possible approver may have to type the target's name instead. A click can't replace that.
  return needsTypedName(order, plan, services) ? 'missing' : 'given'
}

/**
 * Returns the order with a record of the guests that its job affects and when we saw them. Proxmox may reassign their
 * VMIDs to other guests before the user clicks.
 */
async function withSeenGuests(order: Order, plan: ChangePlan, services: DispatchServices): Promise<Order> {
  if (plan.kind === 'act') return order

  const plannedGuests = await readPlannedGuests(order, plan.job, services)
  if (plannedGuests.vmids.length === 0) return order

  const atSeconds = await services.clusters.withoutNames(order.cluster).nodeTime(plan.node)
  return { ...order, seen: { ...plannedGuests, atSeconds } }
}

/**
 * Resumes an order that has finished waiting for other work.
 * @throws UserError if the order is rejected, in which case it remains pending
 */
export async function resumeOrder(pending: PendingOrder, services: DispatchServices): Promise<void> {
  const { order } = pending
  // Check the role again, because the requester may have lost it during the wait.
  await requireRequesterRole(order, services, roleToRequest(services.catalogue.commandAt(order.path)))
  await refuseIfRemoved(order.requester, order.askedAt, services.access)
  const planned = await planOrWait(order, services, pending).catch((error) =>
    dropIfDependencyFailed(error, pending, services),
  )
  if (planned === 'waits' || planned === 'dropped') return

  await withClaim(pending, services, (claimed) => followPlan(planned, services, claimed))
}

/**
 * Drops an order that was rejected after the work it waited for had failed or been cancelled, on the assumption that it
 * needed that work's result. Otherwise rethrows the error.
 */
async function dropIfDependencyFailed(
  error: unknown,
  pending: PendingOrder,
  services: DispatchServices,
): Promise<'dropped'> {
  const awaited = error instanceof UserError ? await readOutcomes(pending.waitsFor ?? [], services) : []
  const failedDependency = awaited.find(({ state }) => state === 'failed' || state === 'cancelled')
  if (!failedDependency) throw error

  await dropLine(pending, failedDependency, services)
  return 'dropped'
}

/**
 * Runs a command as if the user who clicked had typed it in the card's thread.
 * @param seenAtSeconds for a command about guests, the time at which the card saw them. A newer guest with the same
 *   VMID is rejected.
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
  // Remember which command button was pressed, so that it can be hidden once the change is accepted. Other buttons,
  // such as "Note", also run a command but can be used any number of times.
  if (lineOfAction(action) !== undefined) order.pressed = { card, action }
  if (seenAtSeconds === undefined) return executeOrder(order, services)

  await executeOrder(await bindToSeenGuests(order, seenAtSeconds, services), services)
}
