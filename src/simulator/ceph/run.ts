/**
 * Advances the simulated Ceph over time. All state is derived from stored timestamps, so a saved cluster continues
 * where it left off.
 *
 * `updateCeph` runs every five simulated seconds, and whenever the API reads or changes Ceph. It updates the monitors,
 * the managers, the OSDs, data placement and recovery, in that order. Without a majority of monitors, it skips all but
 * the first. Finally it sets each pool's capacity and condition, which is how storages and guests notice Ceph's state.
 */
import type { Ceph, CephPool } from '../model/ceph.ts'
import type { SimCluster } from '../model/model.ts'
import { getUsedBytes, type PoolCondition } from '../model/storages.ts'
import { isPeering, updateManagers, updateMonitors, updateOsds } from './daemons.ts'
import { isActive, missingCopyCount, placeGroups, sum } from './placement.ts'
import { recover } from './recovery.ts'
import { availableBytesOf } from './usage.ts'

const TICK_SECONDS = 5

/** The Ceph clusters that already have a timer. This is kept outside their state, because timers can't be saved. */
const ticking = new WeakSet<Ceph>()

/** Starts the periodic update for each Ceph cluster that doesn't have one yet. Without Ceph, no timer runs. */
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
    // If no copy was in progress, any that is needed only starts now, so the elapsed time doesn't count.
    recover(ceph, ceph.isRecovering ? elapsedSeconds : 0)
  }
  for (const pool of ceph.pools) {
    // The pool's capacity, as its storage reports it, is what it stores plus what still fits.
    pool.backing.total = getUsedBytes(pool.backing) + Math.ceil(availableBytesOf(ceph, pool) / shareOfCopies(pool))
    pool.backing.condition = conditionOf(ceph, pool)
  }
}

/**
 * Returns the fraction of the pool's copies that exist. Ceph divides the free raw space by the existing copies, so a
 * degraded pool looks larger than it is.
 */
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
