import { z } from 'zod'
import { armEffect, disarmEffect, isArmed, isDisarmedWith, readArming } from '../../src/cluster/ha/arming.ts'
import { reads } from '../../src/core/needs.ts'
import { known, observe } from '../../src/core/observed.ts'
import { defineWorker } from '../../src/core/worker.ts'

/** Disarming waits for the HA service of every node, and while a guest is being fenced, recovered or moved. */
const doneWithinMs = 180_000

/**
 * Arms or disarms HA in the whole cluster. Proxmox answers OK before anything has happened, so the job waits until the HA
 * status shows the new state.
 */
export default defineWorker({
  payload: z.discriminatedUnion('to', [
    z.object({ to: z.literal('armed') }),
    z.object({ to: z.literal('disarmed'), mode: z.enum(['freeze', 'ignore']) }),
  ]),
  needs: [reads.cluster, { path: '/', privileges: ['Sys.Console'] }],
  locks: () => ['ha'],
  text: {
    en: {
      steps: { ask: 'Send the request to HA', done: 'Wait until HA has done it' },
      done: 'HA {now}',
      words: {
        armed: 'armed',
        disarmed: 'DISARMED: failed nodes are not fenced and their guests not recovered until ha arm',
        late: 'HA has accepted the request but is still {state}. It waits while a guest is being fenced, recovered or moved. See: ha status',
        asked: 'is changing',
        left: 'HA is {state}',
      },
    },
    es: {
      steps: { ask: 'Enviar la solicitud a HA', done: 'Esperar a que HA termine' },
      done: 'HA {now}',
      words: {
        armed: 'armada',
        disarmed: 'DESARMADA: hasta ha arm no se aíslan los nodos que fallan ni se recuperan sus guests',
        late: 'HA aceptó la solicitud, pero todavía está en {state}. Espera mientras un guest se aísla, se recupera o se mueve. Mira: ha status',
        asked: 'está cambiando',
        left: 'HA está en {state}',
      },
    },
  },
  async run({ payload, proxmox, change, step, until, say, expectChanges }) {
    async function isAsWanted(): Promise<boolean> {
      const arming = await readArming(proxmox)
      return payload.to === 'armed' ? isArmed(arming) : isDisarmedWith(payload.mode, arming)
    }

    // HA stays disarmed on purpose after this job, until somebody arms it.
    await expectChanges([{ kinds: ['ha.disarmed', 'ha.armed'], remains: true }], { forMs: doneWithinMs })
    await change('ask', payload.to === 'armed' ? armEffect(proxmox) : disarmEffect(proxmox, payload.mode))

    return step('done', async () => {
      const checkDone = async () => (await isAsWanted()) || undefined
      const verified = await observe(until(checkDone, { everyMs: 1000, withinMs: doneWithinMs }))
      if (!verified.isKnown) return { verified }
      if (verified.value) return { verified, values: { now: say(payload.to) } }

      const { state } = await readArming(proxmox)
      return { verified: known(state), values: { now: say('asked') }, warnings: [say('late', { state })] }
    })
  },
  leftovers: async ({ proxmox, say }) => [say('left', { state: (await readArming(proxmox)).state })],
})
