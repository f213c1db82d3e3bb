/**
 * Finds the backups that failed in the last eight days and have not succeeded since, for the health check of backups.
 *
 * It reads only tasks, because an auditor sees those but no backup files, and a storage may be slow or disabled. The
 * `vzdump` task of one guest has the VMID as its id. That of several guests, here called a job, names none, so its results
 * are parsed from its log. To limit the requests, a node is asked for the logs of its three newest failed tasks and of
 * its last job, and for those of eight later jobs while a failure is still open.
 */
import { hasSucceeded } from '../../core/evidence/task-exit.ts'
import { isSameGuestSince, readVmidEvents } from '../../core/guests/guest-history.ts'
import { requestEach } from '../../core/parallel.ts'
import { withoutStoppedTasks } from '../../core/work/own-work.ts'
import type { Proxmox, Task } from '../../proxmox/port.ts'
import { type BackupResult, parseBackupLine } from '../watch/backup-results.ts'
import { type CheckContext, daySeconds } from './check.ts'
import { type Unknown, unknownAfter } from './unknown.ts'

export interface GuestFailure {
  vmid: number
  atSeconds: number
  error: string
  /** A later task that was not read may have saved the guest. */
  mayHaveEnded: boolean
}

/** The last job of a node, which has failed without blaming a guest. */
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

/** What the tasks have shown so far. */
interface History {
  lastAttemptByVmid: Map<number, Attempt>
  /** The jobs whose logs were not read, newest first. A node whose tasks are unknown has no entry. */
  unreadJobsByNode: Map<string, Task[]>
  failedJobs: Task[]
}

const lookBackSeconds = 8 * daySeconds
const maxFailedLogsPerNode = 3
const maxLaterLogsPerNode = 8

const isJob = ({ id }: Task): boolean => id === ''

function isLater(task: Task, other: Task): boolean {
  if (task.starttime !== other.starttime) return task.starttime > other.starttime
  return (task.endtime ?? 0) > (other.endtime ?? 0)
}

/** A node that cannot be read is returned among the `unknowns`. */
export async function readBackupFailures(context: CheckContext): Promise<BackupFailures> {
  const { proxmox, resources, onlineNodes } = context
  const history: History = { lastAttemptByVmid: new Map(), unreadJobsByNode: new Map(), failedJobs: [] }

  // A guest may have migrated since its failure, so all nodes are read before any is searched for a later success.
  const unknowns: Unknown[] = []
  for (const read of [readNodeTasks, readLaterJobs]) {
    await requestEach(onlineNodes, (node) =>
      read(context, history, node).catch((error) => unknowns.push(unknownAfter(error, node))),
    )
  }

  const ofGuests = listOpenFailures(context, history).map(({ vmid, task, error, nodes }): GuestFailure => {
    const mayHaveEnded = nodes.some(
      (node) => history.unreadJobsByNode.get(node)?.some((job) => isLater(job, task)) ?? true,
    )
    return { vmid, atSeconds: task.starttime, error, mayHaveEnded }
  })

  // A VMID can be reused, and the failure of a deleted guest says nothing about its successor.
  const failedVmids = ofGuests.map(({ vmid }) => vmid)
  const eventsByVmid = await readVmidEvents(proxmox, resources, failedVmids)
  return {
    ofGuests: ofGuests.filter(({ vmid, atSeconds }) => isSameGuestSince(eventsByVmid.get(vmid)!, atSeconds)),
    ofJobs: history.failedJobs
      .toSorted((a, b) => a.node.localeCompare(b.node))
      .map((task) => ({ task, vmidsSavedSince: listSavedSince(history, task) })),
    unknowns: unknowns.toSorted((a, b) => a.subject.localeCompare(b.subject)),
  }
}

async function readNodeTasks(context: CheckContext, history: History, node: string): Promise<void> {
  const { proxmox, nowSeconds, installation, cluster } = context
  const tasks = await proxmox.tasks(node, { typefilter: 'vzdump', since: nowSeconds - lookBackSeconds, limit: 1000 })
  const attempts = await withoutStoppedTasks(tasks, { work: installation?.work, cluster })
  const ended = attempts.filter(({ exit }) => exit !== undefined)
  const lastJob = ended.find(isJob)
  const tasksToRead = ended
    .filter((task) => !hasSucceeded(task))
    .filter((task, index) => index < maxFailedLogsPerNode || task === lastJob)

  for (const task of ended) {
    const results = tasksToRead.includes(task) ? await readResults(proxmox, task) : []
    const blamesGuest = results.some(({ outcome }) => outcome === 'failed')
    recordAttempts(history, task, isJob(task) || blamesGuest ? results : [toResult(task)])
    if (task === lastJob && !hasSucceeded(task) && !blamesGuest) history.failedJobs.push(task)
  }

  const unreadJobs = ended.filter((task) => isJob(task) && !tasksToRead.includes(task))
  history.unreadJobsByNode.set(node, unreadJobs)
}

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
  const { lines } = await proxmox.taskLog(upid, { start: 0, limit: 0 })
  return lines.flatMap(parseBackupLine)
}

/** The result of a task for one guest, without its log. */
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
  /** Where a later backup is looked for: on the node of the failure, and on the guest's present one. */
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
