/**
 * Routes every typed message and click from the inbox. Each one gets a reply, even if that's only a card explaining why
 * nothing was done.
 *
 * A message can be a "yes" or "no" to the last question, a shortcut, or an exact command, which becomes an order (the
 * user's parsed request). If parsing fails, the message may be free text, so we pass it to the resolver, which either
 * answers it or suggests a command. A click goes to whatever owns the clicked card: a pending order, a feature, a
 * command button or a job.
 *
 * The inbox redelivers events after a crash. The key of each reply card is derived from the event ID, so a redelivery
 * edits the same card. Clicks that aren't idempotent are wrapped in `services.once`.
 */
import { answerCardKey, originalCard, replyCardKey } from '../core/cards/card-keys.ts'
import { UserError } from '../core/errors.ts'
import { readButtonTimestamp } from '../core/guests/guest-identity.ts'
import { interpolate, type Locale } from '../core/language.ts'
import { asksBack, type Message } from '../core/message.ts'
import type { Order, PendingOrder } from '../core/order.ts'
import { timestampMarkup } from '../core/time.ts'
import type { Click, DispatchServices, Timer, TypedLine } from '../orders/events.ts'
import { askClicks } from '../orders/flow/ask-for-role.ts'
import { decide, resumeAnswered } from '../orders/flow/decisions.ts'
import { executeOrder, resumeOrder } from '../orders/flow/execute.ts'
import { RefusalOnForm, refuseOtherObject } from '../orders/form-refusals.ts'
import { jobClicks } from '../orders/job.ts'
import { notifyAfterWait } from '../orders/notify.ts'
import { readingOnce } from '../orders/read-once.ts'
import { readLocale, readOrder, tryReadLine } from '../orders/read-order.ts'
import { maySeeOrder } from '../orders/rights.ts'
import { explainPresentRefusal } from '../orders/schedule.ts'
import { expandShortcut } from '../orders/shortcuts.ts'
import { notifyOfWaitEnd } from '../orders/solo-wait.ts'
import { findCreatingJob } from '../orders/waiting/needed-work.ts'
import { judgeWaitEnd } from '../orders/waiting/wait.ts'
import { type NotePlace, startWaitingNote } from '../orders/waiting-note.ts'
import { blockClicks } from './blocks/block-buttons.ts'
import { commandClicks, threadOfAnswer } from './buttons/command-buttons.ts'
import { answerError, auditRefusal, putAnswer, type UserRequest, writePendingLine } from './conversation/answers.ts'
import { converse } from './conversation/converse.ts'
import { beginTurn, remember, rememberClick, rememberOrder } from './conversation/history.ts'
import { offerClicks, titleAsStatement } from './conversation/offer-buttons.ts'
import { findTypedAnswer, type TypedAnswer } from './conversation/open-question.ts'
import { withImpliedGuest } from './conversation/scene.ts'
import { readLocaleForLine } from './resolver/guess-line.ts'
import { detectLanguage } from './resolver/interpret.ts'
import { answerGroup, mayBeSentence, type Resolution } from './resolver/resolve-line.ts'
import { resolverTexts } from './resolver/texts.ts'
import { decidingActions } from './turns.ts'

/** Matches a message that only says "cancel", such as `cancel`, `/pve cancel` or `Cancelar!`. */
const cancelPattern = /^\W*(?:pve )?cancel\w*\W*$/i

export class Dispatch {
  readonly #services: DispatchServices

  constructor(services: DispatchServices) {
    this.#services = services
  }

  handleLine(typed: TypedLine): Promise<void> {
    return handleLine(typed, this.#services)
  }

  click(click: Click): Promise<void> {
    return handleClick(click, this.#services)
  }

  handleTimer(timer: Timer): Promise<void> {
    if (timer.ends === 'wait') return resumeQueuedOrder(timer.card, this.#services)
    return notifyOfWaitEnd(timer.card, timer.soloFrom, this.#services)
  }
}

/** Handles a typed message: runs it as a command or as an answer to a question, and replies with any error. */
async function handleLine(typed: TypedLine, services: DispatchServices): Promise<void> {
  const { identity, target, thread, text } = typed
  const locale = await readLocaleForLine(typed, services)
  const card = answerCardKey(typed, services)
  // `attempt` describes the request in error replies. We update it as we learn what the message stands for, so that an
  // error mentions the actual command.
  const attempt: UserRequest = { identity, target, thread, card, line: text, locale }

  // Show a waiting note if Proxmox is slow. The reply replaces the note.
  const endWaitingNote = startWaitingNote(
    async () => ({ key: card, asker: identity, target, thread, language: locale.language }),
    services,
  )
  let order: Order | undefined
  try {
    const [isAlreadyHandled] = await Promise.all([
      isQueuedOrDropped(card, services),
      beginTurn(typed, { thread }, services),
    ])
    if (isAlreadyHandled) return

    const meaning = await classifyLine(typed, services)
    if (meaning.kind === 'answer') return await handleTypedAnswer(typed, meaning, attempt, services)

    attempt.line = meaning.line
    // Fill in the guest if the context implies one, as for `why?` under an alert. Then remember the order, so that a
    // later "stop it" can refer to it.
    order = await withImpliedGuest(await readOrder({ ...typed, text: meaning.line }, locale, services), typed, services)
    await rememberOrder(typed, order, services)
    // The user may have typed only the name of a command group, such as `vm` without a subcommand.
    if (tryReadLine(meaning.line, services.catalogue)?.isGroupAlone) await answerGroup(order, typed, services)
    else await executeOrder(order, services)
  } catch (thrown) {
    if (thrown instanceof UserError) await handleRefusal(thrown, { typed, order, attempt }, services)
    else await answerError(thrown, attempt, services)
  } finally {
    await endWaitingNote()
  }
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

/** Decides whether a message answers an open question or should be run as a command. Expands any shortcut. */
async function classifyLine(typed: TypedLine, services: DispatchServices) {
  const shortcut = await expandShortcut(typed, services)
  const answer = await findTypedAnswer(typed, services)

  // During a shutdown countdown, "stop" is both the shortcut that aborts the shutdown and a "no" to an open question.
  // The shortcut takes precedence, unless the user typed "cancel" while a confirmation is pending.
  const cancelsConfirmation = answer?.question.pending !== undefined && cancelPattern.test(typed.text)
  if (answer && (shortcut === undefined || cancelsConfirmation)) return { kind: 'answer', ...answer } as const
  return { kind: 'command', line: shortcut ?? typed.text } as const
}

/** Handles a typed "yes", "no" or name as if the user had clicked the corresponding button on the question. */
async function handleTypedAnswer(
  typed: TypedLine,
  answer: TypedAnswer,
  attempt: UserRequest,
  services: DispatchServices,
) {
  const { card, turn, pending } = answer.question
  // Reply in the language of the question, because "no" could be either English or Spanish.
  attempt.locale = { ...attempt.locale, language: turn.language ?? card.language ?? attempt.locale.language }

  const handler = await findClickHandler(answer.click, attempt.locale, services)
  if (!handler) throw new UserError('nothing-waits')
  attempt.line = handler.line

  // `handler.take()` throws if the typed name is wrong. Record the message as an aside (one that doesn't close the
  // question) first, so that the user can try again.
  if (answer.click.action === 'form.submit') await remember(typed, { isAside: true }, services)
  await handler.take()

  // An accepted offer already replies with its command's card. Any other answer only edits the question's card, so we
  // send a separate reply to the typed message.
  const isNo = answer.click.action.endsWith('cancel')
  if (!isNo && !pending) return

  const { confirmed, cancelled } = resolverTexts[attempt.locale.language]
  const title = interpolate(isNo ? cancelled : confirmed, { title: titleAsStatement(card) })
  const message: Message = { title, state: 'info' }
  if (pending) message.replacedBy = card.key
  await remember(typed, { isAside: false }, services)
  await putAnswer({ message, onlyTo: typed.identity }, attempt, services)
}

/**
 * Handles a `UserError` from a typed message, by either reporting it or retrying the message as free text. `order` is
 * undefined if the message was rejected before it became an order, for example because of its syntax or the user's
 * role.
 */
async function handleRefusal(
  refusal: UserError,
  { typed, order, attempt }: { typed: TypedLine; order: Order | undefined; attempt: UserRequest },
  services: DispatchServices,
): Promise<void> {
  // If the guest is missing because a job is still creating it, mention that job.
  const job = order && (await findCreatingJob(order, refusal, services))
  if (job !== undefined) {
    const notReadyError = new UserError('not-there-yet', { given: String(refusal.values.given), job })
    return answerError(notReadyError, attempt, services)
  }

  // A scheduled change is validated against the cluster's current state. Point that out, as the user may not expect it.
  const remark = order && explainPresentRefusal(order, refusal.code)
  // An unknown command, name or argument may just be free text, such as `why is web down`. Any other error is final.
  if (mayBeSentence(refusal)) await handleSentence(typed, refusal, attempt, services)
  else await answerError(refusal, attempt, services, remark === undefined ? {} : { remark })
}

/** Passes a message that was rejected as a command to the free-text resolver, and sends the resulting reply. */
async function handleSentence(
  typed: TypedLine,
  refusal: UserError,
  commandRequest: UserRequest,
  services: DispatchServices,
) {
  // If a redelivered message already has a reply, keep it. The conversation has moved on, so "stop it" might now
  // resolve to a different guest.
  const earlierAnswer = await services.outbox.find(commandRequest.card)
  if (earlierAnswer && earlierAnswer.message.state !== 'running') return

  // Detect Spanish even if the message begins with an English command, as in `status de web`. Skip the detection if the
  // only problem is an unknown guest or node name, which says nothing about the language.
  const isWrongName = /^unknown-(?:guest|node)/.test(refusal.code) && refusal.others.length === 0
  const isSpanish = !isWrongName && detectLanguage(typed.text, services.catalogue) === 'es'
  const locale: Locale = isSpanish ? { ...commandRequest.locale, language: 'es' } : commandRequest.locale

  // The resolver may plan several commands, so let them share their Proxmox responses.
  const resolution = await readingOnce(services, (shared) => converse(typed, locale, refusal, shared)).catch(
    (error): Resolution & { locale: Locale } => ({ kind: 'failed', line: typed.text, error, locale }),
  )
  const sentenceRequest = { ...commandRequest, locale: resolution.locale }
  switch (resolution.kind) {
    case 'answered':
      return
    case 'failed':
      return answerError(resolution.error, { ...sentenceRequest, line: resolution.line }, services, resolution)
    case 'unresolved': {
      // The resolver didn't understand the message either, so report the original error. If the message begins with a
      // valid command, reply in the user's usual language instead of the detected one.
      const namesCommand = tryReadLine(typed.text, services.catalogue) !== undefined
      return answerError(refusal, namesCommand ? commandRequest : sentenceRequest, services, resolution)
    }
    case 'card': {
      const { message, cluster, offer } = resolution
      // The message wasn't run as typed, so the audit trail says how close it came to a command.
      const result = message.kind === 'offer' ? 'unknown-command-near' : 'unknown-meaning'
      if (asksBack(message)) await auditRefusal(sentenceRequest, { result }, services)
      // Record the time, because VMIDs get reused and an old button mustn't act on a newer guest with the same ID.
      const seenAtSeconds =
        cluster === undefined
          ? undefined
          : await readButtonTimestamp(message, () => services.clusters.withoutNames(cluster))
      return putAnswer({ message, cluster, seenAtSeconds, offer, onlyTo: typed.identity }, sentenceRequest, services)
    }
  }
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
    const attempt = { identity, target, thread, card, line, locale: { language, tz } }
    await answerError(thrown, { ...attempt, run, isPublic: true }, services)
    // Remove the order last, so that a crash repeats the error reply. Refetch it, because resuming may have changed it.
    await services.pendingOrders.remove((await services.pendingOrders.find(card)) ?? pending)
  }
  // Card edits notify no one, so after a long wait, mention the user if the card now shows a question or an error.
  await notifyAfterWait(pending.order, services)
}

const resumePendingOrder = (pending: PendingOrder, services: DispatchServices): Promise<void> =>
  pending.answer ? resumeAnswered(pending, pending.answer, services) : resumeOrder(pending, services)

/**
 * Finds and runs the handler for a click, and replies with any error. If several users click on the same question, the
 * first click wins and the others are told who was faster.
 */
async function handleClick(click: Click, services: DispatchServices): Promise<void> {
  const { identity, target, card: thread, action } = click
  const locale = await readLocale(click, services)
  const card = replyCardKey(services.hash(click.event))
  const findCommandCard = () => services.outbox.find(answerCardKey(click, services))
  const attempt: UserRequest = { identity, target, thread, card, line: action, action, locale }

  const endWaitingNote = startWaitingNote(() => placeWaitingNote(click, locale, services), services)
  try {
    const handler = await findClickHandler(click, locale, services)
    // Clicking an offer removes its button, so a redelivery of that click finds no handler. If the command's card
    // already exists, ignore the click instead of rejecting it as too late.
    if (!handler && (await findCommandCard())) return
    if (!handler) return await refuseLateClick(click, locale, services)

    attempt.locale = { ...locale, language: handler.language ?? locale.language }
    await rememberClick(click, attempt.locale, services)
    attempt.line = handler.line

    // `once` records the click as handled when `take` has finished, so that a redelivery doesn't repeat it.
    if (handler.isRepeatable) await handler.take()
    else await services.once({ card, who: identity, target, line: handler.line, action }, handler.take)
  } catch (thrown) {
    if (thrown instanceof RefusalOnForm) {
      const path = tryReadLine(attempt.line, services.catalogue)?.entry.path
      return await auditRefusal(attempt, { path, result: thrown.code }, services)
    }

    // If the button's command already has a progress card, put the error on that card, or it would show progress
    // forever.
    const commandCard = await findCommandCard()
    await answerError(
      thrown,
      commandCard ? { ...attempt, card: commandCard.key, thread: commandCard.thread } : attempt,
      services,
    )
  } finally {
    await endWaitingNote()
  }
}

/**
 * Returns the handler for a click, or `undefined` if there is none. The handler's `take` function performs the action.
 */
async function findClickHandler(click: Click, locale: Locale, services: DispatchServices) {
  // Approvers in other channels click on a copy of the card, but orders and jobs are stored under the original's key.
  const clickOnOriginal = { ...click, card: originalCard(click.card) }
  const pending = await services.pendingOrders.find(clickOnOriginal.card)
  // If no order is waiting on this card, ask each kind of button in turn whether the click belongs to it.
  if (!pending) {
    for (const findHandler of [askClicks, ...services.cardClicks, offerClicks, blockClicks, commandClicks]) {
      const handler = await findHandler(click, locale, services)
      if (handler) return handler
    }
    return jobClicks(clickOnOriginal, locale, services)
  }

  // A form's card may also have buttons that suggest commands. Those run their command instead of answering the form.
  if (pending.kind === 'form' && !click.action.startsWith('form.')) {
    const handler = await offerClicks(click, locale, services)
    if (handler) return handler
  }
  // A stop command that is waiting may have a button to cancel the job that is blocking it.
  const commandHandler = pending.kind === 'wait' && (await commandClicks(click, locale, services))
  if (commandHandler) return commandHandler

  // If the order has just become a job, "Cancel" has to go to that job.
  const jobHandler = pending.hasBegun && (await jobClicks(clickOnOriginal, locale, services))
  if (jobHandler) return jobHandler

  // Otherwise the click answers the pending order, for example by confirming or cancelling it.
  const take = async (): Promise<void> => {
    await refuseOtherObject(clickOnOriginal, pending, services)
    await decide(clickOnOriginal, pending, locale.language, services)
  }
  // A refusal quotes `line`, so only give the command to a user whose role covers it.
  const line = (await maySeeOrder(click, pending.order, services))
    ? writePendingLine(pending, click.values, services)
    : click.action
  return { line, isRepeatable: true, take }
}

/** Throws the error for a click that has no handler, saying who already made the decision if we know that. */
async function refuseLateClick(click: Click, locale: Locale, services: DispatchServices): Promise<never> {
  const decision = await services.pendingOrders.decisionOf(originalCard(click.card))
  if (!decision) throw new UserError('nothing-waits')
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
