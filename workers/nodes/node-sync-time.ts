/**
 * The worker for `node sync-time`. It restarts chrony, the service that syncs a node's clock with time servers.
 *
 * We can't know when chrony will reach a server, so the job only checks that the service is running. After a crash, it
 * waits for the same restart task.
 */
import { z } from 'zod'
import { defineWorker } from '../../src/core/worker.ts'
import { text } from './node-sync-time.text.ts'

export default defineWorker({
  payload: z.object({ node: z.string() }),
  permissions: [{ path: '/nodes/{node}', privileges: ['Sys.Modify'] }],
  locks: ({ node }) => [`node:${node}`],
  text,
  steps: ['restart', 'check'],
  async run({ payload: { node }, proxmox, step, userError }) {
    await step.task('restart', { node, types: ['srvrestart'], id: 'chrony', send: () => proxmox.restartChrony(node) })

    const state = await step.verify('check', () => proxmox.chronyState(node))
    if (state !== 'running') throw userError('chrony-not-running', { node, state })
    return step.finish(state, { values: { node } })
  },
})
