import type { JobRequest, Worker } from './worker.ts'

/**
 * What Proxmox requires for a call: all of the privileges on a path of its access control (`/vms/{vmid}`), or root@pam with
 * its password, for calls that it refuses to every token.
 */
export type Need =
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
export const reads = {
  guests: { path: '/vms/{vmid}', privileges: ['VM.Audit'] },
  nodes: { path: '/nodes/{node}', privileges: ['Sys.Audit'] },
  storages: { path: '/storage/{storage}', privileges: ['Datastore.Audit'] },
  /** Quorum, votes, HA. */
  cluster: { path: '/', privileges: ['Sys.Audit'] },
} as const satisfies Record<string, Need>

/** Every job reads the node's clock before a change, and the result after it. */
export const everyJob: readonly Need[] = [reads.guests, reads.nodes]

/** Whether a job, or one of its parts, makes a call that only root@pam can make: it needs a worker with root's password. */
export function isForRoot({ worker, payload }: JobRequest): boolean {
  if (worker.parts) return worker.parts(payload).some(isForRoot)
  return worker.needsRoot?.(payload) ?? worker.needs?.some((need) => 'rootOnly' in need) ?? false
}

/** Whether a worker's jobs change access rights, for which there is a separate token. */
export const isForAccess = ({ needs }: Pick<Worker, 'needs'>): boolean => needs?.some(needsAccessToken) ?? false

export const needsAccessToken = (need: Need): boolean => 'path' in need && need.token === 'access'

interface NarrowedWorker extends Pick<Worker, 'needs'> {
  narrows: Pick<Worker, 'needs'>
}

/** An entry for a command's `workers`: its jobs use only a part of what the worker can do, and need only this. */
export const narrowWorker = (worker: Pick<Worker, 'needs'>, needs: readonly Need[]): NarrowedWorker => ({
  narrows: worker,
  needs,
})

/** Each path once, with all the privileges that Proxmox VE `major` asks for on it; both sorted. */
export function privilegesByPath(needs: readonly Need[], major: number): { path: string; privileges: string[] }[] {
  const paths = new Map<string, Set<string>>()
  for (const need of needs) {
    if ('rootOnly' in need || (need.since ?? 0) > major) continue
    const wanted = paths.get(need.path) ?? new Set()
    for (const privilege of need.privileges) wanted.add(privilege)
    paths.set(need.path, wanted)
  }
  return [...paths]
    .map(([path, privileges]) => ({ path, privileges: [...privileges].sort() }))
    .sort((a, b) => a.path.localeCompare(b.path))
}
