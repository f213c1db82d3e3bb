/**
 * The worker for `storage update`, which changes a storage's settings and then checks its availability on every node.
 *
 * The job fails if a guest depends on something that the storage would lose, such as a node or a content type. We send
 * the digest (hash) that `storage.cfg` had when the job was planned, so Proxmox rejects the request if the file has
 * changed since.
 *
 * After a crash, nothing is sent if the storage already has the requested settings.
 */
import { z } from 'zod'
import { refuseUsedStorage } from '../../src/cluster/guests/storage-users.ts'
import { readStorage } from '../../src/cluster/storage/find-storage.ts'
import { changedSettings } from '../../src/cluster/storage/storage-compare.ts'
import { checkEveryNode } from '../../src/cluster/storage/storage-reach.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { text } from './storage-update.text.ts'

export default defineWorker({
  payload: z.object({
    storage: z.string(),
    set: z.object({
      content: z.array(z.string()).optional(),
      /** The nodes that may use the storage, or `null` for all nodes. */
      nodes: z.array(z.string()).nullable().optional(),
      shared: z.boolean().optional(),
      disabled: z.boolean().optional(),
    }),
    digest: z.string().optional(),
    node: z.string(),
  }),
  permissions: [
    readPermissions.storages,
    readPermissions.cluster,
    { path: '/storage', privileges: ['Datastore.Allocate'] },
  ],
  locks: () => ['storage'],
  text,
  steps: ['update', 'reach'],
  async run({ payload, proxmox, step, pollUntil, strings, userError }) {
    const { storage, set, digest, node } = payload
    const params = {
      content: set.content?.join(','),
      nodes: set.nodes?.join(','),
      // A storage without a `nodes` setting is available on all nodes.
      delete: set.nodes === null ? 'nodes' : undefined,
      shared: set.shared,
      disable: set.disabled,
      digest,
    }
    const hasWantedSettings = async () =>
      Object.keys(changedSettings(await readStorage(proxmox, storage), set)).length === 0

    // Don't store this check as a step, so that it runs again after a crash.
    if (!(await hasWantedSettings())) await refuseUsedStorage(proxmox, storage, { changes: set })

    await step.change('update', {
      call: 'PUT /storage/{storage}',
      id: storage,
      isDone: hasWantedSettings,
      send: () => proxmox.updateStorage(storage, params, { prefer: node }),
    })
    return step.verify('reach', async () => {
      if (!(await hasWantedSettings())) throw userError('storage-not-saved', { storage })

      const { summary, fields, warnings } = await checkEveryNode(storage, { proxmox, strings, pollUntil })
      return { values: { storage, nodes: summary }, fields, warnings }
    })
  },
})
