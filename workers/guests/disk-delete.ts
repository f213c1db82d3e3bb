/**
 * The worker for `vm disk delete`, which deletes a disk that is detached from its guest. Proxmox lists a detached disk
 * under a configuration key such as `unused0`, and destroys the volume when that key is removed.
 *
 * Proxmox reuses these keys, so `unused0` could refer to a different disk by the time the job runs. We therefore send
 * the digest (hash) of the configuration that the command saw, and Proxmox rejects the request if anything has changed.
 * For the same reason, after a crash the job looks for the volume ID instead of the key.
 */
import { z } from 'zod'
import { parseConfig } from '../../src/cluster/guests/config/parse.ts'
import { guestTitle } from '../../src/cluster/guests/guest.ts'
import {
  describeGuestNow,
  diskPermissions,
  GuestId,
  listGuestLocks,
  locateGuest,
} from '../../src/cluster/guests/guest-job.ts'
import { findVolume } from '../../src/cluster/storage/volumes.ts'
import { UserError } from '../../src/core/errors.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { text } from './disk-delete.text.ts'

export default defineWorker({
  payload: GuestId.extend({ disk: z.string(), volid: z.string(), digest: z.string().optional() }),
  permissions: [...diskPermissions, readPermissions.storages],
  locks: listGuestLocks,
  text,
  steps: ['find', 'delete', 'check'],
  async run(context) {
    const { payload, proxmox, step } = context
    const { disk, volid, digest, vmid } = payload
    const guest = await locateGuest(context)

    await step.change('delete', {
      call: `PUT /nodes/{node}/${guest.kind}/{vmid}/config`,
      id: String(vmid),
      isDone: async () =>
        parseConfig(await proxmox.guestConfig(guest)).unusedDisks.every((unused) => unused.volid !== volid),
      send: () => proxmox.updateGuest(guest, { delete: disk, digest }),
    })

    return step.verify('check', async () => {
      const isListed = (await findVolume(proxmox, guest.node, volid)) !== undefined
      if (isListed) throw new UserError('still-set', { what: volid, vmid })
      return { values: { guest: guestTitle(payload), volid } }
    })
  },
  leftovers: describeGuestNow,
})
