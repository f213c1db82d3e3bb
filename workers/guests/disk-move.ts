/**
 * Moves one disk of a guest to another storage, optionally in another format.
 *
 * Proxmox copies the disk in a task, and deletes the old volume only when the guest uses the new one. It refuses the
 * request if the configuration no longer has the digest (hash) that the plan saw. After a crash the job waits for the
 * same task instead of starting a second copy.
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
import { known } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { defineWorker } from '../../src/core/worker.ts'

export default defineWorker({
  payload: GuestId.extend({
    disk: z.string(),
    storage: z.string(),
    format: z.string().optional(),
    digest: z.string().optional(),
  }),
  permissions: [...diskPermissions, readPermissions.storages],
  locks: listGuestLocks,
  text: {
    en: {
      steps: { find: 'Find its node', move: 'Copy the disk', check: 'Check the configuration' },
      done: '{guest}: disk {disk} moved to {storage}',
    },
    es: {
      steps: { find: 'Buscar su nodo', move: 'Copiar el disco', check: 'Comprobar la configuración' },
      done: '{guest}: disco {disk} movido a {storage}',
    },
  },
  async run(context) {
    const { payload, proxmox, runStep } = context
    const { disk, storage, format, digest } = payload
    const guest = await locateGuest(context)

    const send = () => proxmox.moveDisk(guest, disk, { storage, format, digest, delete: true })
    await runTask(context, 'move', { guest, type: guest.kind === 'qemu' ? 'qmmove' : 'move_volume', send })

    return runStep('check', async () => {
      const { drives } = parseConfig(await proxmox.guestConfig(guest))
      const moved = drives.filter((drive) => 'volid' in drive).find(({ key }) => key === disk)
      if (moved?.storage !== storage) throw new UserError('not-there-after', { what: `${disk}: ${storage}` })
      if (format !== undefined && formatOf(moved) !== format) {
        throw new UserError('not-there-after', { what: `${disk}: ${format}` })
      }

      return { verified: known(moved.volid), values: { guest: guestTitle(payload), disk, storage } }
    })
  },
  leftovers: async (context) => [...(await describeGuestNow(context)), ...(await describeLeftCopies(context))],
})
