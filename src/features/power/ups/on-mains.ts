/**
 * The UPS rule once the mains are back: decides when the outage is over, and when the cluster is started again.
 *
 * The rule starts only a cluster that it has shut down itself. It waits until the mains have been stable for
 * `stableFor` and the battery has recharged, since the power often fails again. It then places an "order": a stored
 * decision, for which the monitor queues the job. A failed start is tried once more after a minute. Nothing here does
 * I/O.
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

/** The return of the mains is announced after this time, so that a flicker announces nothing. */
const announceAfterMs = 10_000

const maxStartAttempts = 2
const retryAfterMs = 60_000

/** Changes the outage, which is the caller's own copy, and returns its stage. */
export function decideOnMains(outage: Outage, facts: UpsPoll, flag: ForcedFlag | undefined): OutageStage {
  const { rule, record, nowMs } = facts
  const { order } = outage
  pauseCountdown(outage, nowMs)

  // Only a fresh reading shows that the mains are still there.
  const stableMs = facts.reading.state === 'read' ? nowMs - (outage.stableSinceMs ?? nowMs) : -1
  const isStable = stableMs >= (rule?.stableForMs ?? defaultStableForMs)
  const shouldAnnounce = !outage.isOrderedOnMains && (isStable || stableMs >= announceAfterMs)
  if (shouldAnnounce) outage.notices['mains-back'] ??= { atMs: outage.mainsBackAtMs ?? nowMs }
  if (isStable && outage.notices['mains-lost-again']) outage.notices['mains-stable'] ??= { atMs: nowMs }

  if (order && !order.end) return order.kind === 'start' ? 'starting' : 'awaits-job'

  const isWorkLeft = record !== undefined && record.phase !== 'started'
  const startEnd = order?.kind === 'start' ? order.end : undefined
  if (startEnd && !isWorkLeft) return 'started'

  const isStartOwed = isWorkLeft && outage.owesStart && record.orderedBy === 'ups'
  if (!isStartOwed || !rule) {
    if (!isStable && !outage.isOrderedOnMains) return 'mains-back'
    return record?.phase === 'down' && facts.clusterSeenAtMs === undefined ? 'left-to-person' : 'over'
  }

  if (facts.runningJob) return 'awaits-job'

  if (startEnd) {
    const mayRepeat = startEnd.state === 'failed' && outage.tryCount < maxStartAttempts
    if (!mayRepeat) return giveUpStart(outage, nowMs)
    if (Math.abs(nowMs - startEnd.atMs) < retryAfterMs) return 'start-retry'
  }

  if (!isStable) return 'awaits-stable'
  if (mustWaitForUps(outage, rule, stableMs, flag)) return 'awaits-charge'

  placeOrder(outage, 'start', nowMs)
  return 'starting'
}

function giveUpStart(outage: Outage, nowMs: number): OutageStage {
  if (outage.order?.end?.state === 'cancelled') return 'start-incomplete'

  outage.notices['start-failed'] ??= { atMs: nowMs }
  return outage.order?.end?.state === 'failed' ? 'start-failed' : 'start-incomplete'
}

/**
 * A cluster that starts on an empty battery would crash with the next failure. After a forced shutdown, the UPS cuts its output even with
 * the mains back; that restarts `upsd` and clears the flag.
 */
function mustWaitForUps({ status }: Outage, rule: UpsRule, stableMs: number, flag: ForcedFlag | undefined): boolean {
  if (hasWarning(status, 'output-off') || (status.isBatteryLow && status.chargePercent !== 100)) return true

  // Some models call a full battery low, and a flag can stay for ever.
  const isInDoubt = isDepleted(status, rule) || flag === 'settled'
  return isInDoubt && stableMs < rule.stableForMs + chargeWaitMs
}
