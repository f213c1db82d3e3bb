/**
 * The state machine of a cluster's UPS: `advanceUpsState` takes the stored state and the facts of one poll, and returns
 * the next state.
 *
 * It is pure. The monitor stores the result, and only then queues the jobs and posts the messages that it calls for.
 * This file tracks the facts of an outage: its readings, the gaps in which no worker polled, and the end of its jobs.
 * on-battery.ts and on-mains.ts then choose its stage.
 *
 * An "order" is either the stored decision to run a job (`outage.order`), or a forced shutdown that somebody has
 * requested through the UPS's server while the mains were there (`isOrderedOnMains`).
 */
import type { Identity } from '../../../core/roles.ts'
import { followSilence, followWarnings } from '../nut/alerts.ts'
import { followForcedFlag, judgeReading } from '../nut/judge.ts'
import { followClock, judgePollGap } from '../nut/observer.ts'
import type { UpsStatus } from '../power.ts'
import { decideOnBattery } from './on-battery.ts'
import { decideOnMains } from './on-mains.ts'
import { type ForcedFlag, hasEnded, type Outage, silenceGraceMs, type UpsPoll, type UpsState } from './outage.ts'

/** The runtime on the card is edited this often. */
const showIntervalMs = 30_000

export function advanceUpsState(stored: UpsState, rawFacts: UpsPoll): UpsState {
  const state = stored.outage ? { ...stored, outage: followClock(stored.outage, rawFacts) } : stored
  const forcedFlag = followForcedFlag(state, rawFacts)
  const facts = { ...rawFacts, reading: judgeReading(state, rawFacts) }

  const { outage: outageBefore, silence: silenceBefore, alerts: alertsBefore = [], forcedFlag: _, ...others } = state
  const outage = followOutage(outageBefore, facts, forcedFlag)
  const silence = followSilence(silenceBefore, facts)
  const alerts = followWarnings(alertsBefore, facts)

  const next: UpsState = others
  if (outage) next.outage = outage
  if (silence) next.silence = silence
  if (alerts.length > 0) next.alerts = alerts
  if (forcedFlag) next.forcedFlag = forcedFlag
  return next
}

/** Changes the outage, which is the caller's own copy. */
function followOutage(before: Outage | undefined, facts: UpsPoll, flag: ForcedFlag | undefined): Outage | undefined {
  const outage = before && !hasEnded(before) ? before : beginOutage(before, facts)
  if (!outage) return undefined

  const { stage, status } = outage
  forgetAfterGap(outage, facts)

  // An order that follows a flicker gets a card and an Abort of its own, from the next poll on.
  if (flag === 'set-on-mains' && stage === 'mains-back') return { ...outage, stage: 'over' }

  noteReading(outage, facts)
  noteJob(outage, facts)

  const isOnBattery = outage.status.source === 'battery'
  outage.stage = isOnBattery ? decideOnBattery(outage, facts) : decideOnMains(outage, facts, flag)

  const hasChanged = outage.stage !== stage || outage.status.isBatteryLow !== status.isBatteryLow
  const isShownOld = Math.abs(outage.readAtMs - outage.shown.atMs) >= showIntervalMs
  if (hasChanged || isShownOld) outage.shown = { status: outage.status, atMs: outage.readAtMs }
  return outage
}

/** A failure that has interrupted the start is an outage of its own, which inherits the start that is owed. */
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
    shown: { status, atMs: nowMs },
    failureCount: 1,
    tryCount: 0,
    owesStart: interrupted !== undefined,
    notices: {},
  }
}

const toStatus = ({ state: _state, ...status }: UpsStatus & { state: 'read' }): UpsStatus => status

/** Resets the timers after a time without polls, because nobody knows what the UPS did meanwhile. */
function forgetAfterGap(outage: Outage, facts: UpsPoll): void {
  const absence = judgePollGap(outage, facts)
  outage.polledAtMs = facts.nowMs
  if (Math.abs(facts.nowMs - outage.readAtMs) >= silenceGraceMs) delete outage.stableSinceMs
  if (absence === 'none') return

  delete outage.criticalSinceMs
  delete outage.silentSinceMs
  if (outage.countdown) outage.countdown = { state: 'lost' }
  if (absence === 'long') outage.isStatusOutdated = true
}

function noteReading(outage: Outage, { reading, nowMs }: UpsPoll): void {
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
    noteCause(outage)
    if (!wasOnBattery) outage.failureCount += 1
    delete outage.mainsBackAtMs
    delete outage.stableSinceMs
  } else {
    outage.mainsBackAtMs ??= nowMs
    outage.stableSinceMs ??= nowMs
    delete outage.criticalSinceMs
  }
}

/** A forced shutdown on mains and a power cut are separate reasons, so an abort of one does not apply to the other. */
function noteCause(outage: Outage): void {
  const { isOrderedOnMains = false } = outage.status
  if (isOrderedOnMains === (outage.isOrderedOnMains ?? false)) return

  outage.isOrderedOnMains = isOrderedOnMains
  delete outage.abortedBy
  if (outage.countdown?.state === 'paused' && outage.mainsBackAtMs !== undefined) delete outage.countdown
}

function noteJob(outage: Outage, { job, nowMs }: UpsPoll): void {
  const { order } = outage
  if (!order || order.end) return

  if (job?.endedAt !== undefined) {
    order.end = { state: job.state, atMs: nowMs }
    if (order.kind === 'shutdown' && job.cancelledBy !== undefined) outage.abortedBy = job.cancelledBy
    return
  }

  // The worker was killed before it had queued the job. An old order is not queued any more, but decided again.
  const isOld = Math.abs(nowMs - order.atMs) >= silenceGraceMs
  if (job === undefined && isOld) order.end = { state: 'failed', atMs: order.atMs }
}

/** `too-late`: the shutdown has been ordered. `over`: nothing is left to abort. */
export type AbortResult = 'aborted' | 'aborted-before' | 'too-late' | 'over'

/** What a click on Abort does to the outage that began at this time. */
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
