/**
 * The worker for `vm disk move`, which moves one of a guest's disks to another storage and can convert its format.
 *
 * Proxmox copies the disk in a task, and only deletes the old volume once the guest uses the new one. We send the
 * digest (hash) of the configuration that the command saw, so Proxmox rejects the request if the configuration has
 * changed since.
 *
 * After a crash, the job waits for the same task instead of starting a second copy.
 */
import { z } from 'zod'
import { formatOf } from '../../src/cluster/guests/config/drives.ts'
import { parseConfig } from '../../src/cluster/guests/config/parse.ts'
import { describeLeftCopies } from '../../src/cluster/guests/disks/left-disks.ts'
import { guestTitle } from '../../src/cluster/guests/guest.ts'
import {
  describeGuestNow,
  diskPermissions,
  GuestId,
  listGuestLocks,
  locateGuest,
  runTask,
} from '../../src/cluster/guests/guest-job.ts'
import { UserError } from '../../src/core/errors.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { defineWorker, type OutcomeWith, type RunContext } from '../../src/core/worker.ts'
import type { GuestRef } from '../../src/proxmox/port.ts'
import { text } from './disk-move.text.ts'

const MovePayload = GuestId.extend({
  disk: z.string(),
  storage: z.string(),
  format: z.string().optional(),
  digest: z.string().optional(),
})

type Context = RunContext<z.output<typeof MovePayload>, typeof text.en>

export default defineWorker({
  payload: MovePayload,
  permissions: [...diskPermissions, readPermissions.storages],
  locks: listGuestLocks,
  text,
  steps: ['find', 'move', 'check'],
  async run(context) {
    const { payload, proxmox, step } = context
    const { disk, storage, format, digest } = payload
    const guest = await locateGuest(context)

    const send = () => proxmox.moveDisk(guest, disk, { storage, format, digest, delete: true })
    await runTask(context, 'move', { guest, type: guest.kind === 'qemu' ? 'qmmove' : 'move_volume', send })

    return step.verify('check', () => checkDisk(context, guest))
  },
  leftovers: async (context) => [...(await describeGuestNow(context)), ...(await describeLeftCopies(context))],
})

/** Throws unless the configuration shows the disk on its new storage and in its new format. */
async function checkDisk(
  { payload, proxmox }: Context,
  guest: GuestRef,
): Promise<OutcomeWith<'guest' | 'disk' | 'storage'>> {
  const { disk, storage, format } = payload

  const { drives } = parseConfig(await proxmox.guestConfig(guest))
  const movedDisk = drives.filter((drive) => 'volid' in drive).find(({ key }) => key === disk)
  if (movedDisk?.storage !== storage) throw new UserError('not-there-after', { what: `${disk}: ${storage}` })
  if (format !== undefined && formatOf(movedDisk) !== format) {
    throw new UserError('not-there-after', { what: `${disk}: ${format}` })
  }

  return { values: { guest: guestTitle(payload), disk, storage } }
}
