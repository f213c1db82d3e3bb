/**
 * Health check that finds guests whose newest backup is missing, old or damaged, and backups that have failed. If a
 * guest has none of these problems, backup-coverage.ts checks that a suitable backup job includes it. Each guest
 * therefore gets at most one finding.
 *
 * An empty backup list doesn't prove that there are no backups. If the token is missing privileges, Proxmox returns an
 * empty list instead of an error, and a storage may also be disabled or unreadable. In those cases we report the guest
 * as unknown.
 */

import type { TokenRights } from '../../../cluster/access/rights.ts'
import type { Backup } from '../../../cluster/backups/backups.ts'
import { readAllBackups } from '../../../cluster/backups/ownership.ts'
import { guestTitle } from '../../../cluster/guests/guest.ts'
import { isTestCopy } from '../../../cluster/guests/test-copy.ts'
import { findPrivilegeToSeeVolumes } from '../../../cluster/storage/hidden-volumes.ts'
import { storageLabel } from '../../../cluster/storage/volumes.ts'
import { quote } from '../../../core/observed.ts'
import type { Guest, StorageOnNode } from '../../../proxmox/port.ts'
import { toShortTaskId } from '../../../proxmox/tasks/task-history.ts'
import { type BackupJob, includesGuest, maxBackupAgeDays } from '../backup-age.ts'
import { judgeCoverage } from '../backup-coverage.ts'
import { type GuestFailure, type JobFailure, readBackupFailures } from '../backup-failures.ts'
import { backupKinds } from '../backup-kinds.ts'
import { type Check, daySeconds, type Finding, finding, type Result } from '../check.ts'
import { hasPrivilege, type Unknown, unknown } from '../unknown.ts'

export const backups: Check = {
  id: 'backups',
  title: { en: 'Backups', es: 'Respaldos' },
  kinds: Object.values(backupKinds),
  async checkCluster(context) {
    // Backups are listed with the workers' token (`volumes`), so we need its permissions as well as the read token's.
    const { proxmox, services, cluster, resources, onlineNodes, nowSeconds } = context
    const [backupList, failures, jobs, volumeTokenPermissions, readPermissions] = await Promise.all([
      readAllBackups(context, resources),
      readBackupFailures(context),
      proxmox.backupJobs(),
      services.volumes(cluster).permissions(),
      proxmox.permissions(),
    ])

    const backupsByVmid = new Map(resources.guests.map(({ vmid }): [number, Backup[]] => [vmid, []]))
    for (const backup of backupList.backups) backupsByVmid.get(backup.vmid)?.push(backup)
    const failureByVmid = new Map(failures.ofGuests.map((failure) => [failure.vmid, failure]))
    const seesAllStorages = hasPrivilege(readPermissions, '/storage/{storage}', 'Datastore.Audit')
    const backupStorages = resources.storages.filter(({ content }) => content.includes('backup'))
    // Leave out the storages that only hide backups from our token. `findUnseenBackups` checks that for each guest.
    const unreadableStorages = backupList.unread.filter((label) => !backupList.hidden.includes(label))

    // For each guest, check its newest backup first, and the backup jobs only if that backup is fine or in doubt.
    const checkGuest = (guest: Guest): Result[] => {
      const { vmid, node, lock } = guest
      const backups = backupsByVmid.get(vmid)!
      const storages = backupStorages.filter((storage) => storage.node === node)
      const checkCoverage = (): Result[] =>
        judgeCoverage(guest, { jobs, backups, storages, permissions: readPermissions })

      const facts = {
        newest: backups[0],
        failure: failureByVmid.get(vmid),
        maxAgeDays: maxBackupAgeDays(guest, jobs, nowSeconds),
      }
      const backupFinding = judgeBackups(guest, facts, nowSeconds)
      if (!backupFinding) return checkCoverage()

      // The finding may be wrong if the guest has backups that we can't see, so collect the reasons why it might.
      const blindSpots = findUnseenBackups(guest, storages, unreadableStorages, volumeTokenPermissions)
      for (const { storage, nodes = [node] } of backupList.disabled) {
        if (nodes.includes(node)) blindSpots.push(unknown('disabled-storage', vmid, storage))
      }
      if (!seesAllStorages) blindSpots.push(unknown('privilege', vmid, 'Datastore.Audit (/storage)'))

      // If some backups may be hidden, only report a failed backup, and only if no later task may have succeeded.
      const isCertain = backupFinding.kind === backupKinds.failed.id && !facts.failure?.mayHaveEnded
      if (blindSpots.length > 0 && !isCertain) return [...blindSpots, ...checkCoverage()]

      const canBackUpNow = !lock && storages.length > 0 && onlineNodes.includes(node)
      return canBackUpNow ? [{ ...backupFinding, fix: `backup run ${vmid}` }] : [backupFinding]
    }

    // Skip templates and the temporary copies that restore tests make. Such a copy only gets its tag after the restore,
    // so also skip guests that are still being created.
    const guests = resources.guests.filter((guest) => !guest.template && !isTestCopy(guest) && guest.lock !== 'create')
    const failedJobs = failures.ofJobs.filter((failure) => !isResolvedByLaterBackups(failure, guests, jobs))
    return [
      ...guests.flatMap(checkGuest),
      ...failedJobs.map(({ task: { node, upid, starttime, exit = '' } }) =>
        finding(backupKinds.jobFailed, node, {
          node,
          atSeconds: starttime,
          error: quote(exit),
          task: toShortTaskId(upid),
        }),
      ),
      ...failures.unknowns,
      // These guests' backups may belong to an earlier guest with the same VMID.
      ...backupList.unchecked.map(({ vmid }) => unknown('reused-vmid', vmid)),
    ]
  },
}

/**
 * Returns whether later backups have made up for a failed backup job. The task doesn't list its guests, so we require a
 * later backup of every guest on that node that any job includes (or of all its guests, if no job includes any).
 */
function isResolvedByLaterBackups(
  { task, vmidsSavedSince }: JobFailure,
  guests: readonly Guest[],
  jobs: readonly BackupJob[],
): boolean {
  const onNode = guests.filter(({ node }) => node === task.node)
  const scheduled = onNode.filter((guest) => jobs.some((job) => includesGuest(job, guest)))
  const candidates = scheduled.length > 0 ? scheduled : onNode
  return candidates.length > 0 && candidates.every(({ vmid }) => vmidsSavedSince.has(vmid))
}

interface BackupFacts {
  newest: Backup | undefined
  failure: GuestFailure | undefined
  maxAgeDays: number
}

/** Returns a finding if the last attempt failed, or the newest backup is missing, damaged or old, in that order. */
function judgeBackups(
  guest: Guest,
  { newest, failure, maxAgeDays }: BackupFacts,
  nowSeconds: number,
): Finding | undefined {
  const { vmid, name, node } = guest
  const values = { guest: guestTitle(guest), name, node }

  const hasLastAttemptFailed = failure !== undefined && failure.atSeconds >= (newest?.madeAt ?? 0)
  if (hasLastAttemptFailed) {
    return finding(backupKinds.failed, vmid, { ...values, atSeconds: failure.atSeconds, error: quote(failure.error) })
  }
  if (!newest) return finding(backupKinds.missing, vmid, values)
  if (newest.isDamaged) return finding(backupKinds.damaged, vmid, values)

  const days = Math.floor((nowSeconds - newest.madeAt) / daySeconds)
  return days >= maxAgeDays ? finding(backupKinds.old, vmid, { ...values, days }) : undefined
}

/**
 * Returns the reasons why the guest may have backups that weren't listed: a storage is unreadable, or the token is
 * missing a privilege, in which case Proxmox lists nothing and reports no error.
 */
function findUnseenBackups(
  { vmid }: Guest,
  storages: readonly StorageOnNode[],
  unread: readonly string[],
  permissions: TokenRights['permissions'],
): Unknown[] {
  return storages.flatMap((storage) => {
    if (unread.includes(storageLabel(storage))) return unknown('unread-storage', vmid, storageLabel(storage))

    const missing = findPrivilegeToSeeVolumes(permissions, storage, { content: 'backup', vmid })
    return missing === undefined ? [] : unknown('privilege', vmid, missing)
  })
}
