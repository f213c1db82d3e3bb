/**
 * The worker for `node sync-time`. It restarts chrony, the service that syncs a node's clock with time servers.
 *
 * We can't know when chrony will reach a server, so the job only checks that the service is running. After a crash, it
 * waits for the same restart task.
 */
import { z } from 'zod'
import { known } from '../../src/core/observed.ts'
import { defineWorker } from '../../src/core/worker.ts'

export default defineWorker({
  payload: z.object({ node: z.string() }),
  permissions: [{ path: '/nodes/{node}', privileges: ['Sys.Modify'] }],
  locks: ({ node }) => [`node:${node}`],
  text: {
    en: {
      steps: { restart: 'Restart chrony', check: 'Check the service' },
      done: 'chrony restarted on {node}. To check the clock: node check',
      errors: {
        'chrony-not-running': {
          says: 'chrony is in the state "{state}" on {node} after its restart.',
          hint: 'node log {node} service:chrony',
        },
      },
    },
    es: {
      steps: { restart: 'Reiniciar chrony', check: 'Comprobar el servicio' },
      done: 'chrony reiniciado en {node}. Para revisar el reloj: node check',
      errors: {
        'chrony-not-running': 'chrony está en el estado «{state}» en {node} tras reiniciarlo.',
      },
    },
  },
  async run({ payload: { node }, proxmox, runStep, startTaskOnce, waitForTask, userError }) {
    const send = () => proxmox.restartChrony(node)
    await waitForTask('restart', await startTaskOnce('restart', { node, types: ['srvrestart'], id: 'chrony', send }))

    const state = await runStep('check', () => proxmox.chronyState(node))
    if (state !== 'running') throw userError('chrony-not-running', { node, state })
    return { verified: known(state), values: { node } }
  },
})
