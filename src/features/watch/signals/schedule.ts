/**
 * Decides which signal is asked next, and counts what that covers.
 *
 * A probe costs Proxmox nothing, so each is asked every minute. Agents share one request a second. With 100 of them a
 * round takes 100 s, and two more misses 160 s, so a hung VM is reported within five minutes.
 */
import type { RosterRow } from './roster.ts'
import type { Coverage, SignalKind, UnwatchedReason } from './signals.ts'

/** Each turn sends at most one request to Proxmox. */
export const turnMs = 1000

const routineMs = 60_000
/** A reboot from inside has no task. Three misses leave it 120 s for a probe, and 160 s for an agent. */
const recheckMs: Record<SignalKind, number> = { probe: 60_000, agent: 80_000 }
/** A guest that boots is asked this often at first, and then ever more rarely. */
const minRetryMs = 15_000
/** An agent that never answered blocks one of its node's three API workers for 3 s, so it is rarely tried again. */
const maxRetryMs: Record<SignalKind, number> = { probe: routineMs, agent: 3600_000 }

/** `suspect`: it has missed, or has not answered since its start. `unproven`: it was asked, and has never answered. */
type Queue = 'suspect' | 'routine' | 'unproven'

export function findDueTime({ signals, bootedAtMs }: RosterRow, kind: SignalKind): { queue: Queue; atMs: number } {
  const { askedAtMs, answeredAtMs, misses, gap } = signals[kind] ?? {}
  if (askedAtMs === undefined) return { queue: 'routine', atMs: signals.firstSeenAtMs }
  if (misses) return { queue: 'suspect', atMs: askedAtMs + recheckMs[kind] }
  if (answeredAtMs !== undefined && answeredAtMs >= bootedAtMs) return { queue: 'routine', atMs: askedAtMs + routineMs }

  const backoffMs = Math.max(minRetryMs, askedAtMs - bootedAtMs)
  if (answeredAtMs !== undefined) return { queue: 'suspect', atMs: askedAtMs + Math.min(backoffMs, routineMs) }

  // An agent that is added to the configuration appears only with the next start.
  const isHopeless = gap === 'no-agent' && askedAtMs >= bootedAtMs
  return { queue: 'unproven', atMs: askedAtMs + Math.min(isHopeless ? Infinity : backoffMs, maxRetryMs[kind]) }
}

const turnsPerRetry = 20

/** The queues take turns in coming first, so that none can starve the others. */
function orderQueues(turn: number): Queue[] {
  if (turn % turnsPerRetry === 0) return ['unproven', 'suspect', 'routine']
  return turn % 2 === 0 ? ['routine', 'suspect', 'unproven'] : ['suspect', 'routine', 'unproven']
}

/** The VM that is longest overdue in the first queue that has one. */
export function chooseAgent(vms: readonly RosterRow[], turn: number, nowMs: number): RosterRow | undefined {
  const firsts = new Map<Queue, { vm: RosterRow; atMs: number }>()
  for (const vm of vms) {
    const { queue, atMs } = findDueTime(vm, 'agent')
    if (atMs <= nowMs && atMs < (firsts.get(queue)?.atMs ?? Infinity)) firsts.set(queue, { vm, atMs })
  }
  return orderQueues(turn).flatMap((queue) => firsts.get(queue)?.vm ?? [])[0]
}

export interface Scope {
  /** The configuration leaves it out. */
  isExcluded(sid: string): boolean
  hasSignal(member: RosterRow, kind: SignalKind): boolean
}

export function measureCoverage(members: readonly RosterRow[], scope: Scope): Coverage {
  const running = members.filter(({ isRunning }) => isRunning)
  const isWatchedBy = ({ signals }: RosterRow, kind: SignalKind): boolean =>
    signals[kind]?.answeredAtMs !== undefined && signals[kind].gap === undefined
  const countWatched = (kind: SignalKind): number => running.filter((member) => isWatchedBy(member, kind)).length

  const unwatchedCounts: Coverage['unwatchedCounts'] = {}
  for (const member of running) {
    if (isWatchedBy(member, 'probe') || isWatchedBy(member, 'agent')) continue

    const reason = explainUnwatched(member, scope)
    unwatchedCounts[reason] = (unwatchedCounts[reason] ?? 0) + 1
  }

  // The agents that were not asked yet are in the same queue as those that answer.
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
