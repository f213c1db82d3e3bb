/**
 * Judges a reading of the UPS by what came before it. The monitor, the commands and the jobs all use this, so that they agree.
 *
 * NUT's primary `upsmon` sets the flag `FSD` (forced shutdown) before it has the UPS cut its output, and `upsd` keeps the flag until it is
 * restarted. So `FSD OL` is an order if it follows `OL` or `OB`, and only a warning if it was there from the first reading.
 */
import type { UpsStatus } from '../power.ts'
import type { Facts, ForcedFlag, Stage, UpsState } from '../ups/outage.ts'
import { judgeAbsence, type TimestampPart } from './observer.ts'
import { hasWarning } from './status.ts'

type Reading = Facts['reading']
type Look = TimestampPart & Pick<Facts, 'reading' | 'rule'>

/** In these stages a shutdown is due or under way, and a UPS that falls silent does not hold it. */
const committedStages: readonly Stage[] = ['counting', 'shutting-down', 'shutdown-retry', 'person-shuts-down']

/** In these stages an order has nothing more to bring about. */
const settledStages: readonly Stage[] = ['down', 'aborted', 'shutdown-failed']

export function judgeReading(state: UpsState, look: Look): Reading {
  const { reading } = look
  if (reading.state === 'unknown') {
    const presumed = presumeStatus(state, look)
    return presumed ? { ...reading, presumed } : reading
  }

  const flag = followForcedFlag(state, look)
  if (flag !== 'set-on-battery' && flag !== 'set-on-mains') return reading

  const warnings = (reading.warnings ?? []).filter(({ kind }) => kind !== 'forced-flag')
  const isOrderedOnMains = flag === 'set-on-mains'
  return { ...reading, warnings, source: 'battery', isBatteryLow: true, isForcedShutdown: true, isOrderedOnMains }
}

function presumeStatus({ outage, silence }: UpsState, moment: TimestampPart): UpsStatus | undefined {
  if (!outage || !committedStages.includes(outage.stage)) return undefined
  if (outage.isStatusOutdated || judgeAbsence(outage, moment) === 'long') return undefined

  // Nobody knows how much of the last runtime is left.
  return silence?.phase === 'alerted' ? { ...outage.status, isBatteryLow: true } : outage.status
}

/** What the flag means after this reading. There is no result while it is not set. */
export function followForcedFlag(state: UpsState, look: Look): ForcedFlag | undefined {
  const { forcedFlag, outage } = state
  const { reading, rule, witnessed } = look
  if (reading.state === 'unknown') return forcedFlag
  if (!hasWarning(reading, 'forced-flag')) return undefined

  if (forcedFlag === 'left-over') return 'left-over'
  if (forcedFlag === 'settled') return witnessed.hasSeenNoFlag ? 'settled' : 'left-over'
  if (reading.source === 'battery') return 'set-on-battery'

  if (!rule) return 'left-over'
  if (forcedFlag === undefined) return judgeNewFlagOnMains(state, look)
  if (!outage || judgeAbsence(outage, look) === 'long') return 'left-over'
  return outage.isStatusOutdated || settledStages.includes(outage.stage) ? 'settled' : forcedFlag
}

function judgeNewFlagOnMains({ outage }: UpsState, look: Look): ForcedFlag {
  // The mains can return in the seconds between a low battery and the flag.
  const wasOnBattery = outage?.status.source === 'battery' && !outage.isStatusOutdated
  if (wasOnBattery && judgeAbsence(outage, look) === 'none') return 'set-on-battery'

  return look.witnessed.hasSeenNoFlag ? 'set-on-mains' : 'left-over'
}
