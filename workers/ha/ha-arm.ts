/**
 * The worker for `ha arm` and `ha disarm`, which turn high availability (HA) on or off for the whole cluster. While HA
 * is disarmed, failed nodes aren't fenced (forced to reset) and their guests aren't recovered.
 *
 * Proxmox responds with OK before anything has happened, so the job waits until the HA status shows the new state. If
 * that takes too long, it ends with a warning.
 *
 * After a crash, the request isn't sent again if the status shows that HA has received it. The wait starts over.
 */

import { z } from 'zod'
import { vmidOfSid } from '../../src/cluster/guests/ha-state.ts'
import { armEffect, disarmEffect, isArmed, isDisarmedWith, readArming } from '../../src/cluster/ha/arming.ts'
import { type Field, optionalField } from '../../src/core/message.ts'
import { bestEffort } from '../../src/core/observed.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { defineWorker, type OutcomeWith, type RunContext } from '../../src/core/worker.ts'
import { withoutReturned } from '../../src/features/power/left-ignored.ts'
import { buildStateChange, readHaStates } from '../../src/features/power/shutdown/ha-states.ts'
import { text } from './ha-arm.text.ts'

/**
 * How long to wait for the new state. Disarming has to wait for every node's HA service, and for any guest that is
 * being fenced, recovered or moved.
 */
const stateTimeoutMs = 180_000
/** The key of the `ask` step that runs `returnToHa`, which running jobs have stored. Each guest's key is its VMID. */
const returnKey = 2

const payloadSchema = z.discriminatedUnion('to', [
  z.object({
    to: z.literal('armed'),
    /**
     * The HA IDs (such as `vm:100`) of guests that `cluster shutdown` left `ignored`. They are set to `started`
     * first.
     */
    sids: z.array(z.string()).optional(),
  }),
  // With `freeze`, HA's guests can't be started or stopped while it is disarmed. With `ignore`, users manage them by
  // hand.
  z.object({ to: z.literal('disarmed'), mode: z.enum(['freeze', 'ignore']) }),
])
type Context = RunContext<z.output<typeof payloadSchema>, typeof text.en>

export default defineWorker({
  payload: payloadSchema,
  permissions: [readPermissions.cluster, { path: '/', privileges: ['Sys.Console'] }],
  locks: () => ['ha'],
  text,
  steps: ['ask', 'done'],
  async run(context) {
    const { payload, proxmox, step, expectChanges } = context

    const sids = payload.to === 'armed' ? payload.sids : undefined
    const returnedCount = sids ? await step.run('ask', () => returnToHa(context, sids), returnKey) : 0
    const fields = describeReturned(context, returnedCount)

    // The state is `unknown` on Proxmox versions that can't disarm HA, so there is nothing left to do there.
    const isAlwaysArmed = sids !== undefined && (await readArming(proxmox)).state === 'unknown'
    if (isAlwaysArmed) return step.verify('done', () => readReturned(context, sids), { soFar: { fields } })

    // Don't alert on the change, even after the job ends. HA is meant to stay disarmed until someone arms it.
    await expectChanges([{ kinds: ['ha.disarmed', 'ha.armed'], remains: true }], { forMs: stateTimeoutMs })
    await step.change('ask', payload.to === 'armed' ? armEffect(proxmox) : disarmEffect(proxmox, payload.mode))
    return step.verify('done', () => waitForRequestedState(context, fields), { soFar: { fields } })
  },
  leftovers: async ({ proxmox, translate }) => [translate('left', { state: (await readArming(proxmox)).state })],
})

/**
 * Sets the `ignored` guests to `started`, and returns how many of `sids` are in that state afterwards. A guest that
 * someone has removed from HA or set to another state is left alone.
 */
async function returnToHa(context: Context, sids: readonly string[]): Promise<number> {
  const { proxmox, job, power, step } = context
  // Remember which shutdown job the record belongs to, so that we can tell below whether it has been replaced.
  const shutdownJobId = (await power.readShutdown(job.cluster))?.shown.job
  const statesBefore = await readHaStates(proxmox)
  for (const sid of sids.filter((sid) => statesBefore.get(sid) === 'ignored')) {
    const change = buildStateChange({ proxmox, job }, { sid, from: 'ignored', to: 'started' })
    await step.change('ask', change, vmidOfSid(sid))
  }

  const returnedSids = await listStarted(context, sids)
  // Remove these guests from the record that `cluster start` works from, unless a new shutdown has begun in the
  // meantime and needs its full record.
  const record = await power.readShutdown(job.cluster)
  if (record && record.shown.job === shutdownJobId)
    await power.saveShutdown(job.cluster, withoutReturned(record, returnedSids))
  return returnedSids.length
}

async function listStarted({ proxmox }: Context, sids: readonly string[]): Promise<string[]> {
  const states = await readHaStates(proxmox)
  return sids.filter((sid) => states.get(sid) === 'started')
}

const describeReturned = ({ translate }: Context, count: number): Field[] =>
  optionalField(translate('returned'), count > 0 && translate('starts', { count }))

/** Returns the outcome of a job that only had to return guests to HA. */
async function readReturned(context: Context, sids: readonly string[]): Promise<OutcomeWith<'now'>> {
  const returnedSids = await listStarted(context, sids)
  return { values: { now: context.translate('armed') }, fields: describeReturned(context, returnedSids.length) }
}

/** Waits until the HA status shows the requested state, and returns the outcome. A timeout only causes a warning. */
async function waitForRequestedState(context: Context, fields: Field[]): Promise<OutcomeWith<'now'>> {
  const { payload, proxmox, pollUntil, translate } = context
  async function checkState(): Promise<'reached' | undefined> {
    const arming = await readArming(proxmox)
    const isReached = payload.to === 'armed' ? isArmed(arming) : isDisarmedWith(payload.mode, arming)
    return isReached ? 'reached' : undefined
  }

  if (await pollUntil(checkState, { intervalMs: 1000, timeoutMs: stateTimeoutMs })) {
    if (payload.to === 'armed') await waitUntilThawed(context)
    return { values: { now: translate(payload.to) }, fields }
  }

  const { state } = await readArming(proxmox)
  return { values: { now: translate('asked') }, warnings: [translate('late', { state })] }
}

/**
 * Waits up to 30 s for HA to unfreeze the guests, because it drops requests for a guest until its node has resumed
 * work. A timeout isn't an error, since the guests of a rebooting node stay frozen.
 */
async function waitUntilThawed({ proxmox, pollUntil }: Context): Promise<void> {
  const areThawed = async (): Promise<true | undefined> =>
    (await proxmox.haStatus()).every(({ crmState }) => crmState !== 'freeze' && crmState !== 'request_stop') ||
    undefined
  await bestEffort(pollUntil(areThawed, { intervalMs: 1000, timeoutMs: 30_000 }), 'HA is armed either way')
}
