/**
 * The UPS rule while the UPS is on battery: decides when the countdown begins and when the cluster is shut down.
 *
 * The battery is critical when its runtime falls to the rule's `runtimeLeft`, when the UPS calls it low, or when the
 * UPS gives no status for 20 s. When a poll at least a second later confirms that, a countdown begins, which people can
 * abort in the chat. At its end the rule places an "order": a stored decision, for which the monitor queues the job. A
 * failed shutdown is tried three times in all.
 *
 * The countdown is skipped if the UPS is about to cut its output, for example because `upsmon` of Network UPS Tools
 * (NUT) has begun a forced shutdown on battery. Nothing here does I/O.
 */
import type { UpsRule, UpsStatus } from '../power.ts'
import { nodeReserveSeconds } from '../shutdown/battery.ts'
import { type Outage, type OutageStage, type RuleJobKind, silenceGraceMs, type UpsPoll } from './outage.ts'

/** Readings of several workers can come in the same moment, so two count as consecutive only this far apart. */
const confirmMs = 1000

const maxShutdownAttempts = 3
const retryAfterMs = 10_000

/** A node that has got its command may go on answering for this long. */
const poweringOffMs = 3 * 60_000
const seenRecentlyMs = 2 * 60_000

/** Changes the outage, which is the caller's own copy, and returns its stage. */
export function decideOnBattery(outage: Outage, facts: UpsPoll): OutageStage {
  const { rule, nowMs } = facts
  if (outage.order?.kind === 'start') return 'interrupted'
  if (outage.notices['mains-back']) outage.notices['mains-lost-again'] ??= { atMs: nowMs }

  const obstacle = findObstacle(outage, facts)
  const hasShutDown = outage.tryCount > 0 && facts.record?.phase === 'down' && hasSucceeded(outage.order)
  if (obstacle === 'down' || hasShutDown) outage.isStatusOutdated = true

  if (obstacle || !rule) {
    pauseCountdown(outage, nowMs)
    if (obstacle === 'down' && facts.record?.orderedBy === 'person') outage.owesStart = false
    if (obstacle === 'shutdown-failed') outage.notices['shutdown-failed'] ??= { atMs: nowMs }
    return obstacle ?? 'no-rule'
  }

  if (needsFreshReading(outage, facts)) {
    pauseCountdown(outage, nowMs)
    return 'watching'
  }
  return followRule(outage, rule, facts)
}

const hasSucceeded = (order: Outage['order']): boolean => order?.end?.state === 'ok' || order?.end?.state === 'warning'

/** Why the rule orders nothing, whatever the battery says. */
function findObstacle({ order, abortedBy, tryCount }: Outage, facts: UpsPoll): OutageStage | undefined {
  if (order && !order.end) return 'shutting-down'
  if (facts.runningJob === 'shutdown') return 'person-shuts-down'

  // A job that has failed at the nodes may have left one running, which without quorum the watcher does not count as seen.
  const hasFailed = tryCount > 0 && order?.end?.state === 'failed'
  if (isClusterDown(facts) && !hasFailed) return 'down'
  if (abortedBy !== undefined) return 'aborted'
  return tryCount >= maxShutdownAttempts ? 'shutdown-failed' : undefined
}

/** The record alone does not tell: nodes can stay on, boot when the power returns, or be switched on by hand. */
function isClusterDown({ record, clusterSeenAtMs, nowMs }: UpsPoll): boolean {
  if (record?.phase !== 'down') return false
  if (clusterSeenAtMs === undefined || nowMs - clusterSeenAtMs > seenRecentlyMs) return true

  const lastCommandAtMs = Math.max(0, ...record.nodes.map(({ commandedAtMs = 0 }) => commandedAtMs))
  return clusterSeenAtMs < lastCommandAtMs + poweringOffMs
}

/** As for upsmon, a UPS that was on battery and stays silent is critical. */
const isSilentTooLong = ({ silentSinceMs }: Outage, nowMs: number): boolean =>
  silentSinceMs !== undefined && nowMs - silentSinceMs >= silenceGraceMs

/** An old status must not shut down a cluster that has come back. After a restart, NUT's server `upsd` also gets time to come up. */
function needsFreshReading(outage: Outage, { reading, nowMs }: UpsPoll): boolean {
  const isSilent = reading.state === 'unknown'
  if (outage.isStatusOutdated) return isSilent || outage.isOrderedOnMains === true
  return isSilent && outage.countdown?.state === 'lost' && !isSilentTooLong(outage, nowMs)
}

/** NUT's own shutdown has begun, or has already taken `upsd` with it. The UPS is about to cut its output. */
function hasNoTimeLeft({ status, isStatusOutdated }: Outage, { reading }: UpsPoll): boolean {
  if (status.isOrderedOnMains || isStatusOutdated) return false
  return status.isForcedShutdown === true || (status.isBatteryLow && reading.state === 'unknown')
}

function followRule(outage: Outage, rule: UpsRule, facts: UpsPoll): OutageStage {
  const { nowMs } = facts
  const failedAtMs = outage.tryCount > 0 && outage.order?.end?.state === 'failed' ? outage.order.end.atMs : undefined

  // A failed shutdown may have stopped guests, which lengthens the runtime. It is repeated all the same.
  if (!isDepleted(outage.status, rule) && !isSilentTooLong(outage, nowMs) && failedAtMs === undefined) {
    delete outage.criticalSinceMs
    pauseCountdown(outage, nowMs)
    return 'watching'
  }

  outage.criticalSinceMs ??= nowMs
  const waitingStage = failedAtMs === undefined ? 'watching' : 'shutdown-retry'
  const isUrgent = hasNoTimeLeft(outage, facts)
  const isConfirmed = isUrgent || outage.isOrderedOnMains || nowMs - outage.criticalSinceMs >= confirmMs
  if (!isConfirmed) return outage.countdown?.state === 'running' ? 'counting' : waitingStage

  const endsAtMs = isUrgent ? nowMs : findCountdownEnd(outage, rule, facts)
  if (nowMs < endsAtMs) {
    outage.countdown = { state: 'running', endsAtMs }
    outage.notices.countdown ??= { atMs: nowMs }
    return 'counting'
  }

  outage.countdown = { state: 'paused', leftMs: 0 }
  if (failedAtMs !== undefined && Math.abs(nowMs - failedAtMs) < retryAfterMs) return 'shutdown-retry'

  placeOrder(outage, 'shutdown', nowMs)
  outage.owesStart = true
  delete outage.criticalSinceMs
  return 'shutting-down'
}

/** A UPS that reports no runtime is critical only when it says that its battery is low. */
export const isDepleted = ({ isBatteryLow, runtimeSeconds = Infinity }: UpsStatus, rule: UpsRule): boolean =>
  isBatteryLow || runtimeSeconds * 1000 <= rule.runtimeLeftMs

function findCountdownEnd({ countdown, status }: Outage, rule: UpsRule, { record, nowMs }: UpsPoll): number {
  switch (countdown?.state) {
    case 'running':
      return countdown.endsAtMs
    case 'paused':
      return nowMs + countdown.leftMs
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
