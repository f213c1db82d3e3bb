/**
 * Interprets a UPS reading in the context of earlier ones. The monitor, commands and jobs all use this, so that they
 * agree. It handles two cases that a single reading can't decide.
 *
 * The first is the `FSD` (forced shutdown) flag. Network UPS Tools (NUT) reports `OL` on mains power and `OB` on
 * battery. Its primary `upsmon` adds `FSD` before it makes the UPS cut its output, and the server `upsd` keeps the flag
 * until it is restarted. So `FSD OL` is a request to shut down if we saw the flag appear. If it was there from our
 * first reading, it is left over from an earlier outage and is only a warning.
 *
 * The second is a UPS that stops responding while a shutdown is due. We assume that it is still on battery.
 */
import type { UpsStatus } from '../power.ts'
import type { ForcedFlag, OutageStage, UpsPoll, UpsState } from '../ups/outage.ts'
import { judgePollGap, type PollMoment } from './observer.ts'
import { hasWarning } from './status.ts'

type Reading = UpsPoll['reading']
type Poll = PollMoment & Pick<UpsPoll, 'reading' | 'rule'>

/** The stages in which a shutdown is due or running, and continues even if the UPS stops responding. */
const committedStages: readonly OutageStage[] = ['counting', 'shutting-down', 'shutdown-retry', 'person-shuts-down']

/** The stages in which the shutdown that `FSD` requested has finished, been aborted or failed for good. */
const settledStages: readonly OutageStage[] = ['down', 'aborted', 'shutdown-failed']

/** Returns the reading with a shutdown request turned into a low battery, or with a `presumed` status added. */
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

/** Returns the status to assume for a silent UPS, or `undefined` if no shutdown is due or its status is outdated. */
function presumeStatus({ outage, silence }: UpsState, moment: PollMoment): UpsStatus | undefined {
  if (!outage || !committedStages.includes(outage.stage)) return undefined
  if (outage.isStatusOutdated || judgePollGap(outage, moment) === 'long') return undefined

  // After a longer silence we can't tell how much runtime is left, so assume that the battery is low.
  return silence?.phase === 'alerted' ? { ...outage.status, isBatteryLow: true } : outage.status
}

/**
 * Returns what the `FSD` flag means after this reading, or `undefined` if it isn't set:
 *
 * - `set-on-battery`, `set-on-mains`: it is a request to shut down.
 * - `settled`: it was a request, which has been dealt with.
 * - `left-over`: it isn't a request, usually because it remains from an earlier outage.
 */
export function followForcedFlag(state: UpsState, poll: Poll): ForcedFlag | undefined {
  const { forcedFlag, outage } = state
  const { reading, rule, witnessed } = poll
  if (reading.state === 'unknown') return forcedFlag
  if (!hasWarning(reading, 'forced-flag')) return undefined

  if (forcedFlag === 'left-over') return 'left-over'
  // A handled request becomes a leftover in a process that has never seen the UPS without the flag.
  if (forcedFlag === 'settled') return witnessed.hasSeenNoFlag ? 'settled' : 'left-over'
  if (reading.source === 'battery') return 'set-on-battery'

  // The UPS is on mains power from here on. Without a UPS rule, we don't treat the flag as a request.
  if (!rule) return 'left-over'
  if (forcedFlag === undefined) return judgeNewFlagOnMains(state, poll)
  // The flag was already a request. It stays one while the outage is current and its shutdown is pending.
  if (!outage || judgePollGap(outage, poll) === 'long') return 'left-over'
  return outage.isStatusOutdated || settledStages.includes(outage.stage) ? 'settled' : forcedFlag
}

/** Classifies a flag that is new to the stored state. `hasSeenNoFlag` means that this process saw it appear. */
function judgeNewFlagOnMains({ outage }: UpsState, poll: Poll): ForcedFlag {
  // Mains power can return in the few seconds between a low battery and the flag being set.
  const wasOnBattery = outage?.status.source === 'battery' && !outage.isStatusOutdated
  if (wasOnBattery && judgePollGap(outage, poll) === 'none') return 'set-on-battery'

  return poll.witnessed.hasSeenNoFlag ? 'set-on-mains' : 'left-over'
}
