/**
 * Reads the Proxmox permissions of one of Quorum's API tokens, so that we can report a missing privilege before a
 * command needs it.
 *
 * Proxmox reports permissions by path, such as `{ '/vms': { 'VM.Audit': true } }`, where the value says whether the
 * privilege propagates to the paths below. Most paths aren't listed, and inherit from a parent. A command needs its
 * privilege on a pattern such as `/vms/{vmid}`, so a token may also have it for only some guests.
 */
import { bestEffort, observe } from '../../core/observed.ts'
import type { AccessRole, AclEntry, Proxmox } from '../../proxmox/port.ts'
import { findTokenExpiry, type TokenExpiry } from './token-faults.ts'

/** The permissions of one API token, in a form that can be stored as JSON. */
export interface TokenRights {
  /** The token ID, such as `user@realm!name`. */
  token: string
  /** The privileges on each path, and whether each one propagates to the paths below. */
  permissions: Record<string, Record<string, boolean>>
  /** `acl` and `roles` are omitted if the token isn't allowed to read them. */
  acl?: AclEntry[]
  roles?: AccessRole[]
  /** If absent, the report says nothing about the expiry. */
  expiry?: TokenExpiry
  /** Set if the expiry is unknown because the request for it timed out. */
  isExpiryLate?: true
}

/** A token whose permissions couldn't be read, because Proxmox rejected it or didn't respond. */
export interface TokenFailure {
  token: string
  trouble: 'unauthorized' | 'unreachable'
  raw: string
}

export type TokenInspection = TokenRights | TokenFailure

export const tokenIdOf = ({ identity: { user, tokenid } }: Pick<Proxmox, 'identity'>): string =>
  tokenid === undefined ? user : `${user}!${tokenid}`

/** Reads a token's permissions. Returns a `TokenFailure` instead of throwing. */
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
      // These three are optional. `bestEffort` falls back if its request fails, and `observe` also returns the reason.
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

/** Strips the placeholder from a path. `/vms/{vmid}` becomes `/vms`, whose permissions apply to all guests. */
export const collectionOf = (path: string): string => path.replace(/\/\{.*$/, '') || '/'

/** `GET /access/permissions` always reports these paths. If one is missing, the token has no permissions on it. */
const alwaysReportedPaths = new Set(['/', '/access', '/access/groups', '/nodes', '/pool', '/sdn', '/storage', '/vms'])

type Permissions = TokenRights['permissions']

export type PrivilegeCoverage = 'everywhere' | 'nowhere' | { only: string[] }

/** Returns whether a token has a privilege on all, some or none of the objects that match a path like `/vms/{vmid}`. */
export function getPrivilegeCoverage(permissions: Permissions, path: string, privilege: string): PrivilegeCoverage {
  const collection = collectionOf(path)
  const hasPlaceholder = collection !== path
  if (!hasPlaceholder) return hasPrivilegeOn(permissions, path, privilege) ? 'everywhere' : 'nowhere'

  if (hasPrivilegeBelow(permissions, collection, privilege)) return 'everywhere'

  const objectPaths = Object.keys(permissions).filter((reportedPath) => reportedPath.startsWith(`${collection}/`))
  const grantedPaths = objectPaths.filter((objectPath) => permissions[objectPath]?.[privilege] !== undefined)
  return grantedPaths.length > 0 ? { only: grantedPaths.sort() } : 'nowhere'
}

/** Returns whether the token has the privilege on this exact path, whether or not it propagates. */
function hasPrivilegeOn(permissions: Permissions, path: string, privilege: string): boolean {
  const privileges = permissions[path]
  if (privileges) return privileges[privilege] !== undefined
  return hasPrivilegeBelow(permissions, path, privilege)
}

/** Returns whether the privilege propagates below `path`. A path that isn't listed inherits from its nearest parent. */
function hasPrivilegeBelow(permissions: Permissions, path: string, privilege: string): boolean {
  const privileges = permissions[path]
  if (privileges) return privileges[privilege] === true
  if (alwaysReportedPaths.has(path)) return false

  const parentPath = path.slice(0, path.lastIndexOf('/')) || '/'
  return hasPrivilegeBelow(permissions, parentPath, privilege)
}

/**
 * Filters out the privileges that this Proxmox version doesn't know, since some were added in minor updates. The
 * Administrator role has every known privilege, so we compare with that. If `roles` doesn't include it, all are kept.
 */
export function keepKnownPrivileges(privileges: readonly string[], roles: readonly AccessRole[] = []): string[] {
  const known = roles.find(({ name }) => name === 'Administrator')?.privileges ?? privileges
  return privileges.filter((privilege) => known.includes(privilege))
}
