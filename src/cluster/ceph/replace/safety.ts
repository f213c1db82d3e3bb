/**
 * Decides how an OSD's disk can be replaced without losing data. Proxmox doesn't check this: it destroys any OSD that
 * is stopped and marked `out`, even one that holds the last copy.
 *
 * Marking an OSD out makes Ceph move its data to other OSDs, but only if the pool has enough failure domains (usually
 * nodes) and space left. For example, three nodes with one OSD each have nowhere else to put the third copy. Then we
 * must either add the new disk first, or let the pool run with two copies until the new disk is filled.
 *
 * A pool keeps `size` copies and blocks I/O below `minSize`. It replicates data in units called placement groups (PGs).
 */
import { UserError } from '../../../core/errors.ts'
import { interpolateUnchecked, type Language } from '../../../core/language.ts'
import { PveError } from '../../../proxmox/errors/errors.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import type { Proxmox } from '../../../proxmox/port.ts'
import type { CephOsd, LocatedOsd } from '../../../proxmox/replies/ceph.ts'
import type { CephStatus } from '../../../proxmox/replies/ceph-status.ts'
import {
  acceptsData,
  type CephLayout,
  countFailureDomains,
  countNeededPieces,
  findAffectedPools,
  findUnlocatedOsd,
  type PlacedOsd,
  type PoolPlacement,
  placePool,
  readLayout,
} from '../placement.ts'
import { hasPgState, judgeRedundancy } from '../redundancy.ts'
import { nearFullRatio, osdSizeBytes, sum, usableBytes } from '../setup/sizing.ts'
import { areAllPgs, readStatus } from '../setup/wait.ts'
import { lossTexts } from '../texts.ts'

/**
 * The ways to replace a disk:
 *
 * - `move-first`: move the data to the other OSDs, then swap the disk.
 * - `add-first`: add the new disk first, so that the data can move to it.
 * - `fewer-copies`: the data has nowhere to go, so one copy is missing until the new disk is filled.
 */
export const methods = ['move-first', 'add-first', 'fewer-copies'] as const
export type ReplaceMethod = (typeof methods)[number]

export interface OsdFacts extends CephLayout {
  status: CephStatus
}

/** Reads Ceph's status and layout. Returns `undefined` if the monitors don't respond or no manager is active. */
export async function readOsdFacts(
  proxmox: Proxmox,
  node: string,
  options?: CallOptions,
): Promise<OsdFacts | undefined> {
  const status = await readStatus(proxmox, node)
  if (!status?.hasActiveManager) return undefined
  const { members } = await proxmox.clusterStatus(options)
  const nodeNames = members.map(({ name }) => name)
  return { ...(await readLayout(proxmox, node, nodeNames, options)), status }
}

/**
 * Returns the pools that may have data on the OSD.
 * @throws UserError `ceph-layout-unknown` if we can't work out where Ceph places its data
 */
export function requirePoolsOn(facts: OsdFacts, osd: CephOsd, language: Language): PoolPlacement[] {
  const affected = findUnlocatedOsd(facts) ?? findAffectedPools(facts, facts.status, [osd])
  if (!('reason' in affected)) return affected
  // The values were already checked against the message's placeholders by the `LayoutUncertainty` type.
  const reason = interpolateUnchecked(lossTexts[language][affected.reason], {
    ...affected.values,
    target: `osd.${osd.id}`,
  })
  throw new UserError('ceph-layout-unknown', { reason })
}

/** Returns the pool's other OSDs that could take over data from this OSD. */
const findReceivers = ({ osds }: PoolPlacement, osdId: number): PlacedOsd[] =>
  osds.filter((osd) => osd.id !== osdId && acceptsData(osd))

/** Returns whether an OSD on another node is down but still marked in. */
const hasFailureElsewhere = ({ osds }: OsdFacts, osdId: number): boolean => {
  const replacedOsd = osds.find(({ id }) => id === osdId)
  return osds.some(({ node, isUp, isIn }) => node !== replacedOsd?.node && isIn && !isUp)
}

export const isTooFullToRecover = (status: CephStatus): boolean =>
  hasPgState(status, 'backfill_toofull', 'recovery_toofull') || status.checks.some(({ code }) => code === 'OSD_FULL')

/** Returns whether the pool would block I/O with one copy or chunk fewer, or would accept writes with no redundancy. */
const isFragile = ({ pool }: PoolPlacement): boolean =>
  pool.size <= pool.minSize || pool.minSize <= countNeededPieces(pool)

/** PG states in which a running OSD may still be missing some of its copies. */
const incompleteStates = [
  'recovering',
  'recovery_wait',
  'recovery_unfound',
  'backfilling',
  'backfill_wait',
  'backfill_unfound',
  'inconsistent',
]

/** Returns whether all data would stay available and redundant on the other running OSDs without this one. */
export function hasOtherCopies(facts: OsdFacts, osd: CephOsd): boolean {
  const { status } = facts
  const placements = findAffectedPools(facts, status, [osd])
  if ('reason' in placements) return false

  const isSettled =
    areAllPgs(status, 'active') && !hasPgState(status, ...incompleteStates) && !isTooFullToRecover(status)
  if (!isSettled || hasFailureElsewhere(facts, osd.id)) return false

  const staysActive = (placement: PoolPlacement): boolean =>
    countFailureDomains(findReceivers(placement, osd.id)) >= placement.pool.minSize
  return !placements.some(isFragile) && placements.every(staysActive)
}

/**
 * Estimates the raw space that all pools together would use on this pool's OSDs if no copies were missing. Assumes that
 * each pool's data is spread over its OSDs in proportion to their size.
 */
function estimateRawBytesOn(facts: OsdFacts, { osds }: PoolPlacement): number {
  const ids = new Set(osds.map(({ id }) => id))
  const shares = facts.pools.map((pool) => {
    const poolOsds = placePool(facts, pool)?.osds ?? []
    const sharedBytes = sum(poolOsds.filter(({ id }) => ids.has(id)).map(osdSizeBytes))
    // Each pool contributes the part of its data that lies on OSDs which it shares with this one.
    return (pool.rawUsedBytes * sharedBytes) / Math.max(1, sum(poolOsds.map(osdSizeBytes)))
  })
  // Scale up for missing copies. For example, if a third of them are missing, the result is 1.5 times the current
  // usage.
  return sum(shares) / (1 - facts.status.degradedRatio)
}

/** Returns whether the pool's other OSDs could hold all copies of the data without becoming nearly full. */
function hasRoomWithout(facts: OsdFacts, placement: PoolPlacement, osdId: number): boolean {
  const { size } = placement.pool
  // `usableBytes` allows one copy per `node`, so pass the failure domain as the node.
  const receivers = findReceivers(placement, osdId).map((osd) => ({
    node: osd.failureDomain,
    sizeBytes: osdSizeBytes(osd),
  }))
  // `size` times the usable bytes is the raw space that the remaining OSDs can fill, and we stay below 85% of that.
  return estimateRawBytesOn(facts, placement) < nearFullRatio * size * usableBytes(receivers, size)
}

/**
 * Chooses the replacement method. In order of preference:
 *
 * 1. `add-first`, if a new disk is present and the other OSDs have no room or are of mixed device classes.
 * 2. `move-first`, if the other OSDs have room for the data.
 * 3. `fewer-copies`, if every pool can safely run with one copy missing.
 *
 * @throws UserError if no method is safe
 */
export function chooseMethod(
  facts: OsdFacts,
  osd: LocatedOsd,
  { placements, hasNewDisk }: { placements: PoolPlacement[]; hasNewDisk: boolean },
): ReplaceMethod {
  const { status } = facts
  const values = { osd: `osd.${osd.id}`, node: osd.node }
  if (judgeRedundancy(status) === 'unavailable' || hasFailureElsewhere(facts, osd.id))
    throw new UserError('ceph-last-copy', values)

  const crowdedPools = placements.filter((placement) => !hasRoomWithout(facts, placement, osd.id))
  const hasRoom = crowdedPools.length === 0 && !isTooFullToRecover(status)
  // With mixed device classes, `move-first` would park the data on fewer or slower disks, so prefer `add-first`.
  const hasOtherClasses = facts.osds.some(({ deviceClass }) => deviceClass !== osd.deviceClass)
  if (hasNewDisk && (!hasRoom || hasOtherClasses)) return 'add-first'
  if (hasRoom) return 'move-first'

  // If a pool still has enough failure domains, Ceph would start moving its data anyway and fill up the other OSDs.
  const wouldOverfill = crowdedPools.some(
    (placement) => countFailureDomains(findReceivers(placement, osd.id)) >= placement.pool.size,
  )
  if (wouldOverfill || isTooFullToRecover(status)) throw new UserError('ceph-no-room', values)

  // That leaves `fewer-copies`, so check that every pool can do without one copy.
  const fragilePool = placements.find(isFragile)?.pool
  if (fragilePool) {
    const settings = { ...values, pool: fragilePool.name, size: fragilePool.size, minSize: fragilePool.minSize }
    throw new UserError(fragilePool.type === 'erasure' ? 'ceph-few-chunks' : 'ceph-few-copies', settings)
  }
  if (!hasOtherCopies(facts, osd)) throw new UserError('ceph-last-copy', values)
  return 'fewer-copies'
}

/** Returns whether all of the OSD's data has been copied to other OSDs. */
export async function isDrained(proxmox: Proxmox, status: CephStatus, osd: LocatedOsd): Promise<boolean> {
  try {
    return (await proxmox.cephSafety(osd.node, { service: 'osd', id: osd.id, action: 'destroy' })).isSafe
  } catch (error) {
    if (!(error instanceof PveError && error.status === 501)) throw error
    // Proxmox VE 7.2 doesn't have this endpoint (HTTP 501), so infer the result from the OSD and the PG states.
    return !osd.isIn && osd.pgCount === 0 && areAllPgs(status, 'clean') && !hasPgState(status, 'remapped')
  }
}
