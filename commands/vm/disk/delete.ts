/**
 * The `vm disk delete` command, which deletes an unused disk and its data. An attached disk has to be detached first.
 * workers/guests/disk-delete.ts deletes it.
 *
 * Proxmox lists a detached volume under a key such as `unused0`, and destroys the volume when that key is deleted. It
 * doesn't check whether another guest uses the volume. If that is possible, we check the configurations of all guests
 * on online nodes ourselves.
 */

import { z } from 'zod'
import { parseConfig } from '../../../src/cluster/guests/config/parse.ts'
import { refuseDiskInSnapshot } from '../../../src/cluster/guests/disks/disk-facts.ts'
import { findUnusedDisk } from '../../../src/cluster/guests/disks/disks.ts'
import { withEraseGuard } from '../../../src/cluster/guests/guards/erase-guard.ts'
import { guestCommandDefaults, planGuestJob, readUnlockedGuest } from '../../../src/cluster/guests/guest-command.ts'
import { toGuestId } from '../../../src/cluster/guests/guest-job.ts'
import { defineCommand } from '../../../src/core/command.ts'
import { UserError } from '../../../src/core/errors.ts'
import { arg } from '../../../src/core/values/args.ts'
import diskDelete from '../../../workers/guests/disk-delete.ts'
import { examples, phrases, text } from './delete.text.ts'

export default defineCommand({
  ...guestCommandDefaults,
  risk: 'destroys',
  workers: [diskDelete],
  args: z.object({ guest: arg.guest(), disk: arg.device() }),
  positionals: ['guest', 'disk'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, translate, userError } = context
    const facts = await readUnlockedGuest(context, args.guest)
    const { guest, config, tool } = facts
    const { vmid } = guest
    const { disks, isProtected } = parseConfig(config)

    // Don't suggest detaching a container's `rootfs`, since that isn't possible.
    const isAttached = disks.some(({ key }) => key === args.disk && key !== 'rootfs')
    if (isAttached) throw userError('disk-attached', { vmid, disk: args.disk })

    const disk = findUnusedDisk(facts, args.disk)
    const { key, volid } = disk
    if (isProtected) throw new UserError('guest-protected', { vmid })
    await refuseDiskInSnapshot(context, guest, disk)

    const job = diskDelete.job({ ...toGuestId(guest), disk: key, volid, digest: config.digest })
    const plan = planGuestJob(context, facts, job, {
      values: { disk: key },
      fields: [{ name: key, value: volid }],
      warnings: [translate('forGood')],
      shell: `${tool} set ${vmid} --delete ${key}`,
    })
    return withEraseGuard(context, facts, [disk], plan)
  },
})
