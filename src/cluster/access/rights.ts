/**
 * Reads what one of Quorum's own API tokens may do in Proxmox, so that a missing privilege is found before a command
 * needs it.
 *
 * Proxmox reports permissions by path, such as `{ '/vms': { 'VM.Audit': true } }`, where the value says whether the
 * privilege propagates to the paths below. Most paths are not listed and inherit from a parent. A command needs its
 * privilege on a pattern such as `/vms/{vmid}`, so the answer can also be "only for some guests".
 */
import { bestEffort, observe } from '../../core/observed.ts'
import type { AccessRole, AclEntry, Proxmox } from '../../proxmox/port.ts'
import { findTokenExpiry, type TokenExpiry } from './token-faults.ts'

/** The permissions of one API token, in a form that can be stored as JSON. */
export interface TokenRights {
  /** Such as `user@realm!name`. */
  token: string
  /** For each path and privilege, whether it also applies below the path. */
  permissions: Record<string, Record<string, boolean>>
  /** The ACL and the roles are left out if the token may not read them. */
  acl?: AclEntry[]
  roles?: AccessRole[]
  /** Reports of earlier releases lack it. */
  expiry?: TokenExpiry
  /** The expiry is unknown because its read timed out. */
  isExpiryLate?: true
}

/** A token whose permissions could not be read, because Proxmox refused it or did not answer. */
export interface TokenFailure {
  token: string
  trouble: 'unauthorized' | 'unreachable'
  raw: string
}

export type TokenInspection = TokenRights | TokenFailure

export const tokenIdOf = ({ identity: { user, tokenid } }: Pick<Proxmox, 'identity'>): string =>
  tokenid === undefined ? user : `${user}!${tokenid}`

/** Reads the permissions of a token. A failure is returned, never thrown. */
export async function readTokenRights(
  proxmox: Proxmox,
  getErrorCode: (error: unknown) => string | undefined,
  signal?: AbortSignal,
): Promise<TokenInspection> {
  const token = tokenIdOf(proxmox)
  const options = signal ? { signal } : {}

  try {
    const permissions = await proxmox.permissions(options)
    const [acl, roles, users] = await Promise.all([
      bestEffort(proxmox.accessList(options), 'it only refines the advice', []),
      bestEffort(proxmox.accessRoles(options), 'it only refines the advice'),
      observe(proxmox.users(options)),
    ])

    const rights: TokenRights = { token, permissions, expiry: findTokenExpiry(token, users.isKnown ? users.value : []) }
    if (!users.isKnown && users.reason.isTimeout) rights.isExpiryLate = true
    if (acl.length > 0) rights.acl = acl
    if (roles) rights.roles = roles
    return rights
  } catch (error) {
    const trouble = getErrorCode(error) === 'unauthorized' ? 'unauthorized' : 'unreachable'
    return { token, trouble, raw: error instanceof Error ? error.message : String(error) }
  }
}

/** Cuts the placeholder off a path. `/vms/{vmid}` becomes `/vms`, whose permissions apply to all guests. */
export const collectionOf = (path: string): string => path.replace(/\/\{.*$/, '') || '/'

/** `GET /access/permissions` always reports these paths. If one is missing, the token has no permissions on it. */
const alwaysReportedPaths = new Set(['/', '/access', '/access/groups', '/nodes', '/pool', '/sdn', '/storage', '/vms'])

type Permissions = TokenRights['permissions']

export type PrivilegeCoverage = 'everywhere' | 'nowhere' | { only: string[] }

/** Tells whether a token has a privilege on all objects of a path such as `/vms/{vmid}`, on only some, or on none. */
export function getPrivilegeCoverage(permissions: Permissions, path: string, privilege: string): PrivilegeCoverage {
  const collection = collectionOf(path)
  const hasPlaceholder = collection !== path
  if (!hasPlaceholder) return hasPrivilegeOn(permissions, path, privilege) ? 'everywhere' : 'nowhere'

  if (hasPrivilegeBelow(permissions, collection, privilege)) return 'everywhere'

  const objectPaths = Object.keys(permissions).filter((reportedPath) => reportedPath.startsWith(`${collection}/`))
  const grantedPaths = objectPaths.filter((objectPath) => permissions[objectPath]?.[privilege] !== undefined)
  return grantedPaths.length > 0 ? { only: grantedPaths.sort() } : 'nowhere'
}

function hasPrivilegeOn(permissions: Permissions, path: string, privilege: string): boolean {
  const privileges = permissions[path]
  if (privileges) return privileges[privilege] !== undefined
  return hasPrivilegeBelow(permissions, path, privilege)
}

/** A path without own permissions inherits those of the nearest parent, as far as they propagate. */
function hasPrivilegeBelow(permissions: Permissions, path: string, privilege: string): boolean {
  const privileges = permissions[path]
  if (privileges) return privileges[privilege] === true
  if (alwaysReportedPaths.has(path)) return false

  const parentPath = path.slice(0, path.lastIndexOf('/')) || '/'
  return hasPrivilegeBelow(permissions, parentPath, privilege)
}

/**
 * Leaves out the privileges that this Proxmox does not know, since some came with a minor update. The role Administrator has
 * all that it knows. Without that role in `roles`, all are kept.
 */
export function keepKnownPrivileges(privileges: readonly string[], roles: readonly AccessRole[] = []): string[] {
  const known = roles.find(({ name }) => name === 'Administrator')?.privileges ?? privileges
  return privileges.filter((privilege) => known.includes(privilege))
}
