/**
 * The worker for `backup restore` when it overwrites the stopped guest that the backup was made from.
 *
 * Proxmox deletes the old disks first, so cancelling the job doesn't stop the restore. A restore also replaces the
 * guest's description, which is where Quorum keeps the expiry date of a temporary guest. The job therefore reads the
 * date first and writes it back afterwards.
 *
 * After a crash, the job uses the date stored by the `read` step instead of reading it from the restored guest, and
 * waits for the restore task that it already started.
 */
import { z } from 'zod'
import {
  needsRoot,
  RestorePayload,
  restoreParams,
  restorePermissions,
  warnOfMissingSettings,
  withRestoreRights,
} from '../../src/cluster/backups/restore.ts'
import { describeStatus } from '../../src/cluster/guests/describe-guest.ts'
import { describeLeftCopies } from '../../src/cluster/guests/disks/left-disks.ts'
import { expiryChange, parseExpiry } from '../../src/cluster/guests/expiry/expiry.ts'
import { findSameGuest, guestTitle } from '../../src/cluster/guests/guest.ts'
import { describeGuestNow, guestButton, listGuestLocks, runTask, taskType } from '../../src/cluster/guests/guest-job.ts'
import { UserError } from '../../src/core/errors.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { text } from './backup-overwrite.text.ts'

export default defineWorker({
  payload: RestorePayload.extend({ vmid: z.int().min(100) }),
  permissions: restorePermissions,
  onCancel: 'finish-task',
  needsRoot,
  interrupts: ({ vmid }) => [{ vmid, effect: 'erases' }],
  locks: listGuestLocks,
  text,
  steps: ['read', 'restore', 'expiry', 'check'],
  async run(context) {
    const { payload, proxmox, step, strings } = context
    const { node, kind, vmid } = payload
    const guest = { node, kind, vmid }
    const before = await step.run('read', async () => {
      const { description, digest } = await proxmox.guestConfig(guest)
      return { expiresAt: parseExpiry(description), digest }
    })

    // `authorized` is logged in as root@pam if the backup has settings that only root may restore.
    await withRestoreRights(context, 'restore', async (authorized) => {
      const send = async (): Promise<string> => {
        await findSameGuest(proxmox, payload, context.job.cluster)
        // Make sure that the configuration hasn't changed while the job waited for root's password or for a worker. The
        // digest is missing if an earlier release stored the `read` step.
        const { digest } = await proxmox.guestConfig(guest)
        if (before.digest !== undefined && digest !== before.digest) throw new UserError('guest-changed', { vmid })

        return authorized.proxmox.createGuest(node, kind, { vmid, force: true, ...restoreParams(payload) })
      }
      await runTask(authorized, 'restore', { guest, type: taskType(guest, 'restore'), send })
      return guest
    })

    // Write the expiry date back, because users may have changed or removed it since the backup was made. With
    // `tidiesUp`, this happens even if the job has been cancelled.
    const keepExpiry = expiryChange(proxmox, guest, before.expiresAt)
    await step.change('expiry', { ...keepExpiry, tidiesUp: true })

    return step.verify('check', async () => {
      if (!(await keepExpiry.isDone())) throw new UserError('not-there-after', { what: strings.guests.expires })

      const { name, status } = await proxmox.guestState(guest)
      return {
        values: { guest: guestTitle({ ...guest, name }) },
        fields: [{ name: strings.labels.status, value: describeStatus(status, strings) }],
        warnings: await warnOfMissingSettings(context, guest),
        actions: [guestButton('vm start', vmid, strings)],
      }
    })
  },
  leftovers: async (context) => [
    ...(await describeGuestNow(context)),
    ...(await describeLeftCopies(context)),
    context.translate('incomplete', { vmid: context.payload.vmid }),
  ],
})
