/**
 * Routes every typed line, click and timer from the inbox. Each line and click gets a reply, even if that's only a card
 * explaining why nothing was done.
 *
 * A line is an answer to the last question, a sentence or a command (see read-message.ts). A command becomes an order,
 * which is then executed. Clicks are handled in clicks.ts.
 *
 * The inbox redelivers events after a crash. The key of each reply card is derived from the event ID, so a redelivery
 * edits the same card.
 */

import type { PendingOrder } from '../core/cards/pending-order.ts'
import { UserError } from '../core/errors.ts'
import type { Locale } from '../core/language.ts'
import type { Order } from '../core/order.ts'
import type { Click, DispatchServices, Line, Timer, TypedLine } from '../orders/events.ts'
import { resumeAnswered } from '../orders/flow/decisions.ts'
import { executeOrder, resumeOrder } from '../orders/flow/execute.ts'
import { bringFormBack } from '../orders/form-refusals.ts'
import { aroundLine } from '../orders/middleware.ts'
import { notifyAfterWait } from '../orders/notify.ts'
import { buildOrder } from '../orders/read-order.ts'
import { explainPresentRefusal } from '../orders/schedule.ts'
import { notifyOfWaitEnd } from '../orders/solo-wait.ts'
import { findCreatingJob } from '../orders/waiting/needed-work.ts'
import { judgeWaitEnd } from '../orders/waiting/wait.ts'
import { startWaitingNote } from '../orders/waiting-note.ts'
import { parseLine } from '../syntax/parse-line.ts'
import { handleClick } from './clicks.ts'
import { auditRefusal, replyWithError, toRequest, type UserRequest, writePendingLine } from './conversation/answers.ts'
import { addToHistory, rememberOrder } from './conversation/history.ts'
import { withImpliedGuest } from './conversation/scene.ts'
import { classifyLine } from './read-message.ts'
import { readLocaleForLine } from './resolver/guess-line.ts'
import { mayBeSentence, showGroupHelp } from './resolver/resolve-line.ts'
import { handleAnswer } from './typed-answer.ts'
import { handleSentence, reinterpretCommand } from './typed-sentence.ts'

export class Dispatch {
  readonly #services: DispatchServices

  constructor(services: DispatchServices) {
    this.#services = services
  }

  /** Handles one line. Pass `parsed` if the line has been parsed already, as by `readMessage`. */
  handleLine(typed: TypedLine, parsed = parseLine(typed.text, this.#services.catalogue)): Promise<void> {
    return handleLine({ typed, parsed }, this.#services)
  }

  click(click: Click): Promise<void> {
    return handleClick(click, this.#services)
  }

  handleTimer(timer: Timer): Promise<void> {
    if (timer.ends === 'wait') return resumeQueuedOrder(timer.card, this.#services)
    return notifyOfWaitEnd(timer.card, timer.soloFrom, this.#services)
  }
}

async function handleLine(received: Line, services: DispatchServices): Promise<void> {
  const locale = await readLocaleForLine(received, services)
  const request = toRequest(received, locale, services)
  const { card, identity, target, thread } = request

  // Show a note if Proxmox is slow. The reply replaces the note.
  const notePlace = { key: card, asker: identity, target, thread, language: locale.language }
  const endWaitingNote = startWaitingNote(async () => notePlace, services)
  try {
    const [isAlreadyHandled] = await Promise.all([
      isQueuedOrDropped(card, services),
      addToHistory(received.typed, { thread }, services),
    ])
    if (isAlreadyHandled) return

    await aroundLine(await classifyLine(received, services), services, (line) => {
      switch (line.kind) {
        case 'command':
          return handleCommand(line, locale, services)
        case 'sentence':
          return handleSentence(line, locale, services)
        case 'answer':
          return handleAnswer(line, locale, services)
      }
    })
  } catch (thrown) {
    await replyWithError(thrown, request, services)
  } finally {
    await endWaitingNote()
  }
}

/** Turns a command into an order and executes it. Replies with the error if that fails. */
async function handleCommand(line: Line, locale: Locale, services: DispatchServices): Promise<void> {
  const { typed, parsed } = line
  let order: Order | undefined
  try {
    // Fill in the guest if the context implies one, as for `why?` under an alert. Then remember the order, so that a
    // later "stop it" can refer to it.
    order = await withImpliedGuest(await buildOrder(line, locale, services), line, services)
    await rememberOrder(typed, order, services)

    // The user may have typed only the name of a command group, such as `vm` without a subcommand.
    if (parsed.entry && parsed.isGroupAlone) await showGroupHelp(order, typed, services)
    else await executeOrder(order, services)
  } catch (thrown) {
    if (order && thrown instanceof UserError) await refuseOrder(order, thrown, line, locale, services)
    else await replyWithError(thrown, toRequest(line, locale, services), services)
  }
}

/** Tells the user why their order was rejected, or what they probably meant instead. */
async function refuseOrder(
  order: Order,
  refusal: UserError,
  line: Line,
  locale: Locale,
  services: DispatchServices,
): Promise<void> {
  const request = toRequest(line, locale, services)

  // Discord's dialog for a slash command has no card yet, so show the form on one to keep what the user has entered.
  if (line.typed.isFromForm && (await bringFormBack(refusal, order, services)))
    return auditRefusal(request, { path: order.path, result: refusal.code }, services)

  // If the guest is missing because a job is still creating it, mention that job.
  const job = await findCreatingJob(order, refusal, services)
  if (job !== undefined) {
    const notReadyError = new UserError('not-there-yet', { given: String(refusal.values.given), job })
    return replyWithError(notReadyError, request, services)
  }

  // `vm start it` is a valid command, and only the cluster can say that no guest has that name.
  if (mayBeSentence(refusal)) return reinterpretCommand(line, refusal, locale, services)

  // A scheduled change is validated against the cluster's current state. Point that out, as the user may not expect it.
  const remark = explainPresentRefusal(order, refusal.code)
  await replyWithError(refusal, request, services, remark === undefined ? {} : { remark })
}

/**
 * Returns whether this card's order is already queued behind other work, or was cancelled or dropped. A redelivered
 * message mustn't run again in those cases.
 */
async function isQueuedOrDropped(card: string, { pendingOrders, outbox }: DispatchServices): Promise<boolean> {
  const [pending, decision] = await Promise.all([pendingOrders.find(card), pendingOrders.decisionOf(card)])
  if (pending?.kind !== 'wait') return decision?.isDropped === true

  // Also require the card to show the order as queued. If we crashed between storing the order and showing its card,
  // the message has to run again or the user would get no reply.
  return (await outbox.find(card))?.message.state === 'queued'
}

/**
 * Resumes an order after the work that it was queued behind has finished. No user has clicked here, so any reply
 * replaces the order's public card.
 */
async function resumeQueuedOrder(card: string, services: DispatchServices): Promise<void> {
  const pending = await services.pendingOrders.find(card)
  // Also resume an order that is no longer of the `wait` kind but still has a stored answer. We may have crashed after
  // it left the wait and before its next card was shown.
  if (!pending || (pending.kind !== 'wait' && !pending.answer)) return

  const { requester: identity, target, thread, language, tz, run = 0 } = pending.order
  try {
    const isDropped = pending.kind === 'wait' && (await judgeWaitEnd(pending, services)) === 'dropped'
    if (!isDropped) await resumePendingOrder(pending, services)
  } catch (thrown) {
    const line = writePendingLine(pending, undefined, services)
    const request: UserRequest = { identity, target, thread, card, line, locale: { language, tz }, run, isPublic: true }
    await replyWithError(thrown, request, services)
    // Remove the order last, so that a crash repeats the error reply. Refetch it, because resuming may have changed it.
    await services.pendingOrders.remove((await services.pendingOrders.find(card)) ?? pending)
  }
  // Card edits notify no one, so after a long wait, mention the user if the card now shows a question or an error.
  await notifyAfterWait(pending.order, services)
}

const resumePendingOrder = (pending: PendingOrder, services: DispatchServices): Promise<void> =>
  pending.answer ? resumeAnswered(pending, pending.answer, services) : resumeOrder(pending, services)
