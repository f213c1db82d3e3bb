/**
 * Replies to a chat message or click that failed or didn't result in a command.
 *
 * `answerError` records the error in the audit log and posts a card that explains why nothing was done, with buttons
 * for what the user can do next. Errors that are the user's own mistake are normally shown only to that user.
 */

import { type Card, CardStage, stageOf } from '../../core/cards/outbox.ts'
import { Unavailable, UserError } from '../../core/errors.ts'
import type { Locale } from '../../core/language.ts'
import { type Action, type ActionId, opensForm, type Target } from '../../core/message.ts'
import { bestEffort } from '../../core/observed.ts'
import type { PendingOrder } from '../../core/order.ts'
import type { Identity } from '../../core/roles.ts'
import { putReply } from '../../orders/audience.ts'
import type { Click, DispatchServices, TypedLine } from '../../orders/events.ts'
import { withAskButton } from '../../orders/flow/ask-for-role.ts'
import { fillForm } from '../../orders/form.ts'
import { withLeadsOnError } from '../../orders/lead.ts'
import { shortTitle } from '../../orders/order-card.ts'
import { tryReadLine } from '../../orders/read-order.ts'
import { formatFormLine } from '../../orders/request.ts'
import { errorMessage } from '../../syntax/error-message.ts'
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

type Answer = Pick<Card, 'message' | 'cluster' | 'seenAtSeconds' | 'offer' | 'onlyTo'>

/** Posts a reply on the request's card, in the request's thread if it has one. */
export async function putAnswer(answer: Answer, attempt: UserRequest, services: DispatchServices): Promise<void> {
  const { card: key, identity, target, thread, locale } = attempt
  const card: Card = { ...answer, key, target, language: locale.language, order: stageOf(attempt, CardStage.waiting) }
  if (thread !== undefined) card.thread = thread

  // An error on a card that the channel has seen keeps that card's readers.
  if (attempt.isPublic)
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
export async function answerError(
  thrown: unknown,
  attempt: UserRequest,
  services: DispatchServices,
  { says, remark, buttons = [] }: Omit<Unresolved, 'kind'> = {},
): Promise<void> {
  const { identity, target, thread, line, action, locale } = attempt
  const error = toExpectedError(thrown, attempt, services)
  // We can't reply without Redis. Rethrow, so that the event is redelivered once Redis is back.
  if (error.code === 'redis-gone' || error.code === 'audit-gone') throw error

  const read = tryReadLine(line, services.catalogue)
  const path = read?.entry.path
  await auditRefusal(attempt, { path, result: error.code }, services)

  // Build the card. It is titled with the clicked button's label or the typed line.
  const strings = services.strings[locale.language]
  const errors = path === undefined ? undefined : services.catalogue.commandAt(path).text[locale.language].errors
  // The command's own error texts, and those for a deliberately shut down cluster, override the general ones.
  const own = { ...errors, ...(await services.explainOutage(error, locale)) }
  const buttonLabel = line === action ? (strings.actions as Record<string, string>)[action] : undefined
  const title = buttonLabel ?? shortTitle(line)
  // Don't shorten this copy of the line, because a hint may repeat it with a correction.
  const wholeLine = toBareLine(line).replace(/\s+/g, ' ')
  const message = errorMessage(strings, own, error, { title, command: path ?? '', line: wholeLine, identity })
  if (error.code === 'internal') message.state = 'failed'
  if (says && message.error) message.error.says = says
  if (remark) message.text = remark

  const hinted = await withHintButtons(message, { conversation: attempt, read, strings, own }, services)
  // If the user doesn't have the required role, add a button that asks those who do to run the command.
  const answer: Answer = await withAskButton(hinted, error, attempt, services)
  if (buttons.length > 0) answer.message.actions = joinButtons(buttons, answer.message.actions ?? [])
  // Show a user's own mistake only to them. An outage or a bug concerns the whole channel.
  if (error instanceof UserError && error.code !== 'internal' && !attempt.isPublic) answer.onlyTo = identity

  // Add a button for a command that would remedy the error, if we know one.
  const typed: TypedLine = { event: attempt.card, identity, target, text: line, locales: [] }
  if (thread !== undefined) typed.thread = thread
  Object.assign(answer, await services.nextSteps.addToRefusal(answer, { typed, locale, error }, services))
  // Add any urgent notice ("lead"), such as a power cut. It doesn't come from Proxmox, so we can show it even if the
  // cluster is down.
  if (read?.entry.command.lead) {
    const answerWithLeads = withLeadsOnError(answer, { typed, locale, error }, services)
    Object.assign(answer, await bestEffort(answerWithLeads, 'the error must be answered, and is not green'))
  }
  await putAnswer(answer, attempt, services)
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
