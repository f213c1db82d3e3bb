/**
 * Simulates ZFS replication, which keeps a copy of a guest's local disks on other nodes.
 *
 * Jobs don't run on a schedule here. Instead, a replica is brought up to date when its guest moves to another node,
 * which is the only time that it is used.
 */

import { type DriveEntry, isCloudinit, listDisks, listUnusedDisks } from './drives.ts'
import type { GuestConfig } from './guests.ts'
import { type ClusterConfig, nodeByName, type SimCluster } from './model.ts'

/** A section of `replication.cfg`, together with the state of its job. */
export interface ReplicationJob {
  guest: number
  target: string
  isDisabled?: boolean
  /** Set if the job has been deleted, and waits for its next run to remove the replica. */
  isBeingRemoved?: boolean
  /** Why the last run failed. */
  error?: string
  /** Set if no run has succeeded yet, so that the target has no replica. */
  hasNeverSynced?: boolean
  /** The process ID of a run that is in progress. */
  pid?: number
  /** Makes a manually requested run fail with `error` too. */
  keepsFailing?: boolean
  /** Set if the scheduler has stopped running the job. Holds the time of the last run. */
  stalledAt?: number
  /** The time of the last manually requested run. */
  requestedAt?: number
}

/** The time between runs under Proxmox's default schedule. */
export const SYNC_INTERVAL_SECONDS = 15 * 60

export const startOfSyncInterval = (seconds: number): number =>
  Math.floor(seconds / SYNC_INTERVAL_SECONDS) * SYNC_INTERVAL_SECONDS

/** Returns when the job last ran: on the quarter hour or on request. A stalled job keeps the time when it got stuck. */
export const lastTryAt = ({ stalledAt, requestedAt = 0 }: ReplicationJob, now: number): number =>
  stalledAt ?? Math.max(startOfSyncInterval(now), requestedAt)

/** Returns when the job last succeeded, or 0. If the last run failed, we pretend that the one before it succeeded. */
export function lastSyncAt(job: ReplicationJob, now: number): number {
  if (job.hasNeverSynced) return 0
  return lastTryAt(job, now) - (job.error === undefined ? 0 : SYNC_INTERVAL_SECONDS)
}

export const jobsOf = ({ replication }: ClusterConfig, { vmid }: GuestConfig): ReplicationJob[] =>
  [...(replication?.values() ?? [])].filter((job) => job.guest === vmid)

/** Returns the IDs of the guest's volumes that have a replica on the node `target`. */
export function replicatedVolumes(config: ClusterConfig, guest: GuestConfig, target: string): string[] {
  if (!jobsOf(config, guest).some((job) => job.target === target && !job.hasNeverSynced)) return []
  const isReplicated = ({ drive }: DriveEntry): boolean =>
    config.storages.get(drive.file.split(':')[0]!)?.type === 'zfspool' &&
    !isCloudinit(drive) &&
    !/^(0|no|off|false)$/i.test(drive.options.replicate ?? '')
  return [...listDisks(guest.keys), ...listUnusedDisks(guest.keys)].filter(isReplicated).map(({ drive }) => drive.file)
}

/** Copies the guest's replicated volumes from its current node to each replication target. */
export function syncReplicas(sim: SimCluster, config: ClusterConfig, guest: GuestConfig): void {
  for (const { target } of jobsOf(config, guest)) {
    for (const volid of replicatedVolumes(config, guest, target)) {
      const [storage = '', name] = volid.split(':')
      const original = nodeByName(sim, guest.node)
        ?.local.get(storage)
        ?.volumes.find((volume) => volume.name === name)
      const pool = nodeByName(sim, target)?.local.get(storage)
      if (original && pool) pool.volumes = [...pool.volumes.filter((volume) => volume.name !== name), { ...original }]
    }
  }
}

/**
 * Assigns the guest to another node, for a migration or an HA recovery. A job that replicated to that node is reversed,
 * so that it now replicates to the old node.
 */
export function moveGuest(sim: SimCluster, config: ClusterConfig, guest: GuestConfig, target: string): void {
  syncReplicas(sim, config, guest)
  for (const job of jobsOf(config, guest)) if (job.target === target) job.target = guest.node
  guest.node = target
}
