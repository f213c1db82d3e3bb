/**
 * The worker for `vm snapshot`, which takes a snapshot of a guest. A VM's snapshot can include its memory.
 *
 * Interrupting a snapshot would leave the guest locked, so cancelling the job doesn't stop the task. For a temporary
 * snapshot, we add the expiry date as a line in its description.
 *
 * After a crash, the job waits for the same task. The expiry date stays the same too, because it is counted from when
 * the user entered the command.
 */
import { z } from 'zod'
import { computeExpiry, scheduleExpiry, withExpiry } from '../../src/cluster/guests/expiry/expiry.ts'
import { findSameGuest, guestTitle } from '../../src/cluster/guests/guest.ts'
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
import { commandButton } from '../../src/core/message.ts'
import { defineWorker, type OutcomeWith, type RunContext } from '../../src/core/worker.ts'
import type { GuestRef } from '../../src/proxmox/port.ts'
import { text } from './snapshot-create.text.ts'

const SnapshotPayload = GuestId.extend({
  snapshot: z.string(),
  withMemory: z.boolean(),
  description: z.string().optional(),
  /** For a temporary snapshot: seconds until we ask in the chat channel whether to delete it. */
  lifetime: z.int().optional(),
})

type Context = RunContext<z.output<typeof SnapshotPayload>, typeof text.en>

export default defineWorker({
  payload: SnapshotPayload,
  permissions: [{ path: '/vms/{vmid}', privileges: ['VM.Snapshot'] }],
  onCancel: 'finish-task',
  locks: listGuestLocks,
  text,
  steps: ['find', 'take', 'check'],
  async run(context) {
    const { payload, proxmox, step } = context
    const { snapshot } = payload
    const guest = await locateGuest(context)

    const params = {
      snapname: snapshot,
      description: withExpiry(payload.description, computeExpiry(context)) || undefined,
      // `vmstate` includes the memory in the snapshot, which only VMs support.
      vmstate: (payload.withMemory && guest.kind === 'qemu') || undefined,
    }
    await runTask(context, 'take', {
      guest,
      type: taskType(guest, 'snapshot'),
      send: () => proxmox.createSnapshot(guest, params),
    })

    return step.verify('check', () => checkSnapshot(context, guest))
  },
  async leftovers(context) {
    const { payload, proxmox, job } = context
    const guest = await findSameGuest(proxmox, payload, job.cluster)
    const snapshot = await readGuestSnapshot(proxmox, guest, payload.snapshot)

    const lines = await describeGuestNow(context)
    if (snapshot) lines.push(`Snapshot ${payload.snapshot}`)
    return lines
  },
})

/** Throws unless the snapshot exists, and schedules its expiry if it's temporary. */
async function checkSnapshot(context: Context, guest: GuestRef): Promise<OutcomeWith<'guest' | 'snapshot'>> {
  const { payload, proxmox, strings } = context
  const { snapshot } = payload

  const createdSnapshot = await readGuestSnapshot(proxmox, guest, snapshot)
  if (!createdSnapshot) throw new UserError('not-there-after', { what: snapshot })
  return {
    values: { guest: guestTitle(payload), snapshot },
    fields: await scheduleExpiry(context, payload, snapshot),
    actions: [commandButton(`vm rollback ${guest.vmid} ${snapshot}`, strings.guests.buttons['vm rollback'])],
  }
}
