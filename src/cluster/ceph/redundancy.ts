import { formatSize } from '../../core/args.ts'
import { fill, type Language } from '../../core/language.ts'
import { formatDuration } from '../../core/time.ts'
import type { CephStatus } from '../../proxmox/replies/ceph-status.ts'
import { statusTexts } from './status/texts.ts'

/** `whole`: all data has all of its copies. `unavailable`: some has too few to be read or written. */
export type Redundancy = 'whole' | 'degraded' | 'unavailable' | 'unknown'

export const hasPgState = ({ pgStates }: CephStatus, ...wanted: string[]): boolean =>
  pgStates.some(({ states }) => states.some((state) => wanted.includes(state)))

/** Judged by the placement groups, because health checks come late and can be muted. */
export function redundancyOf(status: CephStatus): Redundancy {
  if (!status.hasActiveManager) return 'unknown'
  const isBelowMinSize = status.pgStates.some(
    ({ states }) => states.includes('undersized') && states.includes('peered'),
  )
  const hasCheck = (wanted: string): boolean => status.checks.some(({ code }) => code === wanted)
  if (isBelowMinSize || hasCheck('PG_AVAILABILITY') || hasPgState(status, 'down', 'incomplete')) return 'unavailable'
  if (status.degradedCopyCount > 0 || hasPgState(status, 'degraded', 'undersized', 'inconsistent')) return 'degraded'
  // For some seconds after an OSD has stopped, its placement groups are still listed as clean.
  if (status.pgCount > 0 && hasCheck('OSD_DOWN')) return 'degraded'
  return hasPgState(status, 'unknown', 'stale', 'peering', 'activating') ? 'unknown' : 'whole'
}

/** Whether all copies exist, and how far the recovery is if one runs. */
export function describeRedundancy(status: CephStatus, language: Language): string {
  const texts = statusTexts[language]
  const redundancy = redundancyOf(status)
  const sentence = texts.redundancy[redundancy]
  const copyCount = status.degradedCopyCount + status.misplacedCopyCount
  if (redundancy === 'unknown' || copyCount === 0) return sentence
  const percent = Math.max(0, Math.min(99, Math.floor(100 * (1 - status.degradedRatio - status.misplacedRatio))))
  if (status.recoveryObjectsPerSecond === 0) {
    // Ceph rounds a slow recovery down to no objects a second.
    const isCopying = status.recoveryBytesPerSecond > 0 || hasPgState(status, 'recovering', 'backfilling')
    return `${sentence} ${fill(isCopying ? texts.recoveringSlowly : texts.notRecovering, { percent })}`
  }
  const time = formatDuration(Math.ceil(copyCount / status.recoveryObjectsPerSecond))
  return `${sentence} ${fill(texts.recovering, { percent, time, speed: formatSize(status.recoveryBytesPerSecond) })}`
}
