/**
 * Types and helpers that commands and workers use to declare the Proxmox privileges they need.
 *
 * Proxmox grants privileges, such as `VM.Audit`, on paths, such as `/vms/100`. Some API calls can't be made with any
 * token and require root@pam. `quorum doctor` checks these declarations against the real tokens. They also determine
 * whether a job gets a connection as root.
 */
import type { JobRequest, Worker } from './worker.ts'

/**
 * What Proxmox requires for an API call. This is either a set of privileges on an access control path, such as
 * `/vms/{vmid}`, or a password login as root@pam (`rootOnly`) for a call that no token may make.
 */
export type Permission =
  | {
      readonly path: string
      readonly privileges: readonly string[]
      /**
       * The major version of Proxmox VE that introduced these privileges. Older versions reject a role that includes
       * them.
       */
      readonly since?: number
      /** Set if the access management token needs these privileges, rather than the token for ordinary changes. */
      readonly token?: 'access'
      /** Set if only admins can use what needs these privileges, so `access grant may:` doesn't pass them on. */
      readonly isForAdmins?: true
    }
  | { readonly rootOnly: `${'GET' | 'POST' | 'PUT' | 'DELETE'} /${string}` }

/**
 * The permissions that plans need to read each kind of resource. Without them, `GET /cluster/resources` silently omits
 * those resources.
 */
export const readPermissions = {
  guests: { path: '/vms/{vmid}', privileges: ['VM.Audit'] },
  nodes: { path: '/nodes/{node}', privileges: ['Sys.Audit'] },
  storages: { path: '/storage/{storage}', privileges: ['Datastore.Audit'] },
  /** Covers the quorum, vote and HA status. */
  cluster: { path: '/', privileges: ['Sys.Audit'] },
} as const satisfies Record<string, Permission>

/** Every job needs these, because it reads the node's clock before a change and the result afterwards. */
export const baseJobPermissions: readonly Permission[] = [readPermissions.guests, readPermissions.nodes]

/**
 * Returns whether a job or one of its child jobs makes a call that requires root@pam. Such a job must run in a worker
 * process that has root's password.
 */
export function isForRoot({ worker, payload }: JobRequest): boolean {
  if (worker.parts) return worker.parts(payload).some(isForRoot)
  return worker.needsRoot?.(payload) ?? hasRootOnlyCall(worker)
}

export const hasRootOnlyCall = ({ permissions = [] }: Pick<Worker, 'permissions'>): boolean =>
  permissions.some((permission) => 'rootOnly' in permission)

/** Returns whether a worker's jobs change access rights, which requires the separate access management token. */
export const isForAccess = ({ permissions }: Pick<Worker, 'permissions'>): boolean =>
  permissions?.some(needsAccessToken) ?? false

export const needsAccessToken = (permission: Permission): boolean =>
  'path' in permission && permission.token === 'access'

interface NarrowedWorker extends Pick<Worker, 'permissions'> {
  /** The original worker, whose permissions these replace. */
  narrows: Pick<Worker, 'permissions'>
}

/**
 * Creates an entry for a command's `workers` list with only the given permissions. Use it when the command's jobs use
 * only some of the worker's features, and so don't need all of the worker's permissions.
 */
export const narrowWorker = (
  worker: Pick<Worker, 'permissions'>,
  permissions: readonly Permission[],
): NarrowedWorker => ({
  narrows: worker,
  permissions,
})

/**
 * Groups privileges by path, and sorts both. Skips root-only calls, and privileges that don't exist yet in version
 * `major` of Proxmox VE.
 */
export function privilegesByPath(
  permissions: readonly Permission[],
  major: number,
): { path: string; privileges: string[] }[] {
  const paths = new Map<string, Set<string>>()
  for (const permission of permissions) {
    if ('rootOnly' in permission || (permission.since ?? 0) > major) continue
    const pathPrivileges = paths.get(permission.path) ?? new Set()
    for (const privilege of permission.privileges) pathPrivileges.add(privilege)
    paths.set(permission.path, pathPrivileges)
  }
  return [...paths]
    .map(([path, privileges]) => ({ path, privileges: [...privileges].sort() }))
    .sort((a, b) => a.path.localeCompare(b.path))
}
