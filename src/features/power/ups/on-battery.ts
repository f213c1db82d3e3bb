/** The rule while the UPS is on battery: when it counts down, and when it orders the shutdown. */
import type { UpsRule, UpsStatus } from '../power.ts'
import { nodeReserveSeconds } from '../shutdown/battery.ts'
import { type Facts, type Outage, type RuleJobKind, type Stage, silenceGraceMs } from './outage.ts'

/** Readings of several workers can come in the same moment, so two count as consecutive only this far apart. */
const confirmMs = 1000

const shutdownTriesAllowed = 3
const retryAfterMs = 10_000

/** A node that has got its command may go on answering for this long. */
const poweringOffMs = 3 * 60_000
const seenRecentlyMs = 2 * 60_000

/** Changes the outage, which is the caller's own copy, and returns its stage. */
export function decideOnBattery(outage: Outage, facts: Facts): Stage {
  const { rule, nowMs } = facts
  if (outage.order?.kind === 'start') return 'interrupted'
  if (outage.notices['mains-back']) outage.notices['mains-lost-again'] ??= { atMs: nowMs }

  const obstacle = findObstacle(outage, facts)
  if (obstacle || !rule) {
    pauseCountdown(outage, nowMs)
    if (obstacle === 'down' && facts.record?.orderedBy === 'person') outage.owesStart = false
    if (obstacle === 'shutdown-failed') outage.notices['shutdown-failed'] ??= { atMs: nowMs }
    return obstacle ?? 'no-rule'
  }

  if (facts.reading.state === 'unknown') return holdInSilence(outage, nowMs)
  return followRule(outage, rule, facts)
}

/** Why the rule orders nothing, whatever the battery says. */
function findObstacle({ order, abortedBy, tryCount }: Outage, facts: Facts): Stage | undefined {
  if (order && !order.end) return 'shutting-down'
  if (facts.runningJob === 'shutdown') return 'person-shuts-down'

  // A job that has failed at the nodes may have left one running, which without quorum the watcher does not count as seen.
  const hasFailed = tryCount > 0 && order?.end?.state === 'failed'
  if (isClusterDown(facts) && !hasFailed) return 'down'
  if (abortedBy !== undefined) return 'aborted'
  return tryCount >= shutdownTriesAllowed ? 'shutdown-failed' : undefined
}

/** The record alone does not tell: nodes can stay on, boot when the power returns, or be switched on by hand. */
function isClusterDown({ record, clusterSeenAtMs, nowMs }: Facts): boolean {
  if (record?.phase !== 'down') return false
  if (clusterSeenAtMs === undefined || nowMs - clusterSeenAtMs > seenRecentlyMs) return true

  const lastCommandAtMs = Math.max(0, ...record.nodes.map(({ commandedAtMs = 0 }) => commandedAtMs))
  return clusterSeenAtMs < lastCommandAtMs + poweringOffMs
}

/** The rule cannot protect a cluster whose UPS is silent, so a person has to. */
function holdInSilence(outage: Outage, nowMs: number): Stage {
  if (Math.abs(nowMs - outage.readAtMs) >= silenceGraceMs) outage.page ??= { state: 'due' }
  return outage.stage === 'counting' || outage.stage === 'shutdown-retry' ? outage.stage : 'watching'
}

function followRule(outage: Outage, rule: UpsRule, facts: Facts): Stage {
  const { nowMs } = facts
  const failedAtMs = outage.tryCount > 0 && outage.order?.end?.state === 'failed' ? outage.order.end.atMs : undefined

  // A failed shutdown may have stopped guests, which lengthens the runtime. It is repeated all the same.
  if (!isCritical(outage.status, rule) && failedAtMs === undefined) {
    delete outage.criticalSinceMs
    pauseCountdown(outage, nowMs)
    return 'watching'
  }

  outage.criticalSinceMs ??= nowMs
  const waitingStage = failedAtMs === undefined ? 'watching' : 'shutdown-retry'
  if (nowMs - outage.criticalSinceMs < confirmMs)
    return outage.countdown?.state === 'running' ? 'counting' : waitingStage

  const endsAtMs = findCountdownEnd(outage, rule, facts)
  outage.page ??= { state: 'due' }
  if (nowMs < endsAtMs) {
    outage.countdown = { state: 'running', endsAtMs }
    outage.notices.countdown ??= { atMs: nowMs }
    return 'counting'
  }

  outage.countdown = { state: 'paused', leftMs: 0 }
  if (failedAtMs !== undefined && Math.abs(nowMs - failedAtMs) < retryAfterMs) return 'shutdown-retry'

  placeOrder(outage, 'shutdown', nowMs)
  outage.owesStart = true
  return 'shutting-down'
}

/** A UPS that reports no runtime is critical only when it says that its battery is low. */
export const isCritical = ({ isBatteryLow, runtimeSeconds = Infinity }: UpsStatus, rule: UpsRule): boolean =>
  isBatteryLow || runtimeSeconds * 1000 <= rule.runtimeLeftMs

function findCountdownEnd({ countdown, status }: Outage, rule: UpsRule, { record, nowMs }: Facts): number {
  switch (countdown?.state) {
    case 'running':
      return countdown.endsAtMs
    case 'paused':
      return nowMs + countdown.leftMs
    case 'lost': {
      const shutdownMs = (record?.lastMeasured?.durationMs ?? rule.forceAfterMs) + nodeReserveSeconds * 1000
      const hasTime = !status.isBatteryLow && (status.runtimeSeconds ?? Infinity) * 1000 > rule.countdownMs + shutdownMs
      return hasTime ? nowMs + rule.countdownMs : nowMs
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
