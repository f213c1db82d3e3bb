/**
 * The worker for `node revert-network`. It discards a node's pending network changes, which Proxmox has saved but not
 * yet applied. The active network configuration isn't affected.
 *
 * After a crash, the request is only sent if the node still has pending changes.
 */
import { z } from 'zod'
import { confirmChange } from '../../src/core/evidence/confirm-change.ts'
import { defineWorker } from '../../src/core/worker.ts'

export default defineWorker({
  payload: z.object({ node: z.string() }),
  permissions: [{ path: '/nodes/{node}', privileges: ['Sys.Modify'] }],
  locks: ({ node }) => [`node:${node}`],
  text: {
    en: {
      steps: { revert: 'Discard the changes' },
      done: 'Pending network changes of {node} discarded',
      errors: {
        'network-still-pending': {
          says: 'Proxmox accepted the request, but {node} still has pending network changes.',
          hint: 'node network {node}',
        },
      },
    },
    es: {
      steps: { revert: 'Descartar los cambios' },
      done: 'Cambios de red pendientes de {node} descartados',
      errors: {
        'network-still-pending': 'Proxmox aceptó la solicitud, pero {node} aún tiene cambios de red pendientes.',
      },
    },
  },
  async run({ payload: { node }, proxmox, applyOnce, runStep, pollUntil, userError }) {
    const isDone = async () => (await proxmox.hostNetwork(node)).changes === undefined
    await applyOnce('revert', {
      call: `DELETE /nodes/${node}/network`,
      isDone,
      send: () => proxmox.revertNetwork(node),
    })

    // Poll until the pending changes are gone, and throw the given error if they remain.
    const verified = await confirmChange(
      { runStep, pollUntil },
      'revert',
      isDone,
      userError('network-still-pending', { node }),
    )
    return { verified, values: { node } }
  },
})
