/**
 * Removes a storage from the cluster's configuration. The data on it is kept.
 *
 * The job refuses if a guest uses the storage, or if its name belongs to a storage with other settings than the plan
 * saw. After a crash both are checked again, and nothing is sent if the storage is gone.
 */
import { z } from 'zod'
import { refuseUsedStorage } from '../../src/cluster/guests/storage-users.ts'
import { isStorageThere } from '../../src/cluster/storage/find-storage.ts'
import { UserError } from '../../src/core/errors.ts'
import { confirmChange } from '../../src/core/evidence/confirm-change.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { defineWorker } from '../../src/core/worker.ts'

export default defineWorker({
  payload: z.object({
    id: z.string(),
    type: z.string(),
    /** Its settings when the job was planned. A job of format 1 knows only the type. */
    params: z.record(z.string(), z.union([z.string(), z.boolean()])).optional(),
  }),
  permissions: [readPermissions.storages, { path: '/storage', privileges: ['Datastore.Allocate'] }],
  locks: () => ['storage'],
  text: {
    en: {
      steps: { remove: 'Remove it' },
      done: 'Storage {id} removed from the cluster',
      errors: {
        'storage-still-there': {
          says: 'Proxmox accepted the request, but still lists the storage {id}.',
          hint: 'storage list',
        },
      },
      strings: { left: 'Storage {id} still exists in storage.cfg' },
    },
    es: {
      steps: { remove: 'Quitarlo' },
      done: 'Almacenamiento {id} quitado del clúster',
      errors: {
        'storage-still-there': {
          says: 'Proxmox aceptó la solicitud, pero aún muestra el almacenamiento {id}.',
          hint: 'storage list',
        },
      },
      strings: { left: 'El almacenamiento {id} todavía existe en storage.cfg' },
    },
  },
  async run({ payload, proxmox, applyOnce, runStep, pollUntil, userError }) {
    const { id, type, params } = payload
    const isRemoved = async (): Promise<boolean> => {
      if (params) return !(await isStorageThere(proxmox, { id, type, params }))
      const existing = (await proxmox.storageConfig()).find(({ storage }) => storage === id)
      if (existing && existing.type !== type) throw new UserError('storage-other', { id, type: existing.type })
      return existing === undefined
    }

    // This is not a step, so that it is checked again after a crash.
    if (!(await isRemoved())) await refuseUsedStorage(proxmox, id)

    await applyOnce('remove', {
      call: 'DELETE /storage/{storage}',
      id,
      isDone: isRemoved,
      send: () => proxmox.deleteStorage(id),
    })

    const verified = await confirmChange(
      { runStep, pollUntil },
      'remove',
      isRemoved,
      userError('storage-still-there', { id }),
    )
    return { verified, values: { id } }
  },
  async leftovers({ payload: { id }, proxmox, translate }) {
    const exists = (await proxmox.storageConfig()).some(({ storage }) => storage === id)
    return exists ? [translate('left', { id }), { undone: 'remove' }] : []
  },
})
