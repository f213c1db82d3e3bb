/**
 * Decides which OSDs should store each of the simulated Ceph's placement groups, and derives a group's state from where
 * its copies are.
 *
 * Ceph divides a pool into placement groups, and stores each on `size` OSDs in different failure domains, usually
 * nodes. A group serves data while at least `minSize` of its copies are up. Each group has three lists of OSDs:
 *
 * - `targets` should have a copy. `recovery.ts` copies the data to those that don't.
 * - `holders` have a current copy.
 * - `outdated` have a copy that has missed writes.
 *
 * Real Ceph chooses the targets with its CRUSH algorithm. We spread them according to OSD size and order them by a
 * hash, which is just as repeatable but picks different OSDs.
 */

import { sha1Hex } from '../base/random.ts'
import type { Ceph, CephPool, Osd, PlacementGroup } from '../model/ceph.ts'
import { bucketsOf, failureDomainOf, ruleOf } from './crush.ts'
import { isIn } from './daemons.ts'

export const sum = (values: number[]): number => values.reduce((total, value) => total + value, 0)

export const allGroups = (ceph: Ceph): { pool: CephPool; group: PlacementGroup }[] =>
  ceph.pools.flatMap((pool) => pool.groups.map((group) => ({ pool, group })))

/** Returns the OSDs that can serve the group right now. */
export const actingOsds = (group: PlacementGroup): Osd[] => group.holders.filter(({ isUp }) => isUp)

export const isActive = (pool: CephPool, group: PlacementGroup): boolean => actingOsds(group).length >= pool.minSize

export function missingCopyCount(pool: CephPool, group: PlacementGroup): number {
  return group.isCreated ? Math.max(0, pool.size - actingOsds(group).length) : 0
}

export const misplacedCopyCount = (group: PlacementGroup): number =>
  actingOsds(group).filter((osd) => !group.targets.includes(osd)).length

/** Returns the next OSD that is up and needs a current copy, preferring one with an outdated copy. */
export function nextReceiver(group: PlacementGroup): Osd | undefined {
  const needsCopy = (osd: Osd): boolean => osd.isUp && !group.holders.includes(osd)
  return group.outdated.find(needsCopy) ?? group.targets.find(needsCopy)
}

/** Assigns every group's targets. Does nothing if the OSDs and pools haven't changed since the last call. */
export function placeGroups(ceph: Ceph): void {
  const key = JSON.stringify([
    ceph.osds.map((osd) => [osd.id, osd.isUp, osd.placement, osd.deviceClass, bucketsOf(osd)]),
    ceph.pools.map(({ id, size, minSize, groups, rule }) => [id, size, minSize, groups.length, rule]),
  ])
  if (key === ceph.placementKey) return
  ceph.placementKey = key

  for (const pool of ceph.pools) {
    const domainOf = (osd: Osd): string | undefined => failureDomainOf(ruleOf(pool), osd)
    const domains = [...new Set(ceph.osds.flatMap((osd) => domainOf(osd) ?? []))].sort()
    const osdsByDomain = domains.map((domain) => ceph.osds.filter((osd) => domainOf(osd) === domain && isIn(osd)))

    for (const [index, group] of pool.groups.entries()) {
      group.targets = chooseTargets(osdsByDomain, pool, index)
      updateHolders(pool, group)
    }
  }
}

/**
 * Picks one OSD from each failure domain, and keeps `pool.size` of them. Within a domain the groups are spread evenly,
 * as after Ceph's balancer has run.
 */
function chooseTargets(osdsByDomain: Osd[][], pool: CephPool, groupIndex: number): Osd[] {
  const groupCount = pool.groups.length
  // If there are more domains than copies, this hash decides which domains the group uses.
  const rank = (osd: Osd): string => sha1Hex(`${pool.id} ${groupIndex} ${failureDomainOf(ruleOf(pool), osd)}`)
  // Turn the group's index into a position from 0 to 1. Multiplying by a different odd number for each domain makes
  // each one distribute the groups in its own order: of 32 groups, group 5 is at 5/32 in the first and 15/32 in the
  // second.
  return osdsByDomain
    .flatMap((osds, domainIndex) => osdAt(osds, ((groupIndex * (2 * domainIndex + 1)) % groupCount) / groupCount) ?? [])
    .sort((a, b) => rank(a).localeCompare(rank(b)))
    .slice(0, pool.size)
}

/** Returns the OSD at `position` (0 to 1) on a line along which each OSD takes up a length proportional to its size. */
function osdAt(osds: Osd[], position: number): Osd | undefined {
  let offsetBytes = position * sum(osds.map(({ sizeBytes }) => sizeBytes))
  for (const osd of osds) {
    offsetBytes -= osd.sizeBytes
    if (offsetBytes < 0) return osd
  }
  return undefined
}

/**
 * Updates which of the group's copies are current. An active group accepts writes, so its copies that are down become
 * outdated.
 */
export function updateHolders(pool: CephPool, group: PlacementGroup): void {
  // A new group is empty, so every target that is up holds it immediately.
  if (!group.isCreated) {
    group.holders = group.targets.filter(({ isUp }) => isUp)
    group.isCreated = group.holders.length > 0
  }
  if (!isActive(pool, group)) return

  group.outdated.push(...group.holders.filter(({ isUp }) => !isUp))
  const acting = actingOsds(group)
  const placed = acting.filter((osd) => group.targets.includes(osd))
  // Drop a copy on a non-target OSD, here and in `outdated`, once a target on the same node has a current copy.
  const misplaced = acting.filter((osd) => !placed.some(({ node }) => node === osd.node))
  group.holders = [...placed, ...misplaced].slice(0, pool.size)

  // With all copies in place, the outdated ones are no longer needed.
  if (placed.length === pool.size) group.outdated = []
  group.outdated = group.outdated.filter(
    (osd) => group.targets.includes(osd) || !placed.some(({ node }) => node === osd.node),
  )
}
