/**
 * The entry point for everything that people type and click. Every event is answered, if only by a card (a chat
 * message) that says why nothing was done.
 *
 * A typed line is tried as a "yes" or "no" to the last question, as a shortcut, and as an exact command, which becomes
 * an order for src/orders. A line that may be a sentence instead is completed from the conversation, and goes to the
 * resolver, which answers it or offers commands. A click is taken by whatever owns its card: a waiting order, a feature, a command button or a job.
 *
 * Events come from the inbox, which delivers them again after a crash. The key of each answer follows from the event's
 * id, so a repeat edits the same card, and a click that is not safe to repeat goes through `once`.
 */

import { answerCardKey, originalCard, replyCardKey } from '../core/cards/card-keys.ts'
import { type Card, CardStage } from '../core/cards/outbox.ts'
import { Unavailable, UserError } from '../core/errors.ts'
import { readButtonTimestamp } from '../core/guests/guest-identity.ts'
import { interpolate, type Locale } from '../core/language.ts'
import { type ActionId, opensForm, type Target } from '../core/message.ts'
import { bestEffort } from '../core/observed.ts'
import type { Order } from '../core/order.ts'
import { redact } from '../core/redact.ts'
import type { Identity } from '../core/roles.ts'
import { timestampMarkup } from '../core/time.ts'
import { askClicks, withAskButton } from '../orders/ask-for-role.ts'
import { decide } from '../orders/decisions.ts'
import { findCreatingJob } from '../orders/dependencies.ts'
import type { CardClick, Click, DispatchServices, TypedLine } from '../orders/events.ts'
import { executeOrder, resumeOrder } from '../orders/execute.ts'
import { jobClicks } from '../orders/job.ts'
import { withLeadsOnError } from '../orders/lead.ts'
import { notifyAfterWait } from '../orders/notify.ts'
import { shortTitle } from '../orders/order-card.ts'
import { readingOnce } from '../orders/read-once.ts'
import { readLocale, readOrder, tryReadLine } from '../orders/read-order.ts'
import { explainPresentRefusal } from '../orders/schedule.ts'
import { expandShortcut } from '../orders/shortcuts.ts'
import { type NotePlace, startWaitingNote } from '../orders/waiting-note.ts'
import { errorMessage } from '../syntax/error-message.ts'
import { commandClicks, threadOfAnswer } from './buttons/command-buttons.ts'
import { withHintButtons } from './buttons/hint-buttons.ts'
import { converse } from './conversation/converse.ts'
import { beginTurn, remember, rememberClick, rememberOrder } from './conversation/history.ts'
import { describeQuestion, offerClicks } from './conversation/offer-buttons.ts'
import { findTypedAnswer, type TypedAnswer } from './conversation/open-question.ts'
import { withImpliedGuest } from './conversation/scene.ts'
import { readLocaleForLine } from './resolver/guess-line.ts'
import { detectLanguage } from './resolver/interpret.ts'
import { answerGroup, mayBeSentence, type Resolution, type Unresolved } from './resolver/resolve-line.ts'
import { resolverTexts } from './resolver/texts.ts'

const decidingActions: readonly Click['action'][] = ['confirm', 'approve', 'form.submit']

/** What somebody typed or clicked, and where they get the answer if it fails. */
interface Attempt {
  identity: Identity
  target: Target
  thread?: string | undefined
  /** The card for the answer. */
  card: string
  /** What was typed; for a click the command that would do the same. */
  line: string
  action?: ActionId
  locale: Locale
  /** The channel has seen the card already. */
  isPublic?: true
}

type Answer = Pick<Card, 'message' | 'cluster' | 'seenAtSeconds' | 'offer' | 'onlyTo'>

export class Dispatch {
  readonly #services: DispatchServices

  constructor(services: DispatchServices) {
    this.#services = services
  }

  /** Takes a typed line. A line that is delivered twice is done once. */
  async handleLine(typed: TypedLine): Promise<void> {
    const services = this.#services
    const locale = await readLocaleForLine(typed, services)
    const { identity, target, thread, text: line } = typed
    const card = answerCardKey(typed, services)
    const attempt = { identity, target, thread, card, line, locale }

    const endNote = startWaitingNote(async () => ({ key: card, target, thread, language: locale.language }), services)
    let order: Order | undefined
    try {
      const [hasWaited] = await Promise.all([this.#hasWaited(card), beginTurn(typed, { thread }, services)])
      if (hasWaited) return

      const shortcut = await expandShortcut(typed, services)
      const answer = await findTypedAnswer(typed, services)

      // During the countdown to a shutdown "stop" aborts that, and only "cancel" under a confirmation means the confirmation.
      const isCancel = answer?.question.pending !== undefined && /^\W*(?:pve )?cancel\w*\W*$/i.test(line)
      if (answer && (shortcut === undefined || isCancel)) return await this.#handleTypedAnswer(typed, answer, attempt)

      attempt.line = shortcut ?? line
      order = await withImpliedGuest(
        await readOrder({ ...typed, text: attempt.line }, locale, services),
        typed,
        services,
      )
      await rememberOrder(typed, order, services)
      if (tryReadLine(attempt.line, services.catalogue)?.isGroupAlone) await answerGroup(order, typed, services)
      else await executeOrder(order, services)
    } catch (thrown) {
      const job = order && thrown instanceof UserError ? await findCreatingJob(order, thrown, services) : undefined
      if (job !== undefined) {
        const { code, values } = thrown as UserError
        const early = new UserError('not-there-yet', { given: String(values.given), job })
        return await this.#answerError(early.withCode(code), attempt)
      }
      if (mayBeSentence(thrown)) return await this.#resolve(typed, thrown, attempt)

      const remark = order && thrown instanceof UserError ? explainPresentRefusal(order, thrown.code) : undefined
      await this.#answerError(thrown, attempt, remark === undefined ? {} : { remark })
    } finally {
      await endNote()
    }
  }

  /** A line that is delivered again must not run if it waits, or if it was dropped or cancelled meanwhile. */
  async #hasWaited(card: string): Promise<boolean> {
    const { pendingOrders, outbox } = this.#services
    const [pending, decision] = await Promise.all([pendingOrders.find(card), pendingOrders.decisionOf(card)])
    if (pending?.kind !== 'wait') return decision?.isDropped === true

    // A crash may have come between storing the order and showing its card.
    return (await outbox.find(card))?.message.state === 'queued'
  }

  /** Takes the event that ends the wait of an order. Its answer, a refusal too, replaces the waiting card. */
  async #endWait(card: string): Promise<void> {
    const services = this.#services
    const pending = await services.pendingOrders.find(card)
    if (pending?.kind !== 'wait') return

    const { requester: identity, target, thread, line, formLine, language, tz } = pending.order
    try {
      await resumeOrder(pending, services)
    } catch (thrown) {
      const attempt = { identity, target, thread, card, line: formLine ?? line, locale: { language, tz } }
      await this.#answerError(thrown, { ...attempt, isPublic: true })
      await services.pendingOrders.remove((await services.pendingOrders.find(card)) ?? pending)
    }
    await notifyAfterWait(pending.order, services)
  }

  /** Takes a typed "yes", "no" or name as a click. */
  async #handleTypedAnswer(
    typed: TypedLine,
    { question, click: clicked }: TypedAnswer,
    attempt: Attempt,
  ): Promise<void> {
    const { card, turn } = question
    attempt.locale = { ...attempt.locale, language: turn.language ?? card.language ?? attempt.locale.language }

    const click = await this.#findClick(clicked, attempt.locale)
    if (!click) throw new UserError('nothing-waits')
    attempt.line = click.line

    // After a wrong name, the question can be answered again.
    if (clicked.action === 'form.submit') await remember(typed, { isAside: true }, this.#services)
    await click.take()

    // The command of an offer has answered with its own card, but a decision only changes the question's card.
    const isRefusal = clicked.action.endsWith('cancel')
    if (!isRefusal && !question.pending) return
    const { confirmed, cancelled } = resolverTexts[attempt.locale.language]
    const title = interpolate(isRefusal ? cancelled : confirmed, { title: describeQuestion(card) })
    await remember(typed, { isAside: false }, this.#services)
    const next = question.pending ? { replacedBy: card.key } : {}
    await this.#answer(attempt, { message: { title, state: 'info', ...next }, onlyTo: typed.identity })
  }

  /** Answers a line that is no exact command. */
  async #resolve(typed: TypedLine, refusal: UserError, first: Attempt): Promise<void> {
    const services = this.#services
    // The conversation has gone on since a line that is delivered again, so it could be understood differently now.
    const answered = await services.outbox.find(first.card)
    if (answered && answered.message.state !== 'running') return

    // A Spanish sentence may begin with an English command: `status de web`. A mere argument has no language.
    const isWrongName = /^unknown-(?:guest|node)/.test(refusal.code) && refusal.others.length === 0
    const isSpanish = !isWrongName && detectLanguage(typed.text, services.catalogue) === 'es'
    const locale: Locale = isSpanish ? { ...first.locale, language: 'es' } : first.locale

    const resolution = await readingOnce(services, (shared) => converse(typed, locale, refusal, shared)).catch(
      (error): Resolution & { locale: Locale } => ({ kind: 'failed', line: typed.text, error, locale }),
    )
    const attempt = { ...first, locale: resolution.locale }
    const isExact = tryReadLine(typed.text, services.catalogue) !== undefined
    if (resolution.kind === 'unresolved') return this.#answerError(refusal, isExact ? first : attempt, resolution)
    if (resolution.kind === 'failed')
      return this.#answerError(resolution.error, { ...attempt, line: resolution.line }, resolution)
    if (resolution.kind === 'answered') return

    const { message, cluster, offer } = resolution
    if (message.error) await this.#auditRefusal(attempt, undefined, message.error.code)
    const seenAtSeconds =
      cluster === undefined ? undefined : await readButtonTimestamp(message, () => services.clusters.get(cluster))
    await this.#answer(attempt, { message, cluster, seenAtSeconds, offer, onlyTo: typed.identity })
  }

  /** Takes a click on a card. Of several clicks the first counts; the others get a card that says who was faster. */
  async click(clicked: Click): Promise<void> {
    if (clicked.endsWait) return this.#endWait(clicked.card)

    const locale = await readLocale(clicked, this.#services)
    const { identity, target, card: thread, action } = clicked
    const card = replyCardKey(this.#services.hash(clicked.event))
    const attempt: Attempt = { identity, target, thread, card, line: action, action, locale }

    const endNote = startWaitingNote(() => this.#placeNote(clicked, locale), this.#services)
    try {
      const click = await this.#findClick(clicked, locale)
      const answerKey = answerCardKey(clicked, this.#services)

      // The button of an offer is removed by its click, which may be delivered again.
      if (!click && (await this.#services.outbox.find(answerKey))) return
      if (!click) throw await this.#explainLateClick(originalCard(clicked.card), locale)

      attempt.locale = { ...locale, language: click.language ?? locale.language }
      await rememberClick(clicked, attempt.locale, this.#services)
      attempt.line = click.line

      const about = { card, who: identity, target, line: click.line, action }
      if (click.isRepeatable) await click.take()
      else await this.#services.once(about, click.take)
    } catch (thrown) {
      // The command of a button may have a card already, which says that the cluster is being read.
      const progressCard = await this.#services.outbox.find(answerCardKey(clicked, this.#services))
      await this.#answerError(
        thrown,
        progressCard ? { ...attempt, card: progressCard.key, thread: progressCard.thread } : attempt,
      )
    } finally {
      await endNote()
    }
  }

  /** A decision changes the card of its question. Any other click is answered below its card. */
  async #placeNote(clicked: Click, { language }: Locale): Promise<NotePlace> {
    const { outbox, pendingOrders } = this.#services
    const [card, pending] = await Promise.all([
      outbox.find(clicked.card),
      pendingOrders.find(originalCard(clicked.card)),
    ])
    if (pending) {
      const { target, thread } = pending.order
      return { key: clicked.card, target, thread, language: card?.language ?? language, isQuestion: true }
    }

    // The click may have just decided. Its card then has the answer, and nothing would replace a note below it.
    if (card && decidingActions.includes(clicked.action) && (await pendingOrders.decisionOf(originalCard(card.key)))) {
      return { key: card.key, target: card.target, language }
    }

    const target = card?.onlyTo === undefined ? clicked.target : card.target
    return { key: answerCardKey(clicked, this.#services), target, thread: card && threadOfAnswer(card), language }
  }

  /** What a click does: a decision about an order that waits, a button that a feature has registered in `cardClicks`, or one of a job. */
  async #findClick(clicked: Click, locale: Locale): Promise<CardClick | undefined> {
    const services = this.#services
    const onOriginal = { ...clicked, card: originalCard(clicked.card) }
    const pending = await services.pendingOrders.find(onOriginal.card)
    // A question that has a form keeps its own buttons.
    const onOffer =
      clicked.action.startsWith('form.') || pending?.kind !== 'form'
        ? undefined
        : await offerClicks(clicked, locale, services)
    if (onOffer) return onOffer
    if (pending?.hasBegun && (await services.jobs.ofCard(onOriginal.card)))
      return jobClicks(onOriginal, locale, services)
    if (pending) {
      return {
        line: pending.order.line,
        isRepeatable: true,
        take: () => decide(onOriginal, pending, locale.language, services),
      }
    }

    for (const find of [askClicks, ...services.cardClicks, offerClicks, commandClicks]) {
      const click = await find(clicked, locale, services)
      if (click) return click
    }
    return jobClicks(onOriginal, locale, services)
  }

  async #explainLateClick(card: string, locale: Locale): Promise<UserError> {
    const decision = await this.#services.pendingOrders.decisionOf(card)
    if (!decision) return new UserError('nothing-waits')
    const who = this.#services.access.nameOf(decision.by)
    return new UserError('already-decided', { who, time: timestampMarkup(decision.at, locale) })
  }

  /** Answers with a card that says why nothing was done, and writes that to the audit trail. */
  async #answerError(
    thrown: unknown,
    attempt: Attempt,
    { says, remark, buttons = [] }: Omit<Unresolved, 'kind'> = {},
  ): Promise<void> {
    const { catalogue, strings: stringsByLanguage } = this.#services
    const { identity, target, thread, line, action, locale } = attempt
    const error = this.#toExpectedError(thrown, attempt)
    // Without Redis there is no answer either. The inbox delivers the event again when Redis is back.
    if (error.code === 'redis-gone' || error.code === 'audit-gone') throw error

    const read = tryReadLine(line, catalogue)
    const path = read?.entry.path
    await this.#auditRefusal(attempt, path, error.code)

    const strings = stringsByLanguage[locale.language]
    const buttonLabel = line === action ? (strings.actions as Record<string, string>)[action] : undefined
    const errors = path === undefined ? undefined : catalogue.commandAt(path).text[locale.language].errors
    const own = { ...errors, ...(await this.#services.explainOutage(error, locale)) }
    const title = buttonLabel ?? redact(shortTitle(line))
    const context = { title, command: path ?? '', line: shortTitle(line), identity }
    const message = errorMessage(strings, own, error, context)
    if (error.code === 'internal') message.state = 'failed'
    if (says && message.error) message.error.says = says
    if (remark) message.text = remark

    const hinted = await withHintButtons(message, { conversation: attempt, read, strings, own }, this.#services)
    const answer: Answer = await withAskButton(hinted, error, attempt, this.#services)
    if (buttons.length > 0)
      answer.message.actions = [...buttons, ...(answer.message.actions ?? [])].sort(
        (a, b) => Number(opensForm(a.id)) - Number(opensForm(b.id)),
      )
    if (error instanceof UserError && error.code !== 'internal' && !attempt.isPublic) answer.onlyTo = identity

    const typed: TypedLine = { event: attempt.card, identity, target, text: line, locales: [] }
    if (thread !== undefined) typed.thread = thread
    Object.assign(answer, await this.#services.nextSteps.addToRefusal(answer, { typed, locale, error }, this.#services))
    if (read?.entry.command.lead) {
      const leading = withLeadsOnError(answer, { typed, locale, error }, this.#services)
      Object.assign(answer, await bestEffort(leading, 'the error must be answered, and is not green'))
    }
    await this.#answer(attempt, answer)
  }

  async #answer({ card: key, target, thread, locale }: Attempt, answer: Answer): Promise<void> {
    const card: Card = { ...answer, key, target, language: locale.language, order: CardStage.waiting }
    if (thread !== undefined) {
      card.thread = thread
      card.message = { ...answer.message, thread }
    }
    await this.#services.outbox.put(card)
  }

  /** An error that has a text for people. Any other is a bug: it is logged, and the card has the id to find it in the log. */
  #toExpectedError(thrown: unknown, { card, line }: Attempt): UserError | Unavailable {
    if (thrown instanceof UserError || thrown instanceof Unavailable) return thrown

    const explained = this.#services.explain(thrown)
    if (explained) return explained
    return new UserError('internal', { incident: this.#services.report(thrown, { card, title: shortTitle(line) }) })
  }

  /** The person gets an answer also when the audit trail cannot be written. */
  async #auditRefusal(attempt: Attempt, path: string | undefined, result: string): Promise<void> {
    const { identity: who, target, thread: card, line, action } = attempt
    await this.#services
      .audit({ kind: 'refused', who, target, card, path, line, action, result })
      .catch((error) => this.#services.report(error, { refused: result }))
  }
}
