import { collectionOf, type TokenRights } from '../../cluster/access/rights.ts'
import type { TokenKind } from '../../core/needs.ts'
import { shellLine } from '../../core/shell.ts'
import type { AclEntry } from '../../proxmox/port.ts'

/** The role for each token. */
export const roleFor: Readonly<Record<TokenKind, string>> = {
  read: 'PVEAuditor',
  act: 'Quorum',
  access: 'QuorumAccess',
}

/** Privileges that a token lacks on one path (`/vms/{vmid}`). */
export interface Missing {
  path: string
  privileges: readonly string[]
}

/**
 * The `pveum` commands that add missing privileges to a token. They can be run more than once. If the token or its user
 * already has a custom role on the path, that role is extended. Otherwise another role is added where the current
 * entries are, because an entry on a longer path would replace the inherited ones. `all`: every privilege for a new
 * role.
 */
export function grantLines(
  rights: Pick<TokenRights, 'token' | 'permissions' | 'acl' | 'roles'>,
  missing: Missing,
  kind: TokenKind,
  all: readonly string[],
): string[] {
  const path = collectionOf(missing.path)
  const roleOf = (name: string) => rights.roles?.find((role) => role.name === name)
  const lines = new Set<string>()
  const put = (subject: { kind: string; id: string }, at: string, role: string) =>
    lines.add(shellLine`pveum acl modify ${at} --${subject.kind}s ${subject.id} --roles ${role}`)
  for (const subject of subjectsOf(rights)) {
    const entries = nearest(rights.acl ?? [], subject.id, path)
    const has = new Set(entries.flatMap(({ role }) => roleOf(role)?.privileges ?? []))
    const lacks = missing.privileges.filter((privilege) => !has.has(privilege))
    if (lacks.length === 0) continue
    const privileges = lacks.join(',')
    const own = entries.find(({ role }) => roleOf(role)?.builtIn === false)
    if (own && kind !== 'read') {
      lines.add(`pveum role modify ${own.role} --append 1 --privs "${privileges}"`)
      continue
    }
    const role = roleFor[kind]
    if (kind !== 'read' && roleOf(role)) lines.add(`pveum role modify ${role} --append 1 --privs "${privileges}"`)
    else if (kind !== 'read') lines.add(`pveum role add ${role} --privs "${all.join(',')}"`)
    put(subject, entries[0]?.path ?? '/', role)
  }
  // By its entries the token has the privileges, so a group entry or NoAccess overrides them. An entry on the path
  // itself has priority.
  if (lines.size === 0) for (const subject of subjectsOf(rights)) put(subject, path, roleFor[kind])
  return [...lines]
}

/**
 * The user, and the token itself if its privileges are separated from the user's. Proxmox does not tell a token whether
 * they are. A token with permissions but without an entry of its own has those of its user.
 */
function subjectsOf({ token, permissions, acl }: Pick<TokenRights, 'token' | 'permissions' | 'acl'>) {
  const user = token.split('!')[0]!
  const ofUser = { kind: 'user' as const, id: user }
  const ofToken = { kind: 'token' as const, id: token }
  const hasOwn = acl?.some(({ type, who }) => type === 'token' && who === token)
  const inherits = hasOwn === false && Object.keys(permissions).length > 0
  return inherits ? [ofUser] : [ofUser, ofToken]
}

/** The entries that apply to a path: those on the path itself, or else on the nearest parent. */
function nearest(acl: readonly AclEntry[], who: string, path: string): AclEntry[] {
  const own = acl.filter((entry) => entry.who === who && entry.type !== 'group')
  for (let at = path; ; at = at.slice(0, at.lastIndexOf('/')) || '/') {
    const here = own.filter((entry) => entry.path === at && (at === path || entry.propagate))
    if (here.length > 0 || at === '/') return here
  }
}
