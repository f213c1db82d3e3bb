/**
 * Decides, on each poll after mains power has returned, when the outage is over and when to start the cluster again.
 * This is one half of the automatic "UPS rule", and `on-battery.ts` is the other. Nothing here does I/O.
 *
 * We only start a cluster that the rule itself shut down. Since the power often fails again, we first wait until it has
 * been stable for the configured `stableFor` and the battery has recharged. We then place an "order": a stored
 * decision, for which the UPS monitor queues the job. A failed start is retried once, after a minute.
 */
import { hasWarning } from '../nut/status.ts'
import type { UpsRule } from '../power.ts'
import { isDepleted, pauseCountdown, placeOrder } from './on-battery.ts'
import {
  chargeWaitMs,
  defaultStableForMs,
  type ForcedFlag,
  type Outage,
  type OutageStage,
  type UpsPoll,
} from './outage.ts'

/** How long mains power must be back before we announce it, so that a flicker doesn't cause a message. */
const announceAfterMs = 10_000

const maxStartAttempts = 2
const retryAfterMs = 60_000

/**
 * How long mains power has been back without a break. It is `recent` until that reaches `stableFor`, and `unconfirmed`
 * if this poll got no fresh reading, which is the only proof that the power is still there.
 */
type Mains = { state: 'unconfirmed' } | { state: 'recent' | 'stable'; backForMs: number }

/** Returns the outage's next stage. Mutates `outage`, which must be the caller's own copy. */
export function decideOnMains(outage: Outage, poll: UpsPoll, flag: ForcedFlag | undefined): OutageStage {
  const { rule, record, nowMs } = poll
  const { order } = outage
  const mains = judgeMains(outage, poll)
  pauseCountdown(outage, nowMs)
  addMainsNotices(outage, mains, nowMs)

  // A job that we ordered is still pending or running.
  if (order && !order.end) return order.kind === 'start' ? 'starting' : 'awaits-job'

  // `record` is that of the last shutdown. It only reaches the phase `started` once everything is restored.
  const isWorkLeft = record !== undefined && record.phase !== 'started'
  if (order?.kind === 'start' && !isWorkLeft) return 'started'

  const isStartOwed = isWorkLeft && outage.owesStart && record.orderedBy === 'ups'
  if (!isStartOwed || !rule) return decideWithoutStart(outage, poll, mains)
  return decideOwedStart(outage, { ...poll, rule }, mains, flag)
}

function judgeMains({ stableSinceMs }: Outage, { reading, rule, nowMs }: UpsPoll): Mains {
  if (reading.state !== 'read') return { state: 'unconfirmed' }

  const backForMs = nowMs - (stableSinceMs ?? nowMs)
  const isStable = backForMs >= (rule?.stableForMs ?? defaultStableForMs)
  return { state: isStable ? 'stable' : 'recent', backForMs }
}

/** Adds the notices that mains power is back and, if it had failed again, that it is stable now. */
function addMainsNotices(outage: Outage, mains: Mains, nowMs: number): void {
  if (mains.state === 'unconfirmed') return

  const { notices } = outage
  const isStable = mains.state === 'stable'
  const hasLasted = isStable || mains.backForMs >= announceAfterMs
  if (hasLasted && !outage.isOrderedOnMains) notices['mains-back'] ??= { atMs: outage.mainsBackAtMs ?? nowMs }
  if (isStable && notices['mains-lost-again']) notices['mains-stable'] ??= { atMs: nowMs }
}

/** Returns the next stage if we don't have to start the cluster. The outage simply ends once the power is stable. */
function decideWithoutStart(outage: Outage, { record, clusterSeenAtMs }: UpsPoll, mains: Mains): OutageStage {
  if (mains.state !== 'stable' && !outage.isOrderedOnMains) return 'mains-back'

  const isClusterStillDown = record?.phase === 'down' && clusterSeenAtMs === undefined
  return isClusterStillDown ? 'left-to-person' : 'over'
}

/**
 * Returns the next stage if we have to start the cluster. Waits for other jobs, the retry delay, stable power and the
 * battery, in that order, and then orders the start.
 */
function decideOwedStart(
  outage: Outage,
  { rule, runningJob, nowMs }: UpsPoll & { rule: UpsRule },
  mains: Mains,
  flag: ForcedFlag | undefined,
): OutageStage {
  if (runningJob) return 'awaits-job'

  const startEnd = outage.order?.kind === 'start' ? outage.order.end : undefined
  if (startEnd) {
    const mayRepeat = startEnd.state === 'failed' && outage.tryCount < maxStartAttempts
    if (!mayRepeat) return giveUpStart(outage, nowMs)
    if (Math.abs(nowMs - startEnd.atMs) < retryAfterMs) return 'start-retry'
  }

  if (mains.state !== 'stable') return 'awaits-stable'
  if (mustWaitForUps(outage, rule, mains.backForMs, flag)) return 'awaits-charge'

  placeOrder(outage, 'start', nowMs)
  return 'starting'
}

function giveUpStart(outage: Outage, nowMs: number): OutageStage {
  if (outage.order?.end?.state === 'cancelled') return 'start-incomplete'

  outage.notices['start-failed'] ??= { atMs: nowMs }
  return outage.order?.end?.state === 'failed' ? 'start-failed' : 'start-incomplete'
}

/**
 * Returns whether the UPS isn't ready for a start yet. A cluster that starts on an empty battery would crash in the
 * next power cut. And after a forced shutdown, the UPS cuts its output even if mains power is back, which restarts
 * NUT's server and clears the `FSD` flag.
 */
function mustWaitForUps({ status }: Outage, rule: UpsRule, stableMs: number, flag: ForcedFlag | undefined): boolean {
  if (hasWarning(status, 'output-off') || (status.isBatteryLow && status.chargePercent !== 100)) return true

  // Limit this wait, because some models report a full battery as low, and the flag can stay set forever.
  const isInDoubt = isDepleted(status, rule) || flag === 'settled'
  return isInDoubt && stableMs < rule.stableForMs + chargeWaitMs
}
