/**
 * Checks that a guest will have a backup when it needs one: an enabled job must include it, and the backups must
 * survive the loss of its node. Part of the `backups` health check.
 *
 * We read the jobs instead of using Proxmox's `not-backed-up` list, which counts disabled jobs as coverage. A token
 * with the auditor role can read the jobs even though it can't see any backups.
 *
 * A directory storage that isn't marked as shared counts as local, even if an admin has mounted a network share there.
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
  /** The guest's backups, as far as they could be listed. */
  backups: readonly Backup[]
  /** The backup storages on the guest's node. */
  storages: readonly StorageOnNode[]
  /** The permissions of the API token that listed the guests. */
  permissions: TokenRights['permissions']
}

/**
 * Returns whether the storage is on the node itself. Backup servers and network shares never are, even without
 * `shared`.
 */
const isLocal = ({ type, shared }: StorageOnNode): boolean => !shared && ['dir', 'btrfs'].includes(type)

/**
 * Returns a finding if no job includes the guest or its backups are only on its own node, and an unknown result if we
 * can't tell. Returns an empty list if the guest is covered.
 */
export function judgeCoverage(guest: Guest, { jobs, backups, storages, permissions }: CoverageFacts): Result[] {
  const { vmid, name, node } = guest
  const guestJobs = jobs.filter((job) => includesGuest(job, guest))

  const localNames = storages.filter(isLocal).map(({ storage }) => storage)
  const hasJobElsewhere = guestJobs.some(({ storage }) => !localNames.includes(storage))
  if (hasJobElsewhere) return []

  // Without `Pool.Audit`, Proxmox doesn't show that a guest is in a pool, so a job for that pool may still include it.
  const mayIncludeViaHiddenPool = (job: BackupJob): boolean =>
    job.pool !== undefined &&
    includesGuest(job, { ...guest, pool: job.pool }) &&
    !hasPrivilege(permissions, `/pool/${job.pool}`, 'Pool.Audit')
  if (guest.pool === undefined && jobs.some(mayIncludeViaHiddenPool))
    return [unknown('privilege', vmid, 'Pool.Audit (/pool)')]

  const values = { guest: guestTitle(guest), name }
  if (guestJobs.length === 0) return [finding(backupKinds.noJob, vmid, values)]

  // All of its jobs write to local storages. That's still fine if it has a backup somewhere else.
  const hasBackupElsewhere = backups.some(({ storage }) => storage.node !== node || !isLocal(storage))
  if (hasBackupElsewhere) return []

  const storage = [...new Set(guestJobs.map((job) => job.storage))].join(', ')
  return [finding(backupKinds.onlyLocal, vmid, { ...values, storage, node })]
}
