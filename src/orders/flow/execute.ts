/**
 * Takes an order as far as it can go without further input. dispatch.ts calls `executeOrder` for each typed command.
 *
 * 1. If the order depends on unfinished work, it waits (see waiting/wait.ts). If arguments are missing, we show a form.
 * 2. The command returns a plan, which is an answer to show, an action to perform immediately, or a job to queue.
 * 3. An answer is shown here. An action or a job goes on to start-change.ts, which may ask for a confirmation first.
 *
 * An order that waits or shows a form is stored as a `PendingOrder`. When it continues, it goes through the same steps
 * again, and that record is passed along as `pending`, so that the next card or question replaces it.
 *
 * After a crash, the same message is handled again. The card key and the job ID are derived from the chat event's ID,
 * so this results in the same card and the same job.
 */

import { CardStage } from '../../core/cards/outbox.ts'
import type { PendingOrder } from '../../core/cards/pending-order.ts'
import type { Answer, Plan } from '../../core/command.ts'
import { UserError } from '../../core/errors.ts'
import type { Locale } from '../../core/language.ts'
import { lineOfAction, type Message } from '../../core/message.ts'
import type { Order } from '../../core/order.ts'
import { roleToRequest } from '../../core/roles.ts'
import { convertArguments, listMissingArguments } from '../../syntax/parse.ts'
import { findAnswerAudience, isPrivateResult } from '../audience.ts'
import type { Click, DispatchServices } from '../events.ts'
import { showForm } from '../form.ts'
import { finishReply } from '../middleware.ts'
import { explainedCard, showOnCard, toRequesterOnly } from '../order-card.ts'
import { bindToSeenGuests } from '../order-guests.ts'
import type { AgreedPlan } from '../plan-changes.ts'
import { planForReaders, withProgress } from '../planning.ts'
import { readingOnce } from '../read-once.ts'
import { readOrder } from '../read-order.ts'
import { refuseIfRemoved } from '../removed-since.ts'
import { locateOrder, requireRequesterRole } from '../rights.ts'
import { findDependencies } from '../waiting/dependencies.ts'
import { dropLine } from '../waiting/drop-line.ts'
import { findNeededWork, refuseMistypedName } from '../waiting/needed-work.ts'
import { type OrderOutcome, readOutcomes } from '../waiting/order-outcome.ts'
import { deferOrder } from '../waiting/wait.ts'
import { withOrderLock } from './order-lock.ts'
import { withPageButton } from './page-for-role.ts'
import { startChange } from './start-change.ts'

interface PlannedOrder {
  order: Order
  plan: Plan
  /** The plan that the requester has already seen and confirmed by accepting an offer, if any. */
  agreedPlan?: AgreedPlan | undefined
}

/** An order either has a plan now, or has been stored until its form is submitted or other work has finished. */
type PlanningResult = { status: 'planned'; order: Order; plan: Plan } | { status: 'waiting' }

/**
 * Plans an order and acts on the plan, unless the order first has to wait for a form or for other work.
 * @param agreedPlan a plan that the requester has already confirmed
 * @throws UserError if the order is rejected
 */
export async function executeOrder(order: Order, services: DispatchServices, agreedPlan?: AgreedPlan): Promise<void> {
  const result = await planOrWait(order, services)
  if (result.status === 'waiting') return

  await followPlan({ order: result.order, plan: result.plan, agreedPlan }, services)
}

/**
 * Plans an order, unless it has to wait for other work or needs a form for its missing arguments.
 * @throws UserError if the order is rejected
 */
export function planOrWait(order: Order, services: DispatchServices, pending?: PendingOrder): Promise<PlanningResult> {
  // With `cachingServices`, the checks and the plan share one response for each distinct Proxmox request.
  return readingOnce(services, async (cachingServices) => {
    const command = services.catalogue.commandAt(order.path)
    const needsForm = listMissingArguments(order, command).length > 0
    // Reject invalid values before we read the cluster, and before the order waits for anything.
    if (!needsForm) {
      const context = { args: convertArguments(order, command), userError: UserError.unchecked, services }
      command.checkValues?.(context)
    }

    // A form normally opens at once. Among several pasted commands, it first waits for the earlier ones, which may
    // create something that it has to list.
    const followsPastedCommands = order.follows !== undefined
    if (needsForm && !followsPastedCommands) return waitForForm(order, services, pending)

    const dependencies = await findDependencies(order, cachingServices)
    if (dependencies.blockers.length > 0) {
      await refuseMistypedName(order, dependencies.earlier, cachingServices)
      await deferOrder(dependencies.blockers, order, services, { before: pending })
      return { status: 'waiting' }
    }
    if (needsForm) return waitForForm(order, services, pending)

    try {
      // If roles are limited to pools, this rejects guests outside the requester's pools and resolves guest names to
      // VMIDs.
      const located = await locateOrder(order, cachingServices)
      const planned = await withProgress(located, services, () => planForReaders(located, cachingServices))
      return { status: 'planned', order: planned.order, plan: planned.plan }
    } catch (error) {
      if (!(error instanceof UserError)) throw error

      // The requester's own unfinished work may fix the error. If so, wait for that work instead of failing.
      const neededWork = await findNeededWork(order, error, dependencies, cachingServices)
      if (neededWork.length === 0) throw error

      const neededCards = neededWork.map((work) => work.card)
      const blockers = await readOutcomes(neededCards, services)
      await deferOrder(blockers, order, services, { before: pending, refusal: error })
      return { status: 'waiting' }
    }
  })
}

async function waitForForm(order: Order, services: DispatchServices, pending?: PendingOrder): Promise<PlanningResult> {
  await showForm(order, services, pending)
  return { status: 'waiting' }
}

/**
 * Acts on a plan: shows it if it's an answer, describes the change for `--explain`, and otherwise starts the change.
 */
export async function followPlan(
  planned: PlannedOrder,
  services: DispatchServices,
  pending?: PendingOrder,
): Promise<void> {
  const { plan, agreedPlan } = planned
  // Look up the requester's name every time, because a different user may take over an order, such as a stopped update.
  const order = { ...planned.order, requesterName: services.access.nameOf(planned.order.requester) }
  const replyTo = isPrivateResult(order, plan, services) ? toRequesterOnly(order) : order

  if (plan.kind === 'answer') {
    const message = await buildAnswerCard(plan.answer, order, services)
    const audience = await findAnswerAudience(order, services)
    await showOnCard({ ...replyTo, audience }, message, chooseStage(message, pending), services)
  } else if (order.explain) {
    const message = explainedCard(order, plan, services.strings[order.language])
    await showOnCard(replyTo, message, chooseStage(message, pending), services)
  } else {
    await startChange({ order, plan, agreedPlan, pending }, services)
  }
}

/** Adds what any answer can have: buttons for the next setup step and for paging someone, and what features add. */
async function buildAnswerCard(answer: Answer, order: Order, services: DispatchServices): Promise<Message> {
  const { isPrivate: _isPrivate, ...content } = answer
  const withNextStep = await services.nextSteps.addToResult({ state: 'info', ...content }, order, services)
  const withButtons = await withPageButton(withNextStep, order, services)
  return finishReply(withButtons, order, services)
}

/**
 * Returns the stage to show a reply at. A card never goes back to a lower stage, so a reply to a pending order needs a
 * stage high enough to replace its form, and a provisional reply needs one low enough not to hide a result.
 */
function chooseStage(reply: Message, pending: PendingOrder | undefined): number {
  if (pending) return CardStage.decided
  return reply.state === 'running' ? CardStage.interim : CardStage.waiting
}

/**
 * Resumes an order that has finished waiting for other work.
 * @throws UserError if the order is rejected, in which case it remains pending
 */
export async function resumeOrder(pending: PendingOrder, services: DispatchServices): Promise<void> {
  const { order } = pending
  // Check the role again, because the requester may have lost it during the wait.
  const command = services.catalogue.commandAt(order.path)
  await requireRequesterRole(order, services, roleToRequest(command))
  await refuseIfRemoved(order.requester, order.askedAt, services.access)

  let result: PlanningResult
  try {
    result = await planOrWait(order, services, pending)
  } catch (error) {
    if (!(error instanceof UserError)) throw error

    // If the work that the order waited for didn't succeed, assume that the order needed its result, and say that.
    const failedWork = await findFailedDependency(pending, services)
    if (!failedWork) throw error
    await dropLine(pending, failedWork, services)
    return
  }
  if (result.status === 'waiting') return

  await withOrderLock(pending, services, (locked) => followPlan(result, services, locked))
}

/** Returns the first work that the order waited for and that has failed or been cancelled. */
async function findFailedDependency(
  pending: PendingOrder,
  services: DispatchServices,
): Promise<OrderOutcome | undefined> {
  const outcomes = await readOutcomes(pending.waitsFor ?? [], services)
  return outcomes.find(({ state }) => state === 'failed' || state === 'cancelled')
}

/**
 * Runs a command as if the user who clicked had typed it in the card's thread.
 * @param seenAtSeconds for a command about guests, the time at which the card listed them. A newer guest with the same
 *   VMID is rejected.
 */
export async function executeLine(
  line: string,
  click: Click,
  locale: Locale,
  services: DispatchServices,
  seenAtSeconds?: number,
): Promise<void> {
  const { event, identity, target, card, action, locales } = click
  const typed = { event, identity, target, thread: card, text: `/pve ${line}`, locales }
  let order = await readOrder(typed, locale, services)

  // Remember which command button was pressed, so that it can be hidden once the change is accepted. Other buttons,
  // such as "Note", also run a command but can be used any number of times.
  const isCommandButton = lineOfAction(action) !== undefined
  if (isCommandButton) order.pressed = { card, action }
  if (seenAtSeconds !== undefined) order = await bindToSeenGuests(order, seenAtSeconds, services)

  await executeOrder(order, services)
}
