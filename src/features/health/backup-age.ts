/**
 * Decides when a guest's newest backup is too old, based on the schedules of the Proxmox backup jobs that include it.
 * The limit is 2 days with a daily job, 8 days with a weekly job, and 7 days without a job.
 */
import { maxPauseDays } from '../../cluster/backups/schedule-days.ts'
import type { Guest, Proxmox } from '../../proxmox/port.ts'

export type BackupJob = Awaited<ReturnType<Proxmox['backupJobs']>>[number]

const maxAgeDaysWithoutJob = 7

/**
 * Returns whether an enabled job backs up the guest. A job selects all guests with some exceptions, a pool, or a list
 * of VMIDs, and can be limited to one node.
 */
export function includesGuest(job: BackupJob, { vmid, node, pool }: Guest): boolean {
  if (!job.enabled || (job.node ?? node) !== node) return false
  if (job.all) return !job.exclude.includes(String(vmid))
  return job.pool === undefined ? job.vmid.includes(String(vmid)) : job.pool === pool
}

/**
 * Returns the age limit for the guest's newest backup, which is one day more than the longest gap between the runs of
 * its jobs. A job that doesn't repeat is ignored.
 */
export function maxBackupAgeDays(guest: Guest, jobs: readonly BackupJob[], nowSeconds = Date.now() / 1000): number {
  const schedules = jobs.filter((job) => includesGuest(job, guest)).map(({ schedule }) => schedule)
  const pauseDays = maxPauseDays(schedules, new Date(nowSeconds * 1000).getUTCFullYear())
  return pauseDays === undefined ? maxAgeDaysWithoutJob : pauseDays + 1
}
