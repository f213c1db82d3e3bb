import { z } from 'zod'
import { Refused } from '../../src/core/errors.ts'
import { reads } from '../../src/core/needs.ts'
import { defineWorker } from '../../src/core/worker.ts'

const policy = z.enum(['conditional', 'freeze', 'failover', 'migrate'])

/** Sets what HA does with guests when their node is shut down or rebooted. */
export default defineWorker({
  payload: z.object({ was: policy, to: policy }),
  needs: [reads.cluster, { path: '/', privileges: ['Sys.Modify'] }],
  locks: () => ['ha'],
  text: {
    en: {
      steps: { set: 'Change the datacenter options' },
      done: 'Shutdown policy set to {to}',
    },
    es: {
      steps: { set: 'Cambiar las opciones del datacenter' },
      done: 'Política de apagado fijada en {to}',
    },
  },
  async run({ payload, proxmox, change }) {
    const { was, to } = payload
    const readPolicy = async () => (await proxmox.clusterOptions()).shutdownPolicy ?? 'conditional'

    await change('set', {
      call: 'PUT /cluster/options',
      isDone: async () => (await readPolicy()) === to,
      send: async () => {
        if ((await readPolicy()) !== was) throw new Refused('ha-changed-meanwhile', { what: 'shutdown_policy' })
        await proxmox.updateClusterOptions({ ha: `shutdown_policy=${to}` })
      },
    })
    return { values: { to } }
  },
})
