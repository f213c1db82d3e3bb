/**
 * Evaluates whether all data in Ceph has all of its copies, and formats the progress of a recovery.
 *
 * Ceph divides each pool into placement groups (PGs) and reports a set of states for each. `active+clean` is healthy,
 * `active+undersized+degraded` is missing a copy but still works, and `undersized+peered` has too few copies to serve
 * I/O.
 *
 * These figures come from Ceph's manager daemon, so without an active manager the result is `unknown`. If a PG is in a
 * state that we don't recognize, the result is never `whole`.
 */
import { interpolate, type Language } from '../../core/language.ts'
import { formatDuration } from '../../core/time.ts'
import { formatSize } from '../../core/values/args.ts'
import type { CephStatus } from '../../proxmox/replies/ceph-status.ts'
import { cephStatusTexts } from './status/texts.ts'

/**
 * How complete Ceph's data is. It is `whole` if no copies are missing, `degraded` if some are, and `unavailable` if
 * some data has too few copies to be read or written.
 */
export type Redundancy = 'whole' | 'degraded' | 'unavailable' | 'unknown'

/** Returns whether any placement group is in one of these states. */
export function hasPgState({ pgStates }: CephStatus, ...wantedStates: string[]): boolean {
  return pgStates.some(({ states }) => states.some((state) => wantedStates.includes(state)))
}

/** States in which we can't tell yet whether a placement group has all its copies. */
const unsettledPgStates = ['unknown', 'stale', 'peering', 'activating']

/** Matches all the other states that Ceph's `pg_state_string` can produce. */
const familiarPgState =
  /^(?:active|clean|creating|scrubbing|deep|remapped|premerge|peered|laggy|wait|down|incomplete|degraded|undersized|inconsistent|(?:failed_)?repair|snaptrim(?:_wait|_error)?|recovering|backfilling|(?:recovery|backfill)_(?:wait|toofull|unfound)|forced_(?:recovery|backfill))$/

export const findUnfamiliarPgState = ({ pgStates }: CephStatus): string | undefined =>
  pgStates
    .flatMap(({ states }) => states)
    .find((state) => !familiarPgState.test(state) && !unsettledPgStates.includes(state))

/** Evaluates redundancy mainly from the placement groups, because health checks lag behind and can be muted. */
export function judgeRedundancy(status: CephStatus): Redundancy {
  if (!status.hasActiveManager) return 'unknown'

  const hasCheck = (wantedCode: string): boolean => status.checks.some(({ code }) => code === wantedCode)
  const isBelowMinSize = status.pgStates.some(
    ({ states }) => states.includes('undersized') && states.includes('peered'),
  )
  if (isBelowMinSize || hasCheck('PG_AVAILABILITY') || hasPgState(status, 'down', 'incomplete')) return 'unavailable'

  if (status.degradedCopyCount > 0 || hasPgState(status, 'degraded', 'undersized', 'inconsistent')) return 'degraded'
  // Also check `OSD_DOWN`, because a stopped OSD's placement groups are still listed as clean for a few seconds.
  if (status.pgCount > 0 && hasCheck('OSD_DOWN')) return 'degraded'

  const isInDoubt = hasPgState(status, ...unsettledPgStates) || findUnfamiliarPgState(status) !== undefined
  return isInDoubt ? 'unknown' : 'whole'
}

/** Describes whether all copies exist and, if any are waiting to be rebuilt or moved, how far along that is. */
export function describeRedundancy(status: CephStatus, language: Language): string {
  const redundancy = judgeRedundancy(status)
  const sentence = cephStatusTexts[language].redundancy[redundancy]

  const pendingCopyCount = status.degradedCopyCount + status.misplacedCopyCount
  if (redundancy === 'unknown' || pendingCopyCount === 0) return sentence
  return `${sentence} ${describeRecovery(status, pendingCopyCount, language)}`
}

function describeRecovery(status: CephStatus, pendingCopyCount: number, language: Language): string {
  const texts = cephStatusTexts[language]
  // The share of copies that exist and are in the right place. Cap it at 99%, since some are still pending.
  const placedRatio = 1 - status.degradedRatio - status.misplacedRatio
  const percent = Math.max(0, Math.min(99, Math.floor(100 * placedRatio)))

  if (status.recoveryObjectsPerSecond === 0) {
    // Ceph rounds a slow recovery down to 0 objects per second, so look for other signs of progress.
    const isCopying = status.recoveryBytesPerSecond > 0 || hasPgState(status, 'recovering', 'backfilling')
    return interpolate(isCopying ? texts.recoveringSlowly : texts.notRecovering, { percent })
  }

  const time = formatDuration(Math.ceil(pendingCopyCount / status.recoveryObjectsPerSecond))
  return interpolate(texts.recovering, { percent, time, speed: formatSize(status.recoveryBytesPerSecond) })
}
