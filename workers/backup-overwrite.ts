import { z } from 'zod'
import { RestoreOrder, restoreNeeds, restoreParams } from '../src/backups/restore.ts'
import { defineWorker } from '../src/core/worker.ts'
import { findSameGuest, guestTitle } from '../src/guests/guest.ts'
import { describeGuestNow, guestButton, lockGuest, runTask, taskType } from '../src/guests/guest-job.ts'

/** Restores a backup over its stopped guest. Proxmox deletes the old disks first, so a cancelled job lets the restore end. */
export default defineWorker({
  payload: RestoreOrder.extend({ vmid: z.int().min(100) }),
  needs: restoreNeeds,
  unstoppable: true,
  locks: lockGuest,
  text: {
    en: {
      steps: { restore: 'Restore the disks', check: 'Check the guest' },
      done: '{guest} restored from its backup',
      words: {
        incomplete:
          'If the restore has begun, its disks may be incomplete. To choose another backup: `backup list {vmid}`',
      },
    },
    es: {
      steps: { restore: 'Restaurar los discos', check: 'Comprobar el guest' },
      done: 'Se restauró {guest} desde su respaldo',
      words: {
        incomplete:
          'Si la restauración empezó, sus discos pueden estar incompletos. Para elegir otro respaldo: `backup list {vmid}`',
      },
    },
  },
  async run(context) {
    const { payload, proxmox, step, words } = context
    const { node, kind, vmid } = payload
    const guest = { node, kind, vmid }
    const send = async () => {
      await findSameGuest(proxmox, payload, context.job.cluster)
      return proxmox.createGuest(node, kind, { vmid, force: true, ...restoreParams(payload) })
    }
    await runTask(context, 'restore', { guest, type: taskType(guest, 'restore'), send })
    return step('check', async () => {
      const { name, status } = await proxmox.guestState(guest)
      return {
        values: { guest: guestTitle({ ...guest, name }) },
        fields: [{ name: words.labels.status, value: words.guestStates[status] }],
        actions: [guestButton('vm start', vmid, words)],
      }
    })
  },
  leftovers: async (context) => [
    ...(await describeGuestNow(context)),
    context.say('incomplete', { vmid: context.payload.vmid }),
  ],
})
