/**
 * Interprets a reading of the UPS in the light of earlier ones. The monitor, the commands and the jobs all use this, so
 * that they agree.
 *
 * Network UPS Tools (NUT) reports `OL` on mains and `OB` on battery. Its primary `upsmon` adds the flag `FSD` (forced
 * shutdown) before it has the UPS cut its output, and the server `upsd` keeps that flag until it is restarted. So
 * `FSD OL` orders a shutdown if it follows `OL` or `OB`. If it was there from the first reading, it is left over from
 * an earlier outage and is only a warning.
 *
 * A UPS that stops answering while a shutdown is due is presumed to be still on battery.
 */
import type { UpsStatus } from '../power.ts'
import type { ForcedFlag, OutageStage, UpsPoll, UpsState } from '../ups/outage.ts'
import { judgePollGap, type PollMoment } from './observer.ts'
import { hasWarning } from './status.ts'

type Reading = UpsPoll['reading']
type Poll = PollMoment & Pick<UpsPoll, 'reading' | 'rule'>

/** In these stages a shutdown is due or under way, and continues even if the UPS stops answering. */
const committedStages: readonly OutageStage[] = ['counting', 'shutting-down', 'shutdown-retry', 'person-shuts-down']

/** In these stages the shutdown that `FSD` asks for is done, aborted or given up. */
const settledStages: readonly OutageStage[] = ['down', 'aborted', 'shutdown-failed']

export function judgeReading(state: UpsState, poll: Poll): Reading {
  const { reading } = poll
  if (reading.state === 'unknown') {
    const presumed = presumeStatus(state, poll)
    return presumed ? { ...reading, presumed } : reading
  }

  const flag = followForcedFlag(state, poll)
  if (flag !== 'set-on-battery' && flag !== 'set-on-mains') return reading

  const warnings = (reading.warnings ?? []).filter(({ kind }) => kind !== 'forced-flag')
  const isOrderedOnMains = flag === 'set-on-mains'
  return { ...reading, warnings, source: 'battery', isBatteryLow: true, isForcedShutdown: true, isOrderedOnMains }
}

function presumeStatus({ outage, silence }: UpsState, moment: PollMoment): UpsStatus | undefined {
  if (!outage || !committedStages.includes(outage.stage)) return undefined
  if (outage.isStatusOutdated || judgePollGap(outage, moment) === 'long') return undefined

  // Nobody knows how much of the last runtime is left.
  return silence?.phase === 'alerted' ? { ...outage.status, isBatteryLow: true } : outage.status
}

/** What the flag means after this reading. There is no result while it is not set. */
export function followForcedFlag(state: UpsState, poll: Poll): ForcedFlag | undefined {
  const { forcedFlag, outage } = state
  const { reading, rule, witnessed } = poll
  if (reading.state === 'unknown') return forcedFlag
  if (!hasWarning(reading, 'forced-flag')) return undefined

  if (forcedFlag === 'left-over') return 'left-over'
  if (forcedFlag === 'settled') return witnessed.hasSeenNoFlag ? 'settled' : 'left-over'
  if (reading.source === 'battery') return 'set-on-battery'

  if (!rule) return 'left-over'
  if (forcedFlag === undefined) return judgeNewFlagOnMains(state, poll)
  if (!outage || judgePollGap(outage, poll) === 'long') return 'left-over'
  return outage.isStatusOutdated || settledStages.includes(outage.stage) ? 'settled' : forcedFlag
}

function judgeNewFlagOnMains({ outage }: UpsState, poll: Poll): ForcedFlag {
  // The mains can return in the seconds between a low battery and the flag.
  const wasOnBattery = outage?.status.source === 'battery' && !outage.isStatusOutdated
  if (wasOnBattery && judgePollGap(outage, poll) === 'none') return 'set-on-battery'

  return poll.witnessed.hasSeenNoFlag ? 'set-on-mains' : 'left-over'
}
