/**
 * Turns the form field of a list argument, such as `nodes:pve1:2,pve2`, into a list to select from.
 *
 * Items that the user typed stay selected, with their priority, even if the cluster doesn't list them. Submitting the
 * form unchanged therefore means the same as the typed command.
 *
 * The form behind "Change web" shows the nodes of the HA group `web`. If the user could pick the group `db` in it, `db`
 * would get the nodes of `web`. Such a form offers only its own object, and rejects a submission that names another.
 */

import { listHaGroups, type OwnNames } from '../core/cards/choices.ts'
import type { Command } from '../core/command.ts'
import type { NamedGroup } from '../core/conversation.ts'
import { UserError } from '../core/errors.ts'
import { defineTexts, type Language } from '../core/language.ts'
import { type FormField, type FormOption, readPriorities, withPriority } from '../core/message.ts'
import { bestEffort } from '../core/observed.ts'
import type { Order } from '../core/order.ts'
import type { ProxmoxPort } from '../core/ports.ts'
import { type ArgFacts, describeArg, findArg } from '../core/values/args.ts'
import type { DispatchServices } from './events.ts'

type Resources = Awaited<ReturnType<ProxmoxPort['resources']>>
type List = NonNullable<ArgFacts['lists']>

/** The hints. The arguments' usual descriptions explain a list syntax that a menu doesn't need. */
const texts = defineTexts({
  en: {
    rankedNodes: 'Guests run on the node with the highest priority',
    guests: 'Those that you choose are added, also to HA',
    guestsWithoutHa: 'They have no HA, so nothing restarts them on another node',
  },
  es: {
    rankedNodes: 'Los guests se ejecutan en el nodo con mayor prioridad',
    guests: 'Se agregan los que elijas, también a HA',
    guestsWithoutHa: 'No tienen HA, así que nada los reinicia en otro nodo',
  },
})

/** Slack's limits for the number of options in a menu and for the length of each option. */
const maxOptions = 100
const maxOptionLength = 75

interface ListSource {
  proxmox: ProxmoxPort
  /** The names that Quorum itself stores. Undefined for a user whose role is limited to pools. */
  own: OwnNames | undefined
  /** The existing HA group that the form edits, if the user has specified one. */
  groupName: string | undefined
}

/** The options of a list, and the items of its value. */
interface Selection {
  options: FormOption[]
  chosen: string[]
}

/**
 * Returns the field as a list to select from. Returns it unchanged if the items can't be fetched, if there are none, or
 * if they exceed Slack's limits.
 */
export async function withListOptions(
  field: FormField,
  list: List,
  language: Language,
  source: ListSource,
): Promise<FormField> {
  const resources = await bestEffort(source.proxmox.resources(), 'the list can still be typed')
  if (!resources) return field

  const group = await bestEffort(readGroup(source), 'the list can still be typed')
  const selection =
    list === 'rankedNodes' ? selectNodes(field, resources, group) : selectGuests(field, list, resources, group)
  if (!selection) return field

  const { options, chosen } = selection
  const isTooLong = options.length > maxOptions || options.some(({ value }) => value.length > maxOptionLength)
  if (options.length === 0 || isTooLong) return field

  const selectField: FormField = { ...field, hint: texts[language][list], type: 'select', isMultiple: true, options }
  if (list === 'rankedNodes') selectField.isRanked = true
  if (chosen.length > 0) selectField.value = chosen.join(',')
  return selectField
}

async function readGroup({ proxmox, own, groupName }: ListSource): Promise<NamedGroup | undefined> {
  if (!own || groupName === undefined) return undefined
  return (await listHaGroups(proxmox, own)).find(({ name }) => name === groupName)
}

const splitList = (text = ''): string[] => text.split(/[\s,;]+/).filter(Boolean)

/** Returns one option for each node, or `undefined` if the list has to stay a text field. */
function selectNodes(field: FormField, { nodes }: Resources, group: NamedGroup | undefined): Selection | undefined {
  let chosen = splitList(field.value)
  // A list can't show a malformed priority, and would silently replace it.
  if (!chosen.every((item) => /^[^:]+(?::\d+)?$/.test(item))) return undefined

  // Leaving an optional node list empty keeps the HA group's current nodes, so preselect those.
  if (chosen.length === 0 && !field.required) {
    chosen = (group?.nodes ?? []).map(({ node, priority }) => withPriority(node, priority))
    // Without the current nodes, selecting a node would look like adding it, but would replace the others.
    if (chosen.length === 0) return undefined
  }

  const names = new Set([...nodes.map(({ name }) => name).sort(), ...readPriorities(chosen.join()).keys()])
  return { options: [...names].map((value) => ({ value, label: value })), chosen }
}

/**
 * Returns an option for each guest that isn't a template. For `guestsWithoutHa`, omits the guests that HA manages. The
 * list only adds guests to a group, so the group's members are selected and fixed.
 */
function selectGuests(field: FormField, list: List, resources: Resources, group: NamedGroup | undefined): Selection {
  const guests = resources.guests
    .filter(({ template }) => !template)
    .filter(({ haState }) => list === 'guests' || haState === undefined || haState === 'ignored')

  // A name that several guests share is left as it is, for the plan to reject.
  const typed = splitList(field.value).map((item) => {
    const [match, secondMatch] = guests.filter(({ name }) => name === item)
    return match && !secondMatch ? String(match.vmid) : withoutGuestPrefix(item)
  })

  const members = (group?.sids ?? []).map(withoutGuestPrefix)
  const options = guests.map(({ vmid, name, node }): FormOption => {
    const option = { value: String(vmid), label: `${name} (${vmid}, ${node})` }
    return members.includes(option.value) ? { ...option, isFixed: true } : option
  })
  for (const value of typed) {
    if (!options.some((option) => option.value === value)) options.push({ value, label: value })
  }

  const fixed = options.filter(({ isFixed }) => isFixed).map(({ value }) => value)
  return { options, chosen: [...new Set([...fixed, ...typed])] }
}

const withoutGuestPrefix = (item: string): string => item.replace(/^(?:vm|ct):(?=\d{3})/i, '')

/** The argument that names the object whose current values a form shows. */
export const objectArgument = 'name'

/**
 * Returns whether a field has a value from the object. An optional list of nodes starts with the group's current ones.
 */
function isFilledFromObject(fields: readonly FormField[], { args }: Command): boolean {
  return fields.some(({ name, value }) => {
    const { lists, required } = describeArg(findArg(args, name)!)
    return value !== undefined && lists === 'rankedNodes' && !required
  })
}

/** Returns the fields with the object as the only option of its field, if another field was filled from that object. */
export function fixObject(fields: FormField[], command: Command): FormField[] {
  if (!isFilledFromObject(fields, command)) return fields

  return fields.map((field) => {
    const { name, value, options } = field
    if (name !== objectArgument || value === undefined) return field
    const label = options?.find((option) => option.value === value)?.label ?? value
    return { ...field, type: 'select', options: [{ value, label }] }
  })
}

/**
 * Returns the error for a submission that names another object than the form was filled from, as a list of one, and
 * otherwise an empty list.
 * @param shown the order whose form the user has seen
 * @param filled that order with the submitted values
 */
export async function listObjectFaults(shown: Order, filled: Order, services: DispatchServices): Promise<UserError[]> {
  const name = shown.values[objectArgument]
  if (name === undefined || filled.values[objectArgument] === name) return []

  const command = services.catalogue.commandAt(shown.path)
  const fields = (await services.outbox.find(shown.card))?.message.form?.fields ?? []
  if (!isFilledFromObject(fields, command)) return []
  return [new UserError('form-of-other-object', { arg: objectArgument, name })]
}
