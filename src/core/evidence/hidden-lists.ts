/**
 * Detects when Proxmox's lists are incomplete because Quorum's API token is missing a privilege.
 *
 * Proxmox silently omits the guests, storages, bridges and other entries that a token isn't allowed to see. Without
 * `VM.Audit`, a node full of frozen VMs looks empty and healthy, and only the token's permissions reveal the
 * difference. The functions here use those permissions to warn that entries may be missing, to fail safety checks that
 * need a complete list, and to add the missing privilege to "not found" errors.
 *
 * `NoAccess` on a single guest or storage doesn't show up in the token's permissions, so we can't detect it.
 */

import type { Command, CommonPlanContext, Plan } from '../command.ts'
import { UserError } from '../errors.ts'
import { defineTexts, interpolate, type Language } from '../language.ts'
import { type Field, withField } from '../message.ts'
import { describeReason, type Observed, observe, type Reason } from '../observed.ts'
import { readPermissions } from '../permissions.ts'
import type { ProxmoxPort } from '../ports.ts'

/** The token's privileges by ACL path, such as `{ '/vms': { 'VM.Audit': true } }`. */
type Permissions = Awaited<ReturnType<ProxmoxPort['permissions']>>
type List = 'guests' | 'storages'

/** A list that may be incomplete, and why. */
export interface HiddenList {
  list: List
  reason: Reason
}

const resourceLists: readonly List[] = ['guests', 'storages']

/** The permissions that a token needs in order to see every entry of a list. */
interface ListFilter {
  /**
   * The ACL path of the list, followed by fallbacks such as its parents. Proxmox only reports the permissions for a
   * deep path if that path has its own ACL entry.
   */
  paths: readonly [string, ...string[]]
  /** Any one of these privileges is enough. */
  privileges: readonly [string, ...string[]]
  /** Whether Proxmox checks the privilege on each entry, or just once on the list's own path. */
  checkedOn: 'entry' | 'list'
}

const filters = {
  guests: { paths: ['/vms'], privileges: readPermissions.guests.privileges, checkedOn: 'entry' },
  storages: { paths: ['/storage'], privileges: readPermissions.storages.privileges, checkedOn: 'entry' },
  // Before version 8.1, Proxmox reports the inherited privileges under `/pools`.
  pools: { paths: ['/pool', '/pools'], privileges: ['Pool.Audit'], checkedOn: 'entry' },
  bridges: {
    paths: ['/sdn/zones/localnetwork', '/sdn/zones', '/sdn'],
    privileges: ['SDN.Audit', 'SDN.Use'],
    checkedOn: 'entry',
  },
  tasks: { paths: ['/nodes'], privileges: ['Sys.Audit'], checkedOn: 'entry' },
  acl: { paths: ['/access'], privileges: ['Sys.Audit'], checkedOn: 'list' },
  users: { paths: ['/access/groups'], privileges: ['Sys.Audit', 'User.Modify'], checkedOn: 'list' },
} satisfies Record<string, ListFilter>

type FilteredList = keyof typeof filters

/**
 * Returns the privilege that the token is missing to see the whole list, such as `VM.Audit (/vms)`, or `undefined` if
 * nothing is missing.
 */
function findMissingPrivilege(permissions: Permissions, list: FilteredList): string | undefined {
  const { paths, privileges, checkedOn }: ListFilter = filters[list]
  const [listPath] = paths
  const isGrantedOn = (path: string): boolean => privileges.some((name) => permissions[path]?.[name] !== undefined)
  const describe = (path: string): string => `${privileges[0]} (${path})`
  if (checkedOn === 'list') return isGrantedOn(listPath) ? undefined : describe(listPath)

  // The privilege must propagate from the list to its entries. Proxmox reports that as a truthy value.
  const nearestPath = paths.find((path) => path in permissions) ?? listPath
  const propagates = privileges.some((name) => permissions[nearestPath]?.[name])
  if (!propagates) return describe(listPath)

  // A role on a single entry, such as `/vms/100`, replaces the inherited one and may not include the privilege.
  const withheldPath = Object.keys(permissions).find((path) => path.startsWith(`${listPath}/`) && !isGrantedOn(path))
  return withheldPath === undefined ? undefined : describe(withheldPath)
}

/** Returns which of the guest and storage lists a token with these permissions can't see in full. */
export function findHiddenLists(permissions: Permissions): HiddenList[] {
  return resourceLists.flatMap((list): HiddenList[] => {
    const detail = findMissingPrivilege(permissions, list)
    return detail === undefined ? [] : [{ list, reason: { kind: 'privilege', detail } }]
  })
}

/**
 * Throws unless the token can see every entry of the `required` lists. Call this before a safety check that relies on
 * something not being listed.
 * @throws UserError `list-hidden`
 */
export async function requireWholeLists(
  proxmox: Pick<ProxmoxPort, 'permissions'>,
  required: readonly FilteredList[],
  signal?: AbortSignal,
): Promise<void> {
  const permissions = await proxmox.permissions(signal ? { signal } : {})
  for (const list of required) {
    const privilege = findMissingPrivilege(permissions, list)
    if (privilege !== undefined) throw new UserError('list-hidden', { privilege })
  }
}

/** Returns a warning field for a card that displays the `shown` lists, or no fields if those lists are complete. */
export async function describeHiddenEntries(
  { proxmox, caller, signal }: Pick<CommonPlanContext, 'proxmox' | 'caller' | 'signal'>,
  shown: readonly FilteredList[],
): Promise<Field[]> {
  const permissions = await proxmox.permissions({ signal })
  const privileges = shown.flatMap((list) => findMissingPrivilege(permissions, list) ?? []).join(', ')
  if (privileges === '') return []

  const { label, entries } = texts[caller.language]
  return [{ name: label, value: interpolate(entries, { privileges }), tone: 'unknown' }]
}

/** Maps the code of each "not found" error to the list that was searched. */
const listsByAbsenceCode: Readonly<Record<string, FilteredList>> = {
  'unknown-guest': 'guests',
  'unknown-guest-near': 'guests',
  'unknown-vmids': 'guests',
  'nothing-selected': 'guests',
  'rescue-nothing': 'guests',
  'unknown-storage': 'storages',
  'no-storage': 'storages',
  'no-storage-near': 'storages',
  'no-storage-for': 'storages',
  'no-images-storage': 'storages',
  'no-taker': 'storages',
  'no-such-base': 'storages',
  'no-such-subject': 'storages',
  'no-such-iso': 'storages',
  'no-such-iso-near': 'storages',
  'no-backup': 'storages',
  'unknown-bridge': 'bridges',
  'unknown-task': 'tasks',
  'no-tasks': 'tasks',
}

/**
 * Adds the missing privilege (`hiddenWithout`) to a "not found" error if the token may simply be unable to see the
 * item. Any other error is returned unchanged.
 *
 * The error keeps its code and its suggested next step, because a mistyped name is the more likely cause.
 */
export async function qualifyAbsence(proxmox: ProxmoxPort, error: unknown, signal: AbortSignal): Promise<unknown> {
  if (!(error instanceof UserError)) return error
  const list = listsByAbsenceCode[error.code]
  if (list === undefined) return error

  const hiddenWithout = findMissingPrivilege(await proxmox.permissions({ signal }), list)
  if (hiddenWithout === undefined) return error
  return UserError.unchecked(error.code, { ...error.values, hiddenWithout }, { raw: error.raw, others: error.others })
}

/**
 * Wraps a client so that `resources()` reports incomplete lists, both in the `hidden` property of its result and by
 * calling `onHidden`. The wrapper fetches the permissions only once, so create a new one for each plan.
 */
export function withHiddenLists(proxmox: ProxmoxPort, onHidden: (hidden: HiddenList[]) => void): ProxmoxPort {
  let permissionsRequest: Promise<Observed<Permissions>> | undefined

  const resources: ProxmoxPort['resources'] = async (options) => {
    permissionsRequest ??= observe(proxmox.permissions(options))
    const [listed, permissions] = await Promise.all([proxmox.resources(options), permissionsRequest])

    // If the permissions can't be fetched, assume that an empty list is hidden.
    const hidden = permissions.isKnown
      ? findHiddenLists(permissions.value)
      : resourceLists.filter((list) => listed[list].length === 0).map((list) => ({ list, reason: permissions.reason }))
    if (hidden.length === 0) return listed

    onHidden(hidden)
    return { ...listed, hidden }
  }
  return new Proxy(proxmox, { get: (client, name) => (name === 'resources' ? resources : Reflect.get(client, name)) })
}

/**
 * Returns whether the command may draw conclusions from whole lists. If `pools` is an array, the command acts on guests
 * that the user named. It has already found those and makes no claims about other guests.
 */
export const judgesWholeLists = ({ pools }: Command): boolean => !Array.isArray(pools)

const en = {
  title: 'Quorum cannot see all of cluster {cluster}',
  label: 'Hidden',
  entries: "Entries may be missing here, because Quorum's token lacks {privileges}.",
  guests: 'Guests are hidden from Quorum, and may be missing here: {reason}',
  storages: 'Storages are hidden from Quorum, and may be missing here: {reason}',
} as const

const texts = defineTexts({
  en,
  es: {
    title: 'Quorum no puede ver todo el clúster {cluster}',
    label: 'Oculto',
    entries: 'Aquí pueden faltar entradas, porque al token de Quorum le falta {privileges}.',
    guests: 'Hay guests ocultos para Quorum, que pueden faltar aquí: {reason}',
    storages: 'Hay almacenamientos ocultos para Quorum, que pueden faltar aquí: {reason}',
  },
})

/**
 * Adds a warning to the plan for each hidden list that the command depends on. An `ok` answer is downgraded to
 * `warning` and gets a new title, because the original title states a conclusion that may be wrong.
 */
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
