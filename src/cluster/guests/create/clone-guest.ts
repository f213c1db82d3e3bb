/**
 * The job steps that clone a VM, container or template.
 *
 * A crash must not lead to a second clone, but Proxmox files a clone task under the VMID of the source. So if two jobs
 * clone template 9000 at once, their tasks look alike. The job recognizes its own task by the new VMID in the task's
 * log, and a finished clone by the job id that it has put into the description.
 *
 * The chosen VMID is a stored step, so a resumed job keeps it. If Redis has lost even that, `findStartedClone` recovers
 * it from the tasks. If another client takes the VMID first, the steps run again with a new one.
 */
import { z } from 'zod'
import { findGuest } from '../../../core/guests/find.ts'
import { type Permission, readPermissions } from '../../../core/permissions.ts'
import type { Params } from '../../../proxmox/http/params.ts'
import { lockTimeout } from '../../../proxmox/lock-timeouts.ts'
import type { GuestRef, Proxmox, Task } from '../../../proxmox/port.ts'
import { computeExpiry, withExpiry } from '../expiry/expiry.ts'
import { nameKey } from '../guest.ts'
import { taskType, type WithSteps } from '../guest-job.ts'
import { type ChosenGuest, isLostRace, retryTakenVmid } from './create-guest.ts'
import { isCreatedBy, jobMarker, listOwnTasks, verifyOwnGuest, withoutMarkers } from './own-guest.ts'

export const ClonePayload = z.object({
  /** VMID of the VM or template to clone. */
  source: z.int().min(100),
  /** Default: qemu. */
  kind: z.enum(['qemu', 'lxc']).optional(),
  name: z.string(),
  /** The node of the clone. */
  node: z.string(),
  full: z.boolean(),
  /** Storage for the disks of a full clone. By default each disk stays on the storage of its original. */
  storage: z.string().optional(),
  format: z.literal('qcow2').optional(),
  vmid: z.int().min(100).optional(),
  pool: z.string().optional(),
  /** Seconds, for a temporary guest. */
  lifetime: z.int().optional(),
})
export type ClonePayload = z.output<typeof ClonePayload>

export const clonePermissions: Permission[] = [
  // Without these, Proxmox silently leaves the disks of a failed clone out of a storage's contents.
  readPermissions.storages,
  { path: '/vms/{vmid}', privileges: ['VM.Config.Disk'] },
  { path: '/vms/{vmid}', privileges: ['VM.Clone', 'VM.Allocate'] },
  { path: '/storage/{storage}', privileges: ['Datastore.AllocateSpace'] },
  { path: '/sdn/zones/{zone}', privileges: ['SDN.Use'], since: 8 },
]

/** The new VMID is at the beginning of a clone task's log. */
const searchedLogLineCount = 50
const logPolling = { intervalMs: 500, timeoutMs: 5000 }

type CloneContext = WithSteps<'find' | 'choose' | 'clone' | 'check', ClonePayload>

/**
 * Clones a guest or template, and returns the clone.
 * @throws UserError `vmid-taken`, or why Proxmox could not clone it
 */
export async function cloneGuest(context: CloneContext): Promise<GuestRef> {
  const { payload, proxmox, runStep, startTaskOnce, waitForTask, job } = context
  const { node, kind = 'qemu' } = payload

  const sourceLocation = await runStep('find', async () => {
    const { guests } = await proxmox.resources()
    return { node: findGuest(guests, String(payload.source), job.cluster).node }
  })
  const source = { node: sourceLocation.node, kind, vmid: payload.source }

  async function clone({ vmid }: ChosenGuest, attempt: number): Promise<GuestRef> {
    const cloneTask = {
      node: source.node,
      types: [taskType(source, 'clone')],
      id: String(payload.source),
      isOurs: (task: { upid: string; running: boolean }) => createsChosenVmid(context, source.node, vmid, task),
      async send() {
        const description = await buildDescription(context, source)
        return proxmox.cloneGuest(source, { newid: vmid, description, ...cloneOptions(payload, source.node) })
      },
    }
    await waitForTask('clone', await startTaskOnce('clone', cloneTask, attempt))
    await runStep('check', () => verifyOwnGuest(context, { node, kind, vmid }), attempt)
    return { node, kind, vmid }
  }

  return context.inStorageTurn({ step: 'clone', load: 'copies' }, () =>
    retryTakenVmid(context, () => findStartedClone(context, source.node), clone),
  )
}

/**
 * Builds the clone's description from the source's notes and this job's marker. Proxmox would copy the notes only if
 * the call had no description. The source's own marker and expiry date are dropped, or the clone would count as another
 * job's guest and expire with its source. Notes may hold passwords, so they are not stored in a step.
 */
async function buildDescription(context: CloneContext, source: GuestRef): Promise<string> {
  const { description = '' } = await context.proxmox.guestConfig(source)
  const notes = withExpiry(withoutMarkers(description), undefined)
  // Proxmox renders notes as Markdown. The empty line keeps the marker out of a final list or table.
  return withExpiry(`${notes}\n\n${jobMarker(context.job.id)}`, computeExpiry(context))
}

/** The options of the call, the same as in `qm clone`. */
export const cloneOptions = (order: ClonePayload, sourceNode: string): Params => ({
  [nameKey(order.kind ?? 'qemu')]: order.name,
  full: order.full,
  storage: order.storage,
  format: order.format,
  target: order.node === sourceNode ? undefined : order.node,
  pool: order.pool,
})

/** The new VMID according to the log of a clone task: newer versions name it, in older ones only the new disks do. */
export async function readNewVmidFromLog(proxmox: Proxmox, upid: string, source: number): Promise<number | undefined> {
  const { lines } = await proxmox.taskLog(upid, { start: 0, limit: searchedLogLineCount })
  for (const line of lines) {
    const loggedVmid = /\bwith ID (\d+)/.exec(line)?.[1]
    if (loggedVmid !== undefined) return Number(loggedVmid)
    const volumes = [...line.matchAll(/\b(?:vm|subvol)-(\d+)-/g)].map((match) => Number(match[1]))
    const otherVmid = volumes.find((vmid) => vmid !== source)
    if (otherVmid !== undefined) return otherVmid
  }
  return undefined
}

function listCloneTasks({ payload, proxmox, job }: CloneContext, node: string): Promise<Task[]> {
  const filter: Parameters<typeof listOwnTasks>[2] = {
    typefilter: taskType({ kind: payload.kind ?? 'qemu' }, 'clone'),
    vmid: payload.source,
  }
  // The job was dated by the clock of one node, which says nothing about the clocks of others.
  if (job.ordered.node === node) filter.since = Math.floor(job.ordered.at)
  return listOwnTasks(proxmox, node, filter)
}

/** A clone that this job started before Redis lost its state. */
async function findStartedClone(context: CloneContext, sourceNode: string): Promise<ChosenGuest | undefined> {
  const { payload, proxmox, job, claim } = context
  const { node, kind = 'qemu' } = payload
  if (!job.mayHaveActed) return undefined
  for (const task of await listCloneTasks(context, sourceNode)) {
    const vmid = await waitForNewVmid(context, { upid: task.upid, running: task.endtime === undefined })
    if (vmid === undefined) continue
    if (await isCreatedBy(proxmox, { node, kind, vmid }, job.id)) return { vmid, node }
    // A running clone has no description yet. If another job has claimed the VMID, the clone is that job's.
    if (task.endtime === undefined && (await claim(`vmid:${vmid}`))) return { vmid, node }
  }
  return undefined
}

/** The new VMID of a clone task. Waits up to 5 s if the task is running and has logged nothing yet. */
async function waitForNewVmid({ payload, proxmox, pollUntil }: CloneContext, task: { upid: string; running: boolean }) {
  const readVmid = () => readNewVmidFromLog(proxmox, task.upid, payload.source)
  return task.running ? pollUntil(readVmid, logPolling) : readVmid()
}

/** Whether a clone task of this source creates the VMID that this job has chosen. */
async function createsChosenVmid(
  context: CloneContext,
  sourceNode: string,
  vmid: number,
  { upid, running }: { upid: string; running: boolean },
): Promise<boolean> {
  const { payload, proxmox } = context
  const loggedVmid = await waitForNewVmid(context, { upid, running })
  if (loggedVmid !== undefined) return loggedVmid === vmid

  const upidsWithoutVmid: string[] = []
  for (const task of await listCloneTasks(context, sourceNode)) {
    // Earlier attempts have failed before they could log a new disk.
    if (lockTimeout.test(task.exit ?? '')) continue
    if (task.upid !== upid && isLostRace(task.exit ?? '', vmid)) continue
    if ((await readNewVmidFromLog(proxmox, task.upid, payload.source)) === undefined) upidsWithoutVmid.push(task.upid)
  }
  // If only this task has an unclear log, it must be ours. Following a wrong task is better than cloning twice.
  return upidsWithoutVmid.length === 1 && upidsWithoutVmid[0] === upid
}
