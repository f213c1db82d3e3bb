/**
 * Says on a card that the token may not see all guests or storages.
 *
 * Proxmox leaves them out of `/cluster/resources` without an error. To a token without `VM.Audit`, a node full of frozen VMs
 * looks empty and healthy. Only the token's permissions tell the two apart, so they are read together with that list, here and
 * for every command.
 */

import type { Command, Plan } from '../command.ts'
import { defineTexts, interpolate, type Language } from '../language.ts'
import type { Field } from '../message.ts'
import { withField } from '../message.ts'
import { describeReason, type Observed, observe, type Reason } from '../observed.ts'
import { readPermissions } from '../permissions.ts'
import type { ProxmoxPort } from '../ports.ts'

type Permissions = Awaited<ReturnType<ProxmoxPort['permissions']>>
type List = 'guests' | 'storages'

export interface HiddenList {
  list: List
  reason: Reason
}

const lists: readonly List[] = ['guests', 'storages']
const collections: Record<List, string> = { guests: '/vms', storages: '/storage' }

/** A list is whole if its privilege propagates from the collection, and no role on a single object replaces it. */
export function findHiddenLists(permissions: Permissions): HiddenList[] {
  return lists.flatMap((list): HiddenList[] => {
    const collection = collections[list]
    const [privilege] = readPermissions[list].privileges
    const isWithheld = (path: string) => path.startsWith(`${collection}/`) && !(privilege in permissions[path]!)

    const path = permissions[collection]?.[privilege] ? Object.keys(permissions).find(isWithheld) : collection
    return path === undefined ? [] : [{ list, reason: { kind: 'privilege', detail: `${privilege} (${path})` } }]
  })
}

/** A client whose list says what it lacks, in `hidden`. It reads the permissions once, so it serves one plan. */
export function withHiddenLists(proxmox: ProxmoxPort, onHidden: (hidden: HiddenList[]) => void): ProxmoxPort {
  let reading: Promise<Observed<Permissions>> | undefined

  const resources: ProxmoxPort['resources'] = async (options) => {
    reading ??= observe(proxmox.permissions(options))
    const [listed, permissions] = await Promise.all([proxmox.resources(options), reading])

    const hidden = permissions.isKnown
      ? findHiddenLists(permissions.value)
      : lists.filter((list) => listed[list].length === 0).map((list) => ({ list, reason: permissions.reason }))
    if (hidden.length === 0) return listed

    onHidden(hidden)
    return { ...listed, hidden }
  }
  return new Proxy(proxmox, { get: (client, name) => (name === 'resources' ? resources : Reflect.get(client, name)) })
}

/** A command that acts on the guests that were named has found them, and claims nothing about the others. */
export const judgesWholeLists = ({ pools }: Command): boolean => !Array.isArray(pools)

const en = {
  title: 'Quorum cannot see all of cluster {cluster}',
  label: 'Hidden',
  guests: 'Guests are hidden from Quorum, and may be missing here: {reason}',
  storages: 'Storages are hidden from Quorum, and may be missing here: {reason}',
} as const

const texts = defineTexts({
  en,
  es: {
    title: 'Quorum no puede ver todo el clúster {cluster}',
    label: 'Oculto',
    guests: 'Hay guests ocultos para Quorum, que pueden faltar aquí: {reason}',
    storages: 'Hay almacenamientos ocultos para Quorum, que pueden faltar aquí: {reason}',
  },
})

/** Names the hidden lists on which the command depends. A green answer loses its colour, and its title, which is its verdict. */
export function noteHiddenLists(
  plan: Plan,
  hidden: readonly HiddenList[],
  { command, cluster, language }: { command: Command; cluster: string; language: Language },
): Plan {
  const sentences = hidden
    .filter(({ list }) => command.permissions?.includes(readPermissions[list]))
    .map(({ list, reason }) => interpolate(texts[language][list], { reason: describeReason(reason, language) }))
  if (sentences.length === 0) return plan
  if (plan.kind !== 'answer') return { ...plan, warnings: [...sentences, ...plan.warnings] }

  const field: Field = { name: texts[language].label, value: sentences.join('\n'), tone: 'unknown' }
  const answer = withField(plan.answer, field)
  if (answer.state === 'ok') {
    answer.state = 'warning'
    answer.title = interpolate(texts[language].title, { cluster })
  }
  return { ...plan, answer }
}
