import type { AccessRole, AclEntry, Proxmox } from '../../proxmox/port.ts'

/** The permissions of one token, as JSON. */
export interface TokenRights {
  /** Such as `user@realm!name`. */
  token: string
  /** Path → privilege → whether it also applies below the path. */
  permissions: Record<string, Record<string, boolean>>
  /** Absent if the token may not read them. */
  acl?: AclEntry[]
  roles?: AccessRole[]
}

/** A token whose permissions could not be read. `unauthorized`: Proxmox refused the token. */
export interface TokenTrouble {
  token: string
  trouble: 'unauthorized' | 'unreachable'
  raw: string
}

export type TokenLook = TokenRights | TokenTrouble

/** Reads the permissions of a token. Never rejects. `codeOf` returns the code of an error. */
export async function lookAtRights(
  proxmox: Proxmox,
  codeOf: (error: unknown) => string | undefined,
  signal?: AbortSignal,
): Promise<TokenLook> {
  const { user, tokenid } = proxmox.identity
  const token = tokenid === undefined ? user : `${user}!${tokenid}`
  const options = signal ? { signal } : {}
  try {
    const permissions = await proxmox.permissions(options)
    const [acl, roles] = await Promise.all([
      proxmox.accessList(options).catch(() => []),
      proxmox.accessRoles(options).catch(() => undefined),
    ])
    return { token, permissions, ...(acl.length > 0 ? { acl } : {}), ...(roles ? { roles } : {}) }
  } catch (error) {
    const trouble = codeOf(error) === 'unauthorized' ? 'unauthorized' : 'unreachable'
    return { token, trouble, raw: error instanceof Error ? error.message : String(error) }
  }
}

/** `/vms/{vmid}` → `/vms`: the path whose permissions apply to all guests. */
export const collectionOf = (path: string): string => path.replace(/\/\{.*$/, '') || '/'

/** `GET /access/permissions` always reports these paths. If one is missing, the token has no permissions on it. */
const alwaysReported = new Set(['/', '/access', '/access/groups', '/nodes', '/pool', '/sdn', '/storage', '/vms'])

export type Held = 'everywhere' | 'nowhere' | { only: string[] }

/** Whether a token has a privilege on all objects of a path, on some (`only`), or on none. */
export function held(permissions: TokenRights['permissions'], path: string, privilege: string): Held {
  const root = collectionOf(path)
  if (reaches(permissions, root, privilege, root !== path)) return 'everywhere'
  if (root === path) return 'nowhere'
  const only = Object.keys(permissions).filter(
    (reported) => reported.startsWith(`${root}/`) && permissions[reported]?.[privilege] !== undefined,
  )
  return only.length > 0 ? { only: only.sort() } : 'nowhere'
}

/** A path without own permissions inherits those of the nearest parent. */
function reaches(permissions: TokenRights['permissions'], path: string, privilege: string, below: boolean): boolean {
  const reported = permissions[path]
  if (reported) return below ? reported[privilege] === true : reported[privilege] !== undefined
  if (alwaysReported.has(path)) return false
  return reaches(permissions, path.slice(0, path.lastIndexOf('/')) || '/', privilege, true)
}

/**
 * Leaves out the privileges that this Proxmox does not know, since some came with a minor update. The role Administrator has
 * all that it knows. Without that role in `roles`, all are kept.
 */
export function keepKnownPrivileges(privileges: readonly string[], roles: readonly AccessRole[] = []): string[] {
  const known = roles.find(({ name }) => name === 'Administrator')?.privileges ?? privileges
  return privileges.filter((privilege) => known.includes(privilege))
}
