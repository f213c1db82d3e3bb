import { originalCard } from './approvals.ts'
import { commandClicks } from './command-buttons.ts'
import { decide } from './decisions.ts'
import { Refused, Unavailable } from './errors.ts'
import type { CardClick, Click, DispatchServices, TypedLine } from './events.ts'
import { executeOrder } from './execute.ts'
import { withHintButtons } from './hint-buttons.ts'
import { jobClicks } from './job.ts'
import type { Locale } from './language.ts'
import type { ActionId, Target } from './message.ts'
import { shortTitle } from './order-card.ts'
import { CardStage } from './outbox.ts'
import { cardOf, localeOf, localeOfLine, readOrder, tryReadLine } from './read-order.ts'
import { redact } from './redact.ts'
import { refusalMessage } from './refusal.ts'
import type { Identity } from './roles.ts'
import { suggestByName } from './suggest-by-name.ts'
import { moment } from './time.ts'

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
}

/** Takes what people type and click. Every event is answered, if only by a card that says why nothing was done. */
export class Dispatch {
  readonly #services: DispatchServices

  constructor(services: DispatchServices) {
    this.#services = services
  }

  /** Takes a typed line. A line that is delivered twice is done once. */
  async say(said: TypedLine): Promise<void> {
    const services = this.#services
    const locale = await localeOfLine(said, services)
    const { identity, target, thread, text: line } = said
    const card = cardOf(said, services)
    const attempt = { identity, target, ...(thread === undefined ? {} : { thread }), card, line, locale }
    try {
      await executeOrder(await readOrder(said, locale, services), services)
    } catch (thrown) {
      await this.#answerError(await suggestByName(thrown, said, services), attempt)
    }
  }

  /** Takes a click on a card. Of several clicks the first counts; the others get a card that says who was faster. */
  async click(clicked: Click): Promise<void> {
    const locale = await localeOf(clicked, this.#services)
    const { identity, target, card: thread, action } = clicked
    const card = `r-${this.#services.hash(clicked.event)}`
    const attempt: Attempt = { identity, target, thread, card, line: action, action, locale }
    try {
      const click = await this.#findClick(clicked, locale)
      if (!click) throw await this.#tooLate(originalCard(clicked.card), locale)
      attempt.line = click.line
      const about = { card, who: identity, target, line: click.line, action }
      if (click.isRepeatable) await click.take()
      else await this.#services.once(about, click.take)
    } catch (thrown) {
      // The command of a button may have a card already, which says that the cluster is being read.
      const begun = await this.#services.outbox.find(cardOf(clicked, this.#services))
      await this.#answerError(thrown, begun ? { ...attempt, card: begun.key, thread: begun.thread } : attempt)
    }
  }

  /** What a click does: a decision about an order that waits, a button that a feature has registered in `cardClicks`, or one of a job. */
  async #findClick(clicked: Click, locale: Locale): Promise<CardClick | undefined> {
    const services = this.#services
    const onOriginal = { ...clicked, card: originalCard(clicked.card) }
    const pending = await services.pendingOrders.find(onOriginal.card)
    if (pending) {
      return {
        line: pending.order.line,
        isRepeatable: true,
        take: () => decide(onOriginal, pending, locale.language, services),
      }
    }
    for (const find of [...services.cardClicks, commandClicks]) {
      const click = await find(clicked, locale, services)
      if (click) return click
    }
    return jobClicks(onOriginal, locale, services)
  }

  async #tooLate(card: string, locale: Locale): Promise<Refused> {
    const decision = await this.#services.pendingOrders.decisionOf(card)
    if (!decision) return new Refused('nothing-waits')
    const who = this.#services.access.nameOf(decision.by)
    return new Refused('already-decided', { who, time: moment(decision.at, locale) })
  }

  /** Answers with a card that says why nothing was done, and writes that to the audit trail. */
  async #answerError(thrown: unknown, attempt: Attempt): Promise<void> {
    const { catalogue, outbox, words: allWords } = this.#services
    const { identity, target, thread, card, line, action, locale } = attempt
    const error = this.#expectedError(thrown, attempt)
    // Without Redis there is no answer either. The inbox hands the event in again when Redis is back, and nothing is done twice.
    if (error.code === 'redis-gone' || error.code === 'audit-gone') throw error
    const read = tryReadLine(line, catalogue)
    const path = read?.entry.path
    await this.#auditRefusal(attempt, path, error.code)
    const words = allWords[locale.language]
    const button = line === action ? (words.actions as Record<string, string>)[action] : undefined
    const own = path === undefined ? undefined : catalogue.commandAt(path).text[locale.language].refusals
    const title = button ?? redact(shortTitle(line))
    const context = { title, command: path ?? '', line: shortTitle(line), identity }
    const message = refusalMessage(words, own, error, context)
    if (error.code === 'internal') message.state = 'failed'
    if (thread !== undefined) message.thread = thread
    const conversation = { identity, target, thread }
    await outbox.put({
      key: card,
      target,
      ...(thread === undefined ? {} : { thread }),
      ...(await withHintButtons(message, { conversation, read, words, own }, this.#services)),
      language: locale.language,
      order: CardStage.waiting,
      ...(error instanceof Refused && error.code !== 'internal' ? { onlyTo: identity } : {}),
    })
  }

  /** An error that has a text for people. Any other is a bug: it is logged, and the card has the id to find it in the log. */
  #expectedError(thrown: unknown, { card, line }: Attempt): Refused | Unavailable {
    if (thrown instanceof Refused || thrown instanceof Unavailable) return thrown
    const explained = this.#services.explain(thrown)
    if (explained) return explained
    return new Refused('internal', { incident: this.#services.report(thrown, { card, title: shortTitle(line) }) })
  }

  /** The person gets an answer also when the audit trail cannot be written. */
  async #auditRefusal(attempt: Attempt, path: string | undefined, result: string): Promise<void> {
    const { identity: who, target, thread: card, line, action } = attempt
    await this.#services
      .audit({ kind: 'refused', who, target, card, path, line, action, result })
      .catch((error) => this.#services.report(error, { refused: result }))
  }
}
