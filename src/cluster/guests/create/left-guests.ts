/**
 * Says what a failed or cancelled job has left of its new guest, and advises deleting only what is provably the job's.
 *
 * Another client may have the chosen VMID by now, and its unfinished guest looks like the job's: a lock and nothing else.
 * So the proof is the job's id in the description or, since Proxmox writes that late, a task of the job that has taken the
 * VMID and not given it back.
 */
import { hasSucceeded } from '../../../core/evidence/task-exit.ts'
import { interpolate } from '../../../core/language.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { StoredSteps } from '../../../core/steps.ts'
import type { Leftover, RunContext } from '../../../core/worker.ts'
import { firstJobOf } from '../../../engine/jobs/runs.ts'
import type { GuestRef, Proxmox } from '../../../proxmox/port.ts'
import { parseUpid } from '../../../proxmox/replies/upid.ts'
import { describeLeftDisks } from '../disks/left-disks.ts'
import { guestTitle } from '../guest.ts'
import { readNewVmidFromLog } from './clone-guest.ts'
import { findChosenGuest, isLostRace } from './create-guest.ts'
import { describeMissingStart } from './first-start.ts'
import { hasMarker, isEmpty, readConfig } from './own-guest.ts'

interface FailedOrder {
  name: string
  /** Default: qemu. */
  kind?: GuestRef['kind'] | undefined
  storage?: string | undefined
  /** The volumes of a restored container that go to other storages. */
  mounts?: object | undefined
}

type FailedJob = Pick<RunContext<FailedOrder, never>, 'payload' | 'proxmox' | 'job' | 'strings'> & {
  results: StoredSteps
  upids: readonly string[]
}

/** The steps that write only to the new guest, so that nothing but its disks can remain of them without it. */
const newGuestSteps = ['create', 'clone', 'configure', 'resize', 'isolate', 'start', 'stop', 'delete']

/** The `leftovers` of a job that creates a guest and may then start it. */
export async function describeCreationLeftovers(context: FailedJob): Promise<Leftover[]> {
  return [...(await describeLeftGuests(context)), ...describeMissingStart(context.results, context.strings)]
}

/** The `leftovers` of a job that creates a guest: the guest, or the disks that have remained without it. */
export async function describeLeftGuests(context: FailedJob): Promise<Leftover[]> {
  const { payload, proxmox, job, results, strings } = context
  const chosen = findChosenGuest(results)
  if (!chosen) return []

  // The list lags behind, so it only says where to look for a guest that is not on the chosen node.
  const { vmid } = chosen
  const listed = (await proxmox.resources()).guests.find((guest) => guest.vmid === vmid)
  const { node, kind } = listed ?? { node: chosen.node, kind: payload.kind ?? 'qemu' }
  const config = await readConfig(proxmox, { node, kind, vmid })
  const isComplete = config !== undefined && config.lock === undefined && !isEmpty(config)
  const upids = context.upids.filter((upid) => mayCreate(upid, vmid))

  if (config && !hasMarker(config, firstJobOf(job.id))) {
    const tasks = await requestEach(upids, (upid) => proxmox.task(upid))
    const hasNeverHadVmid = tasks.every(({ type, exit = '' }) => !type.endsWith('restore') && isLostRace(exit, vmid))
    if (hasNeverHadVmid) return [{ undone: 'create' }, { undone: 'clone' }]
    if (isComplete) return []

    const proofs = await requestEach(upids, (upid) => isLeftByTask(proxmox, { node, kind, vmid }, upid))
    if (!proofs.includes(true)) return [interpolate(strings.newGuest.unprovenGuest, { vmid })]
  }

  const values = { guest: guestTitle({ kind, vmid, name: payload.name }), node, vmid }
  const guestLines = config
    ? [interpolate(strings.guests.leftGuest, values)]
    : newGuestSteps.map((undone) => ({ undone }))
  if (isComplete) return guestLines

  const isTakenElsewhere = !config && !(await proxmox.nextId(vmid)).free
  if (isTakenElsewhere)
    return [interpolate(strings.common.leftUnknown, { reason: interpolate(strings.common.vmidInUse, { vmid }) })]

  const storage = payload.mounts ? undefined : payload.storage
  const search = { vmid, node, storage, upids, configs: config ? [config] : [] }
  return [...guestLines, ...(await describeLeftDisks(proxmox, search, job.language))]
}

/** A clone is filed under its source. */
function mayCreate(upid: string, vmid: number): boolean {
  const { type, id } = parseUpid(upid)
  return type.endsWith('clone') || (/create$|restore$/.test(type) && Number(id) === vmid)
}

/** After any other error a task removes its new guest, except for the restore of a VM. */
const abruptEnd = /^(?:unexpected status|received interrupt|interrupted by signal)/

/** Whether an unfinished guest is the one that this task has begun. */
export async function isLeftByTask(proxmox: Proxmox, { node, vmid }: GuestRef, upid: string): Promise<boolean> {
  const { type, id, starttime, node: taskNode } = parseUpid(upid)
  if (taskNode !== node) return false

  if (type !== 'qmrestore') {
    const { exit } = await proxmox.task(upid)
    if (exit !== undefined && !abruptEnd.test(exit)) return false
  }

  const tasks = await proxmox.tasks(node, { source: 'all', vmid })
  const lastChange = tasks.find(
    (task) => /create$|restore$/.test(task.type) || (task.type.endsWith('destroy') && hasSucceeded(task)),
  )
  if (!type.endsWith('clone')) return lastChange?.upid === upid

  const isReplaced = lastChange !== undefined && lastChange.starttime > starttime
  return !isReplaced && (await readNewVmidFromLog(proxmox, upid, Number(id))) === vmid
}
