/**
 * Builds the form that asks for a command's missing arguments, for example when a user types just `vm create`, and
 * merges what the user enters into the order. form-fields.ts builds the fields.
 */

import type { PendingOrder } from '../core/cards/pending-order.ts'
import { approvalClasses, type Command } from '../core/command.ts'
import { UserError } from '../core/errors.ts'
import { defineTexts, interpolate } from '../core/language.ts'
import { asksBack, type Message, type MessageError } from '../core/message.ts'
import type { Order } from '../core/order.ts'
import { findArg } from '../core/values/args.ts'
import { toMessageError } from '../syntax/error-message.ts'
import { labelSubmit, titleAct } from '../syntax/labels/act-titles.ts'
import { labelField } from '../syntax/labels/field-labels.ts'
import { argumentFaults, listMissingArguments } from '../syntax/parse.ts'
import { repairHint, type Suggestion, toRefusedLine } from '../syntax/repair-hint.ts'
import { readSpanishValue } from '../syntax/spanish-arguments.ts'
import type { Click, DispatchServices } from './events.ts'
import { buildOrderFields, listIrrelevant } from './form-fields.ts'
import { askOnCard, createPendingOrder, savePending } from './order-card.ts'

const texts = defineTexts({
  en: {
    fillIn: 'Nothing changes until you send this form.',
    correct: 'Correct the form, and send it again.',
    otherWay: '{says} Next step: {line}',
  },
  es: {
    fillIn: 'Nada cambia hasta que envíes este formulario.',
    correct: 'Corrige el formulario y envíalo otra vez.',
    otherWay: '{says} Siguiente paso: {line}',
  },
})

/**
 * Returns whether clicking a `formButton` on this card should open the form. We skip the form if all arguments are
 * present and the command always asks for confirmation anyway. On an offer or an error card the button is meant for
 * editing the values, so it always opens the form.
 */
export function needsForm(order: Order, card: Message, { catalogue }: DispatchServices): boolean {
  const command = catalogue.commandAt(order.path)
  const isComplete = Object.keys(order.values).length > 0 && listMissingArguments(order, command).length === 0
  return card.state === 'refused' || asksBack(card) || !isComplete || approvalClasses(command).length === 0
}

/**
 * Returns the order with the submitted values merged in. An empty value clears the argument. So does a new choice that
 * makes an earlier value irrelevant, as the type NFS does with the portal of iSCSI. A value that arrives together with
 * that choice stays, for the plan to refuse.
 */
export function fillForm(order: Order, submitted: Click['values'], { catalogue }: DispatchServices): Order {
  const command = catalogue.commandAt(order.path)
  const values = mergeValues(order.values, submitted, command)
  for (const name of listSuperseded(order.values, values, command)) {
    if (values[name] === order.values[name]) delete values[name]
  }
  return { ...order, values }
}

/**
 * Like `fillForm`, for a form that is still being filled in. The chat shows the result before anything is sent, so
 * every value that has become irrelevant can go.
 */
export function fillDraft(order: Order, entered: Click['values'], { catalogue }: DispatchServices): Order {
  const command = catalogue.commandAt(order.path)
  const values = mergeValues(order.values, entered, command)
  for (const name of listSuperseded(order.values, values, command)) delete values[name]
  return { ...order, values }
}

function mergeValues(before: Order['values'], entered: Click['values'], { args }: Command): Record<string, string> {
  const filled = Object.entries({ ...before, ...entered })
    .filter(([, value]) => value.trim() !== '')
    .map(([name, value]) => {
      const schema = findArg(args, name)
      return [name, schema ? readSpanishValue({ name, schema }, value) : value]
    })
  return Object.fromEntries(filled)
}

/**
 * Returns the arguments whose values have become irrelevant. It omits two that exclude each other, such as a template
 * and an ISO image, because only the user can say which one they want.
 */
function listSuperseded(before: Order['values'], after: Order['values'], command: Command): string[] {
  const alreadyInConflict = listIrrelevant(command, before).filter((name) => name in before)
  const irrelevantByDefault = listIrrelevant(command, {})
  const excludesAnother = (name: string): boolean =>
    listIrrelevant(command, { [name]: after[name]! }).some(
      (other) => other in after && !irrelevantByDefault.includes(other),
    )
  return listIrrelevant(command, after).filter(
    (name) => name in after && !alreadyInConflict.includes(name) && !excludesAnother(name),
  )
}

/**
 * Shows an order's form on its card, prefilled with the typed values and the defaults.
 * @param before the pending order that the form replaces, if any
 */
export async function showForm(order: Order, services: DispatchServices, before?: PendingOrder): Promise<void> {
  const command = services.catalogue.commandAt(order.path)

  // Don't report missing arguments as errors, since the form is about to ask for them.
  const faults = argumentFaults(order, command).filter(({ code }) => code !== 'missing-argument')

  await askOnCard(
    createPendingOrder('form', order, services, before),
    await formCard(order, services, { faults }),
    services,
  )
}

/**
 * Adds an order's form to a card that asks the user a question. The card must have the order's key. The form's buttons
 * replace the question's.
 */
export async function withForm(question: Message, order: Order, services: DispatchServices): Promise<Message> {
  const { title, form, actions = [] } = await formCard(order, services, { faults: [] })
  await savePending(createPendingOrder('form', order, services), services)

  // The form's title replaces the question's. An offer's title only names the action and can be dropped, but any other
  // title explains what is unclear, so move it into the text.
  const lines = question.kind === 'offer' ? [question.text] : [question.title, question.text]
  return { ...question, title, text: lines.join('\n'), form: form!, actions }
}

export const formTitle = ({ path, language }: Order, { catalogue }: DispatchServices): string =>
  titleAct(catalogue.get(path)!, language)

export const labelFormSubmit = ({ path, language }: Order, { catalogue }: DispatchServices): string =>
  labelSubmit(catalogue.get(path)!, language)

/** Returns the sentence shown above a form: the command's summary, or a generic note if that would repeat the title. */
export function introduceForm(order: Order, services: DispatchServices): string {
  const { summary } = services.catalogue.commandAt(order.path).text[order.language]
  return summary === formTitle(order, services) ? texts[order.language].fillIn : summary
}

/** Returns a sentence that lists the missing arguments by their field labels. */
export function describeMissing(
  { path, language }: Order,
  names: readonly string[],
  services: DispatchServices,
): string {
  const missing = names.map((name) => labelField(services.catalogue.get(path)!, name, language)).join(', ')
  return interpolate(services.strings[language].common.formText, { missing })
}

/** Builds the card with the form for an order's command. Each error in `faults` is shown next to its field. */
export async function formCard(
  order: Order,
  services: DispatchServices,
  { faults }: { faults: readonly UserError[] },
): Promise<Message> {
  const strings = services.strings[order.language]

  const card: Message = {
    title: formTitle(order, services),
    state: 'waiting',
    text: introduceForm(order, services),
    form: {
      id: order.card,
      fields: await buildOrderFields(order, services),
    },
    actions: [
      { id: 'form.submit', label: labelFormSubmit(order, services), style: 'primary' },
      { id: 'form.cancel', label: strings.actions['form.cancel'] },
    ],
  }

  const error = describeFieldFaults(faults, order, services)
  if (error) card.error = error
  return card
}

/**
 * Combines a form's errors into one message, or returns `undefined` if there are none. Fields are referred to by their
 * labels, because a form doesn't show argument names.
 */
export function describeFaults(
  faults: readonly UserError[],
  order: Order,
  { catalogue, strings }: DispatchServices,
): MessageError | undefined {
  const { path, language } = order
  const entry = catalogue.get(path)!
  const [first, ...others] = faults.map(({ code, values }) => {
    const name = String(values.arg)
    const isField = findArg(entry.command.args, name) !== undefined
    return UserError.unchecked(code, isField ? { ...values, argLabel: labelField(entry, name, language) } : values)
  })
  if (!first) return undefined

  const refusal = UserError.unchecked(first.code, first.values, { others })
  const { errors } = entry.command.text[language]
  return toMessageError(strings[language], errors, refusal, { command: path, line: path })
}

/**
 * Like `describeFaults`, for the form of a command's arguments. The next step is then to correct the form, so the hint
 * has no command line. If the way on is another command, the field's error names it.
 */
export function describeFieldFaults(
  faults: readonly UserError[],
  order: Order,
  services: DispatchServices,
): MessageError | undefined {
  const error = describeFaults(faults, order, services)
  if (!error) return undefined

  const { correct, otherWay } = texts[order.language]
  const described = { ...error, hint: correct }
  const [name, secondName] = Object.keys(error.fields ?? {})
  const other = listSuggestions(error, order, services).find(
    ({ entry, isComplete }) => isComplete && entry.path !== order.path && entry.command.risk !== 'reads',
  )
  if (!other || name === undefined || secondName !== undefined || error.says.includes(other.entry.path))
    return described
  return { ...described, fields: { [name]: interpolate(otherWay, { says: error.says, line: other.line }) } }
}

/** Returns the commands that an error's hint suggests, with the order's other values merged in. */
export const listSuggestions = (error: MessageError, order: Order, { catalogue }: DispatchServices): Suggestion[] =>
  repairHint(error, toRefusedLine(order, catalogue), catalogue).suggestions
