/**
 * Builds the form that asks for a command's missing arguments, as when somebody types only `vm create`.
 *
 * Each argument of the command becomes a field. Where the cluster can list its values, such as nodes, storages or ISO
 * images, the field is a selection; if that read fails, it is a text field instead. What was typed already is filled
 * in, and wrong values are shown at their fields.
 */

import type { z } from 'zod'
import type { OwnNames } from '../core/cards/choices.ts'
import type { Command } from '../core/command.ts'
import { UserError } from '../core/errors.ts'
import { findGuest } from '../core/guests/find.ts'
import { interpolate, type Language } from '../core/language.ts'
import type { FormField, Message } from '../core/message.ts'
import { bestEffort } from '../core/observed.ts'
import type { Order, PendingOrder } from '../core/order.ts'
import type { ProxmoxPort } from '../core/ports.ts'
import { type ArgFacts, describeArg } from '../core/values/args.ts'
import { type Choice, choices } from '../syntax/complete.ts'
import { toMessageError } from '../syntax/error-message.ts'
import { argumentFaults } from '../syntax/parse.ts'
import { spellKey, spellOption } from '../syntax/spanish-arguments.ts'
import { spellLine } from '../syntax/spell-line.ts'
import type { DispatchServices } from './events.ts'
import { withListOptions } from './list-fields.ts'
import { askOnCard, createPendingOrder, savePending } from './order-card.ts'
import { limitToPools, requesterRights } from './rights.ts'
import { withYesAndNo } from './yes-no-fields.ts'

/** Asks for the missing arguments with a form on the card, filled with what was typed and the defaults. */
export const askForArguments = (
  order: Order,
  missing: string[],
  services: DispatchServices,
  before?: PendingOrder,
): Promise<void> => showForm(order, services, describeMissing(order, missing, services), before)

/** Shows the form of an order on its card, also if no argument is missing. `text` is the sentence above it. */
export async function showForm(
  order: Order,
  services: DispatchServices,
  text: string = describeMissing(order, [], services),
  before?: PendingOrder,
): Promise<void> {
  const command = services.catalogue.commandAt(order.path)

  // What is missing was not asked for yet, so it is no fault.
  const faults = argumentFaults(order, command).filter(({ code }) => code !== 'missing-argument')

  await askOnCard(
    createPendingOrder('form', order, services, before),
    await formCard(order, services, { text, faults }),
    services,
  )
}

/** Puts an order's form on a question, whose card must have the order's key. Programs still find the question's own buttons. */
export async function withForm(question: Message, order: Order, services: DispatchServices): Promise<Message> {
  const { form, actions = [] } = await formCard(order, services, { faults: [] })
  await savePending(createPendingOrder('form', order, services), services)

  const abridged = question.text === undefined ? { actions } : { text: question.text, actions }
  return { ...question, form: form!, actions: [...(question.actions ?? []), ...actions], abridged }
}

/** The title of a form, with the command in the reader's language. */
export const formTitle = ({ path, language }: Order, { catalogue }: DispatchServices): string =>
  spellLine(`/pve ${path}`, language, catalogue)

/** The sentence above a form. If nothing is missing, it says what the command does. */
export function describeMissing(
  { path, language }: Order,
  names: readonly string[],
  services: DispatchServices,
): string {
  if (names.length === 0) return services.catalogue.commandAt(path).text[language].summary

  const command = spellLine(path, language, services.catalogue)
  const missing = names.map((name) => spellKey(name, language)).join(', ')
  return interpolate(services.strings[language].common.formText, { command, missing })
}

/** The card with the form of an order's command; each fault is shown at its field. */
export async function formCard(
  order: Order,
  services: DispatchServices,
  { text, faults }: { text?: string; faults: readonly UserError[] },
): Promise<Message> {
  const { path, cluster, language, values } = order
  const command = services.catalogue.commandAt(path)
  const strings = services.strings[language]
  const { pools } = await requesterRights(order, services)
  const proxmox = command.cluster === false ? undefined : limitToPools(services.clusters.get(cluster), pools)

  const card: Message = {
    title: formTitle(order, services),
    state: 'waiting',
    form: {
      id: order.card,
      fields: await buildFormFields(command, values, language, proxmox, pools ? undefined : services),
    },
    actions: [
      { id: 'form.submit', label: strings.actions['form.submit'], style: 'primary' },
      { id: 'form.cancel', label: strings.actions['form.cancel'] },
    ],
  }
  if (text !== undefined) card.text = text

  const [first, ...others] = faults
  if (first) {
    const refusal = UserError.unchecked(first.code, first.values, { others })
    card.error = toMessageError(strings, command.text[language].errors, refusal, { command: path })
  }
  return card
}

/** Slack refuses a longer option in a selection list. */
const maxOptionLength = 75

/** A list of this length is typed with completion, not scrolled through. */
const longListLength = 100

/** A form begins with this many fields, unless more are required or were typed. */
const mainFieldCount = 5

/**
 * The fields for a command's arguments, with live lists where the cluster answers and defaults filled in. Required ones come
 * first, advanced ones last.
 */
export async function buildFormFields(
  command: Command,
  typedValues: Record<string, string>,
  language: Language,
  proxmox: ProxmoxPort | undefined,
  own?: OwnNames,
): Promise<FormField[]> {
  const labels = command.text[language].args as Record<string, string>
  // A name completes the line of a new VM, but its form must still offer a template.
  const { name: _name, ...deciding } = typedValues
  const dependent = command.dependentArguments?.(deciding)
  const visibleArguments = Object.entries(command.args.shape).filter(([name]) => !dependent?.hidden.includes(name))

  const fields = await Promise.all(
    visibleArguments.map(async ([name, schema]): Promise<FormField> => {
      const facts = await narrowToGuest(
        describeArg(schema as z.ZodType),
        typedValues.guest ?? typedValues.source,
        proxmox,
      )
      const offered = await listOptions(facts, language, proxmox, own)
      if (name === 'group' && offered.length > 0) offered.push({ value: 'none', label: spellOption('none', language) })
      const field: FormField = {
        name,
        label: labels[name] ?? name,
        type: chooseFieldType(facts, offered),
        required: facts.required || dependent?.required.includes(name) === true,
      }
      if (offered.length > 0) field.options = offered.map(({ value, label }) => ({ value, label }))

      const initialValue = spellAsOption(typedValues[name], schema as z.ZodType) ?? facts.default
      const filled = initialValue === undefined ? field : withValue(field, initialValue, offered, facts)
      if (facts.kind === 'boolean') return withYesAndNo(filled, language)
      if (!facts.lists || !proxmox) return filled
      return withListOptions(filled, facts.lists, language, { proxmox, own, groupName: typedValues.name })
    }),
  )

  return arrangeFields(fields, command, typedValues)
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

  const hasFixedOptions = facts.options !== undefined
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
  const preferred = command.mainArguments ?? command.positionals ?? []
  const rankField = ({ name, required }: FormField): number => {
    if (required) return -1
    return preferred.includes(name) ? preferred.indexOf(name) : preferred.length
  }
  const ordered = fields.toSorted((a, b) => rankField(a) - rankField(b))

  const isMain = ({ name, required }: FormField, index: number): boolean =>
    index < mainFieldCount || required || Object.hasOwn(typedValues, name)
  const advanced = ordered.filter((field, index) => !isMain(field, index))
  return [...ordered.filter(isMain), ...advanced.map((field) => ({ ...field, isAdvanced: true }))]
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
  facts: ArgFacts,
  language: Language,
  proxmox: ProxmoxPort | undefined,
  own: OwnNames | undefined,
): Promise<Choice[]> {
  if (facts.kind === 'choice') return facts.options!.map((value) => ({ value, label: spellOption(value, language) }))

  const offered = await bestEffort(choices(facts, proxmox, own), 'the value can still be typed', [])
  return offered.length < longListLength ? offered : []
}
