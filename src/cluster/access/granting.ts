/**
 * Models Proxmox's access control, so that a plan can show the real effect of granting or revoking a role.
 *
 * A role is a set of privileges. An entry in the access control list (ACL) gives a role to a user, group or token on a
 * path such as `/vms/100`, and with `propagate` also on the paths below it. Entries aren't additive: the most specific
 * ones replace all others. For example, giving PVEAuditor on `/vms/100` to a user who is PVEVMAdmin on `/` takes away
 * their right to start that VM.
 *
 * Nothing in this module changes the cluster. Effects are computed on a copy of the ACL.
 */
import { closestMatches } from '../../core/closest-matches.ts'
import { UserError } from '../../core/errors.ts'
import type { ProxmoxAccessPort } from '../../core/ports.ts'
import type { AccessRole, AclEntry, Proxmox, ProxmoxUser } from '../../proxmox/port.ts'

export type AccessClient = NonNullable<ReturnType<ProxmoxAccessPort['get']>>

/**
 * Returns the Proxmox client that uses the cluster's token for access management.
 * @throws UserError `no-access-token`
 */
export function accessClient(access: ProxmoxAccessPort, cluster: string): AccessClient {
  const client = access.get(cluster)
  if (!client) throw new UserError('no-access-token', { cluster })
  return client
}

export interface Grantee {
  type: 'user' | 'group' | 'token'
  /** `user@realm`, `user@realm!token`, or a group name. */
  who: string
}

const maxSuggestionCount = 8

type Group = Awaited<ReturnType<Proxmox['accessGroups']>>[number]

/** A snapshot of Proxmox's access configuration, read once per plan. */
export interface AccessFacts {
  acl: readonly AclEntry[]
  roles: readonly AccessRole[]
  groups: readonly Group[]
  users: readonly ProxmoxUser[]
}

export async function readAccess(proxmox: Proxmox, signal: AbortSignal): Promise<AccessFacts> {
  const [acl, roles, groups, users] = await Promise.all([
    proxmox.accessList({ signal }),
    proxmox.accessRoles({ signal }),
    proxmox.accessGroups({ signal }),
    proxmox.users({ signal }),
  ])
  return { acl, roles, groups, users }
}

/**
 * Looks up a user (`ana@pve`), token (`ana@pve!x`) or group (`helpdesk`) by name.
 * @throws UserError `access-who`, with suggestions, if it doesn't exist
 */
export function findGrantee(input: string, { users, groups }: Pick<AccessFacts, 'users' | 'groups'>): Grantee {
  const who = input.trim()
  const type = inferSubjectType(who)
  const namesByType = {
    user: users.map(({ id }) => id),
    token: users.flatMap(({ id, tokens }) => tokens.map((token) => `${id}!${token}`)),
    group: groups.map(({ group }) => group),
  }
  if (namesByType[type].includes(who)) return { type, who }

  const allNames = [...namesByType.user, ...namesByType.group, ...namesByType.token]
  const similarNames = closestMatches(who, allNames)
  const suggestions = similarNames.length > 0 ? similarNames : allNames
  throw new UserError('access-who', { given: who, near: suggestions.slice(0, maxSuggestionCount).join(', ') })
}

function inferSubjectType(name: string): Grantee['type'] {
  if (name.includes('!')) return 'token'
  return name.includes('@') ? 'user' : 'group'
}

const validPaths = [
  /^\/$/,
  /^\/(?:access|mapping|nodes|pool|sdn|storage|vms)$/,
  /^\/access\/(?:groups|realm)(?:\/[\w.-]+)?$/,
  /^\/mapping\/(?:dir|notifications|pci|usb)(?:\/[\w.-]+)?$/,
  /^\/(?:nodes|storage)\/[\w.-]+$/,
  /^\/pool\/[\w.-]+(?:\/[\w.-]+){0,2}$/,
  /^\/sdn\/[\w./-]+$/,
  /^\/vms\/[1-9]\d{2,8}$/,
]

/**
 * Normalizes and validates an ACL path. For example, `vm:100` becomes `/vms/100` and `pool/web` becomes `/pool/web`.
 * @throws UserError `access-path`
 */
export function parseAccessPath(input: string): string {
  const guest = /^(?:vm|ct):(\d+)$/i.exec(input.trim())?.[1]
  // Add a leading slash, collapse repeated slashes, and remove a trailing one.
  const path = guest === undefined ? `/${input.trim()}`.replace(/\/+/g, '/').replace(/(?<=.)\/$/, '') : `/vms/${guest}`
  if (validPaths.some((pattern) => pattern.test(path))) return path
  throw new UserError('access-path', { given: input })
}

/**
 * Looks up a role by name, ignoring case.
 * @throws UserError `access-role`
 */
export function findRole(input: string, roles: readonly AccessRole[]): AccessRole {
  const role = roles.find(({ name }) => name.toLowerCase() === input.trim().toLowerCase())
  if (role) return role
  throw new UserError('access-role', { given: input, roles: roles.map(({ name }) => name).join(', ') })
}

export interface HeldRole {
  role: string
  /** The path of the ACL entry that grants the role. */
  from: string
  /** The group through which the role is granted. Omitted if it is granted directly. */
  group?: string
}

/**
 * Returns the roles that `subject` has on a path, following Proxmox's rules. Entries on a longer path replace all
 * inherited ones, and on the same path a user's own entries replace those of their groups.
 */
export function rolesOn({ acl, groups }: Pick<AccessFacts, 'acl' | 'groups'>, subject: Grantee, path: string) {
  const userGroups = subject.type === 'user' ? groups.filter(({ members }) => members.includes(subject.who)) : []
  const groupNames = userGroups.map(({ group }) => group)

  let roles: HeldRole[] = []
  for (const prefix of listPathPrefixes(path)) {
    const entries = acl.filter((entry) => entry.path === prefix && (prefix === path || entry.propagate))
    const directEntries = entries.filter(({ type, who }) => type === subject.type && who === subject.who)
    const groupEntries = entries.filter(({ type, who }) => type === 'group' && groupNames.includes(who))

    if (directEntries.length > 0) {
      roles = directEntries.map(({ role }) => ({ role, from: prefix }))
    } else if (groupEntries.length > 0) {
      roles = groupEntries.map(({ role, who }) => ({ role, from: prefix, group: who }))
    }
  }
  return roles
}

/** Returns a path and its ancestors, shortest first. `/vms/100` gives `/`, `/vms` and `/vms/100`. */
function listPathPrefixes(path: string): string[] {
  const parts = path.split('/').filter((part) => part !== '')
  return ['/', ...parts.map((_, i) => `/${parts.slice(0, i + 1).join('/')}`)]
}

/** A request to add or remove ACL entries. It is also a `Grantee`, so it can be passed wherever one is expected. */
export interface EntryChange extends Grantee {
  path: string
  roles: readonly string[]
  propagate: boolean
  remove: boolean
}

const matchesPathAndSubject =
  ({ path, type, who }: EntryChange) =>
  (entry: AclEntry): boolean =>
    entry.path === path && entry.type === type && entry.who === who

function applyChange(acl: readonly AclEntry[], change: EntryChange): AclEntry[] {
  const { path, type, who, roles, propagate, remove } = change
  const others = acl.filter((entry) => !(matchesPathAndSubject(change)(entry) && roles.includes(entry.role)))
  return remove ? others : [...others, ...roles.map((role) => ({ path, type, who, role, propagate }))]
}

/** Returns whether the ACL already reflects the change. */
export function isApplied(acl: readonly AclEntry[], change: EntryChange): boolean {
  const { roles, propagate, remove } = change
  const subjectEntries = acl.filter(matchesPathAndSubject(change))
  if (remove) return !subjectEntries.some(({ role }) => roles.includes(role))
  return roles.every((role) => subjectEntries.some((entry) => entry.role === role && entry.propagate === propagate))
}

/** Returns the combined privileges of the held roles. `roles` has the definitions of all roles. */
export const privilegesOf = (heldRoles: readonly HeldRole[], roles: readonly AccessRole[]): Set<string> => {
  const heldNames = heldRoles.map(({ role }) => role)
  // NoAccess overrides all other roles.
  if (heldNames.includes('NoAccess')) return new Set()
  return new Set(roles.filter(({ name }) => heldNames.includes(name)).flatMap(({ privileges }) => privileges))
}

/** Returns whether the grantee is one of Quorum's tokens, the user of such a token, or a group with that user. */
export function affectsQuorumItself(
  { type, who }: Grantee,
  ownTokens: readonly string[],
  groups: readonly Group[],
): boolean {
  const users = ownTokens.map((token) => token.split('!')[0]!)
  if (type === 'token') return ownTokens.includes(who)
  if (type === 'user') return users.includes(who)
  return groups.some(({ group, members }) => group === who && members.some((member) => users.includes(member)))
}

/** Returns whether the role lets its holder grant permissions to anyone, including themselves. */
export const givesRights = ({ privileges }: AccessRole): boolean => privileges.includes('Permissions.Modify')

/** The effect of a change on the grantee's permissions on its path. */
export interface Difference {
  before: HeldRole[]
  after: HeldRole[]
  /** The privileges that are gained. Like `loses`, the list is sorted. */
  gains: string[]
  loses: string[]
  /** The inherited roles that are lost because an entry on this path replaces all inherited ones. */
  shadowed: HeldRole[]
}

export function computeAccessDifference(facts: AccessFacts, change: EntryChange): Difference {
  const before = rolesOn(facts, change, change.path)
  const after = rolesOn({ ...facts, acl: applyChange(facts.acl, change) }, change, change.path)

  const oldPrivileges = privilegesOf(before, facts.roles)
  const newPrivileges = privilegesOf(after, facts.roles)
  const inheritedRoles = before.filter(({ from }) => from !== change.path)
  const isKept = ({ role }: HeldRole) => after.some((newRole) => newRole.role === role)

  return {
    before,
    after,
    gains: [...newPrivileges].filter((privilege) => !oldPrivileges.has(privilege)).sort(),
    loses: [...oldPrivileges].filter((privilege) => !newPrivileges.has(privilege)).sort(),
    shadowed: change.remove ? [] : inheritedRoles.filter((role) => !isKept(role)),
  }
}

/**
 * Throws if a risky change hasn't been confirmed with an extra argument. Changing Quorum's own permissions requires
 * `ours:yes`, and granting full control of the cluster requires `everything:yes`.
 * @param confirmed Those two flags, Quorum's token IDs (`own`), and the command line to suggest (`line`).
 * @throws UserError `access-ours`, `access-everything`
 */
export function refuseUnconfirmed(
  facts: AccessFacts,
  change: EntryChange,
  confirmed: { own: readonly string[]; ours: boolean; everything: boolean; line: string },
): void {
  const { who, path, roles, remove } = change
  if (affectsQuorumItself(change, confirmed.own, facts.groups) && !confirmed.ours) {
    throw new UserError('access-ours', { who, own: confirmed.own.join(', '), line: confirmed.line })
  }
  const fullControl = facts.roles.find((role) => roles.includes(role.name) && givesRights(role))
  if (!remove && path === '/' && fullControl && !confirmed.everything) {
    throw new UserError('access-everything', { who, path, role: fullControl.name, line: confirmed.line })
  }
}

/**
 * Throws if the path refers to a guest, node or storage that doesn't exist. Proxmox itself accepts any name.
 * @throws UserError `access-absent`
 */
export function refuseAbsent(
  path: string,
  existing: { guests: readonly { vmid: number }[]; nodes: readonly { name: string }[]; storages: readonly string[] },
): void {
  const [, kind, name] = path.split('/')
  if (name === undefined) return
  const existingNames = {
    vms: existing.guests.map(({ vmid }) => String(vmid)),
    nodes: existing.nodes.map((node) => node.name),
    storage: existing.storages,
  }[kind ?? '']
  if (existingNames && !existingNames.includes(name)) throw new UserError('access-absent', { what: path })
}
