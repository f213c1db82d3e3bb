/**
 * Replies to a chat message or click that failed or didn't result in a command.
 *
 * `replyWithError` records the error in the audit log and posts a card that explains why nothing was done, with buttons
 * for what the user can do next. Errors that are the user's own mistake are normally shown only to that user.
 */

import { answerCardKey } from '../../core/cards/card-keys.ts'
import { titleError } from '../../core/cards/error-card.ts'
import { type Card, CardStage, stageOf } from '../../core/cards/outbox.ts'
import type { PendingOrder } from '../../core/cards/pending-order.ts'
import { Unavailable, UserError } from '../../core/errors.ts'
import type { Locale } from '../../core/language.ts'
import { type Action, type ActionId, type Message, opensForm, type Target } from '../../core/message.ts'
import { redact } from '../../core/redact.ts'
import type { Identity } from '../../core/roles.ts'
import { putReply } from '../../orders/audience.ts'
import type { Click, DispatchServices, Line, TypedLine } from '../../orders/events.ts'
import { withAskButton } from '../../orders/flow/ask-for-role.ts'
import { fillForm } from '../../orders/form.ts'
import { aroundReply, type FailedLine, type Reply } from '../../orders/middleware.ts'
import { shortTitle } from '../../orders/order-card.ts'
import { formatFormLine } from '../../orders/request.ts'
import { errorMessage } from '../../syntax/error-message.ts'
import { titleAct } from '../../syntax/labels/act-titles.ts'
import { chooseErrorButtons, markHintOnButton } from '../../syntax/labels/fix-buttons.ts'
import { type ParsedLine, parseLine } from '../../syntax/parse-line.ts'
import { toBareLine } from '../../syntax/pasted.ts'
import { withHintButtons } from '../buttons/hint-buttons.ts'
import type { Unresolved } from '../resolver/resolve-line.ts'

/** What a user typed or clicked, and where to send the reply. */
export interface UserRequest {
  identity: Identity
  target: Target
  thread?: string | undefined
  /** The key of the card to reply on. */
  card: string
  /** The typed text. For a click, this is the equivalent command, or the action's ID if the command isn't known yet. */
  line: string
  /** The result of parsing `line`, if that has been done already. */
  parsed?: ParsedLine
  /**
   * Set if an error's card must say which command it is about, because that is one line of a block or our reading of a
   * sentence.
   */
  quotesLine?: boolean
  action?: ActionId
  locale: Locale
  /** Set if the channel has already seen the card, so that an error on it isn't made private. */
  isPublic?: true
  /**
   * How many jobs the card has already shown. The reply's stage must be later than theirs, or the update would be
   * dropped.
   */
  run?: number
}

/** Returns the details needed to reply to a line. */
export function toRequest({ typed, parsed }: Line, locale: Locale, services: DispatchServices): UserRequest {
  const { identity, target, thread } = typed
  const quotesLine = typed.laterLines !== undefined || typed.text !== parsed.text
  const card = answerCardKey(typed, services)
  return { identity, target, thread, card, line: parsed.text, parsed, quotesLine, locale }
}

/** Posts a reply on the request's card, in the request's thread if it has one. */
export async function postReply(reply: Reply, request: UserRequest, services: DispatchServices): Promise<void> {
  const { card: key, identity, target, thread, locale } = request
  const card: Card = { ...reply, key, target, language: locale.language, stage: stageOf(request, CardStage.waiting) }
  if (thread !== undefined) card.thread = thread

  // An error on a card that the channel has seen keeps that card's readers.
  if (request.isPublic)
    await services.outbox.put({ ...card, audience: (await services.outbox.find(key))?.audience ?? {} })
  else await putReply({ ...card, audience: { asker: identity } }, identity, services)
}

/** Returns the command line to quote when a pending request is rejected, including any values entered in its form. */
export function writePendingLine(
  { kind, order }: PendingOrder,
  submitted: Click['values'],
  services: DispatchServices,
): string {
  if (kind !== 'form' && order.formLine === undefined) return order.line

  const words = [formatFormLine(kind === 'form' ? fillForm(order, submitted, services) : order)]
  if (order.cluster !== '' && services.clusterNames.length > 1) words.push(`cluster:${order.cluster}`)
  if (order.explain) words.push('--explain')
  return words.join(' ')
}

/**
 * Audits an error and replies with an error card. Rethrows the error if Redis or the audit log is unavailable.
 *
 * The last argument customizes the card: `says` replaces the error's explanation, `remark` becomes the card's text, and
 * `buttons` go before the other buttons.
 */
export async function replyWithError(
  thrown: unknown,
  request: UserRequest,
  services: DispatchServices,
  changes: Omit<Unresolved, 'kind'> = {},
): Promise<void> {
  const { identity, target, thread, locale } = request
  const error = toExpectedError(thrown, request, services)
  // We can't reply without Redis. Rethrow, so that the event is redelivered once Redis is back.
  if (error.code === 'redis-gone' || error.code === 'audit-gone') throw error

  const parsed = request.parsed ?? parseLine(request.line, services.catalogue)
  await auditRefusal(request, { path: parsed.entry?.path, result: error.code }, services)

  const typed: TypedLine = { event: request.card, identity, target, text: request.line, locales: [] }
  if (thread !== undefined) typed.thread = thread
  // The command's own error texts override the general ones.
  const errorTexts = parsed.entry?.command.text[locale.language].errors
  const failed: FailedLine = { kind: 'error', line: { typed, parsed }, locale, error, errorTexts }

  const reply = await aroundReply(failed, services, (cause) => buildErrorReply(cause, request, changes, services))
  await postReply({ ...reply, message: finishErrorCard(reply.message, request, services) }, request, services)
}

/** Chooses among the buttons that the hint and the features have added, and names the command where that helps. */
function finishErrorCard(message: Message, request: UserRequest, services: DispatchServices): Message {
  const { error, actions = [] } = message
  if (!error) return message

  const buttons = chooseErrorButtons(actions)
  const finished: Message = { ...message, error: markHintOnButton(error, buttons) }
  if (buttons.length > 0) finished.actions = buttons

  // A public card has waited for other work, so it may be far from the line that it answers.
  if (request.quotesLine || request.isPublic) {
    const line = shortTitle(redact(toBareLine(request.line)))
    finished.request = { by: services.access.nameOf(request.identity), line }
  }
  return finished
}

async function buildErrorReply(
  { line, locale, error, errorTexts }: FailedLine,
  request: UserRequest,
  { says, remark, buttons = [] }: Omit<Unresolved, 'kind'>,
  services: DispatchServices,
): Promise<Reply> {
  const { identity } = request
  const { parsed } = line
  const strings = services.strings[locale.language]

  // Don't shorten the line, because a hint may repeat it with a correction.
  const wholeLine = toBareLine(parsed.text).replace(/\s+/g, ' ')
  const values = { command: parsed.entry?.path ?? '', line: wholeLine, identity }
  const message = errorMessage(strings, errorTexts, error, values)
  if (error.code === 'internal') message.state = 'failed'
  if (says && message.error) message.error.says = says
  message.title = titleError(message.error!, parsed.entry && titleAct(parsed.entry, locale.language), locale.language)
  if (remark) message.text = remark

  const refusal = { conversation: request, parsed, cause: error, strings, own: errorTexts }
  const hinted = await withHintButtons(message, refusal, services)
  // If the user doesn't have the required role, add a button that asks those who do to run the command.
  const reply: Reply = await withAskButton(hinted, error, request, services)
  if (buttons.length > 0) reply.message.actions = joinButtons(buttons, reply.message.actions ?? [])
  // Show a user's own mistake only to them. An outage or a bug concerns the whole channel.
  if (error instanceof UserError && error.code !== 'internal' && !request.isPublic) reply.onlyTo = identity

  // Add a button for a command that would remedy the error, if we know one.
  return { ...reply, ...(await services.nextSteps.addToRefusal(reply, { line, locale, error }, services)) }
}

/**
 * Concatenates two lists of buttons. Both may have an Edit button for the same form, so we keep only the first, at the
 * end.
 */
function joinButtons(first: readonly Action[], second: readonly Action[]): Action[] {
  const all = [...first, ...second]
  const edit = all.find(({ id }) => opensForm(id))
  return all.filter(({ id }) => !opensForm(id)).concat(edit ?? [])
}

/**
 * Converts a thrown value into an error with a user-facing message. An unrecognized error is a bug, so we log it and
 * return an `internal` error with an ID for finding it in the log.
 */
function toExpectedError(thrown: unknown, { card, line }: UserRequest, services: DispatchServices) {
  if (thrown instanceof UserError || thrown instanceof Unavailable) return thrown

  const explained = services.explain(thrown)
  if (explained) return explained
  return new UserError('internal', { incident: services.report(thrown, { card, title: shortTitle(line) }) })
}

/** Records a rejected request in the audit log. A failure is only reported, so that the user still gets a reply. */
export async function auditRefusal(
  { identity: who, target, thread: card, line, action }: UserRequest,
  { path, result }: { path?: string | undefined; result: string },
  services: DispatchServices,
): Promise<void> {
  await services
    .audit({ kind: 'refused', who, target, card, path, line, action, result })
    .catch((error) => services.report(error, { refused: result }))
}
