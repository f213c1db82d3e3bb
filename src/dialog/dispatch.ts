/**
 * Routes every typed line and click from the inbox. Each is answered, if only by a card that says why nothing was done.
 *
 * A line is tried as a "yes" or "no" to the last question, as a shortcut, and as an exact command, which becomes an order.
 * If the parser refuses it, it may be a sentence, which the resolver answers or turns into an offer. A click goes to
 * whatever owns its card: a waiting order, a feature, a command button or a job.
 *
 * The inbox delivers an event again after a crash. The key of each answer follows from the event's id, so a repeat edits
 * the same card, and a click that is not idempotent goes through `once`.
 */
import { answerCardKey, originalCard, replyCardKey } from '../core/cards/card-keys.ts'
import { UserError } from '../core/errors.ts'
import { readButtonTimestamp } from '../core/guests/guest-identity.ts'
import { interpolate, type Locale } from '../core/language.ts'
import type { Message } from '../core/message.ts'
import type { Order, PendingOrder } from '../core/order.ts'
import { timestampMarkup } from '../core/time.ts'
import type { Click, DispatchServices, TypedLine } from '../orders/events.ts'
import { askClicks } from '../orders/flow/ask-for-role.ts'
import { decide, resumeAnswered } from '../orders/flow/decisions.ts'
import { executeOrder, resumeOrder } from '../orders/flow/execute.ts'
import { jobClicks } from '../orders/job.ts'
import { notifyAfterWait } from '../orders/notify.ts'
import { readingOnce } from '../orders/read-once.ts'
import { readLocale, readOrder, tryReadLine } from '../orders/read-order.ts'
import { explainPresentRefusal } from '../orders/schedule.ts'
import { expandShortcut } from '../orders/shortcuts.ts'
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
    return click.endsWait ? resumeQueuedOrder(click.card, this.#services) : handleClick(click, this.#services)
  }
}

async function handleLine(typed: TypedLine, services: DispatchServices): Promise<void> {
  const { identity, target, thread, text } = typed
  const locale = await readLocaleForLine(typed, services)
  const card = answerCardKey(typed, services)
  // The steps update `attempt` as they learn what the line stands for, so that a refusal names the real command.
  const attempt: UserRequest = { identity, target, thread, card, line: text, locale }

  // If Proxmox is slow, a note says so until the answer replaces it.
  const endNote = startWaitingNote(async () => ({ key: card, target, thread, language: locale.language }), services)
  let order: Order | undefined
  try {
    const [isRepeat] = await Promise.all([isQueuedOrDropped(card, services), beginTurn(typed, { thread }, services)])
    if (isRepeat) return

    const meaning = await classifyLine(typed, services)
    if (meaning.kind === 'answer') return await handleTypedAnswer(typed, meaning, attempt, services)

    attempt.line = meaning.line
    // Under an alert, `why?` gets the alert's guest. The order is remembered so that a later "stop it" can refer to it.
    order = await withImpliedGuest(await readOrder({ ...typed, text: meaning.line }, locale, services), typed, services)
    await rememberOrder(typed, order, services)
    // A group alone is a noun without its verb, such as `vm`.
    if (tryReadLine(meaning.line, services.catalogue)?.isGroupAlone) await answerGroup(order, typed, services)
    else await executeOrder(order, services)
  } catch (thrown) {
    if (thrown instanceof UserError) await handleRefusal(thrown, { typed, order, attempt }, services)
    else await answerError(thrown, attempt, services)
  } finally {
    await endNote()
  }
}

/** A line that is delivered again must not run if its order is queued behind other work, or was cancelled meanwhile. */
async function isQueuedOrDropped(card: string, { pendingOrders, outbox }: DispatchServices): Promise<boolean> {
  const [pending, decision] = await Promise.all([pendingOrders.find(card), pendingOrders.decisionOf(card)])
  if (pending?.kind !== 'wait') return decision?.isDropped === true

  // After a crash between storing the order and showing its card, the line runs again, or it would have no answer.
  return (await outbox.find(card))?.message.state === 'queued'
}

async function classifyLine(typed: TypedLine, services: DispatchServices) {
  const shortcut = await expandShortcut(typed, services)
  const answer = await findTypedAnswer(typed, services)

  // During the countdown to a shutdown, "stop" is both the shortcut that aborts it and a "no" to an open question. The
  // shortcut wins, unless the word is "cancel" and a confirmation is open.
  const cancelsConfirmation = answer?.question.pending !== undefined && cancelPattern.test(typed.text)
  if (answer && (shortcut === undefined || cancelsConfirmation)) return { kind: 'answer', ...answer } as const
  return { kind: 'command', line: shortcut ?? typed.text } as const
}

/** Takes a typed "yes", "no" or name as a click on the question's button. */
async function handleTypedAnswer(
  typed: TypedLine,
  answer: TypedAnswer,
  attempt: UserRequest,
  services: DispatchServices,
) {
  const { card, turn, pending } = answer.question
  // "No" is both English and Spanish, so the reply has the language of the question.
  attempt.locale = { ...attempt.locale, language: turn.language ?? card.language ?? attempt.locale.language }

  const handler = await findClickHandler(answer.click, attempt.locale, services)
  if (!handler) throw new UserError('nothing-waits')
  attempt.line = handler.line

  // `take` refuses a wrong name. As an aside, the line leaves the question open for another try.
  if (answer.click.action === 'form.submit') await remember(typed, { isAside: true }, services)
  await handler.take()

  // An accepted offer answers with its command's card. Anything else only edits the question, so the line needs a reply.
  const isNo = answer.click.action.endsWith('cancel')
  if (!isNo && !pending) return

  const { confirmed, cancelled } = resolverTexts[attempt.locale.language]
  const title = interpolate(isNo ? cancelled : confirmed, { title: titleAsStatement(card) })
  const message: Message = { title, state: 'info' }
  if (pending) message.replacedBy = card.key
  await remember(typed, { isAside: false }, services)
  await putAnswer({ message, onlyTo: typed.identity }, attempt, services)
}

/** There is no `order` if the line was refused before it became one, as for its syntax or the person's role. */
async function handleRefusal(
  refusal: UserError,
  { typed, order, attempt }: { typed: TypedLine; order: Order | undefined; attempt: UserRequest },
  services: DispatchServices,
): Promise<void> {
  // `vm show web1` while a job still creates web1 names that job. The code stays, because programs read it.
  const job = order && (await findCreatingJob(order, refusal, services))
  if (job !== undefined) {
    const tooEarly = new UserError('not-there-yet', { given: String(refusal.values.given), job })
    return answerError(tooEarly.withCode(refusal.code), attempt, services)
  }

  // A change for tonight is checked against the cluster as it is now, which the person may not expect.
  const remark = order && explainPresentRefusal(order, refusal.code)
  // An unknown command, name or argument may be free text, such as `why is web down`. Any other refusal is final.
  if (mayBeSentence(refusal)) await handleSentence(typed, refusal, attempt, services)
  else await answerError(refusal, attempt, services, remark === undefined ? {} : { remark })
}

async function handleSentence(
  typed: TypedLine,
  refusal: UserError,
  asCommand: UserRequest,
  services: DispatchServices,
) {
  // A line that is delivered again keeps its answer: the conversation has gone on, so "stop it" may now mean another guest.
  const earlierAnswer = await services.outbox.find(asCommand.card)
  if (earlierAnswer && earlierAnswer.message.state !== 'running') return

  // A Spanish sentence may begin with an English command: `status de web`. A mere unknown name shows no language.
  const isWrongName = /^unknown-(?:guest|node)/.test(refusal.code) && refusal.others.length === 0
  const isSpanish = !isWrongName && detectLanguage(typed.text, services.catalogue) === 'es'
  const locale: Locale = isSpanish ? { ...asCommand.locale, language: 'es' } : asCommand.locale

  // The resolver may plan several commands, which share their reads of the cluster.
  const resolution = await readingOnce(services, (shared) => converse(typed, locale, refusal, shared)).catch(
    (error): Resolution & { locale: Locale } => ({ kind: 'failed', line: typed.text, error, locale }),
  )
  const asSentence = { ...asCommand, locale: resolution.locale }
  switch (resolution.kind) {
    case 'answered':
      return
    case 'failed':
      return answerError(resolution.error, { ...asSentence, line: resolution.line }, services, resolution)
    case 'unresolved': {
      // The parser's refusal stands. If the line names a command, it is not answered in a guessed language.
      const namesCommand = tryReadLine(typed.text, services.catalogue) !== undefined
      return answerError(refusal, namesCommand ? asCommand : asSentence, services, resolution)
    }
    case 'card': {
      const { message, cluster, offer } = resolution
      if (message.error) await auditRefusal(asSentence, { result: message.error.code }, services)
      // VMIDs are reused. The time keeps an old button from acting on a newer guest with the same id.
      const seenAtSeconds =
        cluster === undefined ? undefined : await readButtonTimestamp(message, () => services.clusters.get(cluster))
      return putAnswer({ message, cluster, seenAtSeconds, offer, onlyTo: typed.identity }, asSentence, services)
    }
  }
}

/** Nobody has clicked: the work that an order was queued behind has ended. Any answer replaces the order's public card. */
async function resumeQueuedOrder(card: string, services: DispatchServices): Promise<void> {
  const pending = await services.pendingOrders.find(card)
  // After a crash, an answered order may have left its wait without having reached its next card.
  if (!pending || (pending.kind !== 'wait' && !pending.answer)) return

  const { requester: identity, target, thread, language, tz, run = 0 } = pending.order
  try {
    const isDropped = pending.kind === 'wait' && (await judgeWaitEnd(pending, services)) === 'dropped'
    if (!isDropped) await goOn(pending, services)
  } catch (thrown) {
    const line = writePendingLine(pending, undefined, services)
    const attempt = { identity, target, thread, card, line, locale: { language, tz } }
    await answerError(thrown, { ...attempt, run, isPublic: true }, services)
    // The order is removed last, so that a crash repeats the refusal. It is read again, since resuming may have changed it.
    await services.pendingOrders.remove((await services.pendingOrders.find(card)) ?? pending)
  }
  // An edit notifies nobody, so after a long wait a question or a refusal also mentions the requester.
  await notifyAfterWait(pending.order, services)
}

const goOn = (pending: PendingOrder, services: DispatchServices): Promise<void> =>
  pending.answer ? resumeAnswered(pending, pending.answer, services) : resumeOrder(pending, services)

/** Of several clicks on a question the first counts. The others get a card that says who was faster. */
async function handleClick(click: Click, services: DispatchServices): Promise<void> {
  const { identity, target, card: thread, action } = click
  const locale = await readLocale(click, services)
  const card = replyCardKey(services.hash(click.event))
  const findCommandCard = () => services.outbox.find(answerCardKey(click, services))
  const attempt: UserRequest = { identity, target, thread, card, line: action, action, locale }

  const endNote = startWaitingNote(() => placeWaitingNote(click, locale, services), services)
  try {
    const handler = await findClickHandler(click, locale, services)
    // A click on an offer removes its button. Delivered again, it finds no handler, but must not be refused as late.
    if (!handler && (await findCommandCard())) return
    if (!handler) return await refuseLateClick(click, locale, services)

    attempt.locale = { ...locale, language: handler.language ?? locale.language }
    await rememberClick(click, attempt.locale, services)
    attempt.line = handler.line

    if (handler.isRepeatable) await handler.take()
    else await services.once({ card, who: identity, target, line: handler.line, action }, handler.take)
  } catch (thrown) {
    // The button's command may have a progress card already. The error replaces it, or it would show progress forever.
    const started = await findCommandCard()
    await answerError(thrown, started ? { ...attempt, card: started.key, thread: started.thread } : attempt, services)
  } finally {
    await endNote()
  }
}

async function findClickHandler(click: Click, locale: Locale, services: DispatchServices) {
  // Approvers in other channels click on a copy, but orders and jobs are stored under the key of the original card.
  const onOriginal = { ...click, card: originalCard(click.card) }
  const pending = await services.pendingOrders.find(onOriginal.card)
  if (!pending) {
    for (const findHandler of [askClicks, ...services.cardClicks, offerClicks, blockClicks, commandClicks]) {
      const handler = await findHandler(click, locale, services)
      if (handler) return handler
    }
    return jobClicks(onOriginal, locale, services)
  }

  // A question may offer commands beside its form. Those buttons run their command, and are no decision about the form.
  if (pending.kind === 'form' && !click.action.startsWith('form.')) {
    const handler = await offerClicks(click, locale, services)
    if (handler) return handler
  }
  // The card of a stop that waits may offer to cancel the job in its way.
  const commandHandler = pending.kind === 'wait' && (await commandClicks(click, locale, services))
  if (commandHandler) return commandHandler

  // The order has just become a job, so "Cancel" must reach that job.
  const jobHandler = pending.hasBegun && (await jobClicks(onOriginal, locale, services))
  if (jobHandler) return jobHandler

  const take = () => decide(onOriginal, pending, locale.language, services)
  return { line: writePendingLine(pending, click.values, services), isRepeatable: true, take }
}

async function refuseLateClick(click: Click, locale: Locale, services: DispatchServices): Promise<never> {
  const decision = await services.pendingOrders.decisionOf(originalCard(click.card))
  if (!decision) throw new UserError('nothing-waits')
  const who = services.access.nameOf(decision.by)
  throw new UserError('already-decided', { who, time: timestampMarkup(decision.at, locale) })
}

/** The note goes where the answer will appear: on the question for a decision, and below the card for any other click. */
async function placeWaitingNote(click: Click, { language }: Locale, services: DispatchServices): Promise<NotePlace> {
  const { outbox, pendingOrders } = services
  const [card, pending] = await Promise.all([outbox.find(click.card), pendingOrders.find(originalCard(click.card))])
  if (pending) {
    const { target, thread } = pending.order
    return { key: click.card, target, thread, language: card?.language ?? language, isQuestion: true }
  }

  // The click may have just decided. Its card then has the answer, and nothing would replace a note below it.
  if (card && decidingActions.includes(click.action) && (await pendingOrders.decisionOf(originalCard(card.key)))) {
    return { key: card.key, target: card.target, language }
  }

  const target = card?.onlyTo === undefined ? click.target : card.target
  return { key: answerCardKey(click, services), target, thread: card && threadOfAnswer(card), language }
}
