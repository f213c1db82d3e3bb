import { z } from 'zod'
import { defineWorker } from '../../src/core/worker.ts'

/** Discards the network changes of a node that are not applied yet. */
export default defineWorker({
  payload: z.object({ node: z.string() }),
  needs: [{ path: '/nodes/{node}', privileges: ['Sys.Modify'] }],
  locks: ({ node }) => [`node:${node}`],
  text: {
    en: { steps: { revert: 'Discard the changes' }, done: 'Pending network changes of {node} discarded' },
    es: { steps: { revert: 'Descartar los cambios' }, done: 'Cambios de red pendientes de {node} descartados' },
  },
  async run({ payload: { node }, proxmox, change }) {
    await change('revert', {
      call: `DELETE /nodes/${node}/network`,
      isDone: async () => (await proxmox.hostNetwork(node)).changes === undefined,
      send: () => proxmox.revertNetwork(node),
    })
    return { values: { node } }
  },
})
