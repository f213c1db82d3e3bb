/**
 * The worker for `backup restore` when it restores the backup as a new guest, alongside the original.
 *
 * The copy isn't started, because its disks are copies of the original's and may have the same static IP address.
 * `restoreCopy` chooses the VMID, runs the restore task and writes the job's ID into the copy's description.
 *
 * After a crash, the job keeps its VMID and waits for the same task. If Redis has lost that progress, `hasCreatedGuest`
 * recognizes the copy by the job ID in its description.
 */
import { z } from 'zod'
import {
  needsRoot,
  RestorePayload,
  restoreCopy,
  restorePermissions,
  warnOfMissingSettings,
} from '../../src/cluster/backups/restore.ts'
import { describeLeftGuests } from '../../src/cluster/guests/create/left-guests.ts'
import { listNamingLocks } from '../../src/cluster/guests/create/namesakes.ts'
import { hasCreatedGuest } from '../../src/cluster/guests/create/own-guest.ts'
import { guestTitle } from '../../src/cluster/guests/guest.ts'
import { guestButton } from '../../src/cluster/guests/guest-job.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { text } from './backup-restore.text.ts'

export default defineWorker({
  // With `keepsMacs`, the copy keeps the original's MAC addresses instead of getting new ones.
  payload: RestorePayload.extend({ vmid: z.int().min(100).optional(), keepsMacs: z.boolean().optional() }),
  permissions: restorePermissions,
  needsRoot,
  locks: listNamingLocks,
  findsOwnChange: hasCreatedGuest,
  text,
  steps: ['choose', 'create'],
  async run(context) {
    const { proxmox, step, translate, strings } = context
    const guest = await restoreCopy(context)

    const soFar = {
      fields: [{ name: translate('before'), value: translate('sameAddress') }],
      actions: [guestButton('vm start', guest.vmid, strings), guestButton('vm show', guest.vmid, strings)],
    }
    async function readBack() {
      const { name } = await proxmox.guestState(guest)
      const values = { guest: guestTitle({ ...guest, name }), node: guest.node }
      return { ...soFar, values, warnings: await warnOfMissingSettings(context, guest) }
    }
    return step.verify('create', readBack, { key: 'read-back', soFar })
  },
  leftovers: describeLeftGuests,
})
