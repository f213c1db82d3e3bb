/**
 * Hands the guests back to Proxmox HA at the end of `cluster start`.
 *
 * The shutdown set their HA resources to `ignored`, and usually disarmed HA. We only undo that after starting the
 * guests, because HA doesn't follow the start order and would recover the guests of a node that is merely late. A guest
 * whose storage is missing stays ignored, since HA would fail to start it and put it in the `error` state.
 *
 * After a crash we read the states again, and only send the changes that are still missing.
 */
import { sidOf, vmidOfSid } from '../../../cluster/guests/ha-state.ts'
import { armEffect, findArming, readArming } from '../../../cluster/ha/arming.ts'
import { buildStateChange, readHaStates } from '../shutdown/ha-states.ts'
import type { RecordedGuest, ShutdownRecord } from '../shutdown-record.ts'
import { requirePower, type StartContext, waitUntil } from './context.ts'
import { concernsOneGuest } from './guest-power.ts'
import { listVmids, readStoppedByHa, type StartObstacle } from './guests.ts'

/**
 * What the start did about HA:
 *
 * - `untouched`: the shutdown didn't change HA, or someone has since disarmed it with the mode `freeze`.
 * - `armed`: we armed HA.
 * - `not-armed-yet`: we asked HA to arm, but it didn't do so in time.
 * - `restored`: HA didn't need arming, and we told it to run its guests again.
 * - `held`: we left HA disarmed, because it would put guests without their storage in the `error` state.
 */
export type HaResult = 'untouched' | 'armed' | 'not-armed-yet' | 'restored' | 'held'

/** After a boot, the HA manager may wait two minutes for its lock. */
const armTimeoutMs = 4 * 60_000
/** The number under which the `ha` step stores the request to arm HA. A change to a resource uses its VMID. */
const armIteration = 2

export async function restoreHa(
  context: StartContext,
  record: ShutdownRecord,
  obstacles: readonly StartObstacle[],
): Promise<HaResult> {
  if (record.haChange === 'none' && !record.ignoredSids?.length) return 'untouched'
  await requirePower(context)

  const listManaged = (kind: StartObstacle['kind']): RecordedGuest[] => {
    const vmids = new Set(listVmids(obstacles.filter((obstacle) => obstacle.kind === kind)))
    return record.guests.filter(({ vmid, isHaManaged }) => isHaManaged && vmids.has(vmid))
  }

  // Hand back the ignored guests first. Then undo `haChange`: the shutdown stopped guests through HA, or disarmed it.
  await endIgnoring(context, record, obstacles)
  if (record.haChange === 'none') return 'restored'

  if (record.haChange === 'guests-stopped') {
    await requestStarts(context, record, listManaged('node-off'))
    return 'restored'
  }

  const { mode } = await readArming(context.proxmox)
  if (mode === 'freeze') return 'untouched'
  if (mode === 'ignore' && listManaged('no-storage').length > 0) return 'held'

  const effect = armEffect(context.proxmox)
  await context.step.change('ha', effect, armIteration)
  return (await waitUntil(context, effect.isDone, armTimeoutMs)) ? 'armed' : 'not-armed-yet'
}

/** Returns the HA resources that the shutdown set to `ignored`, except those whose guest has one of these obstacles. */
function listSidsWithout(
  { ignoredSids = [] }: ShutdownRecord,
  obstacles: readonly StartObstacle[],
  kinds: readonly StartObstacle['kind'][],
): string[] {
  const vmids = new Set(listVmids(obstacles.filter(({ kind }) => kinds.includes(kind))))
  return ignoredSids.filter((sid) => !vmids.has(vmidOfSid(sid)))
}

/** Sets the ignored resources back to `started`. Skips any that someone has removed or set to another state. */
async function endIgnoring(
  context: StartContext,
  record: ShutdownRecord,
  obstacles: readonly StartObstacle[],
): Promise<void> {
  const sids = listSidsWithout(record, obstacles, ['gone', 'no-storage'])
  if (sids.length === 0) return

  const states = await readHaStates(context.proxmox)
  for (const sid of sids.filter((sid) => states.get(sid) === 'ignored')) {
    const effect = buildStateChange(context, { sid, from: 'ignored', to: 'started' })
    await context.step.change('ha', effect, vmidOfSid(sid)).catch((error: unknown) => {
      if (!concernsOneGuest(error)) throw error
    })
  }
}

/** Waits until the HA manager has picked up the resources again. Returns those that are still ignored or queued. */
export async function readUnmanagedSids(
  context: StartContext,
  record: ShutdownRecord,
  obstacles: readonly StartObstacle[],
): Promise<string[]> {
  const sids = new Set(listSidsWithout(record, obstacles, ['gone']))
  if (sids.size === 0) return []

  let unmanaged: string[] = []
  const hasSettled = async (): Promise<boolean> => {
    const entries = await context.proxmox.haStatus()
    const recordedEntries = entries.filter(({ sid = '' }) => sids.has(sid))
    const ignored = recordedEntries.filter(({ requestState }) => requestState === 'ignored')
    // A disarmed manager picks up nothing, so there is no point in waiting for it.
    const isArmed = findArming(entries).mode === undefined
    const queued = recordedEntries.filter(({ state }) => isArmed && state === 'queued')

    unmanaged = [...ignored, ...queued].flatMap(({ sid }) => sid ?? [])
    return queued.length === 0
  }
  await waitUntil(context, hasSettled, armTimeoutMs)
  return unmanaged
}

/** Tells HA to start these guests. We can't start them ourselves, because their node is off. */
async function requestStarts(
  { proxmox, step }: StartContext,
  record: ShutdownRecord,
  guests: readonly RecordedGuest[],
): Promise<void> {
  for (const guest of guests) {
    const sid = sidOf(guest)
    const isDone = async () => !(await readStoppedByHa(proxmox, record)).has(guest.vmid)
    const send = () => proxmox.updateHaResource(sid, { state: 'started' })
    await step.change('ha', { call: `PUT /cluster/ha/resources/${sid}`, id: sid, isDone, send }, guest.vmid)
  }
}
