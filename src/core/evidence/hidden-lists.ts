/**
 * Keeps what a token may not see from counting as evidence.
 *
 * Proxmox leaves guests, storages, bridges and more out of its lists without an error. To a token without `VM.Audit`, a node
 * full of frozen VMs looks empty and healthy. Only the token's permissions tell the two apart. So a card says that guests or
 * storages may be missing, a guard refuses, and "there is no such thing" comes with the name of the privilege.
 *
 * `NoAccess` on a single guest or storage does not show in the token's permissions, so it is not detected.
 */

import type { Command, CommonPlanContext, Plan } from '../command.ts'
import { UserError } from '../errors.ts'
import { defineTexts, interpolate, type Language } from '../language.ts'
import { type Field, withField } from '../message.ts'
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

interface ListFilter {
  /** The path of the list. Proxmox reports a deep one only if it has an ACL entry, so its parents follow. */
  paths: readonly [string, ...string[]]
  /** One of these is enough. */
  privileges: readonly [string, ...string[]]
  /** With `list`, a privilege on the path itself shows all entries. */
  checkedOn: 'entry' | 'list'
}

const filters = {
  guests: { paths: ['/vms'], privileges: readPermissions.guests.privileges, checkedOn: 'entry' },
  storages: { paths: ['/storage'], privileges: readPermissions.storages.privileges, checkedOn: 'entry' },
  // Before 8.1, Proxmox reports the inherited privileges under `/pools`.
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

/** A list is whole if its privilege propagates to the entries, and no role on a single one replaces it. */
function findMissingPrivilege(permissions: Permissions, list: FilteredList): string | undefined {
  const { paths, privileges, checkedOn }: ListFilter = filters[list]
  const [listPath] = paths
  const isGrantedOn = (path: string): boolean => privileges.some((name) => permissions[path]?.[name] !== undefined)
  const describe = (path: string): string => `${privileges[0]} (${path})`
  if (checkedOn === 'list') return isGrantedOn(listPath) ? undefined : describe(listPath)

  const nearestPath = paths.find((path) => path in permissions) ?? listPath
  const propagates = privileges.some((name) => permissions[nearestPath]?.[name])
  if (!propagates) return describe(listPath)

  const withheldPath = Object.keys(permissions).find((path) => path.startsWith(`${listPath}/`) && !isGrantedOn(path))
  return withheldPath === undefined ? undefined : describe(withheldPath)
}

export function findHiddenLists(permissions: Permissions): HiddenList[] {
  return lists.flatMap((list): HiddenList[] => {
    const detail = findMissingPrivilege(permissions, list)
    return detail === undefined ? [] : [{ list, reason: { kind: 'privilege', detail } }]
  })
}

/** For a guard that rests on what these lists do not contain. @throws UserError `list-hidden` */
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

/** For a card that shows these lists: a field if they may lack entries. */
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

/** The refusals which say that something does not exist, with the list in which it was looked for. */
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
 * Adds `hiddenWithout`, the missing privilege, to a refusal which denies something that the token may just not see. Its code
 * and its next step stay, because the name is more often mistyped.
 */
export async function qualifyAbsence(proxmox: ProxmoxPort, error: unknown, signal: AbortSignal): Promise<unknown> {
  if (!(error instanceof UserError)) return error
  const list = listsByAbsenceCode[error.code]
  if (list === undefined) return error

  const hiddenWithout = findMissingPrivilege(await proxmox.permissions({ signal }), list)
  if (hiddenWithout === undefined) return error
  return UserError.unchecked(error.code, { ...error.values, hiddenWithout }, { raw: error.raw, others: error.others })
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
