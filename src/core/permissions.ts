/**
 * How commands and workers declare the Proxmox privileges that they need.
 *
 * Proxmox grants privileges, such as `VM.Audit`, on paths, such as `/vms/100`. Some calls are refused to every API
 * token and need root@pam. `quorum doctor` checks the declarations against the real tokens, and they decide whether a
 * job gets root's connection.
 */
import type { JobRequest, Worker } from './worker.ts'

/**
 * What Proxmox requires for a call: all of the privileges on a path of its access control (`/vms/{vmid}`), or root@pam with
 * its password, for calls that it refuses to every token.
 */
export type Permission =
  | {
      readonly path: string
      readonly privileges: readonly string[]
      /** The major version that brought them; older ones refuse a role that names them. */
      readonly since?: number
      /** Asked of the token for managing access, not of the acting one. */
      readonly token?: 'access'
    }
  | { readonly rootOnly: `${'GET' | 'POST' | 'PUT' | 'DELETE'} /${string}` }

/** What plans read, by what they look at. `GET /cluster/resources` leaves out silently what the token may not see. */
export const readPermissions = {
  guests: { path: '/vms/{vmid}', privileges: ['VM.Audit'] },
  nodes: { path: '/nodes/{node}', privileges: ['Sys.Audit'] },
  storages: { path: '/storage/{storage}', privileges: ['Datastore.Audit'] },
  /** Quorum, votes, HA. */
  cluster: { path: '/', privileges: ['Sys.Audit'] },
} as const satisfies Record<string, Permission>

/** Every job reads the node's clock before a change, and the result after it. */
export const baseJobPermissions: readonly Permission[] = [readPermissions.guests, readPermissions.nodes]

/** Whether a job, or one of its parts, makes a call that only root@pam can make: it needs a worker with root's password. */
export function isForRoot({ worker, payload }: JobRequest): boolean {
  if (worker.parts) return worker.parts(payload).some(isForRoot)
  return worker.needsRoot?.(payload) ?? hasRootOnlyCall(worker)
}

export const hasRootOnlyCall = ({ permissions = [] }: Pick<Worker, 'permissions'>): boolean =>
  permissions.some((permission) => 'rootOnly' in permission)

/** Whether a worker's jobs change access rights, for which there is a separate token. */
export const isForAccess = ({ permissions }: Pick<Worker, 'permissions'>): boolean =>
  permissions?.some(needsAccessToken) ?? false

export const needsAccessToken = (permission: Permission): boolean =>
  'path' in permission && permission.token === 'access'

interface NarrowedWorker extends Pick<Worker, 'permissions'> {
  narrows: Pick<Worker, 'permissions'>
}

/** An entry for a command's `workers`: its jobs use only a part of what the worker can do, and need only this. */
export const narrowWorker = (
  worker: Pick<Worker, 'permissions'>,
  permissions: readonly Permission[],
): NarrowedWorker => ({
  narrows: worker,
  permissions,
})

/** Each path once, with all the privileges that Proxmox VE `major` asks for on it; both sorted. */
export function privilegesByPath(
  permissions: readonly Permission[],
  major: number,
): { path: string; privileges: string[] }[] {
  const paths = new Map<string, Set<string>>()
  for (const permission of permissions) {
    if ('rootOnly' in permission || (permission.since ?? 0) > major) continue
    const wanted = paths.get(permission.path) ?? new Set()
    for (const privilege of permission.privileges) wanted.add(privilege)
    paths.set(permission.path, wanted)
  }
  return [...paths]
    .map(([path, privileges]) => ({ path, privileges: [...privileges].sort() }))
    .sort((a, b) => a.path.localeCompare(b.path))
}
