/**
 * A restore test restores a backup as a temporary guest, "the copy". These job steps delete that copy afterwards, and
 * make sure that they never delete anything else.
 *
 * Nobody approves this deletion, and Proxmox hands a free VMID to the next new guest. So immediately before stopping or
 * deleting a guest, we check that it really is the copy: either its description contains the job's ID, or it is the
 * empty VM left by the job's own failed restore.
 *
 * Each copy is recorded in Redis until it has been deleted. If its job can't delete it, for example because the node is
 * offline, `src/app/features/restore-tests/left-copies.ts` queues another job later.
 */

import { isLeftByTask } from '../../cluster/guests/create/left-guests.ts'
import { isCreatedBy, isEmpty, jobMarker } from '../../cluster/guests/create/own-guest.ts'
import { taskType, type WithSteps } from '../../cluster/guests/guest-job.ts'
import { UserError } from '../../core/errors.ts'
import type { Verified } from '../../core/step-runner.ts'
import { type Outcome, type RunServices, wholeJobId } from '../../core/worker.ts'
import type { GuestRef, Proxmox } from '../../proxmox/port.ts'
import { parseUpid } from '../../proxmox/replies/upid.ts'
import type { TestCopy } from './restore-tests.ts'

type Context = WithSteps<'stop' | 'delete'> & Pick<RunServices, 'restoreTests'>

/**
 * The key of the clean-up's steps. A job's `run` counts from 1, so using 0 keeps the clean-up from reusing the results
 * that `run` stored.
 */
const cleanUpKey = 0

export const deletePermissions = [{ path: '/vms/{vmid}', privileges: ['VM.PowerMgmt', 'VM.Allocate'] }]

/** Records in Redis the copy that the restore task `upid` creates, and returns it. */
export async function noteCopy({ job, restoreTests }: Context, upid: string): Promise<TestCopy> {
  const { node, type, id } = parseUpid(upid)
  const kind = type === 'qmrestore' ? 'qemu' : 'lxc'
  const copy: TestCopy = { vmid: Number(id), kind, node, upid, job: wholeJobId(job.id) }

  const { requester, target, language, tz } = job
  await restoreTests.store.noteCopy(job.cluster, { ...copy, order: { requester, target, language, tz } })
  return copy
}

/** The `cleanUp` hook of restore test jobs. They only have one copy at a time, so only the last can be left over. */
export async function cleanUpCopy(context: Context, upids: readonly string[]): Promise<void> {
  const restores = upids.filter((upid) => /^(?:qm|vz)restore$/.test(parseUpid(upid).type))
  const lastRestore = restores.sort((a, b) => parseUpid(a).starttime - parseUpid(b).starttime).at(-1)
  if (lastRestore) await deleteCopy(context, await noteCopy(context, lastRestore), cleanUpKey)
}

/** What has the copy's VMID now: nothing, an unrelated guest, or the copy itself (with its node and status). */
type CopyState = 'gone' | 'other-guest' | { node: string; isRunning: boolean }

/**
 * Stops and deletes the copy, and removes its record from Redis once it no longer exists. Returns `other-guest` if an
 * unrelated guest now has the VMID, in which case that guest isn't touched.
 * @param key the key of the `stop` and `delete` steps, for a job that deletes several copies
 * @throws UserError `still-set` if the copy still exists afterwards, or the error of a failed task
 */
export async function deleteCopy(context: Context, copy: TestCopy, key = 1): Promise<'gone' | 'other-guest'> {
  const { proxmox, job, step, restoreTests } = context
  const { vmid, kind } = copy

  // A job begun by an earlier release stored only a boolean, which says whether the copy is running.
  const stored = await step.run<CopyState | boolean>('stop', () => readCopyState(proxmox, copy), key)
  const state = typeof stored === 'boolean' ? { node: copy.node, isRunning: stored } : stored

  if (typeof state === 'object') {
    const guest = { node: state.node, kind, vmid }
    // Wraps a request so that it checks once more, right before sending, that the guest is the copy.
    const sendIfCopy = (send: () => Promise<string>) => async (): Promise<string> => {
      if (!(await isCopy(proxmox, guest, copy))) throw new UserError('vmid-taken', { vmid })
      return send()
    }

    if (state.isRunning) {
      const send = sendIfCopy(() => proxmox.guestPower(guest, 'stop'))
      await step.task('stop', { node: guest.node, types: [taskType(guest, 'stop')], id: String(vmid), send }, key)
    }

    const send = sendIfCopy(() => proxmox.deleteGuest(guest))
    await step.task('delete', { node: guest.node, types: [taskType(guest, 'destroy')], id: String(vmid), send }, key)
    if (await isCreatedBy(proxmox, guest, copy.job)) throw new UserError('still-set', { what: `VMID ${vmid}`, vmid })
  }

  await restoreTests.store.forgetCopy(job.cluster, copy)
  return state === 'other-guest' ? state : 'gone'
}

/**
 * Ends a job that has called `deleteCopy`: checks that the copy is on no node of the cluster, and returns `outcome`.
 * @throws UserError `still-set` if the copy still exists
 */
export function verifyCopyDeleted<T extends Outcome>(
  { proxmox, step }: Context,
  copy: TestCopy,
  outcome: T,
): Promise<Verified<T>> {
  const { vmid } = copy
  async function requireDeleted(): Promise<T> {
    const state = await readCopyState(proxmox, copy)
    if (typeof state === 'object') throw new UserError('still-set', { what: `VMID ${vmid}`, vmid })
    return outcome
  }
  return step.verify('delete', requireDeleted, { key: 'read-back', soFar: outcome })
}

export async function readCopyState(proxmox: Proxmox, copy: TestCopy): Promise<CopyState> {
  const { vmid } = copy
  // Given a VMID, `nextId` checks whether it is free.
  if ((await proxmox.nextId(vmid)).free) return 'gone'

  // Look up the current node, since the copy may have been migrated, for example when its node was drained.
  const { node, kind } = (await proxmox.resources()).guests.find((guest) => guest.vmid === vmid) ?? copy
  const guest = { node, kind, vmid }
  if (kind !== copy.kind || !(await isCopy(proxmox, guest, copy))) return 'other-guest'

  return { node, isRunning: (await proxmox.guestState(guest)).status !== 'stopped' }
}

async function isCopy(proxmox: Proxmox, guest: GuestRef, { job, upid }: TestCopy): Promise<boolean> {
  const config = await proxmox.guestConfig(guest)
  if (config.description?.includes(jobMarker(job))) return true

  // A failed or interrupted restore leaves a VM with no settings, and thus no description to check.
  return isEmpty(config) && isLeftByTask(proxmox, guest, upid)
}
