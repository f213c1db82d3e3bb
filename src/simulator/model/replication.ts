/**
 * ZFS replication. The jobs have no schedule here: a replica is brought up to date when its guest changes the node, which is
 * the only time that it is used.
 */

import { type DriveEntry, isCloudinit, listDisks, listUnusedDisks } from './drives.ts'
import type { GuestConfig } from './guests.ts'
import { type ClusterConfig, nodeByName, type SimCluster } from './model.ts'

/** A section of replication.cfg, and the state of its job. */
export interface ReplicationJob {
  guest: number
  target: string
  isDisabled?: boolean
  /** Why its last run failed. */
  error?: string
  /** No run has succeeded yet, so the target has no replica. */
  hasNeverSynced?: boolean
  /** The process of a run that is under way. */
  pid?: number
  /** A run on request fails with `error` too. */
  keepsFailing?: boolean
  /** Its last run, after which the scheduler has not run it any more. */
  stalledAt?: number
  /** Its last run on request. */
  requestedAt?: number
}

const jobsOf = ({ replication }: ClusterConfig, { vmid }: GuestConfig): ReplicationJob[] =>
  [...(replication?.values() ?? [])].filter((job) => job.guest === vmid)

/** The volumes of the guest of which the node has a replica. */
export function replicatedVolumes(config: ClusterConfig, guest: GuestConfig, target: string): string[] {
  if (!jobsOf(config, guest).some((job) => job.target === target && !job.hasNeverSynced)) return []
  const isReplicated = ({ drive }: DriveEntry): boolean =>
    config.storages.get(drive.file.split(':')[0]!)?.type === 'zfspool' &&
    !isCloudinit(drive) &&
    !/^(0|no|off|false)$/i.test(drive.options.replicate ?? '')
  return [...listDisks(guest.keys), ...listUnusedDisks(guest.keys)].filter(isReplicated).map(({ drive }) => drive.file)
}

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

/** Gives the guest to another node, in a migration or a recovery. A job that replicated to that node changes its direction. */
export function moveGuest(sim: SimCluster, config: ClusterConfig, guest: GuestConfig, target: string): void {
  syncReplicas(sim, config, guest)
  for (const job of jobsOf(config, guest)) if (job.target === target) job.target = guest.node
  guest.node = target
}
