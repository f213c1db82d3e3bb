/**
 * Decides how the disk of an OSD (Ceph's daemon for one disk) can be replaced without losing data. Proxmox itself
 * destroys any OSD that is stopped and marked `out`, even if it holds the last copy.
 *
 * Marking an OSD out makes Ceph move its data to other OSDs, but only if the pool has enough failure domains (usually
 * nodes) and space left. For example, three nodes with one OSD each have nowhere to put a third copy. The new disk must
 * then be added first, or the pool runs with two copies until it is filled.
 *
 * A pool keeps `size` copies and blocks I/O below `minSize`. A placement group (PG) is the unit in which it replicates.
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
 * `move-first`: the other OSDs take the data. `add-first`: the new disk is added first, to take it.
 * `fewer-copies`: nothing can take it, so one copy is missing until the new disk is filled.
 */
export const methods = ['move-first', 'add-first', 'fewer-copies'] as const
export type ReplaceMethod = (typeof methods)[number]

export interface OsdFacts extends CephLayout {
  status: CephStatus
}

/** Reads the status and the layout of Ceph. There are no facts while the monitors or the manager do not answer. */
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

/** The pools that can have data on the OSD. @throws UserError `ceph-layout-unknown` */
export function requirePoolsOn(facts: OsdFacts, osd: CephOsd, language: Language): PoolPlacement[] {
  const affected = findUnlocatedOsd(facts) ?? findAffectedPools(facts, facts.status, [osd])
  if (!('reason' in affected)) return affected
  // The type `LayoutUncertainty` has checked the values against the text.
  const reason = interpolateUnchecked(lossTexts[language][affected.reason], {
    ...affected.values,
    target: `osd.${osd.id}`,
  })
  throw new UserError('ceph-layout-unknown', { reason })
}

const findReceivers = ({ osds }: PoolPlacement, osdId: number): PlacedOsd[] =>
  osds.filter((osd) => osd.id !== osdId && acceptsData(osd))

const hasFailureElsewhere = ({ osds }: OsdFacts, osdId: number): boolean => {
  const replacedOsd = osds.find(({ id }) => id === osdId)
  return osds.some(({ node, isUp, isIn }) => node !== replacedOsd?.node && isIn && !isUp)
}

export const isTooFullToRecover = (status: CephStatus): boolean =>
  hasPgState(status, 'backfill_toofull', 'recovery_toofull') || status.checks.some(({ code }) => code === 'OSD_FULL')

/** A pool that would stop with one copy or chunk less, or that accepts writes without any redundancy. */
const isFragile = ({ pool }: PoolPlacement): boolean =>
  pool.size <= pool.minSize || pool.minSize <= countNeededPieces(pool)

/** In these states an OSD that runs may still lack some of its copies. */
const incompleteStates = [
  'recovering',
  'recovery_wait',
  'recovery_unfound',
  'backfilling',
  'backfill_wait',
  'backfill_unfound',
  'inconsistent',
]

/** Whether all data stays available and redundant on the other OSDs that run. */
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

/** The raw space that all pools take on the OSDs of this one, if no copy is missing. A pool spreads by the size of its OSDs. */
function estimateRawBytesOn(facts: OsdFacts, { osds }: PoolPlacement): number {
  const ids = new Set(osds.map(({ id }) => id))
  const shares = facts.pools.map((pool) => {
    const poolOsds = placePool(facts, pool)?.osds ?? []
    const sharedBytes = sum(poolOsds.filter(({ id }) => ids.has(id)).map(osdSizeBytes))
    return (pool.rawUsedBytes * sharedBytes) / Math.max(1, sum(poolOsds.map(osdSizeBytes)))
  })
  return sum(shares) / (1 - facts.status.degradedRatio)
}

function hasRoomWithout(facts: OsdFacts, placement: PoolPlacement, osdId: number): boolean {
  const { size } = placement.pool
  const receivers = findReceivers(placement, osdId).map((osd) => ({
    node: osd.failureDomain,
    sizeBytes: osdSizeBytes(osd),
  }))
  return estimateRawBytesOn(facts, placement) < nearFullRatio * size * usableBytes(receivers, size)
}

/** @throws UserError if no method is safe */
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
  // With mixed classes, the data would otherwise wait on fewer or on slower disks.
  const hasOtherClasses = facts.osds.some(({ deviceClass }) => deviceClass !== osd.deviceClass)
  if (hasNewDisk && (!hasRoom || hasOtherClasses)) return 'add-first'
  if (hasRoom) return 'move-first'

  // Ceph starts to move a pool that has enough failure domains left, and would fill their OSDs.
  const wouldOverfill = crowdedPools.some(
    (placement) => countFailureDomains(findReceivers(placement, osd.id)) >= placement.pool.size,
  )
  if (wouldOverfill || isTooFullToRecover(status)) throw new UserError('ceph-no-room', values)

  const fragilePool = placements.find(isFragile)?.pool
  if (fragilePool) {
    const settings = { ...values, pool: fragilePool.name, size: fragilePool.size, minSize: fragilePool.minSize }
    throw new UserError(fragilePool.type === 'erasure' ? 'ceph-few-chunks' : 'ceph-few-copies', settings)
  }
  if (!hasOtherCopies(facts, osd)) throw new UserError('ceph-last-copy', values)
  return 'fewer-copies'
}

/** Whether all data of the OSD has been copied to others. */
export async function isDrained(proxmox: Proxmox, status: CephStatus, osd: LocatedOsd): Promise<boolean> {
  try {
    return (await proxmox.cephSafety(osd.node, { service: 'osd', id: osd.id, action: 'destroy' })).isSafe
  } catch (error) {
    if (!(error instanceof PveError && error.status === 501)) throw error
    // Proxmox VE 7.2 cannot ask Ceph for its verdict.
    return !osd.isIn && osd.pgCount === 0 && areAllPgs(status, 'clean') && !hasPgState(status, 'remapped')
  }
}
