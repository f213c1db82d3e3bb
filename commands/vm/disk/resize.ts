/**
 * The `vm disk resize` command, which grows a disk. It never shrinks one.
 *
 * We convert an increase such as `+10G` to an absolute size here, and workers/guests/disk-resize.ts only receives that
 * size. Planning the same command again would add another 10G, so we mark such a plan as `isCumulative`, which prevents
 * its job from being retried.
 */
import { z } from 'zod'
import { findStorageOnNode, refuseUnfitStorage } from '../../../src/cluster/guests/create/choose-storage.ts'
import { readDiskBytes } from '../../../src/cluster/guests/disks/disk-facts.ts'
import { findVolumeDrive } from '../../../src/cluster/guests/disks/disks.ts'
import { guestCommandDefaults, planGuestJob, readUnlockedGuest } from '../../../src/cluster/guests/guest-command.ts'
import { toGuestId } from '../../../src/cluster/guests/guest-job.ts'
import { defineCommand } from '../../../src/core/command.ts'
import { UserError } from '../../../src/core/errors.ts'
import { arg, formatSize, MiB } from '../../../src/core/values/args.ts'
import diskResize from '../../../workers/guests/disk-resize.ts'
import { examples, phrases, text } from './resize.text.ts'

export default defineCommand({
  ...guestCommandDefaults,
  workers: [diskResize],
  args: z.object({ guest: arg.guest(), disk: arg.device().optional(), size: arg.newSize() }),
  positionals: ['guest', 'disk', 'size'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, userError } = context
    const facts = await readUnlockedGuest(context, args.guest)
    const { guest, config, storages, tool } = facts

    const drive = findVolumeDrive(facts, args.disk)
    const { key: disk, storage } = drive
    if (drive.kind === 'unused') throw new UserError('disk-unused', { vmid: guest.vmid, disk })
    if (drive.kind !== 'disk') throw userError('fixed-size', { vmid: guest.vmid, disk })

    const oldBytes = await readDiskBytes(context, guest, drive)
    // A container's volume with size 0 has no limit.
    if (oldBytes === 0 && guest.kind === 'lxc') throw userError('no-size-limit', { disk, storage })
    const typedBytes = args.size.isRelative ? oldBytes + args.size.bytes : args.size.bytes
    const bytes = Math.ceil(typedBytes / MiB) * MiB
    if (bytes <= oldBytes) {
      const refusal = userError('not-larger', { vmid: guest.vmid, disk, size: formatSize(oldBytes) })
      // In a pasted block of commands, a disk that already has exactly this size counts as success.
      throw bytes === oldBytes ? refusal.withAlreadyDone() : refusal
    }

    const onNode = findStorageOnNode(storages, guest.node, storage)
    if (onNode) refuseUnfitStorage(onNode, bytes - oldBytes, guest.kind)

    return planGuestJob(context, facts, diskResize.job({ ...toGuestId(guest), disk, bytes, digest: config.digest }), {
      values: { disk },
      defaults: { disk },
      isCumulative: args.size.isRelative,
      fields: [{ name: disk, value: `${formatSize(oldBytes)} → ${formatSize(bytes)}` }],
      shell: `${tool} resize ${guest.vmid} ${disk} ${bytes / MiB}M`,
    })
  },
})
