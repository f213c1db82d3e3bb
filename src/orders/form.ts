/**
 * Builds the form that asks for a command's missing arguments, for example when a user types just `vm create`.
 *
 * Each argument becomes a field. If the cluster can list the possible values, such as nodes, storages or ISO images,
 * the field is a select menu. If that request fails, it falls back to a text field. Values that the user already typed
 * are prefilled, and errors are shown next to their fields.
 */

import type { z } from 'zod'
import type { OwnNames } from '../core/cards/choices.ts'
import { approvalClasses, type Command } from '../core/command.ts'
import { UserError } from '../core/errors.ts'
import { findGuest } from '../core/guests/find.ts'
import { defineTexts, interpolate, type Language } from '../core/language.ts'
import { asksBack, type FormField, type Message, type MessageError } from '../core/message.ts'
import { bestEffort } from '../core/observed.ts'
import type { Order, PendingOrder } from '../core/order.ts'
import type { ProxmoxPort } from '../core/ports.ts'
import { type ArgFacts, describeArg, findArg } from '../core/values/args.ts'
import type { Entry } from '../syntax/catalogue.ts'
import { type Choice, choices } from '../syntax/complete.ts'
import type { ValueSources } from '../syntax/completion-values.ts'
import { toMessageError } from '../syntax/error-message.ts'
import { titleAct } from '../syntax/labels/act-titles.ts'
import { hintField, maxHintLength } from '../syntax/labels/field-hints.ts'
import { labelField } from '../syntax/labels/field-labels.ts'
import { labelOption } from '../syntax/labels/option-labels.ts'
import { argumentFaults, listMissingArguments } from '../syntax/parse.ts'
import { repairHint, toRefusedLine } from '../syntax/repair-hint.ts'
import { readSpanishValue } from '../syntax/spanish-arguments.ts'
import type { Click, DispatchServices } from './events.ts'
import { fixObject } from './form-object.ts'
import { withListOptions } from './list-fields.ts'
import { askOnCard, createPendingOrder, savePending } from './order-card.ts'
import { openValueSources } from './value-sources.ts'

const texts = defineTexts({
  en: { orHost: '{rule}, or a name: {hosts}', fillIn: 'Nothing changes until you send this form.' },
  es: { orHost: '{rule}, o un nombre: {hosts}', fillIn: 'Nada cambia hasta que envíes este formulario.' },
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

/** Returns the order with the submitted values merged in. An empty value clears the argument. */
export function fillForm(order: Order, submitted: Click['values'], { catalogue }: DispatchServices): Order {
  const { args } = catalogue.commandAt(order.path)
  const filled = Object.entries({ ...order.values, ...submitted })
    .filter(([, value]) => value.trim() !== '')
    .map(([name, value]) => {
      const schema = findArg(args, name)
      return [name, schema ? readSpanishValue({ name, schema }, value) : value]
    })
  return { ...order, values: Object.fromEntries(filled) }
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
      { id: 'form.submit', label: strings.actions['form.submit'], style: 'primary' },
      { id: 'form.cancel', label: strings.actions['form.cancel'] },
    ],
  }

  const error = describeFaults(faults, order, services)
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
  const error = toMessageError(strings[language], errors, refusal, { command: path, line: path })
  return { ...error, hint: repairHint(error, toRefusedLine(order, catalogue), catalogue).error.hint }
}

/** Slack rejects longer options in a select menu. */
const maxOptionLength = 75

/** With this many choices or more, typing with autocompletion is easier than scrolling, so we don't offer a menu. */
const longListLength = 100

/** How many fields fit in a Discord dialog. A form initially shows more only if they are required or were typed. */
const mainFieldCount = 5

/** Builds the form fields for an order, with the options that its requester may see. */
export async function buildOrderFields(order: Order, services: DispatchServices): Promise<FormField[]> {
  const { path, cluster, values, language, requester: identity, target } = order
  const entry = services.catalogue.get(path)!
  const sources = await openValueSources(entry.command, cluster, { identity, target }, services)
  return buildFormFields(entry, values, language, sources)
}

/**
 * Builds the form fields for a command's arguments, with defaults filled in and with options fetched from the cluster
 * where possible. Required fields come first and advanced fields last.
 */
export async function buildFormFields(
  entry: Entry,
  typedValues: Record<string, string>,
  language: Language,
  sources: ValueSources | undefined,
): Promise<FormField[]> {
  const { command } = entry
  const { proxmox, ownNames } = sources ?? {}
  // Ignore `name` when deciding which fields to hide. `vm create` hides `template` once a name makes the command
  // complete, but its form must still offer a template.
  const { name: _name, ...valuesWithoutName } = typedValues
  const dependent = command.dependentArguments?.(valuesWithoutName)
  // Always show an argument that has a value. Otherwise the user couldn't clear a value that conflicts with others.
  const visibleArguments = Object.entries(command.args.shape).filter(
    ([name]) => name in typedValues || !dependent?.hidden.includes(name),
  )

  const fields = await Promise.all(
    visibleArguments.map(async ([name, schema]): Promise<FormField> => {
      // Work out which values to offer.
      const argFacts = await narrowToGuest(
        describeArg(schema as z.ZodType),
        typedValues.guest ?? typedValues.source,
        proxmox,
      )
      const listed = await listOptions(entry, argFacts, language, proxmox, ownNames)
      // A select menu wouldn't let the user enter an address, so only list the known hosts in the hint.
      const offered = argFacts.names === 'host' ? [] : listed
      if (name === 'group' && offered.length > 0)
        offered.push({ value: 'none', label: labelOption(entry, 'none', language) })

      const hint = hintField(entry, name, language)
      const field: FormField = {
        name,
        label: labelField(entry, name, language),
        hint: argFacts.names === 'host' ? withHostNames(hint, listed, language) : hint,
        type: chooseFieldType(argFacts, offered),
        required: argFacts.required || dependent?.required.includes(name) === true,
      }
      if (offered.length > 0) field.options = offered.map(({ value, label }) => ({ value, label }))

      // Prefill the typed value or the default, and turn a list argument into a multi-select menu.
      const initialValue = spellAsOption(typedValues[name] ?? argFacts.default, schema as z.ZodType)
      const filled = initialValue === undefined ? field : withValue(field, initialValue, offered, argFacts)
      if (!argFacts.lists || !proxmox) return filled
      return withListOptions(filled, argFacts.lists, language, { proxmox, own: ownNames, groupName: typedValues.name })
    }),
  )

  return arrangeFields(fixObject(fields, command), command, typedValues)
}

/** Appends the known host names to a field's hint, unless there are none or the hint would become too long. */
function withHostNames(baseHint: string, hosts: readonly Choice[], language: Language): string {
  const hint = interpolate(texts[language].orHost, {
    rule: baseHint,
    hosts: hosts.map(({ value }) => value).join(', '),
  })
  return hosts.length > 0 && hint.length <= maxHintLength ? hint : baseHint
}

/**
 * Normalizes a typed value to the spelling of the matching option, because chat platforms only preselect an exact
 * match. With `lose:yes`, for example, the checkbox would look empty but still submit "yes".
 */
function spellAsOption(typed: string | undefined, schema: z.ZodType): string | undefined {
  if (typed === undefined) return undefined

  const { data } = schema.safeParse(typed)
  return describeArg(schema).options?.find((option) => option === String(data)) ?? typed
}

/**
 * Sets a field's initial value. A typed value stays selected even if the cluster lists it under another name, or
 * doesn't list it at all, in which case it is added as an option.
 */
function withValue(field: FormField, initialValue: string, offered: readonly Choice[], facts: ArgFacts): FormField {
  const value = offered.find(({ typed }) => typed === initialValue)?.value ?? initialValue
  if (!field.options) return { ...field, value }

  const hasFixedOptions = facts.options !== undefined && facts.names === undefined
  const isListed = offered.some((choice) => choice.value === value)
  if (hasFixedOptions || isListed || value.length > maxOptionLength) return { ...field, value }

  return { ...field, options: [{ value, label: value }, ...field.options], value }
}

/**
 * Sorts the fields and marks those that aren't shown initially as `isAdvanced`. The main fields are the required and
 * user-chosen ones, followed by the command's preferred arguments while there is room. A field with an error is
 * required or has a typed value, so it is never advanced.
 */
function arrangeFields(
  fields: readonly FormField[],
  command: Command,
  typedValues: Record<string, string>,
): FormField[] {
  const preferred = command.mainArguments ?? command.positionals ?? fields.map(({ name }) => name)
  const rankField = ({ name, required }: FormField): number => {
    if (required) return -1
    return preferred.includes(name) ? preferred.indexOf(name) : preferred.length
  }
  const ordered = fields.toSorted((a, b) => rankField(a) - rankField(b))

  const needed = ordered.filter((field) => field.required || isChosen(field, command, typedValues))
  const preferredFields = ordered.filter((field) => preferred.includes(field.name) && !needed.includes(field))
  const main = [...needed, ...preferredFields].slice(0, Math.max(needed.length, mainFieldCount))

  const isMain = (field: FormField): boolean => main.includes(field)
  const advanced = ordered.filter((field) => !isMain(field))
  return [...ordered.filter(isMain), ...advanced.map((field) => ({ ...field, isAdvanced: true }))]
}

/**
 * Returns whether the user chose this field's value. Chat platforms also submit untouched defaults, which don't count.
 */
function isChosen({ name, value }: FormField, { args }: Command, typedValues: Record<string, string>): boolean {
  const schema = findArg(args, name)!
  return Object.hasOwn(typedValues, name) && value !== spellAsOption(describeArg(schema).default, schema)
}

/**
 * Narrows a storage argument that allows both VM disks (`images`) and container disks (`rootdir`) to the kind that the
 * specified guest needs.
 */
async function narrowToGuest(
  facts: ArgFacts,
  typedGuest: string | undefined,
  proxmox: ProxmoxPort | undefined,
): Promise<ArgFacts> {
  const isForAnyDisk = facts.content?.includes('images') && facts.content.includes('rootdir')
  if (!isForAnyDisk || typedGuest === undefined || !proxmox) return facts

  try {
    const { kind } = findGuest((await proxmox.resources()).guests, typedGuest, proxmox.cluster)
    return { ...facts, content: [kind === 'qemu' ? 'images' : 'rootdir'] }
  } catch {
    // Keep both kinds. Planning will report what is wrong with the guest or the cluster.
    return facts
  }
}

function chooseFieldType({ kind }: ArgFacts, offered: readonly Choice[]): FormField['type'] {
  if (kind === 'boolean') return 'boolean'
  if (offered.length > 0) return 'select'
  return kind === 'integer' ? 'number' : 'text'
}

/** Returns the options for a select menu. An empty list means that the user has to type the value. */
async function listOptions(
  entry: Entry,
  facts: ArgFacts,
  language: Language,
  proxmox: ProxmoxPort | undefined,
  ownNames: OwnNames | undefined,
): Promise<Choice[]> {
  const fixed = facts.options?.map((value) => ({ value, label: labelOption(entry, value, language) }))
  if (fixed && facts.names === undefined) return fixed

  const offered = await bestEffort(choices(facts, proxmox, ownNames), 'the value can still be typed', [])
  if (offered.length >= longListLength) return []
  return offered.map((choice) => fixed?.find(({ value }) => value === choice.value) ?? choice)
}
