/**
 * Turns the form field of a list argument, such as `nodes:pve1:2,pve2`, into a multi-select menu.
 *
 * Items that the user typed stay selected, with their priority, even if the cluster doesn't list them. Submitting the
 * form unchanged therefore means the same as the typed command.
 */

import { listHaGroups, type OwnNames } from '../core/cards/choices.ts'
import { defineTexts, interpolate, type Language } from '../core/language.ts'
import type { FormField } from '../core/message.ts'
import { bestEffort } from '../core/observed.ts'
import type { ProxmoxPort } from '../core/ports.ts'
import type { ArgFacts } from '../core/values/args.ts'
import type { Choice } from '../syntax/complete.ts'

type Guest = Awaited<ReturnType<ProxmoxPort['resources']>>['guests'][number]
type List = NonNullable<ArgFacts['lists']>

/** Hints and option labels. The arguments' usual descriptions explain a list syntax that a menu doesn't need. */
const texts = defineTexts({
  en: {
    rankedNodes: 'Guests run on the node with the highest priority',
    guests: 'Those that you choose are added, also to HA',
    guestsWithoutHa: 'They have no HA, so nothing restarts them on another node',
    priority: '{node}, priority {priority}',
    prefer: 'Prefer {node}',
  },
  es: {
    rankedNodes: 'Los guests se ejecutan en el nodo con mayor prioridad',
    guests: 'Se agregan los que elijas, también a HA',
    guestsWithoutHa: 'No tienen HA, así que nada los reinicia en otro nodo',
    priority: '{node}, prioridad {priority}',
    prefer: 'Preferir {node}',
  },
})

/** Slack's limits for the number of options in a menu and for the length of each option. */
const maxOptions = 100
const maxOptionLength = 75

interface ListSource {
  proxmox: ProxmoxPort
  /** The names that Quorum itself stores. Undefined for a user whose role is limited to pools. */
  own: OwnNames | undefined
  /** The HA group that the form edits, if the user has specified one. */
  groupName: string | undefined
}

/**
 * Returns the field as a multi-select menu. Returns it unchanged if the items can't be fetched, if there are none, or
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

  let text = field.value ?? ''
  // Leaving an optional node list empty keeps the HA group's current nodes, so preselect those.
  const keepsCurrentNodes = text === '' && list === 'rankedNodes' && !field.required
  if (keepsCurrentNodes) {
    text = await bestEffort(readGroupNodes(source), 'the list can still be typed', '')
    // If we don't know the current nodes, keep the text field. Selecting a node would look like adding it, but would
    // actually replace the nodes that aren't shown.
    if (text === '') return field
  }

  const typedItems = text.split(/[\s,;]+/).filter(Boolean)
  const offered =
    list === 'rankedNodes'
      ? offerNodes(
          resources.nodes.map(({ name }) => name),
          typedItems,
          language,
        )
      : offerGuests(resources.guests, list)

  // Preselect the typed items, and add an option for each one that the cluster doesn't list.
  const chosen = typedItems.map((item) => findValue(item, offered))
  const options = offered.map(({ value, label }) => ({ value, label }))
  for (const value of chosen) {
    if (!options.some((option) => option.value === value)) options.push({ value, label: value })
  }
  const isTooLong = options.length > maxOptions || options.some(({ value }) => value.length > maxOptionLength)
  if (options.length === 0 || isTooLong) return field

  const selectField: FormField = { ...field, hint: texts[language][list], type: 'select', isMultiple: true, options }
  if (chosen.length > 0) selectField.value = chosen.join(',')
  return selectField
}

/** Returns the HA group's current nodes in argument syntax, such as `pve1:2,pve2`, or `''` if the group isn't found. */
async function readGroupNodes({ proxmox, own, groupName }: ListSource): Promise<string> {
  const found = own && (await listHaGroups(proxmox, own)).find(({ name }) => name === groupName)
  return (found?.nodes ?? []).map(({ node, priority }) => (priority === 0 ? node : `${node}:${priority}`)).join(',')
}

/**
 * Returns the option value for a typed item. For a guest that is its VMID, whether it was typed as `web1` or `vm:100`.
 * A name that several guests share is left as it is, for the plan to reject.
 */
function findValue(item: string, offered: readonly Choice[]): string {
  const [match, secondMatch] = offered.filter(({ typed }) => typed === item)
  return match && !secondMatch ? match.value : item.replace(/^(?:vm|ct):(?=\d{3})/i, '')
}

/**
 * Returns two options per node: one with its current priority, and a "Prefer" option that outranks all current
 * priorities.
 */
function offerNodes(nodes: readonly string[], typed: readonly string[], language: Language): Choice[] {
  const readPriority = (item: string): number => Number(item.split(':')[1]) || 0
  const highest = Math.max(0, ...typed.map(readPriority))

  return nodes.toSorted().flatMap((node) => {
    const value = typed.find((item) => item.startsWith(`${node}:`)) ?? node
    const priority = readPriority(value)
    return [
      { value, label: priority === 0 ? value : interpolate(texts[language].priority, { node, priority }) },
      { value: `${node}:${highest + 1}`, label: interpolate(texts[language].prefer, { node }) },
    ]
  })
}

/** Returns an option for each guest that isn't a template. For `guestsWithoutHa`, omits the guests that HA manages. */
const offerGuests = (guests: readonly Guest[], list: List): Choice[] =>
  guests
    .filter(({ template }) => !template)
    .filter(({ haState }) => list === 'guests' || haState === undefined || haState === 'ignored')
    .map(({ vmid, name, node }) => ({ value: String(vmid), label: `${name} (${vmid}, ${node})`, typed: name }))
