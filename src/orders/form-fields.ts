/**
 * Builds the fields of a command's form from the values entered so far. Every chat builds them again when a value
 * changes, as far as its platform allows.
 *
 * Each argument becomes a field. If the cluster can list the possible values, such as nodes, storages or ISO images,
 * the field is a select menu. If that request fails, it falls back to a text field. The command's `dependentArguments`
 * and `describeForm` say which fields apply, what they offer and what they default to.
 */

import type { z } from 'zod'
import type { OwnNames } from '../core/cards/choices.ts'
import type { Command, FormFacts } from '../core/command.ts'
import { findGuest } from '../core/guests/find.ts'
import { defineTexts, interpolate, type Language } from '../core/language.ts'
import type { FormField } from '../core/message.ts'
import { bestEffort } from '../core/observed.ts'
import type { Order } from '../core/order.ts'
import type { ProxmoxPort } from '../core/ports.ts'
import { type ArgFacts, describeArg, findArg } from '../core/values/args.ts'
import type { Entry } from '../syntax/catalogue.ts'
import { type Choice, choices } from '../syntax/complete.ts'
import type { ValueSources } from '../syntax/completion-values.ts'
import { hintDefault, hintField, maxHintLength } from '../syntax/labels/field-hints.ts'
import { labelField } from '../syntax/labels/field-labels.ts'
import { labelOption } from '../syntax/labels/option-labels.ts'
import type { DispatchServices } from './events.ts'
import { fixObject, objectArgument, withListOptions } from './list-fields.ts'
import { openValueSources } from './value-sources.ts'

const texts = defineTexts({
  en: { orHost: '{rule}, or a name: {hosts}' },
  es: { orHost: '{rule}, o un nombre: {hosts}' },
})

/** Slack rejects longer options in a select menu. */
const maxOptionLength = 75

/** With this many choices or more, typing with autocompletion is easier than scrolling, so we don't offer a menu. */
const longListLength = 100

/** How many fields a form begins with if its command names no `mainArguments`. That many fit in a Discord dialog. */
const mainFieldCount = 5

const factsTimeoutMs = 20_000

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
  const facts = await readFormFacts(command, typedValues, language, sources?.proxmox)
  const hidden = [...listIrrelevant(command, typedValues), ...(facts.hidden ?? [])]
  // Always show an argument that has a value. Otherwise the user couldn't clear a value that conflicts with others.
  const names = Object.keys(command.args.shape).filter((name) => name in typedValues || !hidden.includes(name))

  const form: FormState = { entry, typedValues, language, sources, facts }
  const fields = await Promise.all(names.map((name) => buildField(name, form)))
  return arrangeFields(fixObject(fields, command), command, typedValues)
}

/** Returns the arguments that a form doesn't ask for, given its other values. */
export function listIrrelevant(command: Command, values: Order['values']): readonly string[] {
  // Ignore `name`. `vm create` hides `template` once a name makes the command complete, but its form must still offer
  // a template.
  const { name: _name, ...valuesWithoutName } = values
  return command.dependentArguments?.(valuesWithoutName).hidden ?? []
}

async function readFormFacts(
  command: Command,
  values: Order['values'],
  language: Language,
  proxmox: ProxmoxPort | undefined,
): Promise<FormFacts> {
  if (!command.describeForm || !proxmox) return {}

  const context = { values, language, proxmox, cluster: proxmox.cluster, signal: AbortSignal.timeout(factsTimeoutMs) }
  return bestEffort(command.describeForm(context), 'the plan reports what is wrong', {})
}

/** What all the fields of a form are built from. */
interface FormState {
  entry: Entry
  typedValues: Order['values']
  language: Language
  sources: ValueSources | undefined
  facts: FormFacts
}

async function buildField(name: string, form: FormState): Promise<FormField> {
  const { entry, typedValues, language, sources, facts } = form
  const { proxmox, ownNames } = sources ?? {}
  const schema = findArg(entry.command.args, name)!

  // Work out which values to offer.
  const argFacts = await narrowToGuest(describeArg(schema), typedValues.guest ?? typedValues.source, proxmox)
  const listed = keepAccepted(await listOptions(entry, argFacts, language, proxmox, ownNames), facts.choices?.[name])
  // A select menu wouldn't let the user enter an address, so only list the known hosts in the hint.
  const offered = argFacts.names === 'host' ? [] : listed
  if (name === 'group' && offered.length > 0)
    offered.push({ value: 'none', label: labelOption(entry, 'none', language) })

  const stated = facts.defaults?.[name]
  const hint = stated ? hintDefault(stated, language) : hintField(entry, name, language)
  const isConditional = !argFacts.required && entry.command.dependentArguments?.(typedValues).required.includes(name)
  const field: FormField = {
    name,
    label: labelField(entry, name, language),
    hint: argFacts.names === 'host' ? withHostNames(hint, listed, language) : hint,
    type: chooseFieldType(argFacts, offered),
    required: argFacts.required || isConditional === true,
  }
  if (isConditional) field.isConditional = true
  if (name === 'notes' && argFacts.kind === 'text') field.isMultiline = true
  if (stated) field.default = stated.value
  if (offered.length > 0) field.options = offered.map(({ value, label }) => ({ value, label }))

  // Prefill the typed value or the default, and turn a list argument into a multi-select menu.
  const initialValue = spellAsOption(typedValues[name] ?? argFacts.default, schema)
  const filled = initialValue === undefined ? field : withValue(field, initialValue, offered, argFacts)
  if (!argFacts.lists || !proxmox) return filled

  const objectSchema = findArg(entry.command.args, objectArgument)
  const editsGroup = objectSchema && describeArg(objectSchema).names === 'group'
  const groupName = editsGroup ? typedValues[objectArgument] : undefined
  return withListOptions(filled, argFacts.lists, language, { proxmox, own: ownNames, groupName })
}

/** Returns the choices that the plan accepts. If it accepts none, all of them stay, so that the plan can say why. */
function keepAccepted(listed: Choice[], accepted: readonly string[] | undefined): Choice[] {
  const kept = listed.filter(({ value }) => accepted?.includes(value))
  return kept.length > 0 ? kept : listed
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
 * Sorts the fields and marks those that aren't shown initially as `isAdvanced`. The main fields are the required ones,
 * the command's preferred arguments, and those with a value from the user. A field with an error is required or has
 * such a value, so it is never advanced.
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

  const leading = ordered.filter(({ name, required }) => required || preferred.includes(name))
  const usual = command.mainArguments ? leading : leading.slice(0, mainFieldCount)

  const isMain = (field: FormField): boolean =>
    field.required || usual.includes(field) || isChosen(field, command, typedValues)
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
