import type { Guest, Proxmox } from '../proxmox/port.ts'

type BackupJob = Awaited<ReturnType<Proxmox['backupJobs']>>[number]

const daysWithoutJob = 7

/** The longest pause between two runs of a calendar event, in days. The first pattern that matches counts. */
const pauses: readonly [schedule: RegExp, days: number][] = [
  [/quarterly/i, 92],
  [/yearly|annually|\d-\d/i, 366],
  // A weekday within a range of days, such as the first Saturday, can be five weeks apart.
  [/monthly|\*-\d/i, 35],
  [/mon\.\.(?:fri|sat|sun)/i, 3],
  [/weekly|mon|tue|wed|thu|fri|sat|sun/i, 7],
]

function covers(job: BackupJob, { vmid, node, pool }: Guest): boolean {
  if (!job.enabled || (job.node ?? node) !== node) return false
  if (job.all) return !job.exclude.includes(String(vmid))
  return job.pool === undefined ? job.vmid.includes(String(vmid)) : job.pool === pool
}

/** The age from which the newest backup of a guest is too old: a day more than the longest pause of its most frequent job. */
export function maxBackupAgeDays(guest: Guest, jobs: readonly BackupJob[]): number {
  const pausesInDays = jobs
    .filter((job) => covers(job, guest))
    .map(({ schedule }) => pauses.find(([pattern]) => pattern.test(schedule))?.[1] ?? 1)
  return pausesInDays.length === 0 ? daysWithoutJob : Math.min(...pausesInDays) + 1
}
