/**
 * Reads the backups that failed in the last eight days, for the health check of backups.
 *
 * Proxmox runs a backup job as one `vzdump` task that names no guest, so the failed guests are parsed from its log. To
 * limit the requests, each node's three newest failed tasks and its last job are the only logs that are read.
 */
import { hasSucceeded } from '../../core/evidence/task-exit.ts'
import { isSameGuestSince, readVmidEvents } from '../../core/guests/guest-history.ts'
import { requestEach } from '../../core/parallel.ts'
import type { Task } from '../../proxmox/port.ts'
import { parseBackupLine } from '../watch/backup-results.ts'
import { type CheckContext, daySeconds } from './check.ts'
import { type Unknown, unknownAfter } from './unknown.ts'

export interface GuestFailure {
  vmid: number
  atSeconds: number
  error: string
}

interface BackupFailures {
  /** Oldest first. */
  ofGuests: GuestFailure[]
  /** The last job of a node, if it failed and its log blames no guest. */
  ofJobs: Task[]
  unknowns: Unknown[]
}

const lookBackSeconds = 8 * daySeconds
const maxLogsPerNode = 3

/** A node that cannot be read is returned among the `unknowns`. */
export async function readBackupFailures(context: CheckContext): Promise<BackupFailures> {
  const nodeResults = await requestEach(context.onlineNodes, (node) =>
    readNodeFailures(context, node).catch(
      (error): BackupFailures => ({ ofGuests: [], ofJobs: [], unknowns: [unknownAfter(error, node)] }),
    ),
  )

  // A VMID can be reused, and the failure of a deleted guest says nothing about its successor.
  const guestFailures = nodeResults.flatMap(({ ofGuests }) => ofGuests).sort((a, b) => a.atSeconds - b.atSeconds)
  const eventsByVmid = await readVmidEvents(
    context.proxmox,
    context.resources,
    guestFailures.map(({ vmid }) => vmid),
  )
  return {
    ofGuests: guestFailures.filter(({ vmid, atSeconds }) => isSameGuestSince(eventsByVmid.get(vmid)!, atSeconds)),
    ofJobs: nodeResults.flatMap(({ ofJobs }) => ofJobs),
    unknowns: nodeResults.flatMap(({ unknowns }) => unknowns),
  }
}

async function readNodeFailures({ proxmox, nowSeconds }: CheckContext, node: string): Promise<BackupFailures> {
  const tasks = await proxmox.tasks(node, { typefilter: 'vzdump', since: nowSeconds - lookBackSeconds, limit: 1000 })
  const ended = tasks.filter(({ exit }) => exit !== undefined)
  const lastJob = ended.find(({ id }) => id === '')

  const failures: BackupFailures = { ofGuests: [], ofJobs: [], unknowns: [] }
  for (const [index, task] of ended.filter((task) => !hasSucceeded(task)).entries()) {
    const { upid, id, exit = '', starttime: atSeconds } = task
    const mayReadLog = index < maxLogsPerNode || task === lastJob
    const lines = mayReadLog ? (await proxmox.taskLog(upid, { start: 0, limit: 0 })).lines : []
    const loggedFailures = lines.flatMap(parseBackupLine).filter((result) => result.outcome === 'failed')
    for (const { vmid, error } of loggedFailures) failures.ofGuests.push({ vmid: Number(vmid), atSeconds, error })
    if (loggedFailures.length > 0) continue

    // The log was not read or blames no guest, but the task of a single backup has the VMID as its id.
    if (id !== '') failures.ofGuests.push({ vmid: Number(id), atSeconds, error: exit })
    if (task === lastJob) failures.ofJobs.push(task)
  }
  return failures
}
