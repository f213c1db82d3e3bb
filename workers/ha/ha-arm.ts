/**
 * Arms or disarms HA (high availability) in the whole cluster. While it is disarmed, failed nodes are not fenced
 * (forced to reset) and their guests are not recovered.
 *
 * Proxmox answers OK before anything has happened, so the job waits until the HA status shows the new state. If that
 * takes too long, it ends with a warning.
 *
 * After a crash the request is not sent again if the status shows that HA has taken it, and the wait starts over.
 */

import { z } from 'zod'
import { vmidOfSid } from '../../src/cluster/guests/ha-state.ts'
import { armEffect, disarmEffect, isArmed, isDisarmedWith, readArming } from '../../src/cluster/ha/arming.ts'
import { optionalField } from '../../src/core/message.ts'
import { bestEffort, known, observe } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { withoutReturned } from '../../src/features/power/left-ignored.ts'
import { buildStateChange, readHaStates } from '../../src/features/power/shutdown/ha-states.ts'

/** Disarming waits for the HA service of every node, and while a guest is being fenced, recovered or moved. */
const doneTimeoutMs = 180_000
/** The iteration of the step `ask` that returns guests to HA. The change of a resource uses its VMID. */
const returnIteration = 2

export default defineWorker({
  payload: z.discriminatedUnion('to', [
    z.object({
      to: z.literal('armed'),
      /** The resources that a cluster shutdown has left `ignored`. They are set to `started` first. */
      sids: z.array(z.string()).optional(),
    }),
    z.object({ to: z.literal('disarmed'), mode: z.enum(['freeze', 'ignore']) }),
  ]),
  permissions: [readPermissions.cluster, { path: '/', privileges: ['Sys.Console'] }],
  locks: () => ['ha'],
  text: {
    en: {
      steps: { ask: 'Send the request to HA', done: 'Wait until HA has done it' },
      done: 'HA {now}',
      strings: {
        armed: 'armed',
        returned: 'Back in HA',
        starts: '{count} guests. To undo the rest of the shutdown: `cluster start`',
        disarmed: 'DISARMED: failed nodes are not fenced and their guests not recovered until ha arm',
        late: 'HA has accepted the request but is still {state}. It waits while a guest is being fenced, recovered or moved. See: ha status',
        asked: 'is changing',
        left: 'HA is {state}',
      },
    },
    es: {
      steps: { ask: 'Enviar la solicitud a HA', done: 'Esperar a que HA termine' },
      done: 'HA {now}',
      strings: {
        armed: 'armada',
        returned: 'De vuelta en HA',
        starts: '{count} guests. Para deshacer el resto del apagado: `cluster start`',
        disarmed: 'DESARMADA: hasta ha arm no se aíslan los nodos que fallan ni se recuperan sus guests',
        late: 'HA aceptó la solicitud, pero todavía está en {state}. Espera mientras un guest se aísla, se recupera o se mueve. Mira: ha status',
        asked: 'está cambiando',
        left: 'HA está en {state}',
      },
    },
  },
  async run({ payload, proxmox, job, power, applyOnce, runStep, pollUntil, translate, expectChanges }) {
    /** Returns how many are `started` afterwards. One that somebody has removed, or set to another state, stays as it is. */
    async function returnToHa(sids: readonly string[]): Promise<number> {
      const shutdownJob = (await power.readShutdown(job.cluster))?.shown.job
      const before = await readHaStates(proxmox)
      for (const sid of sids.filter((sid) => before.get(sid) === 'ignored')) {
        const effect = buildStateChange({ proxmox, job }, { sid, from: 'ignored', to: 'started' })
        await applyOnce('ask', effect, vmidOfSid(sid))
      }

      const after = await readHaStates(proxmox)
      const returned = sids.filter((sid) => after.get(sid) === 'started')
      // A shutdown that has begun meanwhile needs its whole record.
      const record = await power.readShutdown(job.cluster)
      if (record && record.shown.job === shutdownJob)
        await power.saveShutdown(job.cluster, withoutReturned(record, returned))
      return returned.length
    }

    async function isAsWanted(): Promise<boolean> {
      const arming = await readArming(proxmox)
      return payload.to === 'armed' ? isArmed(arming) : isDisarmedWith(payload.mode, arming)
    }

    /** HA drops requests for a guest until its node has resumed work. The guests of a node that is rebooting stay frozen. */
    async function waitUntilThawed(): Promise<void> {
      const areThawed = async (): Promise<true | undefined> =>
        (await proxmox.haStatus()).every(({ crmState }) => crmState !== 'freeze' && crmState !== 'request_stop') ||
        undefined
      await bestEffort(pollUntil(areThawed, { intervalMs: 1000, timeoutMs: 30_000 }), 'HA is armed either way')
    }

    const sids = payload.to === 'armed' ? payload.sids : undefined
    const count = sids ? await runStep('ask', () => returnToHa(sids), returnIteration) : 0
    const fields = optionalField(translate('returned'), count > 0 && translate('starts', { count }))
    const isAlwaysArmed = sids !== undefined && (await readArming(proxmox)).state === 'unknown'
    if (isAlwaysArmed) return { verified: known(count), values: { now: translate('armed') }, fields }

    // HA stays disarmed on purpose after this job, until somebody arms it.
    await expectChanges([{ kinds: ['ha.disarmed', 'ha.armed'], remains: true }], { forMs: doneTimeoutMs })
    await applyOnce('ask', payload.to === 'armed' ? armEffect(proxmox) : disarmEffect(proxmox, payload.mode))

    return runStep('done', async () => {
      const checkDone = async () => (await isAsWanted()) || undefined
      const verified = await observe(pollUntil(checkDone, { intervalMs: 1000, timeoutMs: doneTimeoutMs }))
      if (!verified.isKnown) return { verified }
      if (verified.value && payload.to === 'armed') await waitUntilThawed()
      if (verified.value) return { verified, values: { now: translate(payload.to) }, fields }

      const { state } = await readArming(proxmox)
      return { verified: known(state), values: { now: translate('asked') }, warnings: [translate('late', { state })] }
    })
  },
  leftovers: async ({ proxmox, translate }) => [translate('left', { state: (await readArming(proxmox)).state })],
})
