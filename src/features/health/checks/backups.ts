/**
 * Health check: finds guests whose newest backup is missing, old or damaged, and backups that have failed. A guest
 * with none of these is checked for its backup jobs (backup-coverage.ts), so that each has one finding at most.
 *
 * An empty list does not prove that there is no backup. Proxmox lists none, without an error, to a token that lacks the
 * privileges, and a storage may be disabled or unreadable. In those cases the guest's result is unknown instead of a
 * finding.
 */

import type { TokenRights } from '../../../cluster/access/rights.ts'
import type { Backup } from '../../../cluster/backups/backups.ts'
import { readAllBackups } from '../../../cluster/backups/ownership.ts'
import { isTestCopy } from '../../../cluster/backups/test-copy.ts'
import { guestTitle } from '../../../cluster/guests/guest.ts'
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
    const { proxmox, services, cluster, resources, onlineNodes, nowSeconds } = context
    const [list, failures, jobs, permissions, readPermissions] = await Promise.all([
      readAllBackups(context, resources),
      readBackupFailures(context),
      proxmox.backupJobs(),
      services.volumes(cluster).permissions(),
      proxmox.permissions(),
    ])

    const backupsByVmid = new Map(resources.guests.map(({ vmid }): [number, Backup[]] => [vmid, []]))
    for (const backup of list.backups) backupsByVmid.get(backup.vmid)?.push(backup)
    const failureByVmid = new Map(failures.ofGuests.map((failure) => [failure.vmid, failure]))
    const seesAllStorages = hasPrivilege(readPermissions, '/storage/{storage}', 'Datastore.Audit')
    const backupStorages = resources.storages.filter(({ content }) => content.includes('backup'))
    // Whether a storage hides backups from the token is decided for each guest.
    const unanswered = list.unread.filter((label) => !list.hidden.includes(label))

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

      const blindSpots = findUnseenBackups(guest, storages, unanswered, permissions)
      for (const { storage, nodes = [node] } of list.disabled) {
        if (nodes.includes(node)) blindSpots.push(unknown('disabled-storage', vmid, storage))
      }
      if (!seesAllStorages) blindSpots.push(unknown('privilege', vmid, 'Datastore.Audit (/storage)'))

      // While some backups are out of sight, only a failure that no later task can have ended is certain.
      const isCertain = backupFinding.kind === backupKinds.failed.id && !facts.failure?.mayHaveEnded
      if (blindSpots.length > 0 && !isCertain) return [...blindSpots, ...checkCoverage()]

      const canBackUpNow = !lock && storages.length > 0 && onlineNodes.includes(node)
      return canBackUpNow ? [{ ...backupFinding, fix: `backup run ${vmid}` }] : [backupFinding]
    }

    // The copy of a restore test has no tag until it is restored.
    const guests = resources.guests.filter((guest) => !guest.template && !isTestCopy(guest) && guest.lock !== 'create')
    const failedJobs = failures.ofJobs.filter((failure) => !isMadeUpFor(failure, guests, jobs))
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
      ...list.unchecked.map(({ vmid }) => unknown('reused-vmid', vmid)),
    ]
  },
}

/** The task does not say which guests the job had, so all that a job includes on its node must have been saved since. */
function isMadeUpFor(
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

/** Why the guest may have backups that were not listed. To a token without these privileges Proxmox lists none, and no error. */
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
