/**
 * Builds the `pveum` commands (Proxmox's CLI for users and permissions) that an admin can paste to give an API token
 * its missing privileges, such as `pveum role modify Quorum --append 1 --privs "VM.Migrate"`.
 *
 * Proxmox bundles privileges into roles, and an access control list (ACL) entry assigns a role to a subject (a user or
 * token) on a path. Two of its rules shape the commands:
 * - An entry on `/vms` replaces what the subject inherits from `/`, so a careless grant can take privileges away.
 * - A token with privilege separation only has the privileges that both it and its user have, so both may need the
 *   grant.
 */
import { logRole } from '../../cluster/access/log-access.ts'
import { collectionOf, type TokenRights } from '../../cluster/access/rights.ts'
import { shellLine } from '../../core/shell.ts'
import type { AclEntry } from '../../proxmox/port.ts'
import type { TokenKind } from '../../syntax/command-permissions.ts'

/**
 * The role for each of Quorum's tokens: `read` only reads, `act` makes changes, and `access` manages users and
 * permissions. `PVEAuditor` is built into Proxmox, while the other two are custom roles.
 */
export const roleFor: Readonly<Record<TokenKind, string>> = {
  read: 'PVEAuditor',
  act: 'Quorum',
  access: 'QuorumAccess',
}

/** Privileges that a token is missing on one path, such as `/vms/{vmid}`. */
export interface Missing {
  path: string
  privileges: readonly string[]
}

/**
 * Returns the `pveum` commands that grant the missing privileges to a token. They are safe to run more than once.
 *
 * If the token or its user already has a custom role that applies to the path, we extend that role. Otherwise we assign
 * another role on the same path as the existing entries, because an entry on a deeper path would replace the inherited
 * ones.
 *
 * @param allPrivileges The privileges to put into the role if it has to be created.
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
    // Find the ACL entries that currently apply to this subject on the path, and what their roles don't grant.
    const entries = findNearestEntries(rights.acl ?? [], subject.id, path)
    const granted = new Set(entries.flatMap(({ role }) => findRole(role)?.privileges ?? []))
    const ungranted = missing.privileges.filter((privilege) => !granted.has(privilege))
    if (ungranted.length === 0) continue

    // The `read` token uses a built-in role, so there is nothing to create or extend for it.
    const role = roleFor[kind]
    if (kind !== 'read') {
      // Don't extend the log role. The `read` token has it too, and would gain the other token's privileges.
      const customEntry = entries.find((entry) => entry.role !== logRole && findRole(entry.role)?.builtIn === false)
      if (customEntry) {
        lines.add(extendRoleLine(customEntry.role, ungranted))
        continue
      }
      lines.add(
        findRole(role)
          ? extendRoleLine(role, ungranted)
          : `pveum role add ${role} --privs "${allPrivileges.join(',')}"`,
      )
    }
    // Assign the role where the existing entries are, so that it adds to them instead of replacing them.
    lines.add(aclLine(subject, entries[0]?.path ?? '/', role))
  }
  if (lines.size > 0) return [...lines]

  // The subjects' own entries already grant the privileges, so a group entry or `NoAccess` must be overriding them. Add
  // an entry on the path itself, which takes priority.
  return subjects.map((subject) => aclLine(subject, path, roleFor[kind]))
}

function extendRoleLine(role: string, privileges: readonly string[]): string {
  return `pveum role modify ${role} --append 1 --privs "${privileges.join(',')}"`
}

function aclLine(subject: { kind: 'user' | 'token'; id: string }, path: string, role: string): string {
  return shellLine`pveum acl modify ${path} --${subject.kind}s ${subject.id} --roles ${role}`
}

/**
 * Returns the subjects that need a grant: the token's user, and the token itself if it has privilege separation.
 *
 * A token can't query that setting, so we infer it: if the token has permissions but no ACL entry of its own, it must
 * be inheriting them from its user.
 */
function listSubjects({ token, permissions, acl }: Pick<TokenRights, 'token' | 'permissions' | 'acl'>) {
  // A token ID has the form `user@realm!name`.
  const user = token.split('!')[0]!
  const userSubject = { kind: 'user' as const, id: user }
  const tokenSubject = { kind: 'token' as const, id: token }

  const hasTokenEntry = acl?.some(({ type, who }) => type === 'token' && who === token)
  const inheritsFromUser = hasTokenEntry === false && Object.keys(permissions).length > 0
  return inheritsFromUser ? [userSubject] : [userSubject, tokenSubject]
}

/** Returns the subject's entries on `path` itself, or else the propagating ones on the nearest parent that has any. */
function findNearestEntries(acl: readonly AclEntry[], subjectId: string, path: string): AclEntry[] {
  const subjectEntries = acl.filter((entry) => entry.who === subjectId && entry.type !== 'group')
  for (let currentPath = path; ; currentPath = currentPath.slice(0, currentPath.lastIndexOf('/')) || '/') {
    const entriesAtPath = subjectEntries.filter(
      (entry) => entry.path === currentPath && (currentPath === path || entry.propagate),
    )
    if (entriesAtPath.length > 0 || currentPath === '/') return entriesAtPath
  }
}
