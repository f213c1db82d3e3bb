/**
 * Computes how full the simulated Ceph's OSDs and pools are. A pool's data is spread evenly over its placement groups.
 *
 * As in Ceph, an OSD is "nearfull" at 85%, accepts no more backfill at 90%, and is full at 95%. The fullest OSD limits
 * a pool, however much space the others have.
 */

import { MIB } from '../base/sizes.ts'
import type { Ceph, CephPool, Osd } from '../model/ceph.ts'
import { getUsedBytes } from '../model/storages.ts'

const FULL_RATIO = 0.95
const BACKFILL_FULL_RATIO = 0.9
const NEAR_FULL_RATIO = 0.85
const EMPTY_OSD_BYTES = 290 * MIB
export const OBJECT_BYTES = 4 * MIB

export type Fullness = 'ok' | 'nearfull' | 'backfillfull' | 'full'

/** Returns the raw bytes used per byte of data. `dataChunkCount` is only set for erasure-coded pools. */
export const rawRateOf = ({ size, dataChunkCount = 1 }: CephPool): number => size / dataChunkCount

/** Returns the size of one copy (or erasure-coded chunk) of a placement group. */
export const bytesPerGroup = ({ backing, groups, dataChunkCount = 1 }: CephPool): number =>
  getUsedBytes(backing) / groups.length / dataChunkCount

export const objectsPerGroup = (pool: CephPool): number => Math.max(1, Math.ceil(bytesPerGroup(pool) / OBJECT_BYTES))

/** Counts the pool's placement groups that have a copy on the OSD, whether current or outdated. */
export const groupCountOn = (pool: CephPool, osd: Osd): number =>
  pool.groups.filter(({ holders, outdated }) => holders.includes(osd) || outdated.includes(osd)).length

export const usedBytesOf = (ceph: Ceph, osd: Osd): number =>
  Math.ceil(ceph.pools.reduce((bytes, pool) => bytes + groupCountOn(pool, osd) * bytesPerGroup(pool), EMPTY_OSD_BYTES))

const freeBytesOf = (ceph: Ceph, osd: Osd): number =>
  Math.max(0, Math.floor(FULL_RATIO * osd.sizeBytes) - usedBytesOf(ceph, osd))

export function fullnessOf(ceph: Ceph, osd: Osd): Fullness {
  if (freeBytesOf(ceph, osd) === 0) return 'full'
  const ratio = usedBytesOf(ceph, osd) / osd.sizeBytes
  if (ratio >= BACKFILL_FULL_RATIO) return 'backfillfull'
  return ratio >= NEAR_FULL_RATIO ? 'nearfull' : 'ok'
}

export const hasRoomForGroup = (ceph: Ceph, pool: CephPool, osd: Osd): boolean =>
  usedBytesOf(ceph, osd) + bytesPerGroup(pool) < BACKFILL_FULL_RATIO * osd.sizeBytes

/** Returns how many more bytes the pool can store before the first of its OSDs is full. */
export function availableBytesOf(ceph: Ceph, pool: CephPool): number {
  const limits = ceph.osds.flatMap((osd) => {
    // The fraction of each new byte in the pool that ends up on this OSD.
    const share = groupCountOn(pool, osd) / pool.groups.length / (pool.dataChunkCount ?? 1)
    return share > 0 ? [Math.ceil(freeBytesOf(ceph, osd) / share)] : []
  })
  return limits.length > 0 ? Math.min(...limits) : 0
}
