/**
 * The worker for `backup run`. It backs up one guest to a file or a Proxmox Backup Server, using Proxmox's vzdump tool.
 *
 * The task's result doesn't say which backup it created, so the job searches the storage for a backup of this guest
 * that is no older than the task.
 *
 * After a crash, the job waits for the same vzdump task. It stores whether the guest was running beforehand, so that a
 * guest stopped by the backup isn't mistaken for one that was already off.
 */
import { z } from 'zod'
import { backupId, backupPermissions } from '../../src/cluster/backups/backups.ts'
import { guestTitle } from '../../src/cluster/guests/guest.ts'
import {
  describeGuestNow,
  GuestId,
  guestButton,
  listGuestLocks,
  locateGuest,
  runTask,
} from '../../src/cluster/guests/guest-job.ts'
import { warnUnlessWorking } from '../../src/cluster/guests/read-condition.ts'
import { UserError } from '../../src/core/errors.ts'
import { isWorking } from '../../src/core/evidence/guest-condition.ts'
import { formatSize } from '../../src/core/values/args.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { text } from './backup-run.text.ts'

export default defineWorker({
  payload: GuestId.extend({ storage: z.string(), mode: z.enum(['snapshot', 'suspend', 'stop']) }),
  permissions: backupPermissions,
  interrupts: ({ vmid, mode }) => (mode === 'snapshot' ? [] : [{ vmid, effect: 'restarts' }]),
  locks: listGuestLocks,
  text,
  steps: ['find', 'backup', 'check'],
  async run(context) {
    const { payload, proxmox, step, strings } = context
    const { storage, mode, vmid } = payload
    const guest = await locateGuest(context)

    // The `stop` and `suspend` modes interrupt a running guest, so we check afterwards that it is running again.
    const isRunning = async () => isWorking(await proxmox.guestState(guest))
    const interruptsGuest = mode !== 'snapshot' && (await step.run('find', isRunning, 'running'))

    // Pass `remove: false`, or Proxmox would delete older backups according to the storage's retention settings.
    const params = { storage, mode, compress: 'zstd', 'notes-template': '{{guestname}}', remove: false }
    const { starttime } = await runTask(context, 'backup', {
      guest,
      type: 'vzdump',
      send: () => proxmox.backUp(guest, params),
    })

    return step.verify('check', async () => {
      const volumes = await proxmox.storageContents(guest.node, storage, 'backup')
      const backup = volumes.findLast((volume) => volume.vmid === vmid && (volume.ctime ?? 0) >= starttime)
      if (!backup) throw new UserError('not-there-after', { what: `${strings.guests.backup} (${storage})` })

      return {
        values: { guest: guestTitle(payload), storage },
        fields: [
          { name: strings.guests.backup, value: backupId(backup) },
          { name: strings.labels.size, value: formatSize(backup.size) },
        ],
        warnings: interruptsGuest ? await warnUnlessWorking(context, [payload]) : [],
        actions: [guestButton('backup verify', vmid, strings)],
      }
    })
  },
  leftovers: describeGuestNow,
})
