/**
 * The worker for `vm disk resize`, which grows a guest's disk. For a VM, the user still has to grow the partition and
 * file system inside it.
 *
 * The payload holds the final size instead of the increase, so repeating the job after a crash can't grow the disk
 * twice. `requestDiskSize` waits for the resize task if Proxmox starts one, which it does for containers and, since
 * Proxmox VE 8, for VMs.
 */
import { z } from 'zod'
import { requestDiskSize, requireDiskSize } from '../../src/cluster/guests/disks/disks.ts'
import { guestTitle } from '../../src/cluster/guests/guest.ts'
import {
  describeGuestNow,
  diskPermissions,
  GuestId,
  listGuestLocks,
  locateGuest,
} from '../../src/cluster/guests/guest-job.ts'
import { optionalField } from '../../src/core/message.ts'
import { formatSize } from '../../src/core/values/args.ts'
import { defineWorker, type OutcomeWith, type RunContext } from '../../src/core/worker.ts'
import type { GuestRef } from '../../src/proxmox/port.ts'
import { text } from './disk-resize.text.ts'

const ResizePayload = GuestId.extend({ disk: z.string(), bytes: z.number(), digest: z.string().optional() })

type Context = RunContext<z.output<typeof ResizePayload>, typeof text.en>

export default defineWorker({
  payload: ResizePayload,
  permissions: diskPermissions,
  onCancel: 'finish-task',
  locks: listGuestLocks,
  text,
  steps: ['find', 'resize'],
  async run(context) {
    const guest = await locateGuest(context)
    await requestDiskSize(context, guest, context.payload)
    return context.step.verify('resize', () => checkDisk(context, guest), { key: 'read-back' })
  },
  leftovers: describeGuestNow,
})

/** Throws unless the configuration shows the new size. */
async function checkDisk(context: Context, guest: GuestRef): Promise<OutcomeWith<'guest' | 'disk' | 'size'>> {
  const { payload, proxmox, translate, strings } = context

  await requireDiskSize(proxmox, guest, payload)
  return {
    values: { guest: guestTitle(payload), disk: payload.disk, size: formatSize(payload.bytes) },
    fields: optionalField(strings.guests.nextStep, payload.kind === 'qemu' && translate('inside')),
  }
}
