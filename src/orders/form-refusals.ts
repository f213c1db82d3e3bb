/**
 * Shows the user why a submitted form was rejected. Invalid values are reported next to their fields, and the form can
 * be submitted again. Any other error closes the form.
 *
 * The dispatcher records each rejection in the audit trail, and replies to the click unless the form shows the error.
 */

import { CardStage } from '../core/cards/outbox.ts'
import type { PendingOrder } from '../core/cards/pending-order.ts'
import type { UserError } from '../core/errors.ts'
import { defineTexts } from '../core/language.ts'
import { formButton, type Message } from '../core/message.ts'
import type { Order } from '../core/order.ts'
import type { Click, DispatchServices } from './events.ts'
import { describeFaults, fillForm, formCard, formTitle } from './form.ts'
import { traceToFields } from './form-faults.ts'
import { listObjectFaults, objectArgument } from './list-fields.ts'
import { askOnCard, createPendingOrder, showOnCard } from './order-card.ts'
import { formatFormLine } from './request.ts'

const texts = defineTexts({
  en: { refused: 'Nothing was changed.', edit: 'Edit' },
  es: { refused: 'No se cambió nada.', edit: 'Editar' },
})

/** Thrown in place of a `UserError` that the form's card now shows, so that the user doesn't get it twice. */
export class RefusalOnForm extends Error {
  override readonly name = 'RefusalOnForm'
  readonly code: string

  constructor(refusal: UserError) {
    super(refusal.message, { cause: refusal })
    this.code = refusal.code
  }
}

/**
 * Rejects the requester's submission if it names another object than the form was filled from, and shows that on the
 * form. Does nothing for any other click.
 * @throws RefusalOnForm `form-of-other-object`
 */
export async function refuseOtherObject(
  click: Click,
  pending: PendingOrder,
  services: DispatchServices,
): Promise<void> {
  const { kind, order } = pending
  const isSubmission = kind === 'form' && click.action === 'form.submit'
  if (!isSubmission || !services.access.samePerson(click.identity, order.requester)) return

  const [fault] = await listObjectFaults(order, fillForm(order, click.values, services), services)
  if (!fault) return

  // Show the form with its own object again.
  const values = { ...click.values, [objectArgument]: order.values[objectArgument]! }
  await showFormRefusal(fault, { ...click, values }, pending, services)
  throw fault
}

/**
 * Updates a form's card after a rejected submission, by either marking the invalid fields or closing the form.
 * @throws RefusalOnForm if it has marked the fields. Otherwise the caller must throw `refusal`.
 */
export async function showFormRefusal(
  refusal: UserError,
  click: Click,
  pending: PendingOrder,
  services: DispatchServices,
): Promise<void> {
  // Leave the card alone if another click, or an earlier delivery of this click, has already moved past the form.
  const card = await services.outbox.find(pending.order.card)
  const stored = await services.pendingOrders.find(pending.order.card)
  if (stored?.kind !== 'form' || (card && card.stage >= CardStage.decided)) return

  const filled = fillForm(pending.order, click.values, services)
  // Only a script can submit a field that the form doesn't have. Leave the form unchanged so that it can try again.
  if ([refusal, ...refusal.others].some(({ code }) => code.startsWith('unknown-argument'))) return

  const faults = await traceToFields(refusal, filled, services)
  if (!faults) return closeForm(filled, stored, services)

  const form = await formCard(filled, services, { faults })
  // Tracing the error takes time, in which another submission may have moved past the form.
  if (!(await keepValidValues(filled, faults, stored, services))) return

  await showOnCard(filled, form, CardStage.waiting, services)
  throw new RefusalOnForm(refusal)
}

/**
 * Shows the form of an order whose values came from a dialog without a card, with the refused values marked. Returns
 * `false` and shows nothing if the refusal isn't about a value.
 */
export async function bringFormBack(refusal: UserError, order: Order, services: DispatchServices): Promise<boolean> {
  const faults = await traceToFields(refusal, order, services)
  if (!faults) return false

  await askOnCard(createPendingOrder('form', order, services), await formCard(order, services, { faults }), services)
  return true
}

/**
 * Shows an error on a confirmation that asks the user to type the target's name, if the name they entered is wrong.
 * @throws RefusalOnForm if the card now shows the error. Otherwise the caller must throw `fault`.
 */
export async function showNameFault(
  fault: UserError,
  click: Click,
  order: Order,
  services: DispatchServices,
): Promise<void> {
  const card = await services.outbox.find(order.card)
  // If the name was typed as a chat message, the error is posted as a reply to that message instead.
  if (!card?.message.form || 'text' in click) return

  const error = describeFaults([fault], order, services)!
  await services.outbox.put({ ...card, message: { ...card.message, error } })
  throw new RefusalOnForm(fault)
}

/**
 * Saves the valid values of a rejected submission, because a Discord dialog only holds five fields, so the next
 * submission may not repeat them all. Invalid fields keep their previous value, and cleared fields stay cleared.
 * Returns `false` if the pending order has changed in the meantime.
 */
async function keepValidValues(
  filled: Order,
  faults: readonly UserError[],
  pending: PendingOrder,
  services: DispatchServices,
): Promise<boolean> {
  const isFaulty = (name: string): boolean => faults.some(({ values }) => values.arg === name)
  const keptEntries = [
    ...Object.entries(filled.values).filter(([name]) => !isFaulty(name)),
    ...Object.entries(pending.order.values).filter(([name]) => isFaulty(name) && name in filled.values),
  ]

  const order = { ...pending.order, values: Object.fromEntries(keptEntries) }
  return services.pendingOrders.save({ ...pending, order, version: pending.version + 1 })
}

/**
 * Closes the form and adds an Edit button, which opens a new form with the same values so that the user doesn't have to
 * enter them again.
 */
async function closeForm(filled: Order, pending: PendingOrder, services: DispatchServices): Promise<void> {
  if (!(await services.pendingOrders.remove(pending))) return

  const { refused, edit } = texts[filled.language]
  const line = formatFormLine(filled) + (filled.explain ? ' --explain' : '')
  const closed: Message = { title: formTitle(filled, services), state: 'refused', text: refused }
  closed.actions = [formButton(line, edit)]
  await showOnCard(filled, closed, CardStage.decided, services)
}
