/**
 * Answers a line or a click that has led to no order or has failed. An error is written to the audit trail, and becomes a
 * card that says why nothing was done, with buttons for what to do next.
 */
import { type Card, CardStage, stageOf } from '../../core/cards/outbox.ts'
import { Unavailable, UserError } from '../../core/errors.ts'
import type { Locale } from '../../core/language.ts'
import { type Action, type ActionId, opensForm, type Target } from '../../core/message.ts'
import { bestEffort } from '../../core/observed.ts'
import type { PendingOrder } from '../../core/order.ts'
import { redact } from '../../core/redact.ts'
import type { Identity } from '../../core/roles.ts'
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

/** What somebody typed or clicked, and where they get the answer. */
export interface UserRequest {
  identity: Identity
  target: Target
  thread?: string | undefined
  card: string
  /** What was typed. For a click it is the command that would do the same, or the action's id until that is known. */
  line: string
  action?: ActionId
  locale: Locale
  /** The channel has seen the card already, so a refusal on it is not made private. */
  isPublic?: true
  /** How many jobs the card has shown before. The answer must rank above their states, or it would be dropped. */
  run?: number
}

type Answer = Pick<Card, 'message' | 'cluster' | 'seenAtSeconds' | 'offer' | 'onlyTo'>

export async function putAnswer(answer: Answer, attempt: UserRequest, { outbox }: DispatchServices): Promise<void> {
  const { card: key, target, thread, locale } = attempt
  const card: Card = { ...answer, key, target, language: locale.language, order: stageOf(attempt, CardStage.waiting) }
  if (thread !== undefined) {
    card.thread = thread
    card.message = { ...answer.message, thread }
  }
  await outbox.put(card)
}

/** Returns the line that the refusal of a pending order is about. It includes the values of the order's form. */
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

/** The last argument amends the card: `says` replaces the error's sentence, and `remark` becomes the card's text. */
export async function answerError(
  thrown: unknown,
  attempt: UserRequest,
  services: DispatchServices,
  { says, remark, buttons = [] }: Omit<Unresolved, 'kind'> = {},
): Promise<void> {
  const { identity, target, thread, line, action, locale } = attempt
  const error = toExpectedError(thrown, attempt, services)
  // Without Redis there is no answer either. The inbox delivers the event again when Redis is back.
  if (error.code === 'redis-gone' || error.code === 'audit-gone') throw error

  const read = tryReadLine(line, services.catalogue)
  const path = read?.entry.path
  await auditRefusal(attempt, { path, result: error.code }, services)

  const strings = services.strings[locale.language]
  const errors = path === undefined ? undefined : services.catalogue.commandAt(path).text[locale.language].errors
  // These texts override the general ones: the command's own, and those for a cluster that was shut down on purpose.
  const own = { ...errors, ...(await services.explainOutage(error, locale)) }
  const buttonLabel = line === action ? (strings.actions as Record<string, string>)[action] : undefined
  const title = buttonLabel ?? redact(shortTitle(line))
  // A hint may repeat the line with a correction, so it is not shortened.
  const wholeLine = toBareLine(line).replace(/\s+/g, ' ')
  const message = errorMessage(strings, own, error, { title, command: path ?? '', line: wholeLine, identity })
  if (error.code === 'internal') message.state = 'failed'
  if (says && message.error) message.error.says = says
  if (remark) message.text = remark

  const hinted = await withHintButtons(message, { conversation: attempt, read, strings, own }, services)
  // Somebody who lacks a role gets a button that asks its holders to run the line.
  const answer: Answer = await withAskButton(hinted, error, attempt, services)
  if (buttons.length > 0) answer.message.actions = joinButtons(buttons, answer.message.actions ?? [])
  // A person's own mistake is shown to them alone. An outage or a bug concerns the whole channel.
  if (error instanceof UserError && error.code !== 'internal' && !attempt.isPublic) answer.onlyTo = identity

  const typed: TypedLine = { event: attempt.card, identity, target, text: line, locales: [] }
  if (thread !== undefined) typed.thread = thread
  Object.assign(answer, await services.nextSteps.addToRefusal(answer, { typed, locale, error }, services))
  // A lead, such as a power cut, does not come from Proxmox, so it is shown even when the cluster does not answer.
  if (read?.entry.command.lead) {
    const leading = withLeadsOnError(answer, { typed, locale, error }, services)
    Object.assign(answer, await bestEffort(leading, 'the error must be answered, and is not green'))
  }
  await putAnswer(answer, attempt, services)
}

/** Both lists may have an Edit button for the same form. Only the first is kept, and it comes last. */
function joinButtons(first: readonly Action[], second: readonly Action[]): Action[] {
  const all = [...first, ...second]
  const edit = all.find(({ id }) => opensForm(id))
  return all.filter(({ id }) => !opensForm(id)).concat(edit ?? [])
}

/** An error that has a text for people. Any other is a bug: it is logged, and the card has the id to find it in the log. */
function toExpectedError(thrown: unknown, { card, line }: UserRequest, services: DispatchServices) {
  if (thrown instanceof UserError || thrown instanceof Unavailable) return thrown

  const explained = services.explain(thrown)
  if (explained) return explained
  return new UserError('internal', { incident: services.report(thrown, { card, title: shortTitle(line) }) })
}

/** The person gets an answer also when the audit trail cannot be written. */
export async function auditRefusal(
  { identity: who, target, thread: card, line, action }: UserRequest,
  { path, result }: { path?: string | undefined; result: string },
  services: DispatchServices,
): Promise<void> {
  await services
    .audit({ kind: 'refused', who, target, card, path, line, action, result })
    .catch((error) => services.report(error, { refused: result }))
}
