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

/** Returns the outage's next stage. Mutates `outage`, which must be the caller's own copy. */
export function decideOnMains(outage: Outage, poll: UpsPoll, flag: ForcedFlag | undefined): OutageStage {
  const { rule, record, nowMs } = poll
  const { order } = outage
  pauseCountdown(outage, nowMs)

  // Only a fresh reading proves that mains power is still there. Without one, -1 fails every check below.
  const stableMs = poll.reading.state === 'read' ? nowMs - (outage.stableSinceMs ?? nowMs) : -1
  const isStable = stableMs >= (rule?.stableForMs ?? defaultStableForMs)
  const shouldAnnounce = !outage.isOrderedOnMains && (isStable || stableMs >= announceAfterMs)
  if (shouldAnnounce) outage.notices['mains-back'] ??= { atMs: outage.mainsBackAtMs ?? nowMs }
  if (isStable && outage.notices['mains-lost-again']) outage.notices['mains-stable'] ??= { atMs: nowMs }

  // A job that we ordered is still pending or running.
  if (order && !order.end) return order.kind === 'start' ? 'starting' : 'awaits-job'

  const isWorkLeft = record !== undefined && record.phase !== 'started'
  const startEnd = order?.kind === 'start' ? order.end : undefined
  if (startEnd && !isWorkLeft) return 'started'

  const isStartOwed = isWorkLeft && outage.owesStart && record.orderedBy === 'ups'
  // If we don't have to start the cluster, the outage simply ends once the power is stable.
  if (!isStartOwed || !rule) {
    if (!isStable && !outage.isOrderedOnMains) return 'mains-back'
    return record?.phase === 'down' && poll.clusterSeenAtMs === undefined ? 'left-to-person' : 'over'
  }

  // We have to start the cluster. Wait for other jobs, the retry delay, stable power and the battery, in that order.
  if (poll.runningJob) return 'awaits-job'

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
