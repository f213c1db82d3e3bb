/**
 * The worker for `node revert-network`. It discards a node's pending network changes, which Proxmox has saved but not
 * yet applied. The active network configuration isn't affected.
 *
 * After a crash, the request is only sent if the node still has pending changes.
 */
import { z } from 'zod'
import { confirmChange } from '../../src/core/evidence/confirm-change.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { text } from './node-revert-network.text.ts'

export default defineWorker({
  payload: z.object({ node: z.string() }),
  permissions: [{ path: '/nodes/{node}', privileges: ['Sys.Modify'] }],
  locks: ({ node }) => [`node:${node}`],
  text,
  steps: ['revert'],
  async run({ payload: { node }, proxmox, step, pollUntil, userError }) {
    const isDone = async () => (await proxmox.hostNetwork(node)).changes === undefined
    await step.change('revert', {
      call: `DELETE /nodes/${node}/network`,
      isDone,
      send: () => proxmox.revertNetwork(node),
    })

    // Poll until the pending changes are gone, and throw the given error if they remain.
    const stillPendingError = userError('network-still-pending', { node })
    const readBack = await confirmChange({ step, pollUntil }, 'revert', isDone, stillPendingError)
    return step.finish(readBack, { values: { node } })
  },
})
