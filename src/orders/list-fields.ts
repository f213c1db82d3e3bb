/**
 * Lets a form offer the items of an argument that is typed as a list, such as `nodes:pve1:2,pve2`, to be ticked.
 *
 * What was typed stays chosen, with its priority, also if the cluster does not list it. So a form that is sent
 * untouched means what its line meant.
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

/** The descriptions of the arguments explain a syntax that these fields do not need, so they have their own hints. */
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

/** Slack shows no longer list, and no longer option. */
const maxOptions = 100
const maxOptionLength = 75

interface ListSource {
  proxmox: ProxmoxPort
  own: OwnNames | undefined
  /** The HA group that the form changes, if it has been named. */
  groupName: string | undefined
}

/** The field with its items to tick. It stays as it is if the items are unread or too many. */
export async function withListOptions(
  field: FormField,
  list: List,
  language: Language,
  source: ListSource,
): Promise<FormField> {
  const resources = await bestEffort(source.proxmox.resources(), 'the list can still be typed')
  if (!resources) return field

  let text = field.value ?? ''
  const keepsPresentNodes = text === '' && list === 'rankedNodes' && !field.required
  if (keepsPresentNodes) {
    text = await bestEffort(readGroupNodes(source), 'the list can still be typed', '')
    // Ticking a node would look like adding it, but would replace those that are not shown.
    if (text === '') return field
  }

  const typed = text.split(/[\s,;]+/).filter(Boolean)
  const offered =
    list === 'rankedNodes'
      ? offerNodes(
          resources.nodes.map(({ name }) => name),
          typed,
          language,
        )
      : offerGuests(resources.guests, list)

  const chosen = typed.map((item) => findValue(item, offered))
  const options = offered.map(({ value, label }) => ({ value, label }))
  for (const value of chosen) {
    if (!options.some((option) => option.value === value)) options.push({ value, label: value })
  }
  const isTooLong = options.length > maxOptions || options.some(({ value }) => value.length > maxOptionLength)
  if (options.length === 0 || isTooLong) return field

  const listed: FormField = { ...field, hint: texts[language][list], type: 'select', isMultiple: true, options }
  if (chosen.length > 0) listed.value = chosen.join(',')
  return listed
}

async function readGroupNodes({ proxmox, own, groupName }: ListSource): Promise<string> {
  const found = own && (await listHaGroups(proxmox, own)).find(({ name }) => name === groupName)
  return (found?.nodes ?? []).map(({ node, priority }) => (priority === 0 ? node : `${node}:${priority}`)).join(',')
}

/** A name that several guests share is left for the plan to refuse. */
function findValue(item: string, offered: readonly Choice[]): string {
  const [match, other] = offered.filter(({ typed }) => typed === item)
  return match && !other ? match.value : item.replace(/^(?:vm|ct):(?=\d{3})/i, '')
}

/** Each node is offered with its present priority, and with one above all others. */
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

const offerGuests = (guests: readonly Guest[], list: List): Choice[] =>
  guests
    .filter(({ template }) => !template)
    .filter(({ haState }) => list === 'guests' || haState === undefined || haState === 'ignored')
    .map(({ vmid, name, node }) => ({ value: String(vmid), label: `${name} (${vmid}, ${node})`, typed: name }))
