/** Gives the guests back to HA. That comes last, because HA ignores the start order and recovers the guests of missing nodes. */
import { sidOf } from '../../../cluster/guests/ha-state.ts'
import { armEffect, readArming } from '../../../cluster/ha/arming.ts'
import type { RecordedGuest, ShutdownRecord } from '../shutdown-record.ts'
import { requirePower, type StartContext, waitUntil } from './context.ts'
import { listVmids, type Obstacle, readStoppedByHa } from './guests.ts'

/**
 * `untouched`: the shutdown has not changed it, or somebody has disarmed it again. `restored`: before 9.2, its guests are to run again.
 * `held`: it is left as it is, because it would put guests without their storage into the state `error`.
 */
export type HaResult = 'untouched' | 'armed' | 'not-armed-yet' | 'restored' | 'held'

/** After a boot, the HA manager may wait two minutes for its lock. */
const armsWithinMs = 4 * 60_000

export async function restoreHa(
  context: StartContext,
  record: ShutdownRecord,
  obstacles: readonly Obstacle[],
): Promise<HaResult> {
  if (record.haChange === 'none') return 'untouched'
  await requirePower(context)

  const listManaged = (kind: Obstacle['kind']): RecordedGuest[] => {
    const vmids = new Set(listVmids(obstacles.filter((obstacle) => obstacle.kind === kind)))
    return record.guests.filter(({ vmid, isHaManaged }) => isHaManaged && vmids.has(vmid))
  }

  if (record.haChange === 'guests-stopped') {
    await requestStarts(context, record, listManaged('node-off'))
    return 'restored'
  }

  const { mode } = await readArming(context.proxmox)
  if (mode === 'freeze') return 'untouched'
  if (mode === 'ignore' && listManaged('no-storage').length > 0) return 'held'

  const effect = armEffect(context.proxmox)
  await context.change('ha', effect, 2)
  return (await waitUntil(context, effect.isDone, armsWithinMs)) ? 'armed' : 'not-armed-yet'
}

/** A guest cannot be started through a node that is off, but HA can be told to run it. */
async function requestStarts(
  { proxmox, change }: StartContext,
  record: ShutdownRecord,
  guests: readonly RecordedGuest[],
): Promise<void> {
  for (const guest of guests) {
    const sid = sidOf(guest)
    const isDone = async () => !(await readStoppedByHa(proxmox, record)).has(guest.vmid)
    const send = () => proxmox.updateHaResource(sid, { state: 'started' })
    await change('ha', { call: `PUT /cluster/ha/resources/${sid}`, id: sid, isDone, send }, guest.vmid)
  }
}
