/**
 * For a recap: finds the backups that failed, and whether a later one made up for each.
 *
 * Proxmox runs a backup job as one `vzdump` task that names no guest, so the results come from task logs, of which only
 * a few are read. "No backup since" is claimed only if nothing unread could hide one; otherwise the later success is
 * `unknown`.
 */
import { hasSucceeded } from '../../core/evidence/task-exit.ts'
import { bestEffort } from '../../core/observed.ts'
import { requestEach } from '../../core/parallel.ts'
import type { Proxmox, Task } from '../../proxmox/port.ts'
import { type BackupResult, parseBackupLine } from '../watch/backup-results.ts'
import type { GuestHistory } from './guest-history.ts'
import type { FailedBackup } from './recap.ts'

/** What the logs that were read say about each guest, by UPID. */
export type BackupLogs = ReadonlyMap<string, readonly BackupResult[]>

const maxFailedLogs = 8
const maxLaterLogs = 8

export const isEndedBackup = ({ type, exit }: Task): boolean => type === 'vzdump' && exit !== undefined

export const endOfTaskMs = ({ starttime, endtime = starttime }: Task): number => endtime * 1000

/** The task of a backup job names no guest: only its log does. This reads the newest failed ones, and the jobs after them. */
export async function readBackupLogs(
  proxmox: Pick<Proxmox, 'taskLog'>,
  tasks: readonly Task[],
  sinceMs: number,
): Promise<BackupLogs> {
  const backups = tasks.filter((task) => isEndedBackup(task) && endOfTaskMs(task) >= sinceMs)
  const failed = backups.filter((task) => !hasSucceeded(task))
  const [firstFailed] = failed
  if (!firstFailed) return new Map()

  const laterJobs = backups.filter(
    (task) => task.id === '' && hasSucceeded(task) && task.starttime > firstFailed.starttime,
  )
  const tasksToRead = [...failed.slice(-maxFailedLogs), ...laterJobs.slice(-maxLaterLogs)]

  const logs = new Map<string, BackupResult[]>()
  await requestEach(tasksToRead, async ({ upid }) => {
    const log = await bestEffort(
      proxmox.taskLog(upid, { start: 0, limit: 0 }, { wait: 'urgent' }),
      'the task is still told as failed',
    )
    if (log) logs.set(upid, log.lines.flatMap(parseBackupLine))
  })
  return logs
}

interface BackupFacts {
  /** Oldest first. */
  tasks: readonly Task[]
  logs: BackupLogs
  history: Pick<GuestHistory, 'keyOf'>
  hasUnreadNodes: boolean
}

/** Lists the failures, oldest first. */
export function findFailedBackups({ tasks, logs, history, hasUnreadNodes }: BackupFacts): FailedBackup[] {
  const failures: FailedBackup[] = []
  const nextSuccessMsByGuest = new Map<string, number>()
  let mayMissSuccess = hasUnreadNodes

  // Going from the newest to the oldest, each failure finds the success that came next.
  for (const task of tasks.filter(isEndedBackup).reverse()) {
    const { upid, node, id, exit = '' } = task
    const atMs = endOfTaskMs(task)
    const results = listResults(task, logs)

    for (const result of results.toReversed()) {
      const vmid = Number(result.vmid)
      const guestKey = history.keyOf(vmid, atMs)
      if (result.outcome === 'done') {
        nextSuccessMsByGuest.set(guestKey, atMs)
        continue
      }

      const laterSuccess = nextSuccessMsByGuest.get(guestKey) ?? (mayMissSuccess ? 'unknown' : 'none')
      failures.push({ atMs, node, upid, vmid, error: result.error, laterSuccess })
    }

    const blamesGuest = results.some(({ outcome }) => outcome === 'failed')
    if (!hasSucceeded(task) && !blamesGuest) failures.push({ atMs, node, upid, error: exit, laterSuccess: 'unknown' })
    if (id === '' && !logs.has(upid)) mayMissSuccess = true
  }
  return failures.reverse()
}

function listResults(task: Task, logs: BackupLogs): readonly BackupResult[] {
  const { upid, id: vmid, exit: error = '' } = task
  const logged = logs.get(upid) ?? []
  if (logged.length > 0 || vmid === '') return logged
  return [hasSucceeded(task) ? { vmid, outcome: 'done' } : { vmid, outcome: 'failed', error }]
}
