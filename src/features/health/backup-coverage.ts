/**
 * Judges whether a guest will have a backup when it needs one: an enabled job includes it, and the backups outlast its
 * node.
 *
 * Proxmox's own list `not-backed-up` counts disabled jobs as cover, so the jobs are read instead. An auditor may read
 * them, although it sees no backups.
 *
 * A directory storage that is not marked as shared counts as local, even if a network share is mounted there by hand.
 */
import type { TokenRights } from '../../cluster/access/rights.ts'
import type { Backup } from '../../cluster/backups/backups.ts'
import { guestTitle } from '../../cluster/guests/guest.ts'
import type { Guest, StorageOnNode } from '../../proxmox/port.ts'
import { type BackupJob, includesGuest } from './backup-age.ts'
import { backupKinds } from './backup-kinds.ts'
import { finding, type Result } from './check.ts'
import { hasPrivilege, unknown } from './unknown.ts'

interface CoverageFacts {
  jobs: readonly BackupJob[]
  /** Those of the guest that could be listed. */
  backups: readonly Backup[]
  /** The storages for backups on the guest's node. */
  storages: readonly StorageOnNode[]
  /** Of the token that has listed the guests. */
  permissions: TokenRights['permissions']
}

/** A backup server or a network share is elsewhere, whether or not it is marked as shared. */
const isLocal = ({ type, shared }: StorageOnNode): boolean => !shared && ['dir', 'btrfs'].includes(type)

export function judgeCoverage(guest: Guest, { jobs, backups, storages, permissions }: CoverageFacts): Result[] {
  const { vmid, name, node } = guest
  const ownJobs = jobs.filter((job) => includesGuest(job, guest))

  const localNames = storages.filter(isLocal).map(({ storage }) => storage)
  const hasJobElsewhere = ownJobs.some(({ storage }) => !localNames.includes(storage))
  if (hasJobElsewhere) return []

  // Without this privilege Proxmox does not say that a guest is in the pool.
  const mayIncludeUnseen = (job: BackupJob): boolean =>
    job.pool !== undefined &&
    includesGuest(job, { ...guest, pool: job.pool }) &&
    !hasPrivilege(permissions, `/pool/${job.pool}`, 'Pool.Audit')
  if (guest.pool === undefined && jobs.some(mayIncludeUnseen)) return [unknown('privilege', vmid, 'Pool.Audit (/pool)')]

  const values = { guest: guestTitle(guest), name }
  if (ownJobs.length === 0) return [finding(backupKinds.noJob, vmid, values)]

  const hasBackupElsewhere = backups.some(({ storage }) => storage.node !== node || !isLocal(storage))
  if (hasBackupElsewhere) return []

  const storage = [...new Set(ownJobs.map((job) => job.storage))].join(', ')
  return [finding(backupKinds.onlyLocal, vmid, { ...values, storage, node })]
}
