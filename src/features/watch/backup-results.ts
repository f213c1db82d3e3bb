/**
 * Works out which guests a backup has succeeded or failed for.
 *
 * Proxmox runs a backup job as a single `vzdump` task for many guests. That task has no guest ID and fails with just
 * `job errors`, so we parse the results from its log, from lines like `ERROR: Backup of VM 100 failed - …`.
 */
import { hasSucceeded } from '../../core/evidence/task-exit.ts'
import { bestEffort } from '../../core/observed.ts'
import type { CallOptions } from '../../proxmox/http/call-options.ts'
import type { Proxmox, Task } from '../../proxmox/port.ts'
import type { WatchState } from './state.ts'

export type BackupResult = { vmid: string; outcome: 'done' } | { vmid: string; outcome: 'failed'; error: string }

/** vzdump writes "VM" for containers too. */
const failedLine = /ERROR: Backup of VM (\d+) failed - (.*)/
const finishedLine = /INFO: Finished Backup of VM (\d+)/

/** Returns the results of newly finished backups by task ID (UPID). A log that can't be fetched yields no results. */
export async function readBackupResults(
  proxmox: Pick<Proxmox, 'taskLog'>,
  tasks: readonly Task[],
  state: WatchState,
  options: CallOptions,
): Promise<Record<string, BackupResult[]>> {
  const readLog = async ({ upid }: Task): Promise<[string, BackupResult[]]> => {
    const logRequest = proxmox.taskLog(upid, { start: 0, limit: 0 }, options)
    const log = await bestEffort(logRequest, 'without its log, a backup is judged by the result of its task')
    return [upid, log?.lines.flatMap(parseBackupLine) ?? []]
  }

  const backups = tasks.filter((task) => needsLog(task, state))
  return Object.fromEntries(await Promise.all(backups.map(readLog)))
}

function needsLog(task: Task, { startedAt, tasks }: WatchState): boolean {
  const { type, id, upid, endtime = 0 } = task
  if (type !== 'vzdump' || endtime === 0) return false

  const isOld = endtime < startedAt || upid in tasks.handled
  if (isOld) return false
  if (!hasSucceeded(task)) return true

  // A successful job's log only matters if it may clear an earlier backup failure.
  const isBackupJob = id === ''
  // `tasks.failing` has the failures that no success has cleared yet, keyed like `vm:100 vzdump`.
  return isBackupJob && Object.entries(tasks.failing).some(([name, { at }]) => name.endsWith(' vzdump') && at < endtime)
}

export function parseBackupLine(line: string): BackupResult[] {
  const failed = failedLine.exec(line)
  if (failed) return [{ vmid: failed[1]!, outcome: 'failed', error: failed[2]! }]
  const finished = finishedLine.exec(line)
  return finished ? [{ vmid: finished[1]!, outcome: 'done' }] : []
}
