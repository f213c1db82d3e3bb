/**
 * The job steps that clone a VM, container or template.
 *
 * A job that resumes after a crash must not create a second clone, so it has to recognize its earlier work. That is
 * tricky because Proxmox lists a clone task under the VMID of the source: if two jobs clone template 9000 at the same
 * time, their tasks look the same. We therefore identify our task by the new VMID in its log, and a finished clone by
 * the job ID that we put in its description.
 *
 * The chosen VMID is stored as a step result, so a resumed job reuses it. If Redis has lost that too,
 * `findStartedClone` recovers it from the task logs. If another client takes the VMID first, we retry with a new one.
 */
import { z } from 'zod'
import { hasSucceeded } from '../../../core/evidence/task-exit.ts'
import { findGuest } from '../../../core/guests/find.ts'
import type { Permission } from '../../../core/permissions.ts'
import type { ChosenGuest } from '../../../core/work/chosen-guest.ts'
import type { Params } from '../../../proxmox/http/params.ts'
import { lockTimeout } from '../../../proxmox/lock-timeouts.ts'
import type { GuestRef, Proxmox, Task } from '../../../proxmox/port.ts'
import { computeExpiry, withExpiry } from '../expiry/expiry.ts'
import { nameKey } from '../guest.ts'
import { taskType, vmidPermissions, type WithSteps } from '../guest-job.ts'
import { isLostRace, retryTakenVmid } from './create-guest.ts'
import { isCreatedBy, jobMarker, listOwnTasks, verifyOwnGuest, withoutMarkers } from './own-guest.ts'

export const ClonePayload = z.object({
  /** VMID of the VM or template to clone. */
  source: z.int().min(100),
  /** Whether the source is a VM (`qemu`, the default) or a container (`lxc`). */
  kind: z.enum(['qemu', 'lxc']).optional(),
  name: z.string(),
  /** The node on which to create the clone. */
  node: z.string(),
  full: z.boolean(),
  /** Storage for the disks of a full clone. By default each disk stays on the storage of its original. */
  storage: z.string().optional(),
  format: z.literal('qcow2').optional(),
  vmid: z.int().min(100).optional(),
  pool: z.string().optional(),
  /** For a temporary guest, the number of seconds until it expires. */
  lifetime: z.int().optional(),
})
export type ClonePayload = z.output<typeof ClonePayload>

export const clonePermissions: Permission[] = [
  ...vmidPermissions,
  // Without this, Proxmox silently omits the disks of a failed clone when we list a storage's contents.
  { path: '/vms/{vmid}', privileges: ['VM.Config.Disk'] },
  { path: '/vms/{vmid}', privileges: ['VM.Clone', 'VM.Allocate'] },
  { path: '/sdn/zones/{zone}', privileges: ['SDN.Use'], since: 8 },
]

/** How many lines of a clone task's log to search for the new VMID, which appears near the top. */
const searchedLogLineCount = 50
const logPolling = { intervalMs: 500, timeoutMs: 5000 }
/**
 * How long to wait for a clone task to end. If the logs of several tasks name no VMID, only the finished clone's
 * description tells us whether this job made it.
 */
const endPolling = { intervalMs: 5000, timeoutMs: 10 * 60_000 }

type CloneContext = WithSteps<'find' | 'choose' | 'clone' | 'check', ClonePayload>

/**
 * Clones a guest or template, and returns a reference to the clone.
 * @throws UserError `vmid-taken`, or an error that explains why Proxmox couldn't create the clone
 */
export async function cloneGuest(context: CloneContext): Promise<GuestRef> {
  const { payload, proxmox, step, job } = context
  const { node, kind = 'qemu' } = payload

  const sourceLocation = await step.run('find', async () => {
    const { guests } = await proxmox.resources()
    return { node: findGuest(guests, String(payload.source), job.cluster).node }
  })
  const source = { node: sourceLocation.node, kind, vmid: payload.source }

  async function clone({ vmid }: ChosenGuest, attempt: number): Promise<GuestRef> {
    // After a crash, `step.startTask` looks for a task that matches this, and only calls `send` if there is none.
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
    await step.waitForTask('clone', await step.startTask('clone', cloneTask, attempt))
    await step.run('check', () => verifyOwnGuest(context, { node, kind, vmid }), attempt)
    return { node, kind, vmid }
  }

  // Wait until few enough other jobs are using the target storages. Then choose a VMID and call `clone` with it, again
  // with another VMID if that one gets taken.
  return context.inStorageTurn({ step: 'clone', load: 'copies' }, () =>
    retryTakenVmid(context, () => findStartedClone(context, source.node), clone),
  )
}

/**
 * Builds the clone's description from the source's notes and a marker with this job's ID. We copy the notes ourselves,
 * because Proxmox only does so if the request has no description.
 *
 * The source's own marker and expiry date are removed, or the clone would appear to belong to another job and would
 * expire with its source. The notes may contain passwords, so we don't store them as a step result.
 */
async function buildDescription(context: CloneContext, source: GuestRef): Promise<string> {
  const { description = '' } = await context.proxmox.guestConfig(source)
  const notes = withExpiry(withoutMarkers(description), undefined)
  // Proxmox renders notes as Markdown, so add a blank line to keep the marker out of a trailing list or table.
  return withExpiry(`${notes}\n\n${jobMarker(context.job.id)}`, computeExpiry(context))
}

/** Returns the parameters for the clone request. They are the same as the options of `qm clone`. */
export const cloneOptions = (order: ClonePayload, sourceNode: string): Params => ({
  [nameKey(order.kind ?? 'qemu')]: order.name,
  full: order.full,
  storage: order.storage,
  format: order.format,
  target: order.node === sourceNode ? undefined : order.node,
  pool: order.pool,
})

/**
 * Returns the VMID that a clone task creates, or `undefined` if its log doesn't show it. Newer Proxmox versions log the
 * VMID itself (`with ID 105`). In older ones, it only appears in the names of the new disks (`vm-105-disk-0`).
 */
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

/** Returns the running and finished tasks in which Quorum's API token cloned this job's source. */
function listCloneTasks({ payload, proxmox, job }: CloneContext, node: string): Promise<Task[]> {
  const filter: Parameters<typeof listOwnTasks>[2] = {
    typefilter: taskType({ kind: payload.kind ?? 'qemu' }, 'clone'),
    vmid: payload.source,
  }
  // Filter by time only if the job's timestamp came from this node, because the clocks of other nodes may differ.
  if (job.ordered.node === node) filter.since = Math.floor(job.ordered.at)
  return listOwnTasks(proxmox, node, filter)
}

/** Looks for a clone that this job started before Redis lost the job's stored steps. */
async function findStartedClone(context: CloneContext, sourceNode: string): Promise<ChosenGuest | undefined> {
  const { payload, proxmox, job, claim } = context
  const { node, kind = 'qemu' } = payload
  if (!job.mayHaveActed) return undefined
  for (const task of await listCloneTasks(context, sourceNode)) {
    const vmid = await waitForNewVmid(context, { upid: task.upid, running: task.endtime === undefined })
    const isWantedVmid = payload.vmid === undefined || payload.vmid === vmid
    if (vmid === undefined || !isWantedVmid) continue
    if (await isCreatedBy(proxmox, { node, kind, vmid }, job.id)) return { vmid, node }
    // A clone in progress has no description yet, so treat it as ours unless another job has reserved its VMID.
    if (task.endtime === undefined && (await claim(`vmid:${vmid}`))) return { vmid, node }
  }
  return undefined
}

/** Returns the VMID that a clone task creates. If the task is running, waits up to 5 s for the log to show it. */
async function waitForNewVmid({ payload, proxmox, pollUntil }: CloneContext, task: { upid: string; running: boolean }) {
  const readVmid = () => readNewVmidFromLog(proxmox, task.upid, payload.source)
  return task.running ? pollUntil(readVmid, logPolling) : readVmid()
}

/** Returns whether the given clone task creates the VMID that this job has chosen. */
async function createsChosenVmid(
  context: CloneContext,
  sourceNode: string,
  vmid: number,
  { upid, running }: { upid: string; running: boolean },
): Promise<boolean> {
  const { payload, proxmox, pollUntil, job } = context
  const loggedVmid = await waitForNewVmid(context, { upid, running })
  if (loggedVmid !== undefined) return loggedVmid === vmid

  // The log doesn't show a VMID. Find out whether the same is true of our other clone tasks for this source.
  const upidsWithoutVmid: string[] = []
  for (const task of await listCloneTasks(context, sourceNode)) {
    // Ignore earlier attempts that failed on a lock or a taken VMID before they could log a new disk.
    if (lockTimeout.test(task.exit ?? '')) continue
    if (task.upid !== upid && isLostRace(task.exit ?? '', vmid)) continue
    if ((await readNewVmidFromLog(proxmox, task.upid, payload.source)) === undefined) upidsWithoutVmid.push(task.upid)
  }
  // If this is the only such task, assume that it is ours. Waiting for the wrong task is better than cloning twice.
  if (upidsWithoutVmid.length === 1) return upidsWithoutVmid[0] === upid

  // Several tasks look the same. A clone gets its description at the end, so wait for that and look for our marker.
  const exit = await pollUntil(async () => (await proxmox.task(upid)).exit, endPolling)
  // A full clone can take hours. If the task is still running, follow it as if it were ours.
  if (exit === undefined) return true
  if (!hasSucceeded({ exit })) return false
  return isCreatedBy(proxmox, { node: payload.node, kind: payload.kind ?? 'qemu', vmid }, job.id)
}
