/**
 * The job steps that delete the temporary copy of a restore test, and nothing else.
 *
 * Nobody approves this deletion, and Proxmox gives a free VMID to the next guest. So a guest is stopped or deleted only
 * right after a reading has proved it to be the copy: it has the job's id in its description, or it is the empty VM that
 * the job's own failed restore has left.
 *
 * Each copy is noted in Redis until it is deleted. If its job cannot delete it, for example because the node is offline,
 * src/app/features/restore-tests/left-copies.ts orders another job later.
 */

import { isLeftByTask } from '../../cluster/guests/create/left-guests.ts'
import { isCreatedBy, isEmpty, jobMarker } from '../../cluster/guests/create/own-guest.ts'
import { runTask, taskType, type WithSteps } from '../../cluster/guests/guest-job.ts'
import { UserError } from '../../core/errors.ts'
import { type RunServices, wholeJobId } from '../../core/worker.ts'
import type { GuestRef, Proxmox } from '../../proxmox/port.ts'
import { parseUpid } from '../../proxmox/replies/upid.ts'
import type { TestCopy } from './restore-tests.ts'

type Context = WithSteps<'stop' | 'delete'> & Pick<RunServices, 'restoreTests'>

/** `run` uses the iterations from 1, so a clean-up does not get the results that it has stored. */
const cleanUpIteration = 0

export const deletePermissions = [{ path: '/vms/{vmid}', privileges: ['VM.PowerMgmt', 'VM.Allocate'] }]

export async function noteCopy({ job, restoreTests }: Context, upid: string): Promise<TestCopy> {
  const { node, type, id } = parseUpid(upid)
  const kind = type === 'qmrestore' ? 'qemu' : 'lxc'
  const copy: TestCopy = { vmid: Number(id), kind, node, upid, job: wholeJobId(job.id) }

  const { requester, target, language, tz } = job
  await restoreTests.store.noteCopy(job.cluster, { ...copy, order: { requester, target, language, tz } })
  return copy
}

/** The `cleanUp` of the jobs that test backups. They have one copy at a time, so only the last one can be left. */
export async function cleanUpCopy(context: Context, upids: readonly string[]): Promise<void> {
  const restores = upids.filter((upid) => /^(?:qm|vz)restore$/.test(parseUpid(upid).type))
  const lastRestore = restores.sort((a, b) => parseUpid(a).starttime - parseUpid(b).starttime).at(-1)
  if (lastRestore) await deleteCopy(context, await noteCopy(context, lastRestore), cleanUpIteration)
}

type CopyState = 'gone' | 'other-guest' | { node: string; isRunning: boolean }

/**
 * Stops and deletes the copy, and forgets it once it no longer exists. With `other-guest`, the guest that has its VMID is not touched.
 * @throws UserError `still-set` if it exists afterwards, or why a task has failed
 */
export async function deleteCopy(context: Context, copy: TestCopy, iteration: number): Promise<'gone' | 'other-guest'> {
  const { proxmox, job, runStep, restoreTests } = context
  const { vmid, kind } = copy

  // Earlier releases have stored only whether the copy runs.
  const stored = await runStep<CopyState | boolean>('stop', () => readCopyState(proxmox, copy), iteration)
  const state = typeof stored === 'boolean' ? { node: copy.node, isRunning: stored } : stored

  if (typeof state === 'object') {
    const guest = { node: state.node, kind, vmid }
    const sendIfCopy = (send: () => Promise<string>) => async (): Promise<string> => {
      if (!(await isCopy(proxmox, guest, copy))) throw new UserError('vmid-taken', { vmid })
      return send()
    }

    if (state.isRunning) {
      const send = sendIfCopy(() => proxmox.guestPower(guest, 'stop'))
      await runTask(context, 'stop', { guest, iteration, type: taskType(guest, 'stop'), send })
    }

    const send = sendIfCopy(() => proxmox.deleteGuest(guest))
    await runTask(context, 'delete', { guest, iteration, type: taskType(guest, 'destroy'), send })
    if (await isCreatedBy(proxmox, guest, copy.job)) throw new UserError('still-set', { what: `VMID ${vmid}`, vmid })
  }

  await restoreTests.store.forgetCopy(job.cluster, copy)
  return state === 'other-guest' ? state : 'gone'
}

export async function readCopyState(proxmox: Proxmox, copy: TestCopy): Promise<CopyState> {
  const { vmid } = copy
  if ((await proxmox.nextId(vmid)).free) return 'gone'

  // Somebody may have migrated the copy, for example by draining its node.
  const { node, kind } = (await proxmox.resources()).guests.find((guest) => guest.vmid === vmid) ?? copy
  const guest = { node, kind, vmid }
  if (kind !== copy.kind || !(await isCopy(proxmox, guest, copy))) return 'other-guest'

  return { node, isRunning: (await proxmox.guestState(guest)).status !== 'stopped' }
}

async function isCopy(proxmox: Proxmox, guest: GuestRef, { job, upid }: TestCopy): Promise<boolean> {
  const config = await proxmox.guestConfig(guest)
  if (config.description?.includes(jobMarker(job))) return true

  // A restore that fails or is interrupted leaves a VM without any settings.
  return isEmpty(config) && isLeftByTask(proxmox, guest, upid)
}
