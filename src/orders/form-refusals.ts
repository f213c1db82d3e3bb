/**
 * Shows why a form that was sent cannot go on. A wrong value stands at its field, and the form can be sent again. Any other
 * refusal closes the form.
 *
 * The caller throws the refusal afterwards, so that the dispatcher audits it and answers the click.
 */

import { replyCardKey } from '../core/cards/card-keys.ts'
import { CardStage } from '../core/cards/outbox.ts'
import { UserError } from '../core/errors.ts'
import { defineTexts } from '../core/language.ts'
import { formButton, type Message, type MessageError } from '../core/message.ts'
import type { Order, PendingOrder } from '../core/order.ts'
import { redact } from '../core/redact.ts'
import { fixButtons } from '../syntax/labels/fix-buttons.ts'
import { repairHint, toRefusedLine } from '../syntax/repair-hint.ts'
import type { Click, DispatchServices } from './events.ts'
import { describeFaults, fillForm, formCard, formTitle } from './form.ts'
import { showOnCard } from './order-card.ts'
import { formatFormLine } from './request.ts'

const texts = defineTexts({
  en: { refused: 'Nothing was changed.', edit: 'Edit' },
  es: { refused: 'No se cambió nada.', edit: 'Editar' },
})

export async function showFormRefusal(
  refusal: UserError,
  click: Click,
  pending: PendingOrder,
  services: DispatchServices,
): Promise<void> {
  // Another click, or an earlier delivery of this one, may have got further.
  const card = await services.outbox.find(pending.order.card)
  const stored = await services.pendingOrders.find(pending.order.card)
  if (stored?.kind !== 'form' || (card && card.order >= CardStage.decided)) return

  const filled = fillForm(pending.order, click.values, services)
  const faults = [refusal, ...refusal.others].map((fault) => withField(fault, filled))
  // Only a program can send a field that the form lacks, and it may try again.
  if (faults.some(({ code }) => code.startsWith('unknown-argument'))) return

  const isAboutFields = faults.every(({ values }) => values.arg !== undefined)
  if (!isAboutFields) return closeForm(filled, stored, services)

  await keepValidValues(filled, faults, stored, services)
  const form = await formCard(filled, services, { faults })
  await showOnCard(filled, form, CardStage.waiting, services)
  await answerProgramsOnly(form.error!, click, filled, services)
}

/** Shows a wrong name at the field of the confirmation that asks for it. */
export async function showNameFault(
  fault: UserError,
  click: Click,
  order: Order,
  services: DispatchServices,
): Promise<void> {
  const card = await services.outbox.find(order.card)
  // A name that was typed as a line is answered below that line.
  if (!card?.message.form || 'text' in click) return

  const error = describeFaults([fault], order, services)!
  await services.outbox.put({ ...card, message: { ...card.message, error } })
  await answerProgramsOnly(error, click, order, services)
}

/** A plan that does not find something, such as a guest, quotes it as `given`, which shows the field. */
function withField(fault: UserError, { values }: Order): UserError {
  const [arg, other] = Object.keys(values).filter((name) => values[name]!.trim() === fault.values.given)
  if (arg === undefined || other !== undefined) return fault
  return UserError.unchecked(fault.code, { arg, ...fault.values })
}

/** A dialog of Discord holds five fields, so the next submission may lack some values. A cleared one must stay cleared too. */
async function keepValidValues(
  filled: Order,
  faults: readonly UserError[],
  pending: PendingOrder,
  services: DispatchServices,
): Promise<void> {
  const isFaulty = (name: string): boolean => faults.some(({ values }) => values.arg === name)
  const kept = [
    ...Object.entries(filled.values).filter(([name]) => !isFaulty(name)),
    ...Object.entries(pending.order.values).filter(([name]) => isFaulty(name) && name in filled.values),
  ]

  const order = { ...pending.order, values: Object.fromEntries(kept) }
  await services.pendingOrders.save({ ...pending, order, version: pending.version + 1 })
}

/** Edit opens a new form with the same values, so that nobody has to enter them again. */
async function closeForm(filled: Order, pending: PendingOrder, services: DispatchServices): Promise<void> {
  if (!(await services.pendingOrders.remove(pending))) return

  const { refused, edit } = texts[filled.language]
  const line = formatFormLine(filled) + (filled.explain ? ' --explain' : '')
  const closed: Message = { title: formTitle(filled, services), state: 'refused', text: refused }
  if (redact(line) === line) closed.actions = [formButton(line, edit)]
  await showOnCard(filled, closed, CardStage.decided, services)
}

/** Programs wait for an answer to their click. Its later stage keeps the dispatcher's own answer, which people would see, away. */
async function answerProgramsOnly(
  fault: MessageError,
  { event, identity, target }: Click,
  order: Order,
  services: DispatchServices,
): Promise<void> {
  const { catalogue, strings } = services
  const refused = toRefusedLine(order, catalogue)
  const repaired = repairHint(fault, refused, catalogue)
  const actions = fixButtons(repaired, { refused, strings: strings[order.language], own: undefined, catalogue })
  const answer: Message = {
    title: formTitle(order, services),
    state: 'refused',
    error: repaired.error,
    actions,
    replacedBy: order.card,
  }
  const place = { card: replyCardKey(services.hash(event)), thread: order.card, target, onlyTo: identity }
  await showOnCard({ ...order, ...place }, answer, CardStage.decided, services)
}
