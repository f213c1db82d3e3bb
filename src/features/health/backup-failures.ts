/**
 * Finds the backups that have failed in the last eight days and haven't succeeded since. Part of the `backups` health
 * check.
 *
 * We only read tasks, because a token with the auditor role can see those but no backup files, and because a storage
 * may be slow or disabled. A `vzdump` task for one guest has the VMID as its ID. A task for several guests, which this
 * file calls a job, has an empty ID, so we parse the results for each guest from its log.
 *
 * To limit the number of requests, we read these logs from each node:
 * 1. Its 24 newest failed jobs, and the three newest failed tasks for one guest. Further failed jobs are `unknown`.
 * 2. Up to eight more jobs, newest first, as long as they could show that a failed guest has been backed up since.
 */
import { hasSucceeded } from '../../core/evidence/task-exit.ts'
import { isSameGuestSince, readVmidEvents } from '../../core/guests/guest-history.ts'
import { requestEach } from '../../core/parallel.ts'
import { withoutStoppedTasks } from '../../core/work/own-work.ts'
import type { Proxmox, Task } from '../../proxmox/port.ts'
import { type BackupResult, parseBackupLine } from '../watch/backup-results.ts'
import { type CheckContext, daySeconds } from './check.ts'
import { type Unknown, unknown, unknownAfter } from './unknown.ts'

export interface GuestFailure {
  vmid: number
  atSeconds: number
  error: string
  /** Set if a later task that we didn't read may have backed up the guest. */
  mayHaveEnded: boolean
}

/** A node's last job, which has failed without an error for any particular guest. */
export interface JobFailure {
  task: Task
  vmidsSavedSince: ReadonlySet<number>
}

interface BackupFailures {
  ofGuests: GuestFailure[]
  ofJobs: JobFailure[]
  unknowns: Unknown[]
}

type Attempt = BackupResult & { task: Task }

/** What we have learned from the tasks so far. */
interface History {
  lastAttemptByVmid: Map<number, Attempt>
  /** The jobs whose logs we haven't read, newest first. A node whose tasks couldn't be read has no entry. */
  unreadJobsByNode: Map<string, Task[]>
  failedJobs: Task[]
}

const lookBackSeconds = 8 * daySeconds
const maxFailedJobLogsPerNode = 24
/** The log of a task for one guest only gives a better error message than its exit status. */
const maxFailedGuestLogsPerNode = 3
const maxLaterLogsPerNode = 8

const isJob = ({ id }: Task): boolean => id === ''

function isLater(task: Task, other: Task): boolean {
  if (task.starttime !== other.starttime) return task.starttime > other.starttime
  return (task.endtime ?? 0) > (other.endtime ?? 0)
}

/** Returns the unresolved backup failures of guests and jobs. A node that can't be read is listed in `unknowns`. */
export async function readBackupFailures(context: CheckContext): Promise<BackupFailures> {
  const { proxmox, resources, onlineNodes } = context
  const history: History = { lastAttemptByVmid: new Map(), unreadJobsByNode: new Map(), failedJobs: [] }

  // Read every node's tasks before searching any node for a later success, since a guest may have migrated after
  // failing.
  const unknowns: Unknown[] = []
  for (const read of [readNodeTasks, readLaterJobs]) {
    await requestEach(onlineNodes, (node) =>
      read(context, history, node).catch((error) => unknowns.push(unknownAfter(error, node))),
    )
  }

  // Only a failed job's log says which guests it failed for.
  for (const [node, jobs] of history.unreadJobsByNode) {
    if (!jobs.every(hasSucceeded)) unknowns.push(unknown('unread-backup-logs', node))
  }

  const guestFailures = listOpenFailures(context, history).map(({ vmid, task, error, nodes }): GuestFailure => {
    // A later success could be in a log that we haven't read, or on a node whose tasks we couldn't list (`?? true`).
    const mayHaveEnded = nodes.some(
      (node) => history.unreadJobsByNode.get(node)?.some((job) => isLater(job, task)) ?? true,
    )
    return { vmid, atSeconds: task.starttime, error, mayHaveEnded }
  })

  // VMIDs can be reused, so drop the failures of a guest that has since been deleted and replaced.
  const failedVmids = guestFailures.map(({ vmid }) => vmid)
  const eventsByVmid = await readVmidEvents(proxmox, resources, failedVmids)
  return {
    ofGuests: guestFailures.filter(({ vmid, atSeconds }) => isSameGuestSince(eventsByVmid.get(vmid)!, atSeconds)),
    ofJobs: history.failedJobs
      .toSorted((a, b) => a.node.localeCompare(b.node))
      .map((task) => ({ task, vmidsSavedSince: listSavedSince(history, task) })),
    unknowns: unknowns.toSorted((a, b) => a.subject.localeCompare(b.subject)),
  }
}

/** Adds a node's backup tasks to `history`, and reads the logs of the latest failed ones. */
async function readNodeTasks(context: CheckContext, history: History, node: string): Promise<void> {
  const { proxmox, nowSeconds, installation, cluster } = context
  const tasks = await proxmox.tasks(node, { typefilter: 'vzdump', since: nowSeconds - lookBackSeconds })
  // Ignore the tasks that a user stopped through Quorum, which Proxmox lists as failed.
  const attempts = await withoutStoppedTasks(tasks, { work: installation?.work, cluster })
  const ended = attempts.filter(({ exit }) => exit !== undefined)
  // The tasks are listed newest first.
  const lastJob = ended.find(isJob)
  const failed = ended.filter((task) => !hasSucceeded(task))
  const tasksToRead = [
    ...failed.filter(isJob).slice(0, maxFailedJobLogsPerNode),
    ...failed.filter((task) => !isJob(task)).slice(0, maxFailedGuestLogsPerNode),
  ]

  for (const task of ended) {
    const results = tasksToRead.includes(task) ? await readResults(proxmox, task) : []
    const hasGuestFailure = results.some(({ outcome }) => outcome === 'failed')
    // For a single-guest task, fall back to its exit status if we have no error from its log.
    recordAttempts(history, task, isJob(task) || hasGuestFailure ? results : [toResult(task)])
    if (task === lastJob && !hasSucceeded(task) && !hasGuestFailure) history.failedJobs.push(task)
  }

  const unreadJobs = ended.filter((task) => isJob(task) && !tasksToRead.includes(task))
  history.unreadJobsByNode.set(node, unreadJobs)
}

/** Reads the logs of the node's other jobs for as long as they may show a success after an unresolved failure. */
async function readLaterJobs(context: CheckContext, history: History, node: string): Promise<void> {
  const unreadJobs = history.unreadJobsByNode.get(node) ?? []

  for (const job of unreadJobs.slice(0, maxLaterLogsPerNode)) {
    const failures = listOpenFailures(context, history)
    const mayEndFailure = failures.some(({ task, nodes }) => nodes.includes(node) && isLater(job, task))
    if (!mayEndFailure) return

    recordAttempts(history, job, await readResults(context.proxmox, job))
    unreadJobs.shift()
  }
}

async function readResults(proxmox: Proxmox, { upid }: Task): Promise<BackupResult[]> {
  // A `limit` of 0 returns the whole log.
  const { lines } = await proxmox.taskLog(upid, { start: 0, limit: 0 })
  return lines.flatMap(parseBackupLine)
}

/** Returns the result of a single-guest task from its exit status, without reading its log. */
function toResult(task: Task): BackupResult {
  if (hasSucceeded(task)) return { vmid: task.id, outcome: 'done' }
  return { vmid: task.id, outcome: 'failed', error: task.exit ?? '' }
}

function recordAttempts({ lastAttemptByVmid }: History, task: Task, results: readonly BackupResult[]): void {
  for (const result of results) {
    const vmid = Number(result.vmid)
    const last = lastAttemptByVmid.get(vmid)
    if (!last || isLater(task, last.task)) lastAttemptByVmid.set(vmid, { ...result, task })
  }
}

interface OpenFailure {
  vmid: number
  task: Task
  error: string
  /** The nodes on which a later backup may have run: the node of the failure, and the guest's current node. */
  nodes: string[]
}

function listOpenFailures({ resources }: CheckContext, { lastAttemptByVmid }: History): OpenFailure[] {
  return resources.guests.flatMap(({ vmid, node }) => {
    const attempt = lastAttemptByVmid.get(vmid)
    if (attempt?.outcome !== 'failed') return []
    return [{ vmid, task: attempt.task, error: attempt.error, nodes: [attempt.task.node, node] }]
  })
}

function listSavedSince({ lastAttemptByVmid }: History, job: Task): Set<number> {
  const saved = [...lastAttemptByVmid.values()].filter(({ outcome, task }) => outcome === 'done' && isLater(task, job))
  return new Set(saved.map(({ vmid }) => Number(vmid)))
}
