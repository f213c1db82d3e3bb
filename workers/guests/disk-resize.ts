/**
 * The worker for `vm disk resize`, which grows a guest's disk. For a VM, the user still has to grow the partition and
 * file system inside it.
 *
 * The payload holds the final size instead of the increase, so repeating the job after a crash can't grow the disk
 * twice. `growDisk` waits for the resize task if Proxmox starts one, which it does for containers and, since Proxmox VE
 * 8, for VMs.
 */
import { z } from 'zod'
import { growDisk } from '../../src/cluster/guests/disks/disks.ts'
import { guestTitle } from '../../src/cluster/guests/guest.ts'
import {
  describeGuestNow,
  diskPermissions,
  GuestId,
  listGuestLocks,
  locateGuest,
} from '../../src/cluster/guests/guest-job.ts'
import { optionalField } from '../../src/core/message.ts'
import { known } from '../../src/core/observed.ts'
import { formatSize } from '../../src/core/values/args.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { text } from './disk-resize.text.ts'

export default defineWorker({
  payload: GuestId.extend({ disk: z.string(), bytes: z.number(), digest: z.string().optional() }),
  permissions: diskPermissions,
  onCancel: 'finish-task',
  locks: listGuestLocks,
  text,
  steps: ['find', 'resize'],
  async run(context) {
    const { payload, translate, strings } = context
    const bytes = await growDisk(context, await locateGuest(context), payload)
    return {
      verified: known(bytes),
      values: { guest: guestTitle(payload), disk: payload.disk, size: formatSize(payload.bytes) },
      fields: optionalField(strings.guests.nextStep, payload.kind === 'qemu' && translate('inside')),
    }
  },
  leftovers: describeGuestNow,
})
