import { z } from 'zod'
import { defineWorker } from '../../src/core/worker.ts'

/** Restarts chrony. When it reaches a time server is unknown, so the job does not wait for the clock. */
export default defineWorker({
  payload: z.object({ node: z.string() }),
  needs: [{ path: '/nodes/{node}', privileges: ['Sys.Modify'] }],
  locks: ({ node }) => [`node:${node}`],
  text: {
    en: { steps: { restart: 'Restart chrony' }, done: 'chrony restarted on {node}. To check the clock: node check' },
    es: {
      steps: { restart: 'Reiniciar chrony' },
      done: 'chrony reiniciado en {node}. Para revisar el reloj: node check',
    },
  },
  async run({ payload: { node }, proxmox, effect, follow }) {
    const send = () => proxmox.restartChrony(node)
    await follow('restart', await effect('restart', { node, types: ['srvrestart'], id: 'chrony', send }))
    return { values: { node } }
  },
})
