/**
 * Where the copies of each placement group belong, one per failure domain, and the state that follows from where they
 * are.
 *
 * Ceph divides a pool into placement groups and stores each on `size` OSDs (the daemons of disks) in different failure
 * domains, usually nodes. A group serves data while at least `minSize` of its copies are up. Its `targets` are the OSDs
 * that should have it, and its `holders` those with a current copy; recovery.ts closes the gap.
 *
 * Real Ceph chooses the targets with its CRUSH algorithm. Here they are spread by the size of the OSDs, with a hash for
 * the order, which is as repeatable but gives other OSDs.
 */

import { sha1Hex } from '../base/random.ts'
import type { Ceph, CephPool, Osd, PlacementGroup } from '../model/ceph.ts'
import { bucketsOf, failureDomainOf, ruleOf } from './crush.ts'
import { isIn } from './daemons.ts'

export const sum = (values: number[]): number => values.reduce((total, value) => total + value, 0)

export const allGroups = (ceph: Ceph): { pool: CephPool; group: PlacementGroup }[] =>
  ceph.pools.flatMap((pool) => pool.groups.map((group) => ({ pool, group })))

/** The OSDs that can serve the group now. */
export const actingOsds = (group: PlacementGroup): Osd[] => group.holders.filter(({ isUp }) => isUp)

export const isActive = (pool: CephPool, group: PlacementGroup): boolean => actingOsds(group).length >= pool.minSize

export function missingCopyCount(pool: CephPool, group: PlacementGroup): number {
  return group.isCreated ? Math.max(0, pool.size - actingOsds(group).length) : 0
}

export const misplacedCopyCount = (group: PlacementGroup): number =>
  actingOsds(group).filter((osd) => !group.targets.includes(osd)).length

/** The OSD that gets the next copy, if one that is up needs one. */
export function nextReceiver(group: PlacementGroup): Osd | undefined {
  const needsCopy = (osd: Osd): boolean => osd.isUp && !group.holders.includes(osd)
  return group.outdated.find(needsCopy) ?? group.targets.find(needsCopy)
}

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

/** The groups are dealt out evenly within a node, as after Ceph's balancer has run, and in another order on each node. */
function chooseTargets(osdsByDomain: Osd[][], pool: CephPool, groupIndex: number): Osd[] {
  const groupCount = pool.groups.length
  const rank = (osd: Osd): string => sha1Hex(`${pool.id} ${groupIndex} ${failureDomainOf(ruleOf(pool), osd)}`)
  return osdsByDomain
    .flatMap((osds, nodeIndex) => osdAt(osds, ((groupIndex * (2 * nodeIndex + 1)) % groupCount) / groupCount) ?? [])
    .sort((a, b) => rank(a).localeCompare(rank(b)))
    .slice(0, pool.size)
}

/** The OSD at a position from 0 to 1, if all are laid end to end by their size. */
function osdAt(osds: Osd[], position: number): Osd | undefined {
  let offsetBytes = position * sum(osds.map(({ sizeBytes }) => sizeBytes))
  for (const osd of osds) {
    offsetBytes -= osd.sizeBytes
    if (offsetBytes < 0) return osd
  }
  return undefined
}

/** Decides which copies count. An active group takes writes, which the copies that are down miss. */
export function updateHolders(pool: CephPool, group: PlacementGroup): void {
  if (!group.isCreated) {
    group.holders = group.targets.filter(({ isUp }) => isUp)
    group.isCreated = group.holders.length > 0
  }
  if (!isActive(pool, group)) return

  group.outdated.push(...group.holders.filter(({ isUp }) => !isUp))
  const acting = actingOsds(group)
  const placed = acting.filter((osd) => group.targets.includes(osd))
  const misplaced = acting.filter((osd) => !placed.some(({ node }) => node === osd.node))
  group.holders = [...placed, ...misplaced].slice(0, pool.size)

  if (placed.length === pool.size) group.outdated = []
  group.outdated = group.outdated.filter(
    (osd) => group.targets.includes(osd) || !placed.some(({ node }) => node === osd.node),
  )
}
