/**
 * Routes a click to whatever owns the clicked card: an order that waits on that card, a feature, a command button or a
 * job.
 *
 * The inbox redelivers a click after a crash, so one that isn't idempotent is wrapped in `services.once`.
 */
import { answerCardKey, originalCard, replyCardKey } from '../core/cards/card-keys.ts'
import type { PendingOrder } from '../core/cards/pending-order.ts'
import { UserError } from '../core/errors.ts'
import type { Locale } from '../core/language.ts'
import { timestampMarkup } from '../core/time.ts'
import type { CardClick, CardClicks, Click, DispatchServices } from '../orders/events.ts'
import { askClicks } from '../orders/flow/ask-for-role.ts'
import { decide } from '../orders/flow/decisions.ts'
import { RefusalOnForm, refuseOtherObject } from '../orders/form-refusals.ts'
import { jobClicks } from '../orders/job.ts'
import { readLocale, tryReadLine } from '../orders/read-order.ts'
import { maySeeOrder } from '../orders/rights.ts'
import { type NotePlace, startWaitingNote } from '../orders/waiting-note.ts'
import { blockClicks } from './blocks/block-buttons.ts'
import { commandClicks, threadOfAnswer } from './buttons/command-buttons.ts'
import { auditRefusal, replyWithError, type UserRequest, writePendingLine } from './conversation/answers.ts'
import { rememberClick } from './conversation/history.ts'
import { offerClicks } from './conversation/offer-buttons.ts'
import { decidingActions } from './turns.ts'

/**
 * Finds and runs the handler for a click, and replies with any error. If several users click on the same question, the
 * first click wins and the others are told who was faster.
 */
export async function handleClick(click: Click, services: DispatchServices): Promise<void> {
  const { identity, target, card: thread, action } = click
  const locale = await readLocale(click, services)
  const card = replyCardKey(services.hash(click.event))
  const findCommandCard = () => services.outbox.find(answerCardKey(click, services))
  const request: UserRequest = { identity, target, thread, card, line: action, action, locale }

  const endWaitingNote = startWaitingNote(() => placeWaitingNote(click, locale, services), services)
  try {
    const handler = await findClickHandler(click, locale, services)
    // Clicking an offer removes its button, so a redelivery of that click finds no handler. If the command's card
    // already exists, ignore the click instead of rejecting it as too late.
    if (!handler && (await findCommandCard())) return
    if (!handler) return await refuseLateClick(click, locale, services)

    request.locale = { ...locale, language: handler.language ?? locale.language }
    await rememberClick(click, request.locale, services)
    request.line = handler.line

    // `once` records the click as handled when `take` has finished, so that a redelivery doesn't repeat it.
    if (handler.isRepeatable) await handler.take()
    else await services.once({ card, who: identity, target, line: handler.line, action }, handler.take)
  } catch (thrown) {
    if (thrown instanceof RefusalOnForm) {
      const path = tryReadLine(request.line, services.catalogue)?.entry.path
      return await auditRefusal(request, { path, result: thrown.code }, services)
    }

    // If the button's command already has a progress card, put the error on that card, or it would show progress
    // forever.
    const commandCard = await findCommandCard()
    await replyWithError(
      thrown,
      commandCard ? { ...request, card: commandCard.key, thread: commandCard.thread } : request,
      services,
    )
  } finally {
    await endWaitingNote()
  }
}

/**
 * Returns the handler for a click, or `undefined` if there is none. The handler's `take` function performs the action.
 */
export async function findClickHandler(
  click: Click,
  locale: Locale,
  services: DispatchServices,
): Promise<CardClick | undefined> {
  const pending = await services.pendingOrders.find(originalCard(click.card))
  const routers = pending
    ? listRoutersBesideOrder(click, pending)
    : [askClicks, ...services.cardClicks, offerClicks, blockClicks, commandClicks, jobClicksOnAnyCopy]

  for (const findHandler of routers) {
    const handler = await findHandler(click, locale, services)
    if (handler) return handler
  }
  return pending && buildDecisionHandler(click, pending, locale, services)
}

/** Approvers in other channels click on a copy of the card, but orders and jobs are stored under the original's key. */
const onOriginalCard = (click: Click): Click => ({ ...click, card: originalCard(click.card) })

const jobClicksOnAnyCopy: CardClicks = (click, locale, services) => jobClicks(onOriginalCard(click), locale, services)

/** Returns the routers for those buttons on a pending order's card that don't decide about the order. */
function listRoutersBesideOrder({ action }: Click, { kind, hasBegun }: PendingOrder): CardClicks[] {
  const routers: CardClicks[] = []
  // A form's card may also have buttons that suggest commands. Those run their command instead of answering the form.
  if (kind === 'form' && !action.startsWith('form.')) routers.push(offerClicks)
  // A stop command that is waiting may have a button to cancel the job that is blocking it.
  if (kind === 'wait') routers.push(commandClicks)
  // If the order has just become a job, "Cancel" has to go to that job.
  if (hasBegun) routers.push(jobClicksOnAnyCopy)
  return routers
}

/** Returns the handler for a click that decides about a pending order, for example by confirming or cancelling it. */
async function buildDecisionHandler(
  click: Click,
  pending: PendingOrder,
  { language }: Locale,
  services: DispatchServices,
): Promise<CardClick> {
  // A refusal quotes `line`, so only give the command to a user whose role covers it.
  const maySee = await maySeeOrder(click, pending.order, services)
  return {
    line: maySee ? writePendingLine(pending, click.values, services) : click.action,
    isRepeatable: true,
    async take() {
      await refuseOtherObject(onOriginalCard(click), pending, services)
      await decide(onOriginalCard(click), pending, language, services)
    },
  }
}

/** Throws the error for a click that has no handler, saying who already made the decision if we know that. */
async function refuseLateClick(click: Click, locale: Locale, services: DispatchServices): Promise<never> {
  const decision = await services.pendingOrders.decisionOf(originalCard(click.card))
  if (decision?.by === undefined) throw new UserError('nothing-waits')
  const who = services.access.nameOf(decision.by)
  throw new UserError('already-decided', { who, time: timestampMarkup(decision.at, locale) })
}

/**
 * Returns where to show the note that Proxmox is slow. It goes where the reply will appear: on the card itself if the
 * click answers a pending question, and otherwise below the card.
 */
async function placeWaitingNote(click: Click, { language }: Locale, services: DispatchServices): Promise<NotePlace> {
  const { outbox, pendingOrders } = services
  const asker = click.identity
  const [card, pending] = await Promise.all([outbox.find(click.card), pendingOrders.find(originalCard(click.card))])
  if (pending) {
    const { target, thread } = pending.order
    return { key: click.card, asker, target, thread, language: card?.language ?? language, isQuestion: true }
  }

  // This click may have just resolved the question. The reply is then on the card itself, and a note below the card
  // would never be replaced.
  if (card && decidingActions.includes(click.action) && (await pendingOrders.decisionOf(originalCard(card.key)))) {
    return { key: card.key, asker, target: card.target, language }
  }

  // A reply to a private card goes to that card's channel, even if the click came from somewhere else.
  const target = card?.onlyTo === undefined ? click.target : card.target
  return { key: answerCardKey(click, services), asker, target, thread: card && threadOfAnswer(card), language }
}
