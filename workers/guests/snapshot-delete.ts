/**
 * The worker for `vm delsnapshot`, which deletes a snapshot without affecting the guest's current state. If the
 * snapshot doesn't exist, the job is reported as skipped.
 *
 * The job stores whether the snapshot existed before it starts the task. After a crash, it therefore waits for its task
 * and reports a deletion, instead of finding the snapshot gone and reporting "nothing to do".
 */
import { z } from 'zod'
import { guestTitle } from '../../src/cluster/guests/guest.ts'
import {
  describeGuestNow,
  GuestId,
  listGuestLocks,
  locateGuest,
  runTask,
  taskType,
} from '../../src/cluster/guests/guest-job.ts'
import { readGuestSnapshot } from '../../src/cluster/guests/snapshots/snapshots.ts'
import { UserError } from '../../src/core/errors.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { text } from './snapshot-delete.text.ts'

export default defineWorker({
  payload: GuestId.extend({ snapshot: z.string() }),
  permissions: [{ path: '/vms/{vmid}', privileges: ['VM.Snapshot'] }],
  onCancel: 'finish-task',
  locks: listGuestLocks,
  text,
  steps: ['find', 'delete', 'check'],
  async run(context) {
    const { payload, proxmox, step } = context
    const { snapshot, vmid } = payload
    const values = { guest: guestTitle(payload), snapshot }
    const guest = await locateGuest(context)

    const exists = async () => (await readGuestSnapshot(proxmox, guest, snapshot)) !== undefined
    const wasListed = await step.verify('delete', exists)
    if (!wasListed) return step.finish(wasListed, { values, isSkipped: true })

    await runTask(context, 'delete', {
      guest,
      type: taskType(guest, 'delsnapshot'),
      send: () => proxmox.deleteSnapshot(guest, snapshot),
    })

    const isListed = await step.verify('check', exists)
    if (isListed) throw new UserError('still-set', { what: snapshot, vmid })
    return step.finish(isListed, { values })
  },
  leftovers: describeGuestNow,
})
