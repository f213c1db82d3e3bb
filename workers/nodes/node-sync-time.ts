import { z } from 'zod'
import { Refused } from '../../src/core/errors.ts'
import { known } from '../../src/core/observed.ts'
import { defineWorker } from '../../src/core/worker.ts'

/** Restarts chrony. When it reaches a time server is unknown, so the job does not wait for the clock. */
export default defineWorker({
  payload: z.object({ node: z.string() }),
  needs: [{ path: '/nodes/{node}', privileges: ['Sys.Modify'] }],
  locks: ({ node }) => [`node:${node}`],
  text: {
    en: {
      steps: { restart: 'Restart chrony', check: 'Check the service' },
      done: 'chrony restarted on {node}. To check the clock: node check',
      refusals: {
        'chrony-not-running': {
          says: 'chrony is in the state "{state}" on {node} after its restart.',
          hint: 'node log {node} service:chrony',
        },
      },
    },
    es: {
      steps: { restart: 'Reiniciar chrony', check: 'Comprobar el servicio' },
      done: 'chrony reiniciado en {node}. Para revisar el reloj: node check',
      refusals: {
        'chrony-not-running': {
          says: 'chrony está en el estado «{state}» en {node} tras reiniciarlo.',
          hint: 'node log {node} service:chrony',
        },
      },
    },
  },
  async run({ payload: { node }, proxmox, step, effect, follow }) {
    const send = () => proxmox.restartChrony(node)
    await follow('restart', await effect('restart', { node, types: ['srvrestart'], id: 'chrony', send }))

    const state = await step('check', () => proxmox.chronyState(node))
    if (state !== 'running') throw new Refused('chrony-not-running', { node, state })
    return { verified: known(state), values: { node } }
  },
})
