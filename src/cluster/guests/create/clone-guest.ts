/**
 * The job steps that clone a VM, container or template.
 *
 * 1. `find` looks up the node of the source.
 * 2. `choose` picks a VMID, and `clone` runs Proxmox's clone task.
 * 3. `check` confirms that the guest with that VMID is our clone. If another client took the VMID first, the job goes
 *    back to `choose`.
 *
 * A job that resumes after a crash must not create a second clone. It reuses its stored VMID, and clone-tasks.ts finds
 * the task that it has already started.
 */
import { z } from 'zod'
import { findGuest } from '../../../core/guests/find.ts'
import type { Permission } from '../../../core/permissions.ts'
import type { TaskRequest } from '../../../core/step-runner.ts'
import type { Params } from '../../../proxmox/http/params.ts'
import type { GuestRef } from '../../../proxmox/port.ts'
import { computeExpiry, withExpiry } from '../expiry/expiry.ts'
import { nameKey } from '../guest.ts'
import { taskType, vmidPermissions, type WithSteps } from '../guest-job.ts'
import { CloneTasks } from './clone-tasks.ts'
import { createWithFreeVmid, type GuestMaker } from './create-guest.ts'
import { jobMarker, requireOwnGuest, withoutMarkers } from './own-guest.ts'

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

type CloneContext = WithSteps<'find' | 'choose' | 'clone' | 'check', ClonePayload>

/**
 * Clones a guest or template, and returns a reference to the clone.
 * @throws UserError `vmid-taken`, or an error that explains why Proxmox couldn't create the clone
 */
export async function cloneGuest(context: CloneContext): Promise<GuestRef> {
  const source = await findSource(context)

  const maker: GuestMaker = {
    findStarted: () => new CloneTasks(context, source).findStartedClone(),
    create: (chosen, attempt) => runCloneTask(context, source, chosen.vmid, attempt),
  }
  // Only a few jobs may copy data to a storage at the same time.
  return context.step.limitStorageLoad('clone', 'copies', () => createWithFreeVmid(context, maker))
}

/** Looks up the source's current node, in case it has migrated since the job was planned. */
async function findSource({ payload, proxmox, job, step }: CloneContext): Promise<GuestRef> {
  const { node } = await step.run('find', async () => {
    const { guests } = await proxmox.resources()
    return { node: findGuest(guests, String(payload.source), job.cluster).node }
  })
  return { node, kind: payload.kind ?? 'qemu', vmid: payload.source }
}

/** Has Proxmox clone the source to `vmid`, and checks that the guest with that VMID is then this job's. */
async function runCloneTask(context: CloneContext, source: GuestRef, vmid: number, attempt: number): Promise<GuestRef> {
  const { payload, proxmox, step } = context
  const clone = { node: payload.node, kind: source.kind, vmid }

  // After a crash, `step.task` looks for a task that matches this, and only calls `send` if there is none.
  const cloneTask: TaskRequest = {
    node: source.node,
    types: [taskType(source, 'clone')],
    id: String(source.vmid),
    isOurs: (task) => new CloneTasks(context, source).createsVmid(task, vmid),
    async send() {
      const description = await buildDescription(context, source)
      return proxmox.cloneGuest(source, { newid: vmid, description, ...cloneOptions(payload, source.node) })
    },
  }
  await step.task('clone', cloneTask, attempt)
  await step.run('check', () => requireOwnGuest(context, clone), attempt)
  return clone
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
export const cloneOptions = (payload: ClonePayload, sourceNode: string): Params => ({
  [nameKey(payload.kind ?? 'qemu')]: payload.name,
  full: payload.full,
  storage: payload.storage,
  format: payload.format,
  target: payload.node === sourceNode ? undefined : payload.node,
  pool: payload.pool,
})
