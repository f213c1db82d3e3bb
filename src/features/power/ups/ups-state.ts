/**
 * The state machine for a cluster's UPS. `advanceUpsState` takes the stored state and the results of one poll, and
 * returns the next state. It is pure: the monitor stores the result, and only then queues jobs and posts messages.
 *
 * This file keeps the facts of an outage up to date: the UPS readings, any gaps during which no worker polled, and the
 * results of its jobs. `on-battery.ts` and `on-mains.ts` then choose the outage's stage.
 *
 * "Order" has two meanings here. `outage.order` is the stored decision to run a shutdown or start job.
 * `isOrderedOnMains` means that someone requested a forced shutdown through the UPS server while mains power was on.
 */
import type { Identity } from '../../../core/roles.ts'
import { followSilence, followWarnings } from '../nut/alerts.ts'
import { followForcedFlag, judgeReading } from '../nut/judge.ts'
import { followClock, judgePollGap } from '../nut/observer.ts'
import type { UpsStatus } from '../power.ts'
import { decideOnBattery } from './on-battery.ts'
import { decideOnMains } from './on-mains.ts'
import { type ForcedFlag, hasEnded, type Outage, silenceGraceMs, type UpsPoll, type UpsState } from './outage.ts'

/** How often we refresh the battery status that is displayed in the chat, if nothing else changes. */
const displayIntervalMs = 30_000

/** Returns the state after one poll. Doesn't modify `stored`. */
export function advanceUpsState(stored: UpsState, rawFacts: UpsPoll): UpsState {
  // `followClock` returns a copy of the outage, with its timers corrected if the system clock was changed.
  const state = stored.outage ? { ...stored, outage: followClock(stored.outage, rawFacts) } : stored
  // Interpret the forced-shutdown flag and the reading in the light of earlier polls.
  const forcedFlag = followForcedFlag(state, rawFacts)
  const facts = { ...rawFacts, reading: judgeReading(state, rawFacts) }

  // Advance the outage, the silence and the warnings separately. `others` holds the fields that stay as they are.
  const { outage: outageBefore, silence: silenceBefore, alerts: alertsBefore = [], forcedFlag: _, ...others } = state
  const outage = advanceOutage(outageBefore, facts, forcedFlag)
  const silence = followSilence(silenceBefore, facts)
  const alerts = followWarnings(alertsBefore, facts)

  const next: UpsState = others
  if (outage) next.outage = outage
  if (silence) next.silence = silence
  if (alerts.length > 0) next.alerts = alerts
  if (forcedFlag) next.forcedFlag = forcedFlag
  return next
}

/** Starts or advances the outage, and returns `undefined` if there is none. Mutates `before`, which must be a copy. */
function advanceOutage(before: Outage | undefined, facts: UpsPoll, flag: ForcedFlag | undefined): Outage | undefined {
  const outage = before && !hasEnded(before) ? before : beginOutage(before, facts)
  if (!outage) return undefined

  const { stage, status } = outage
  resetTimersAfterGap(outage, facts)

  // If a forced shutdown is requested right after a brief power failure, finish this outage. The next poll starts a new
  // one, with its own chat message and Abort button.
  if (flag === 'set-on-mains' && stage === 'mains-back') return { ...outage, stage: 'over' }

  recordReading(outage, facts)
  recordJobResult(outage, facts)

  const isOnBattery = outage.status.source === 'battery'
  outage.stage = isOnBattery ? decideOnBattery(outage, facts) : decideOnMains(outage, facts, flag)

  // `shown` is the status in the chat message. Updating it on every poll would cause constant edits.
  const hasChanged = outage.stage !== stage || outage.status.isBatteryLow !== status.isBatteryLow
  const isDisplayStale = Math.abs(outage.readAtMs - outage.shown.atMs) >= displayIntervalMs
  if (hasChanged || isDisplayStale) outage.shown = { status: outage.status, atMs: outage.readAtMs }
  return outage
}

/**
 * Returns a new outage if the UPS is on battery or a power failure has interrupted the start, and otherwise
 * `undefined`. After an interrupted start, the new outage takes over the duty to start the cluster (`owesStart`).
 */
function beginOutage(ended: Outage | undefined, { reading, nowMs }: UpsPoll): Outage | undefined {
  const interrupted = ended?.stage === 'interrupted' ? ended : undefined
  const isOnBattery = reading.state === 'read' && reading.source === 'battery'
  const status = isOnBattery ? toStatus(reading) : interrupted?.status
  if (!status) return undefined

  return {
    beganAtMs: nowMs,
    stage: 'watching',
    status,
    readAtMs: nowMs,
    polledAtMs: nowMs,
    shown: { status, atMs: nowMs },
    failureCount: 1,
    tryCount: 0,
    owesStart: interrupted !== undefined,
    notices: {},
  }
}

const toStatus = ({ state: _state, ...status }: UpsStatus & { state: 'read' }): UpsStatus => status

/** Records the poll time, and resets the timers after a gap in polling, when we don't know what the UPS did. */
function resetTimersAfterGap(outage: Outage, facts: UpsPoll): void {
  const gap = judgePollGap(outage, facts)
  outage.polledAtMs = facts.nowMs
  // Mains power only counts as stable while we keep getting readings.
  if (Math.abs(facts.nowMs - outage.readAtMs) >= silenceGraceMs) delete outage.stableSinceMs
  if (gap === 'none') return

  delete outage.criticalSinceMs
  delete outage.silentSinceMs
  if (outage.countdown) outage.countdown = { state: 'lost' }
  if (gap === 'long') outage.isStatusOutdated = true
}

/** Updates `outage` with the reading, and with whether mains power has failed or returned since the last one. */
function recordReading(outage: Outage, { reading, nowMs }: UpsPoll): void {
  if (reading.state !== 'read') {
    outage.silentSinceMs ??= nowMs
    return
  }

  delete outage.silentSinceMs
  delete outage.isStatusOutdated

  const wasOnBattery = outage.status.source === 'battery'
  const isOnBattery = reading.source === 'battery'
  outage.status = toStatus(reading)
  outage.readAtMs = nowMs
  if (isOnBattery !== wasOnBattery) outage.tryCount = 0

  if (isOnBattery) {
    recordCause(outage)
    if (!wasOnBattery) outage.failureCount += 1
    delete outage.mainsBackAtMs
    delete outage.stableSinceMs
  } else {
    outage.mainsBackAtMs ??= nowMs
    outage.stableSinceMs ??= nowMs
    delete outage.criticalSinceMs
  }
}

/**
 * Records whether the outage is now caused by a forced shutdown on mains power or by a real power failure. These are
 * separate reasons to shut down, so an abort is cleared when the cause changes.
 */
function recordCause(outage: Outage): void {
  const { isOrderedOnMains = false } = outage.status
  if (isOrderedOnMains === (outage.isOrderedOnMains ?? false)) return

  outage.isOrderedOnMains = isOrderedOnMains
  delete outage.abortedBy
  // The earlier cause ended when mains power returned, so the new one gets a full countdown.
  if (outage.countdown?.state === 'paused' && outage.mainsBackAtMs !== undefined) delete outage.countdown
}

/** Records the result of the outage's job once it has finished. Cancelling a shutdown job counts as an abort. */
function recordJobResult(outage: Outage, { job, nowMs }: UpsPoll): void {
  const { order } = outage
  if (!order || order.end) return

  if (job?.endedAt !== undefined) {
    order.end = { state: job.state, atMs: nowMs }
    if (order.kind === 'shutdown' && job.cancelledBy !== undefined) outage.abortedBy = job.cancelledBy
    return
  }

  // If there is still no job after the grace period, the worker died before queueing it. Mark the attempt as failed
  // instead of queueing it late, so that the rule decides again.
  const isOld = Math.abs(nowMs - order.atMs) >= silenceGraceMs
  if (job === undefined && isOld) order.end = { state: 'failed', atMs: order.atMs }
}

/** The result of an abort. `too-late`: the shutdown has already been ordered. `over`: there is nothing to abort. */
export type AbortResult = 'aborted' | 'aborted-before' | 'too-late' | 'over'

/** Applies a click on Abort to the outage that began at `beganAtMs`, and returns the new state and the result. */
export function abort(state: UpsState, beganAtMs: number, by: Identity): { state: UpsState; result: AbortResult } {
  const { outage } = state
  if (outage?.beganAtMs !== beganAtMs || hasEnded(outage) || !outage.countdown) return { state, result: 'over' }
  if (outage.abortedBy !== undefined) return { state, result: 'aborted-before' }

  const isOrdered = outage.order?.kind === 'shutdown' && !outage.order.end
  if (isOrdered || outage.stage === 'down') return { state, result: 'too-late' }
  if (outage.order?.kind === 'start') return { state, result: 'over' }

  const stage = outage.status.source === 'battery' ? 'aborted' : outage.stage
  return { state: { ...state, outage: { ...outage, stage, abortedBy: by } }, result: 'aborted' }
}
