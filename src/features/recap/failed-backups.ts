/**
 * Finds the failed backups for a recap (a summary of recent events), and whether each guest has been backed up
 * successfully since.
 *
 * Proxmox runs a backup job as a single `vzdump` task with an empty `id`, so the per-guest results have to come from
 * the task logs, and we only fetch a few of those. We therefore only claim "no backup since" if no unread log or node
 * could contain a success. Otherwise `laterSuccess` is `unknown`.
 */
import { hasSucceeded } from '../../core/evidence/task-exit.ts'
import { bestEffort } from '../../core/observed.ts'
import { requestEach } from '../../core/parallel.ts'
import type { Proxmox, Task } from '../../proxmox/port.ts'
import { type BackupResult, parseBackupLine } from '../watch/backup-results.ts'
import type { GuestHistory } from './guest-history.ts'
import type { FailedBackup } from './recap.ts'

/** The per-guest results from the task logs that we fetched, keyed by task ID (UPID). */
export type BackupLogs = ReadonlyMap<string, readonly BackupResult[]>

/** How many logs we fetch at most for failed backups, and for the successful backup jobs that followed. */
const maxFailedLogs = 8
const maxLaterLogs = 8

export const isEndedBackup = ({ type, exit }: Task): boolean => type === 'vzdump' && exit !== undefined

export const endOfTaskMs = ({ starttime, endtime = starttime }: Task): number => endtime * 1000

/**
 * Fetches and parses the logs of the newest failed backups since `sinceMs`, and of the newest successful backup jobs
 * after the first failure. Logs that can't be fetched are left out. `tasks` must be sorted oldest first.
 */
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
      // A `limit` of 0 fetches the whole log.
      proxmox.taskLog(upid, { start: 0, limit: 0 }, { wait: 'urgent' }),
      'the task is still told as failed',
    )
    if (log) logs.set(upid, log.lines.flatMap(parseBackupLine))
  })
  return logs
}

interface BackupFacts {
  /** Sorted oldest first. */
  tasks: readonly Task[]
  logs: BackupLogs
  history: Pick<GuestHistory, 'keyOf'>
  /** Whether some nodes' task lists couldn't be fetched. */
  hasUnreadNodes: boolean
}

/** Lists the failed backups, oldest first. */
export function findFailedBackups({ tasks, logs, history, hasUnreadNodes }: BackupFacts): FailedBackup[] {
  const failures: FailedBackup[] = []
  const nextSuccessMsByGuest = new Map<string, number>()
  let mayMissSuccess = hasUnreadNodes

  // Iterate from newest to oldest, so that we already know the next success when we reach a failure.
  for (const task of tasks.filter(isEndedBackup).reverse()) {
    const { upid, node, id, exit = '' } = task
    const atMs = endOfTaskMs(task)
    const results = listResults(task, logs)

    for (const result of results.toReversed()) {
      const vmid = Number(result.vmid)
      // VMIDs get reused, so use a key that distinguishes the guests that have had this one.
      const guestKey = history.keyOf(vmid, atMs)
      if (result.outcome === 'done') {
        nextSuccessMsByGuest.set(guestKey, atMs)
        continue
      }

      const laterSuccess = nextSuccessMsByGuest.get(guestKey) ?? (mayMissSuccess ? 'unknown' : 'none')
      failures.push({ atMs, node, upid, vmid, error: result.error, laterSuccess })
    }

    // If the task failed but no guest's backup is known to have failed, report the task itself.
    const hasGuestFailure = results.some(({ outcome }) => outcome === 'failed')
    if (!hasSucceeded(task) && !hasGuestFailure)
      failures.push({ atMs, node, upid, error: exit, laterSuccess: 'unknown' })
    // A backup job whose log we haven't read may have backed up any guest.
    if (id === '' && !logs.has(upid)) mayMissSuccess = true
  }
  return failures.reverse()
}

/** Returns a task's per-guest results from its log or, for a single-guest task, from its exit status. */
function listResults(task: Task, logs: BackupLogs): readonly BackupResult[] {
  const { upid, id: vmid, exit: error = '' } = task
  const logged = logs.get(upid) ?? []
  if (logged.length > 0 || vmid === '') return logged
  return [hasSucceeded(task) ? { vmid, outcome: 'done' } : { vmid, outcome: 'failed', error }]
}
