/**
 * Gives the guests back to Proxmox HA at the end of `cluster start`.
 *
 * The shutdown has set their HA resources to `ignored`, and has usually disarmed HA. Both are undone only after the
 * guests were started, because HA ignores the start order and would recover the guests of a node that is merely late. A
 * guest whose storage is missing stays ignored, since HA would fail to start it and put it into the state `error`.
 *
 * After a crash the states are read again, and only the changes that are still missing are sent.
 */
import { sidOf, vmidOfSid } from '../../../cluster/guests/ha-state.ts'
import { armEffect, findArming, readArming } from '../../../cluster/ha/arming.ts'
import { buildStateChange, readHaStates } from '../shutdown/ha-states.ts'
import type { RecordedGuest, ShutdownRecord } from '../shutdown-record.ts'
import { requirePower, type StartContext, waitUntil } from './context.ts'
import { concernsOneGuest } from './guest-power.ts'
import { listVmids, readStoppedByHa, type StartObstacle } from './guests.ts'

/**
 * `untouched`: the shutdown has not changed it, or somebody has disarmed it again. `restored`: it stayed armed, and its guests are to run again.
 * `held`: it is left as it is, because it would put guests without their storage into the state `error`.
 */
export type HaResult = 'untouched' | 'armed' | 'not-armed-yet' | 'restored' | 'held'

/** After a boot, the HA manager may wait two minutes for its lock. */
const armTimeoutMs = 4 * 60_000
/** The iteration of the step `ha` that arms HA. The change of a resource uses its VMID. */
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
  await context.applyOnce('ha', effect, armIteration)
  return (await waitUntil(context, effect.isDone, armTimeoutMs)) ? 'armed' : 'not-armed-yet'
}

/** The ignored resources of the record, without those whose guest has one of these obstacles. */
function listSidsWithout(
  { ignoredSids = [] }: ShutdownRecord,
  obstacles: readonly StartObstacle[],
  kinds: readonly StartObstacle['kind'][],
): string[] {
  const vmids = new Set(listVmids(obstacles.filter(({ kind }) => kinds.includes(kind))))
  return ignoredSids.filter((sid) => !vmids.has(vmidOfSid(sid)))
}

/** A resource that somebody has removed, or set to another state, stays as it is. */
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
    await context.applyOnce('ha', effect, vmidOfSid(sid)).catch((error: unknown) => {
      if (!concernsOneGuest(error)) throw error
    })
  }
}

/** Waits until the manager has taken up the resources again. @returns those that are still ignored, or that it has not taken up */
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
    // A disarmed manager takes up nothing.
    const isArmed = findArming(entries).mode === undefined
    const queued = recordedEntries.filter(({ state }) => isArmed && state === 'queued')

    unmanaged = [...ignored, ...queued].flatMap(({ sid }) => sid ?? [])
    return queued.length === 0
  }
  await waitUntil(context, hasSettled, armTimeoutMs)
  return unmanaged
}

/** A guest cannot be started through a node that is off, but HA can be told to run it. */
async function requestStarts(
  { proxmox, applyOnce }: StartContext,
  record: ShutdownRecord,
  guests: readonly RecordedGuest[],
): Promise<void> {
  for (const guest of guests) {
    const sid = sidOf(guest)
    const isDone = async () => !(await readStoppedByHa(proxmox, record)).has(guest.vmid)
    const send = () => proxmox.updateHaResource(sid, { state: 'started' })
    await applyOnce('ha', { call: `PUT /cluster/ha/resources/${sid}`, id: sid, isDone, send }, guest.vmid)
  }
}
