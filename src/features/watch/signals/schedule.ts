/**
 * Decides when each guest's probe (a TCP port or URL) and guest agent are checked next, and counts how many guests
 * these checks cover. Used by monitor.ts, which reports a guest as hung after three failed checks ("misses") in a row.
 *
 * A probe puts no load on Proxmox, so each one runs every minute. Agents are pinged through the Proxmox API and share a
 * budget of one request per second. With 100 agents, a round takes 100 s and two more misses take 160 s, so a hung VM
 * is reported within five minutes.
 */
import type { RosterRow } from './roster.ts'
import type { Coverage, SignalKind, UnwatchedReason } from './signals.ts'

/** The interval between the monitor's turns. Each turn sends at most one request to Proxmox. */
export const turnMs = 1000

/** How often a signal that responds normally is checked. */
const routineMs = 60_000
/**
 * The delay before checking again after a miss. A reboot from inside the guest has no Proxmox task, so it looks like a
 * hang. Three misses give it 120 s to come back with a probe, and 160 s with an agent.
 */
const recheckMs: Record<SignalKind, number> = { probe: 60_000, agent: 80_000 }
/** The initial retry interval for a guest that hasn't answered since it booted. The interval then grows with uptime. */
const minRetryMs = 15_000
/**
 * The longest retry interval for a signal that has never answered. Pinging an unresponsive agent blocks one of the
 * node's three API workers for 3 s, so we rarely retry those.
 */
const maxRetryMs: Record<SignalKind, number> = { probe: routineMs, agent: 3600_000 }

/**
 * The scheduling class of a signal:
 * - `suspect`: it has missed, or it used to answer but hasn't since the guest booted.
 * - `routine`: it answers normally, or hasn't been checked yet.
 * - `unproven`: it has been checked but has never answered.
 */
type Queue = 'suspect' | 'routine' | 'unproven'

/** Returns when the guest's probe or agent should be checked next, and which queue the check belongs to. */
export function findDueTime({ signals, bootedAtMs }: RosterRow, kind: SignalKind): { queue: Queue; atMs: number } {
  const { askedAtMs, answeredAtMs, misses, gap } = signals[kind] ?? {}
  if (askedAtMs === undefined) return { queue: 'routine', atMs: signals.firstSeenAtMs }
  if (misses) return { queue: 'suspect', atMs: askedAtMs + recheckMs[kind] }
  if (answeredAtMs !== undefined && answeredAtMs >= bootedAtMs) return { queue: 'routine', atMs: askedAtMs + routineMs }

  // No answer since the boot. Wait as long as the guest had been up at the last check, which doubles the interval each
  // time.
  const backoffMs = Math.max(minRetryMs, askedAtMs - bootedAtMs)
  if (answeredAtMs !== undefined) return { queue: 'suspect', atMs: askedAtMs + Math.min(backoffMs, routineMs) }

  // If no agent is configured, use the longest interval, because adding one only takes effect at the next start.
  const hasNoAgent = gap === 'no-agent' && askedAtMs >= bootedAtMs
  return { queue: 'unproven', atMs: askedAtMs + Math.min(hasNoAgent ? Infinity : backoffMs, maxRetryMs[kind]) }
}

/** The `unproven` queue has priority on one in this many turns. */
const turnsPerRetry = 20

/** Returns the queues in priority order for this turn. The order rotates so that no queue can starve the others. */
function orderQueues(turn: number): Queue[] {
  if (turn % turnsPerRetry === 0) return ['unproven', 'suspect', 'routine']
  return turn % 2 === 0 ? ['routine', 'suspect', 'unproven'] : ['suspect', 'routine', 'unproven']
}

/** Returns the VM whose agent to ping next: the most overdue one in the highest-priority queue, if any is due. */
export function chooseAgent(vms: readonly RosterRow[], turn: number, nowMs: number): RosterRow | undefined {
  const mostOverdueByQueue = new Map<Queue, { vm: RosterRow; atMs: number }>()
  for (const vm of vms) {
    const { queue, atMs } = findDueTime(vm, 'agent')
    if (atMs <= nowMs && atMs < (mostOverdueByQueue.get(queue)?.atMs ?? Infinity))
      mostOverdueByQueue.set(queue, { vm, atMs })
  }
  return orderQueues(turn).flatMap((queue) => mostOverdueByQueue.get(queue)?.vm ?? [])[0]
}

/** Determines which guests and signals are monitored. */
export interface Scope {
  /** Returns whether the configuration excludes the guest from monitoring. */
  isExcluded(sid: string): boolean
  hasSignal(member: RosterRow, kind: SignalKind): boolean
}

/** Counts the running guests that are monitored by each signal, and groups the others by the reason why they aren't. */
export function measureCoverage(members: readonly RosterRow[], scope: Scope): Coverage {
  const running = members.filter(({ isRunning }) => isRunning)
  // A signal only covers a guest if it has answered before and its last check was conclusive.
  const isWatchedBy = ({ signals }: RosterRow, kind: SignalKind): boolean =>
    signals[kind]?.answeredAtMs !== undefined && signals[kind].gap === undefined
  const countWatched = (kind: SignalKind): number => running.filter((member) => isWatchedBy(member, kind)).length

  const unwatchedCounts: Coverage['unwatchedCounts'] = {}
  for (const member of running) {
    if (isWatchedBy(member, 'probe') || isWatchedBy(member, 'agent')) continue

    const reason = explainUnwatched(member, scope)
    unwatchedCounts[reason] = (unwatchedCounts[reason] ?? 0) + 1
  }

  // Agents that haven't been checked yet share a queue with those that answer, so they make a round longer too.
  const watchedCounts = { probe: countWatched('probe'), agent: countWatched('agent') }
  const queuedCount = watchedCounts.agent + (unwatchedCounts['not-asked'] ?? 0)
  const agentRoundMs = Math.max(routineMs, queuedCount * turnMs)
  return { runningCount: running.length, watchedCounts, unwatchedCounts, agentRoundMs }
}

function explainUnwatched(member: RosterRow, { isExcluded, hasSignal }: Scope): UnwatchedReason {
  const { agent, probe } = member.signals
  if (isExcluded(member.sid)) return 'excluded'
  if (agent?.gap === 'old-proxmox' || agent?.gap === 'privilege') return agent.gap
  if (agent?.gap === 'api-error' || probe?.gap) return 'unread'
  return hasSignal(member, 'agent') && agent?.askedAtMs === undefined ? 'not-asked' : 'no-signal'
}
