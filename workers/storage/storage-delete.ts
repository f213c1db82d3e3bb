/**
 * The worker for `storage delete`. It deletes one volume, such as a disk, backup or ISO image. The guard in front of
 * the request checks again that no guest uses it.
 *
 * After a crash, the job finds its `imgdel` task again. That task only identifies the guest and the storage
 * (`100@local`), so to avoid mixing up two tasks, we only allow one deletion per storage at a time.
 */
import { z } from 'zod'
import { listGuestLocks } from '../../src/cluster/guests/guest-job.ts'
import { findVolume } from '../../src/cluster/storage/volumes.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { text } from './storage-delete.text.ts'

export default defineWorker({
  payload: z.object({
    node: z.string(),
    storage: z.string(),
    volid: z.string(),
    /** The guest that owns the disk or backup, if any. */
    vmid: z.number().optional(),
    /** Only read as part of the plan's hash. Without it, a deletion that is already waiting would ask again. */
    isDisk: z.boolean(),
    /** Whether to remove the volume's protection flag first. */
    unprotect: z.boolean().optional(),
  }),
  permissions: [readPermissions.storages, { path: '/storage/{storage}', privileges: ['Datastore.Allocate'] }],
  locks: ({ storage, vmid }) => [`volumes:${storage}`, ...listGuestLocks({ vmid })],
  text,
  steps: ['unprotect', 'delete', 'check'],
  async run({ payload, proxmox, step, userError }) {
    const { node, storage, volid, vmid } = payload

    if (payload.unprotect) {
      await step.change('unprotect', {
        call: `PUT /nodes/${node}/storage/${storage}/content`,
        id: volid,
        isDone: async () => !(await findVolume(proxmox, node, volid))?.protected,
        send: () => proxmox.unprotectVolume(node, storage, volid),
      })
    }

    await step.task('delete', {
      node,
      types: ['imgdel'],
      id: vmid === undefined ? storage : `${vmid}@${storage}`,
      send: () => proxmox.deleteVolume(node, volid),
    })

    return step.verify('check', async () => {
      const isListed = (await findVolume(proxmox, node, volid)) !== undefined
      if (isListed) throw userError('volume-still-there', { volid, storage })
      return { values: { volid } }
    })
  },
  leftovers: async ({ payload: { node, volid }, proxmox, translate }) =>
    (await findVolume(proxmox, node, volid)) ? [translate('left', { volid })] : [],
})
