/**
 * Simulates Ceph copying placement groups to the OSDs that should have them.
 *
 * Ceph calls it "recovery" when an OSD that was down catches up, and "backfill" when an OSD gets a complete new copy.
 * Flags such as `nobackfill`, or a receiving OSD that is too full, block the copying.
 *
 * Real Ceph copies many groups at once. We copy one at a time, with a single budget of bytes per second for the whole
 * cluster.
 */
import type { Ceph, CephPool, Osd, PlacementGroup } from '../model/ceph.ts'
import { isPeering } from './daemons.ts'
import {
  actingOsds,
  allGroups,
  isActive,
  misplacedCopyCount,
  missingCopyCount,
  nextReceiver,
  updateHolders,
} from './placement.ts'
import { bytesPerGroup, hasRoomForGroup, OBJECT_BYTES } from './usage.ts'

/** The fraction of a group's data that a returning OSD has to copy, since it only needs the writes that it missed. */
const MISSED_WRITES_RATIO = 0.05

/** Copies as much data as fits into `seconds`. A partial copy is continued by a later call. */
export function recover(ceph: Ceph, seconds: number): void {
  let budgetBytes = seconds * ceph.recoveryBytesPerSecond

  // Start with the groups that have the fewest copies.
  const waiting = allGroups(ceph)
    .filter(({ group }) => nextReceiver(group))
    .sort((a, b) => actingOsds(a.group).length - actingOsds(b.group).length)

  ceph.isRecovering = false
  for (const { pool, group } of waiting) {
    for (let osd = nextReceiver(group); osd && canCopy(ceph, pool, group, osd); osd = nextReceiver(group)) {
      const remainingBytes = Math.max(0, bytesToCopy(pool, group, osd) - group.copiedBytes)
      if (remainingBytes > budgetBytes) {
        group.copiedBytes += budgetBytes
        ceph.isRecovering = true
        return
      }

      budgetBytes -= remainingBytes
      finishCopy(pool, group, osd)
    }
  }
}

function bytesToCopy(pool: CephPool, group: PlacementGroup, osd: Osd): number {
  const ratio = group.outdated.includes(osd) ? MISSED_WRITES_RATIO : 1
  return Math.max(OBJECT_BYTES, ratio * bytesPerGroup(pool))
}

function finishCopy(pool: CephPool, group: PlacementGroup, osd: Osd): void {
  group.copiedBytes = 0
  group.holders.push(osd)
  group.outdated = group.outdated.filter((other) => other !== osd)
  updateHolders(pool, group)
}

function canCopy(ceph: Ceph, pool: CephPool, group: PlacementGroup, osd: Osd): boolean {
  if (actingOsds(group).length === 0 || ceph.flags.has('norecover')) return false
  // Catching up an outdated copy is recovery. The remaining checks only apply to backfill.
  if (group.outdated.includes(osd)) return true
  // `norebalance` only blocks moving a group that already has all of its copies.
  if (ceph.flags.has('norebalance') && missingCopyCount(pool, group) === 0) return false
  return !ceph.flags.has('nobackfill') && hasRoomForGroup(ceph, pool, osd)
}

/** Returns the group's state as Ceph prints it, such as `active+undersized+degraded`. */
export function stateOfGroup(ceph: Ceph, pool: CephPool, group: PlacementGroup): string {
  if (!group.isCreated) return 'unknown'
  if (group.holders.length === 0) return 'incomplete'
  if (actingOsds(group).length === 0) return 'down'
  if (isPeering(ceph)) return 'peering'

  const states = listCopyStates(ceph, pool, group)
  if (missingCopyCount(pool, group) > 0) states.unshift('undersized', 'degraded')
  if (states.length === 0) states.push('clean')
  if (misplacedCopyCount(group) > 0 && !states.includes('remapped')) states.push('remapped')

  // `peered` means that the group has too few copies up to serve data.
  return isActive(pool, group) ? `active+${states.join('+')}` : `${states.join('+')}+peered`
}

function listCopyStates(ceph: Ceph, pool: CephPool, group: PlacementGroup): string[] {
  const osd = nextReceiver(group)
  if (!osd) return []

  const hasBegun = group.copiedBytes > 0
  if (group.outdated.includes(osd)) return [hasBegun ? 'recovering' : 'recovery_wait']
  if (!hasRoomForGroup(ceph, pool, osd)) return ['remapped', 'backfill_toofull']
  return ['remapped', hasBegun ? 'backfilling' : 'backfill_wait']
}
