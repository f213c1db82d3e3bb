/**
 * Decides, on each poll of a UPS that is on battery, whether to count down and when to shut the cluster down. This is
 * one half of the automatic "UPS rule", and `on-mains.ts` is the other. Nothing here does I/O.
 *
 * 1. The battery becomes critical when its runtime falls to the configured `runtimeLeft`, when the UPS reports it as
 *    low, or when the UPS has been silent for 20 seconds.
 * 2. Once a poll at least a second later confirms that, a countdown begins, which users can abort in the chat.
 * 3. When it ends, we place an "order": a stored decision, for which the UPS monitor then queues the job.
 * 4. If the shutdown fails, we retry, for three attempts in total.
 *
 * We skip the countdown if the UPS is about to cut its output, for example because NUT's (Network UPS Tools) `upsmon`
 * has begun a forced shutdown on battery.
 */
import type { UpsRule, UpsStatus } from '../power.ts'
import { nodeReserveSeconds } from '../shutdown/battery.ts'
import { type Outage, type OutageStage, type RuleJobKind, silenceGraceMs, type UpsPoll } from './outage.ts'

/** The minimum time between a critical reading and its confirmation, since several workers may poll at once. */
const confirmMs = 1000

const maxShutdownAttempts = 3
const retryAfterMs = 10_000

/** How long a node may keep responding after it was told to shut down. */
const poweringOffMs = 3 * 60_000
const seenRecentlyMs = 2 * 60_000

/** Returns the outage's next stage. Mutates `outage`, which must be the caller's own copy. */
export function decideOnBattery(outage: Outage, poll: UpsPoll): OutageStage {
  const { rule, nowMs } = poll
  // The power has failed again after we ordered the cluster's start.
  if (outage.order?.kind === 'start') return 'interrupted'
  if (outage.notices['mains-back']) outage.notices['mains-lost-again'] ??= { atMs: nowMs }

  const obstacle = findObstacle(outage, poll)
  const hasShutDown = outage.tryCount > 0 && poll.record?.phase === 'down' && hasSucceeded(outage.order)
  // With the cluster down, this reading must not cause another shutdown later, when the power may be back.
  if (obstacle === 'down' || hasShutDown) outage.isStatusOutdated = true

  if (obstacle || !rule) {
    pauseCountdown(outage, nowMs)
    // If a user shut the cluster down, starting it again is up to them.
    if (obstacle === 'down' && poll.record?.orderedBy === 'person') outage.owesStart = false
    if (obstacle === 'shutdown-failed') outage.notices['shutdown-failed'] ??= { atMs: nowMs }
    return obstacle ?? 'no-rule'
  }

  if (needsFreshReading(outage, poll)) {
    pauseCountdown(outage, nowMs)
    return 'watching'
  }
  return followRule(outage, rule, poll)
}

const hasSucceeded = (order: Outage['order']): boolean => order?.end?.state === 'ok' || order?.end?.state === 'warning'

/** Returns the stage that rules out a new shutdown however low the battery is, or `undefined` if there is none. */
function findObstacle({ order, abortedBy, tryCount }: Outage, poll: UpsPoll): OutageStage | undefined {
  if (order && !order.end) return 'shutting-down'
  if (poll.runningJob === 'shutdown') return 'person-shuts-down'

  // After a failed shutdown, don't assume that the cluster is down. A node may still be running, and the cluster
  // watcher doesn't count it as seen without quorum.
  const hasFailed = tryCount > 0 && order?.end?.state === 'failed'
  if (isClusterDown(poll) && !hasFailed) return 'down'
  if (abortedBy !== undefined) return 'aborted'
  return tryCount >= maxShutdownAttempts ? 'shutdown-failed' : undefined
}

/**
 * Returns whether we shut the cluster down and it hasn't been seen running since. The record isn't enough: nodes can
 * stay on, boot when the power returns, or be powered on by hand.
 */
function isClusterDown({ record, clusterSeenAtMs, nowMs }: UpsPoll): boolean {
  if (record?.phase !== 'down') return false
  if (clusterSeenAtMs === undefined || nowMs - clusterSeenAtMs > seenRecentlyMs) return true

  const lastCommandAtMs = Math.max(0, ...record.nodes.map(({ commandedAtMs = 0 }) => commandedAtMs))
  return clusterSeenAtMs < lastCommandAtMs + poweringOffMs
}

/** Like `upsmon`, we treat a UPS as critical if it was on battery and stays silent. */
const isSilentTooLong = ({ silentSinceMs }: Outage, nowMs: number): boolean =>
  silentSinceMs !== undefined && nowMs - silentSinceMs >= silenceGraceMs

/**
 * Returns whether we must wait for a new reading, so that an old status can't shut down a cluster that has come back.
 * After a restart, this also gives NUT's server (`upsd`) time to come up.
 */
function needsFreshReading(outage: Outage, { reading, nowMs }: UpsPoll): boolean {
  const isSilent = reading.state === 'unknown'
  if (outage.isStatusOutdated) return isSilent || outage.isOrderedOnMains === true
  return isSilent && outage.countdown?.state === 'lost' && !isSilentTooLong(outage, nowMs)
}

/**
 * Returns whether the UPS is about to cut its output, because NUT's own shutdown has begun or already stopped `upsd`.
 */
function hasNoTimeLeft({ status, isStatusOutdated }: Outage, { reading }: UpsPoll): boolean {
  if (status.isOrderedOnMains || isStatusOutdated) return false
  return status.isForcedShutdown === true || (status.isBatteryLow && reading.state === 'unknown')
}

/** Runs the steps listed at the top of this file, and returns the resulting stage. */
function followRule(outage: Outage, rule: UpsRule, poll: UpsPoll): OutageStage {
  const { nowMs } = poll
  const failedAtMs = outage.tryCount > 0 && outage.order?.end?.state === 'failed' ? outage.order.end.atMs : undefined

  // Retry a failed shutdown even if the battery no longer looks critical, since stopping guests raises the runtime.
  if (!isDepleted(outage.status, rule) && !isSilentTooLong(outage, nowMs) && failedAtMs === undefined) {
    delete outage.criticalSinceMs
    pauseCountdown(outage, nowMs)
    return 'watching'
  }

  // The battery is critical. Wait for a second reading to confirm that, unless the UPS or NUT leaves no doubt.
  outage.criticalSinceMs ??= nowMs
  const waitingStage = failedAtMs === undefined ? 'watching' : 'shutdown-retry'
  const isUrgent = hasNoTimeLeft(outage, poll)
  const isConfirmed = isUrgent || outage.isOrderedOnMains || nowMs - outage.criticalSinceMs >= confirmMs
  if (!isConfirmed) return outage.countdown?.state === 'running' ? 'counting' : waitingStage

  // Begin or continue the countdown.
  const endsAtMs = isUrgent ? nowMs : findCountdownEnd(outage, rule, poll)
  if (nowMs < endsAtMs) {
    outage.countdown = { state: 'running', endsAtMs }
    outage.notices.countdown ??= { atMs: nowMs }
    return 'counting'
  }

  // Time is up. Storing 0 as the time left means that a retry doesn't count down again.
  outage.countdown = { state: 'paused', leftMs: 0 }
  if (failedAtMs !== undefined && Math.abs(nowMs - failedAtMs) < retryAfterMs) return 'shutdown-retry'

  placeOrder(outage, 'shutdown', nowMs)
  outage.owesStart = true
  delete outage.criticalSinceMs
  return 'shutting-down'
}

/** Returns whether the battery is critical. If the UPS reports no runtime, only its low-battery flag counts. */
export const isDepleted = ({ isBatteryLow, runtimeSeconds = Infinity }: UpsStatus, rule: UpsRule): boolean =>
  isBatteryLow || runtimeSeconds * 1000 <= rule.runtimeLeftMs

/** Returns when the countdown ends, continuing an existing one if possible. */
function findCountdownEnd({ countdown, status }: Outage, rule: UpsRule, { record, nowMs }: UpsPoll): number {
  switch (countdown?.state) {
    case 'running':
      return countdown.endsAtMs
    case 'paused':
      return nowMs + countdown.leftMs
    // The countdown was interrupted, so only restart it if the battery will last for it and the shutdown.
    case 'lost': {
      const shutdownMs = (record?.lastMeasured?.durationMs ?? rule.forceAfterMs) + nodeReserveSeconds * 1000
      const hasTime = !status.isBatteryLow && (status.runtimeSeconds ?? Infinity) * 1000 > rule.countdownMs + shutdownMs
      return hasTime || status.isOrderedOnMains ? nowMs + rule.countdownMs : nowMs
    }
    default:
      return nowMs + rule.countdownMs
  }
}

export function pauseCountdown(outage: Outage, nowMs: number): void {
  if (outage.countdown?.state !== 'running') return
  outage.countdown = { state: 'paused', leftMs: Math.max(0, outage.countdown.endsAtMs - nowMs) }
}

export function placeOrder(outage: Outage, kind: RuleJobKind, nowMs: number): void {
  outage.order = { kind, number: (outage.order?.number ?? 0) + 1, atMs: nowMs }
  outage.tryCount += 1
}
