/**
 * Suggests the commands of `pveum`, Proxmox's tool for users and permissions, that give an API token the privileges
 * that it lacks.
 *
 * In Proxmox, privileges are bundled into roles, and an access control (ACL) entry gives a role to a user or token on a
 * path. An entry on `/vms` replaces what the same subject inherits from `/`, so a careless grant can take rights away.
 * And a token with separated privileges has only what both it and its user have, so both may need the grant.
 */
import { logRole } from '../../cluster/access/log-access.ts'
import { collectionOf, type TokenRights } from '../../cluster/access/rights.ts'
import { shellLine } from '../../core/shell.ts'
import type { AclEntry } from '../../proxmox/port.ts'
import type { TokenKind } from '../../syntax/command-permissions.ts'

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
 * entries are, because an entry on a longer path would replace the inherited ones. `allPrivileges` are those for a new
 * role.
 */
export function grantLines(
  rights: Pick<TokenRights, 'token' | 'permissions' | 'acl' | 'roles'>,
  missing: Missing,
  kind: TokenKind,
  allPrivileges: readonly string[],
): string[] {
  const path = collectionOf(missing.path)
  const subjects = listSubjects(rights)
  const findRole = (name: string) => rights.roles?.find((role) => role.name === name)

  const lines = new Set<string>()
  for (const subject of subjects) {
    const entries = findNearestEntries(rights.acl ?? [], subject.id, path)
    const granted = new Set(entries.flatMap(({ role }) => findRole(role)?.privileges ?? []))
    const lacking = missing.privileges.filter((privilege) => !granted.has(privilege))
    if (lacking.length === 0) continue

    // The token `read` gets a built-in role, which is neither created nor extended.
    const role = roleFor[kind]
    if (kind !== 'read') {
      // The token `read` has the role for logs too, and must not gain what is added for another token.
      const customEntry = entries.find((entry) => entry.role !== logRole && findRole(entry.role)?.builtIn === false)
      if (customEntry) {
        lines.add(extendRoleLine(customEntry.role, lacking))
        continue
      }
      lines.add(
        findRole(role) ? extendRoleLine(role, lacking) : `pveum role add ${role} --privs "${allPrivileges.join(',')}"`,
      )
    }
    lines.add(aclLine(subject, entries[0]?.path ?? '/', role))
  }
  if (lines.size > 0) return [...lines]

  // By its entries the token has the privileges, so a group entry or NoAccess overrides them. An entry on the path
  // itself has priority.
  return subjects.map((subject) => aclLine(subject, path, roleFor[kind]))
}

function extendRoleLine(role: string, privileges: readonly string[]): string {
  return `pveum role modify ${role} --append 1 --privs "${privileges.join(',')}"`
}

function aclLine(subject: { kind: 'user' | 'token'; id: string }, path: string, role: string): string {
  return shellLine`pveum acl modify ${path} --${subject.kind}s ${subject.id} --roles ${role}`
}

/**
 * The user, and the token itself if its privileges are separated from the user's. Proxmox does not tell a token whether
 * they are. A token with permissions but without an entry of its own has those of its user.
 */
function listSubjects({ token, permissions, acl }: Pick<TokenRights, 'token' | 'permissions' | 'acl'>) {
  const user = token.split('!')[0]!
  const userSubject = { kind: 'user' as const, id: user }
  const tokenSubject = { kind: 'token' as const, id: token }

  const hasTokenEntry = acl?.some(({ type, who }) => type === 'token' && who === token)
  const inherits = hasTokenEntry === false && Object.keys(permissions).length > 0
  return inherits ? [userSubject] : [userSubject, tokenSubject]
}

/** The entries that apply to a path: those on the path itself, or else on the nearest parent. */
function findNearestEntries(acl: readonly AclEntry[], who: string, path: string): AclEntry[] {
  const subjectEntries = acl.filter((entry) => entry.who === who && entry.type !== 'group')
  for (let currentPath = path; ; currentPath = currentPath.slice(0, currentPath.lastIndexOf('/')) || '/') {
    const entriesAtPath = subjectEntries.filter(
      (entry) => entry.path === currentPath && (currentPath === path || entry.propagate),
    )
    if (entriesAtPath.length > 0 || currentPath === '/') return entriesAtPath
  }
}
