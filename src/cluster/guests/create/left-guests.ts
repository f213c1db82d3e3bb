/**
 * Describes what a failed or cancelled job left behind of the guest that it was creating, so that the user can clean
 * up. For example, an interrupted clone can leave a locked, half-built VM 105, or just its disks.
 *
 * We only suggest deleting a guest if we can prove that this job created it. Another client may have taken the VMID in
 * the meantime, and its unfinished guest would look just like ours: a lock and nothing else. The usual proof is the
 * job's ID in the guest's description. Proxmox writes that late, so we also accept one of the job's tasks that took the
 * VMID and never released it.
 */
import { hasSucceeded } from '../../../core/evidence/task-exit.ts'
import { interpolate } from '../../../core/language.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { StoredSteps } from '../../../core/steps.ts'
import { findChosenGuest } from '../../../core/work/chosen-guest.ts'
import type { Leftover, RunContext } from '../../../core/worker.ts'
import { firstJobOf } from '../../../engine/jobs/job-store.ts'
import type { GuestRef, Proxmox } from '../../../proxmox/port.ts'
import { parseUpid } from '../../../proxmox/replies/upid.ts'
import { describeLeftDisks } from '../disks/left-disks.ts'
import { guestTitle } from '../guest.ts'
import { readNewVmidFromLog } from './clone-tasks.ts'
import { isLostRace } from './create-guest.ts'
import { describeMissingStart } from './first-start.ts'
import { hasMarker, isEmpty, readConfig } from './own-guest.ts'

interface FailedJobPayload {
  name: string
  /** Whether the guest is a VM (`qemu`, the default) or a container (`lxc`). */
  kind?: GuestRef['kind'] | undefined
  storage?: string | undefined
  /** For a restored container, the volumes that go to a storage other than `storage`. */
  mounts?: object | undefined
}

type FailedJob = Pick<RunContext<FailedJobPayload, never>, 'payload' | 'proxmox' | 'job' | 'strings'> & {
  /** The stored results of the job's steps. */
  results: StoredSteps
  /** The IDs of the Proxmox tasks that the job started. */
  upids: readonly string[]
}

/**
 * The job steps that only modify the new guest. If the guest is gone, nothing remains of them except maybe its disks.
 */
const newGuestSteps = ['create', 'clone', 'configure', 'resize', 'isolate', 'start', 'stop', 'delete']

/** The `leftovers` hook for a job that creates a guest and may then start it. */
export async function describeCreationLeftovers(context: FailedJob): Promise<Leftover[]> {
  return [...(await describeLeftGuests(context)), ...describeMissingStart(context.results, context.strings)]
}

/**
 * The `leftovers` hook for a job that creates a guest. Returns notes for the user about the guest and any orphaned
 * disks, and an `{ undone }` entry for each step that is known to have left nothing behind.
 */
export async function describeLeftGuests(context: FailedJob): Promise<Leftover[]> {
  const { payload, proxmox, job, results, strings } = context
  const chosen = findChosenGuest(results)
  if (!chosen) return []

  // The cluster's guest list lags behind, so only use it to find out which node to ask.
  const { vmid } = chosen
  const listed = (await proxmox.resources()).guests.find((guest) => guest.vmid === vmid)
  const { node, kind } = listed ?? { node: chosen.node, kind: payload.kind ?? 'qemu' }
  const config = await readConfig(proxmox, { node, kind, vmid })
  const isComplete = config !== undefined && config.lock === undefined && !isEmpty(config)
  const upids = context.upids.filter((upid) => mayCreate(upid, vmid))

  // A guest with this VMID exists, but its description doesn't have the ID of this job or of one of its other runs.
  // Work out whether it is ours.
  if (config && !hasMarker(config, firstJobOf(job.id))) {
    const tasks = await requestEach(upids, (upid) => proxmox.task(upid))
    // If all our tasks failed because someone else had the VMID, we created nothing.
    const lostEveryRace = tasks.every(({ type, exit = '' }) => !type.endsWith('restore') && isLostRace(exit, vmid))
    if (lostEveryRace) return [{ undone: 'create' }, { undone: 'clone' }]
    // A finished guest of ours would have the job's ID by now.
    if (isComplete) return []

    const proofs = await requestEach(upids, (upid) => isLeftByTask(proxmox, { node, kind, vmid }, upid))
    if (!proofs.includes(true)) return [interpolate(strings.newGuest.unprovenGuest, { vmid })]
  }

  // The guest is ours or doesn't exist.
  const values = { guest: guestTitle({ kind, vmid, name: payload.name }), node, vmid }
  const guestLines = config
    ? [interpolate(strings.guests.leftGuest, values)]
    : newGuestSteps.map((undone) => ({ undone }))
  if (isComplete) return guestLines

  // The guest is missing or unfinished, so look for stray disks, unless the VMID is in use somewhere we didn't look.
  const isTakenElsewhere = !config && !(await proxmox.nextId(vmid)).free
  if (isTakenElsewhere)
    return [interpolate(strings.common.leftUnknown, { reason: interpolate(strings.common.vmidInUse, { vmid }) })]

  // If a container's volumes went to several storages, search all of the node's.
  const storage = payload.mounts ? undefined : payload.storage
  const search = { vmid, node, storage, upids, configs: config ? [config] : [] }
  return [...guestLines, ...(await describeLeftDisks(proxmox, search, job.language))]
}

/** Returns whether the task may have created this VMID. Any clone may have, as its task ID is the source's VMID. */
function mayCreate(upid: string, vmid: number): boolean {
  const { type, id } = parseUpid(upid)
  return type.endsWith('clone') || (/create$|restore$/.test(type) && Number(id) === vmid)
}

/**
 * Matches the exit status of a killed task. After any other error, a task (except a VM restore) removes its new guest.
 */
const abruptExitPattern = /^(?:unexpected status|received interrupt|interrupted by signal)/

/** Returns whether the unfinished guest with this VMID is the one that the given task started to create. */
export async function isLeftByTask(proxmox: Proxmox, { node, vmid }: GuestRef, upid: string): Promise<boolean> {
  const { type, id, starttime, node: taskNode } = parseUpid(upid)
  if (taskNode !== node) return false

  // A task that ended normally, even with an error, leaves no unfinished guest. Only a VM restore does.
  if (type !== 'qmrestore') {
    const { exit } = await proxmox.task(upid)
    if (exit !== undefined && !abruptExitPattern.test(exit)) return false
  }

  // Find the latest task that created, restored or destroyed this VMID.
  const tasks = await proxmox.tasks(node, { source: 'all', vmid })
  const lastChange = tasks.find(
    (task) => /create$|restore$/.test(task.type) || (task.type.endsWith('destroy') && hasSucceeded(task)),
  )
  if (!type.endsWith('clone')) return lastChange?.upid === upid

  // Clone tasks are listed under their source, so check the log for the VMID and that nothing replaced the guest since.
  const isReplaced = lastChange !== undefined && lastChange.starttime > starttime
  return !isReplaced && (await readNewVmidFromLog(proxmox, upid, Number(id))) === vmid
}
