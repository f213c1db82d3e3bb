/**
 * The `vm delsnapshot` command, named after `qm delsnapshot`. It deletes a snapshot of one guest, or of every guest in
 * a selection such as `tag:lab`.
 */
import { z } from 'zod'
import { guestCliName } from '../../src/cluster/guests/guest.ts'
import { planGuestJob, readUnlockedGuest } from '../../src/cluster/guests/guest-command.ts'
import { toGuestId } from '../../src/cluster/guests/guest-job.ts'
import {
  bulkCommandDefaults,
  planBulkJob,
  selectGuests,
  selectionArgs,
  singleGuest,
} from '../../src/cluster/guests/selection.ts'
import { findSnapshot } from '../../src/cluster/guests/snapshots/snapshots.ts'
import { defineCommand, findItemToDelete } from '../../src/core/command.ts'
import { arg } from '../../src/core/values/args.ts'
import type { Guest } from '../../src/proxmox/port.ts'
import guestBulk from '../../workers/guests/guest-bulk.ts'
import snapshotDelete from '../../workers/guests/snapshot-delete.ts'
import { examples, phrases, text } from './delsnapshot.text.ts'

export default defineCommand({
  ...bulkCommandDefaults,
  risk: 'endangers',
  workers: [snapshotDelete, guestBulk],
  args: z.object({ ...selectionArgs, name: arg.snapshot() }),
  positionals: ['guest', 'name'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, proxmox, translate, signal } = context
    const options = { snapshot: args.name }
    const plan = { values: options, warnings: [translate('final')] }
    const shell = (guest: Guest) => `${guestCliName(guest)} delsnapshot ${guest.vmid} ${args.name}`

    // Without a single guest, the user typed a filter, so plan one job for all matching guests.
    const typedGuest = singleGuest(args)
    if (typedGuest === undefined) {
      return planBulkJob(context, await selectGuests(context), guestBulk, {
        ...plan,
        worker: 'snapshot-delete',
        options,
        shell,
      })
    }

    const facts = await readUnlockedGuest(context, typedGuest)
    const { guest } = facts
    const snapshots = await proxmox.snapshots(guest, { signal })
    // Throws if the guest has no such snapshot.
    await findItemToDelete(context, ['no-snapshots', 'unknown-snapshot'], () =>
      findSnapshot(snapshots, args.name, guest.vmid),
    )

    const job = snapshotDelete.job({ ...toGuestId(guest), ...options })
    return planGuestJob(context, facts, job, { ...plan, shell: shell(guest) })
  },
})
