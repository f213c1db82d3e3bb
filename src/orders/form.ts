/**
 * Builds the form that asks for a command's missing arguments, as when somebody types only `vm create`.
 *
 * Each argument of the command becomes a field. Where the cluster can list its values, such as nodes, storages or ISO
 * images, the field is a selection; if that read fails, it is a text field instead. What was typed already is filled
 * in, and wrong values are shown at their fields.
 */

import type { z } from 'zod'
import type { OwnNames } from '../core/cards/choices.ts'
import { approvalClasses, type Command } from '../core/command.ts'
import { UserError } from '../core/errors.ts'
import { findGuest } from '../core/guests/find.ts'
import { defineTexts, interpolate, type Language } from '../core/language.ts'
import { type FormField, type Message, type MessageError, offerCode } from '../core/message.ts'
import { bestEffort } from '../core/observed.ts'
import type { Order, PendingOrder } from '../core/order.ts'
import type { ProxmoxPort } from '../core/ports.ts'
import { type ArgFacts, describeArg, findArg } from '../core/values/args.ts'
import type { Entry } from '../syntax/catalogue.ts'
import { type Choice, choices } from '../syntax/complete.ts'
import { toMessageError } from '../syntax/error-message.ts'
import { titleAct } from '../syntax/labels/act-titles.ts'
import { hintField, maxHintLength } from '../syntax/labels/field-hints.ts'
import { labelField } from '../syntax/labels/field-labels.ts'
import { labelOption } from '../syntax/labels/option-labels.ts'
import { argumentFaults, listMissingArguments } from '../syntax/parse.ts'
import { repairHint, toRefusedLine } from '../syntax/repair-hint.ts'
import { readSpanishValue } from '../syntax/spanish-arguments.ts'
import type { Click, DispatchServices } from './events.ts'
import { withListOptions } from './list-fields.ts'
import { askOnCard, createPendingOrder, savePending } from './order-card.ts'
import { limitToPools, requesterRights } from './rights.ts'

const texts = defineTexts({
  en: { orHost: '{rule}, or a name: {hosts}', fillIn: 'Nothing changes until you send this form.' },
  es: { orHost: '{rule}, o un nombre: {hosts}', fillIn: 'Nada cambia hasta que envíes este formulario.' },
})

/**
 * Whether a `formButton` on this card has anything to ask. With all its values it leads to the confirmation, if the command always
 * has one. On an offer or a refusal it is there to edit those values.
 */
export function needsForm(order: Order, { state }: Message, { catalogue }: DispatchServices): boolean {
  const command = catalogue.commandAt(order.path)
  const isComplete = Object.keys(order.values).length > 0 && listMissingArguments(order, command).length === 0
  return state === 'refused' || !isComplete || approvalClasses(command).length === 0
}

/** The order with the values of its form. An empty value clears what was typed. */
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

/** Shows the form of an order on its card, filled with what was typed and the defaults. */
export async function showForm(order: Order, services: DispatchServices, before?: PendingOrder): Promise<void> {
  const command = services.catalogue.commandAt(order.path)

  // What is missing was not asked for yet, so it is no fault.
  const faults = argumentFaults(order, command).filter(({ code }) => code !== 'missing-argument')

  await askOnCard(
    createPendingOrder('form', order, services, before),
    await formCard(order, services, { faults }),
    services,
  )
}

/** Puts an order's form on a question, whose card must have the order's key. Programs still find the question's own buttons. */
export async function withForm(question: Message, order: Order, services: DispatchServices): Promise<Message> {
  const { title, form, actions = [] } = await formCard(order, services, { faults: [] })
  await savePending(createPendingOrder('form', order, services), services)

  // The title of an offer only names the act. That of any other question says what is unclear.
  const lines = question.error?.code === offerCode ? [question.text] : [question.title, question.text]
  const text = lines.filter(Boolean).join('\n')
  return {
    ...question,
    title,
    text,
    form: form!,
    actions: [...(question.actions ?? []), ...actions],
    abridged: { text, actions },
  }
}

export const formTitle = ({ path, language }: Order, { catalogue }: DispatchServices): string =>
  titleAct(catalogue.get(path)!, language)

/** The sentence above a form. It says what the command does, unless the title says just that. */
export function introduceForm(order: Order, services: DispatchServices): string {
  const { summary } = services.catalogue.commandAt(order.path).text[order.language]
  return summary === formTitle(order, services) ? texts[order.language].fillIn : summary
}

export function describeMissing(
  { path, language }: Order,
  names: readonly string[],
  services: DispatchServices,
): string {
  const missing = names.map((name) => labelField(services.catalogue.get(path)!, name, language)).join(', ')
  return interpolate(services.strings[language].common.formText, { missing })
}

/** The card with the form of an order's command; each fault is shown at its field. */
export async function formCard(
  order: Order,
  services: DispatchServices,
  { faults }: { faults: readonly UserError[] },
): Promise<Message> {
  const { path, cluster, language, values } = order
  const entry = services.catalogue.get(path)!
  const strings = services.strings[language]
  const { pools } = await requesterRights(order, services)
  const proxmox = entry.command.cluster === false ? undefined : limitToPools(services.clusters.get(cluster), pools)

  const card: Message = {
    title: formTitle(order, services),
    state: 'waiting',
    text: introduceForm(order, services),
    form: {
      id: order.card,
      fields: await buildFormFields(entry, values, language, proxmox, pools ? undefined : services),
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

/** Words the faults of a form. They name a field by its label, since a form does not show the names of arguments. */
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

/** Slack refuses a longer option in a selection list. */
const maxOptionLength = 75

/** A list of this length is typed with completion, not scrolled through. */
const longListLength = 100

/** A dialog of Discord holds this many fields. A form begins with more only if they are required or were typed. */
const mainFieldCount = 5

/**
 * The fields for a command's arguments, with live lists where the cluster answers and defaults filled in. Required ones come
 * first, advanced ones last.
 */
export async function buildFormFields(
  entry: Entry,
  typedValues: Record<string, string>,
  language: Language,
  proxmox: ProxmoxPort | undefined,
  own?: OwnNames,
): Promise<FormField[]> {
  const { command } = entry
  // A name completes the line of a new VM, but its form must still offer a template.
  const { name: _name, ...deciding } = typedValues
  const dependent = command.dependentArguments?.(deciding)
  // A value that is in the way must have a field, or nobody could clear it.
  const visibleArguments = Object.entries(command.args.shape).filter(
    ([name]) => name in typedValues || !dependent?.hidden.includes(name),
  )

  const fields = await Promise.all(
    visibleArguments.map(async ([name, schema]): Promise<FormField> => {
      const facts = await narrowToGuest(
        describeArg(schema as z.ZodType),
        typedValues.guest ?? typedValues.source,
        proxmox,
      )
      const listed = await listOptions(entry, facts, language, proxmox, own)
      // A selection would take no address, so the known hosts are only named in the hint.
      const offered = facts.names === 'host' ? [] : listed
      if (name === 'group' && offered.length > 0)
        offered.push({ value: 'none', label: labelOption(entry, 'none', language) })

      const hint = hintField(entry, name, language)
      const field: FormField = {
        name,
        label: labelField(entry, name, language),
        hint: facts.names === 'host' ? withHostNames(hint, listed, language) : hint,
        type: chooseFieldType(facts, offered),
        required: facts.required || dependent?.required.includes(name) === true,
      }
      if (offered.length > 0) field.options = offered.map(({ value, label }) => ({ value, label }))

      const initialValue = spellAsOption(typedValues[name] ?? facts.default, schema as z.ZodType)
      const filled = initialValue === undefined ? field : withValue(field, initialValue, offered, facts)
      if (!facts.lists || !proxmox) return filled
      return withListOptions(filled, facts.lists, language, { proxmox, own, groupName: typedValues.name })
    }),
  )

  return arrangeFields(fields, command, typedValues)
}

function withHostNames(rule: string, hosts: readonly Choice[], language: Language): string {
  const hint = interpolate(texts[language].orHost, { rule, hosts: hosts.map(({ value }) => value).join(', ') })
  return hosts.length > 0 && hint.length <= maxHintLength ? hint : rule
}

/** A chat selects only an option's own spelling. With `lose:yes` its box would look empty, and still send the yes. */
function spellAsOption(typed: string | undefined, schema: z.ZodType): string | undefined {
  if (typed === undefined) return undefined

  const { data } = schema.safeParse(typed)
  return describeArg(schema).options?.find((option) => option === String(data)) ?? typed
}

/** What was typed stays selected, also if the cluster lists it under another name or not at all. */
function withValue(field: FormField, initialValue: string, offered: readonly Choice[], facts: ArgFacts): FormField {
  const value = offered.find(({ typed }) => typed === initialValue)?.value ?? initialValue
  if (!field.options) return { ...field, value }

  const hasFixedOptions = facts.options !== undefined && facts.names === undefined
  const isListed = offered.some((choice) => choice.value === value)
  if (hasFixedOptions || isListed || value.length > maxOptionLength) return { ...field, value }

  return { ...field, options: [{ value, label: value }, ...field.options], value }
}

/** A field with a fault is required or has a typed value, so it is never advanced. */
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
  const named = ordered.filter((field) => preferred.includes(field.name) && !needed.includes(field))
  const main = [...needed, ...named].slice(0, Math.max(needed.length, mainFieldCount))

  const isMain = (field: FormField): boolean => main.includes(field)
  const advanced = ordered.filter((field) => !isMain(field))
  return [...ordered.filter(isMain), ...advanced.map((field) => ({ ...field, isAdvanced: true }))]
}

/** A chat also sends the defaults back, which nobody has chosen. */
function isChosen({ name, value }: FormField, { args }: Command, typedValues: Record<string, string>): boolean {
  const schema = findArg(args, name)!
  return Object.hasOwn(typedValues, name) && value !== spellAsOption(describeArg(schema).default, schema)
}

/** Once the guest is known, a storage for its disks must take those of a VM, or those of a container. */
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
    // The plan will say what is wrong with the guest or the cluster.
    return facts
  }
}

function chooseFieldType({ kind }: ArgFacts, offered: readonly Choice[]): FormField['type'] {
  if (kind === 'boolean') return 'boolean'
  if (offered.length > 0) return 'select'
  return kind === 'integer' ? 'number' : 'text'
}

/** Lists the options of a selection field. A field without any is typed. */
async function listOptions(
  entry: Entry,
  facts: ArgFacts,
  language: Language,
  proxmox: ProxmoxPort | undefined,
  own: OwnNames | undefined,
): Promise<Choice[]> {
  const fixed = facts.options?.map((value) => ({ value, label: labelOption(entry, value, language) }))
  if (fixed && facts.names === undefined) return fixed

  const offered = await bestEffort(choices(facts, proxmox, own), 'the value can still be typed', [])
  if (offered.length >= longListLength) return []
  return offered.map((choice) => fixed?.find(({ value }) => value === choice.value) ?? choice)
}
