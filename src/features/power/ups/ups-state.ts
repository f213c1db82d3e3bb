/** Decides what a reading of the UPS means. It is pure: the monitor stores the result, and then does what that asks for. */
import type { Identity } from '../../../core/roles.ts'
import type { UpsStatus } from '../power.ts'
import { decideOnBattery } from './on-battery.ts'
import { decideOnMains } from './on-mains.ts'
import { type Facts, hasEnded, type Outage, type Silence, silenceGraceMs, type UpsState } from './outage.ts'

/** The runtime on the card is edited this often. */
const showEveryMs = 30_000

/** A UPS that falls silent again within this time gets no second alert. */
const relapseWithinMs = 10 * 60_000

export function advance(state: UpsState, facts: Facts): UpsState {
  const { outage: outageBefore, silence: silenceBefore, ...others } = state
  const outage = followOutage(outageBefore, facts)
  const silence = followSilence(silenceBefore, facts)

  const next: UpsState = others
  if (outage) next.outage = outage
  if (silence) next.silence = silence
  return next
}

function followSilence(silence: Silence | undefined, { reading, nowMs }: Facts): Silence | undefined {
  if (reading.state === 'unknown') {
    const { fault } = reading
    if (!silence) return { firstAtMs: nowMs, sinceMs: nowMs, fault, phase: 'grace' }
    if (silence.phase === 'back') return { ...silence, sinceMs: nowMs, fault, phase: 'relapse' }

    // The first fault stays on the alert, so that faults which take turns cause no edits.
    const isGraceOver = silence.phase !== 'alerted' && Math.abs(nowMs - silence.sinceMs) >= silenceGraceMs
    return isGraceOver ? { ...silence, fault, phase: 'alerted' } : silence
  }

  switch (silence?.phase) {
    case 'alerted':
      return { ...silence, phase: 'back', backAtMs: nowMs }
    case 'relapse':
      return { ...silence, phase: 'back' }
    case 'back':
      return nowMs - (silence.backAtMs ?? 0) < relapseWithinMs ? silence : undefined
    default:
      return undefined
  }
}

function followOutage(before: Outage | undefined, facts: Facts): Outage | undefined {
  const outage = before && !hasEnded(before) ? structuredClone(before) : beginOutage(before, facts)
  if (!outage) return undefined

  const { stage, status } = outage
  forgetAfterGap(outage, facts)
  noteReading(outage, facts)
  noteJob(outage, facts)

  outage.stage = outage.status.source === 'battery' ? decideOnBattery(outage, facts) : decideOnMains(outage, facts)

  const hasNews = outage.stage !== stage || outage.status.isBatteryLow !== status.isBatteryLow
  const isShownOld = Math.abs(outage.readAtMs - outage.shown.atMs) >= showEveryMs
  if (hasNews || isShownOld) outage.shown = { status: outage.status, atMs: outage.readAtMs }
  return outage
}

/** A failure that has interrupted the start is an outage of its own, which inherits the start that is owed. */
function beginOutage(ended: Outage | undefined, { reading, nowMs }: Facts): Outage | undefined {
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

/** Quorum was not running, or the UPS was silent. A clock that was set back, as after a boot, is a gap too. */
function forgetAfterGap(outage: Outage, { nowMs }: Facts): void {
  if (Math.abs(nowMs - outage.readAtMs) < silenceGraceMs) return

  delete outage.criticalSinceMs
  delete outage.stableSinceMs
  if (outage.countdown) outage.countdown = { state: 'lost' }
}

function noteReading(outage: Outage, { reading, nowMs }: Facts): void {
  if (reading.state !== 'read') return

  const wasOnBattery = outage.status.source === 'battery'
  const isOnBattery = reading.source === 'battery'
  outage.status = toStatus(reading)
  outage.readAtMs = nowMs
  if (isOnBattery !== wasOnBattery) outage.tryCount = 0

  if (isOnBattery) {
    if (!wasOnBattery) outage.failureCount += 1
    delete outage.mainsBackAtMs
    delete outage.stableSinceMs
  } else {
    outage.mainsBackAtMs ??= nowMs
    outage.stableSinceMs ??= nowMs
    delete outage.criticalSinceMs
  }
}

function noteJob(outage: Outage, { job, nowMs }: Facts): void {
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
