/**
 * Lets time pass for Ceph. Everything follows from stored times, so a saved cluster goes on where it was.
 *
 * Every five simulated seconds, and when the API reads or changes Ceph, the steps run in order: monitors, managers,
 * OSDs (the daemons of disks), placement of the data, recovery. Without a majority of monitors, all but the first are
 * skipped. The result is each pool's size and condition, which is how storages and guests notice the state of Ceph.
 */
import type { Ceph, CephPool } from '../model/ceph.ts'
import type { SimCluster } from '../model/model.ts'
import { getUsedBytes, type PoolCondition } from '../model/storages.ts'
import { isPeering, updateManagers, updateMonitors, updateOsds } from './daemons.ts'
import { isActive, missingCopyCount, placeGroups, sum } from './placement.ts'
import { recover } from './recovery.ts'
import { availableBytesOf } from './usage.ts'

const TICK_SECONDS = 5

/** A timer cannot be part of the saved state. */
const ticking = new WeakSet<Ceph>()

/** Keeps each Ceph of the simulation up to date from now on. Without one, no timer runs. */
export function runCeph(sim: SimCluster): void {
  for (const { config } of sim.nodes) {
    if (!config.ceph || ticking.has(config.ceph)) continue
    ticking.add(config.ceph)
    tick(sim, config.ceph)
  }
}

function tick(sim: SimCluster, ceph: Ceph): void {
  updateCeph(sim, ceph)
  sim.clock.after(TICK_SECONDS, () => tick(sim, ceph))
}

export function updateCeph(sim: SimCluster, ceph: Ceph): void {
  const now = sim.clock.now()
  const elapsedSeconds = Math.max(0, now - ceph.updatedAt)
  ceph.updatedAt = now
  updateMonitors(sim, ceph)
  if (ceph.quorum.length > 0) {
    updateManagers(sim, ceph)
    updateOsds(sim, ceph)
    placeGroups(ceph)
    recover(ceph, ceph.isRecovering ? elapsedSeconds : 0)
  }
  for (const pool of ceph.pools) {
    pool.backing.total = getUsedBytes(pool.backing) + Math.ceil(availableBytesOf(ceph, pool) / shareOfCopies(pool))
    pool.backing.condition = conditionOf(ceph, pool)
  }
}

/** Ceph divides the free raw space by the copies that exist, so a degraded pool seems larger than it is. */
function shareOfCopies(pool: CephPool): number {
  const copyCount = pool.size * pool.groups.length
  return Math.max(1, copyCount - sum(pool.groups.map((group) => missingCopyCount(pool, group)))) / copyCount
}

function conditionOf(ceph: Ceph, pool: CephPool): PoolCondition {
  if (ceph.quorum.length === 0) return 'no-quorum'
  if (ceph.flags.has('pause') || isPeering(ceph)) return 'stalled'
  if (!pool.groups.every((group) => isActive(pool, group))) return 'stalled'
  return getUsedBytes(pool.backing) < pool.backing.total ? 'writable' : 'full'
}
