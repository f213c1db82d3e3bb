/**
 * Follows up a time in which no watcher ran, or none could store what it saw.
 *
 * A node that lost power and came back in that time looks as it did before, so no comparison reports it. Only its
 * uptime shows it: after three unwatched hours, a node that has been up for two has restarted. The uptimes are in the
 * list that is polled anyway.
 *
 * An uptime shows only the last start, and does not tell a guest's restart from its migration. No gap is noticed after
 * Quorum's machine was suspended, because the steady clock stops with it.
 */
import type { ClusterEvent } from '../../core/cluster-events.ts'
import { isUp } from '../../core/evidence/node-liveness.ts'
import { getCachedSid } from './cached-sid.ts'
import { listKnownGuests } from './inventory.ts'
import type { ClusterSnapshot } from './snapshot.ts'
import type { WatchState } from './state.ts'

/** Times in `Ms` are on Proxmox's clock. */
export interface UnwatchedPeriod {
  fromMs: number
  untilMs: number
  /** `ClusterSnapshot.watchedMs` at its end. */
  since: number
  /** `pending`: the first list of guests is still awaited. `unknown`: it is overdue, so people are told without it. */
  restarts: Restarts | 'pending' | 'unknown'
}

export interface Restarts {
  /** When the first list was read. */
  listedAtMs: number
  readNodes: string[]
  unreadNodes: string[]
  bootedNodes: { name: string; atMs: number }[]
  runningCount: number
  /** A start, a restart and a migration all begin a new uptime. */
  startedGuests: NameSample
  /** They ran before the period. */
  stoppedGuests: NameSample
}

/** The first few of `count` names. */
export interface NameSample {
  names: string[]
  count: number
}

const listOverdueAfterMs = 30_000
/** After a power cut the nodes return one by one, so the report takes those that follow the first within this time. */
const lateNodesTimeoutMs = 15 * 60_000
/** Events of HA have the time of the manager's last round, which is up to this long before the snapshot. */
const managerLagMs = 60_000
const maxNames = 12

/** The newest period, which is a new one if this snapshot is the first after it. */
export function noteUnwatched(
  previous: UnwatchedPeriod | undefined,
  { gapMs, watchedMs, followsUnwatchedTime }: ClusterSnapshot,
  nowMs: number,
): UnwatchedPeriod | undefined {
  if (!followsUnwatchedTime) return previous

  // If the previous period has not been announced yet, one message covers both.
  const fromMs = previous?.restarts === 'pending' ? previous.fromMs : nowMs - gapMs
  return { fromMs, untilMs: nowMs, since: watchedMs, restarts: 'pending' }
}

export const awaitsFirstList = ({ restarts }: UnwatchedPeriod): boolean => typeof restarts === 'string'

/** Adds what the snapshot shows of restarts, once for each node. Returns the same object if that is nothing. */
export function findRestarts(
  period: UnwatchedPeriod,
  before: WatchState,
  { resources, watchedMs }: ClusterSnapshot,
  nowMs: number,
): UnwatchedPeriod {
  const restartsSoFar = typeof period.restarts === 'string' ? createEmptyRestarts(nowMs) : period.restarts
  const awaitsNodes = restartsSoFar.unreadNodes.length > 0 && nowMs - restartsSoFar.listedAtMs < lateNodesTimeoutMs
  if (!awaitsFirstList(period) && !awaitsNodes) return period

  const { nodes = [], guests = [] } = resources ?? {}
  const unread = nodes.filter(({ name }) => !restartsSoFar.readNodes.includes(name))
  const readable = unread.filter((node) => isUp(node) && node.uptime > 0)
  if (readable.length === 0) {
    const isOverdue = period.restarts === 'pending' && watchedMs - period.since >= listOverdueAfterMs
    return isOverdue ? { ...period, restarts: 'unknown' } : period
  }

  const getStartMs = ({ uptime }: { uptime: number }): number => nowMs - uptime * 1000
  const names = readable.map(({ name }) => name)
  const boots = readable.map((node) => ({ name: node.name, atMs: getStartMs(node) }))

  const inventory = listKnownGuests(before)
  const rows = guests.filter(({ node, status }) => names.includes(node) && status !== 'unknown')
  const running = rows.filter(({ uptime }) => uptime > 0)
  const started = running.filter((row) => getStartMs(row) > period.fromMs)
  const stopped = rows.filter((row) => {
    const inventoryEntry = inventory.get(getCachedSid(row))
    return row.status === 'stopped' && inventoryEntry?.isRunning && inventoryEntry.stoppedSince === undefined
  })

  const restarts: Restarts = {
    listedAtMs: restartsSoFar.listedAtMs,
    readNodes: [...restartsSoFar.readNodes, ...names],
    unreadNodes: unread.map(({ name }) => name).filter((name) => !names.includes(name)),
    bootedNodes: [...restartsSoFar.bootedNodes, ...boots.filter(({ atMs }) => atMs > period.fromMs)],
    runningCount: restartsSoFar.runningCount + running.length,
    startedGuests: addNames(restartsSoFar.startedGuests, started),
    stoppedGuests: addNames(restartsSoFar.stoppedGuests, stopped),
  }
  return { ...period, restarts }
}

const createEmptyRestarts = (listedAtMs: number): Restarts => ({
  listedAtMs,
  readNodes: [],
  unreadNodes: [],
  bootedNodes: [],
  runningCount: 0,
  startedGuests: { names: [], count: 0 },
  stoppedGuests: { names: [], count: 0 },
})

function addNames({ names, count }: NameSample, guests: readonly { name?: string; vmid: number }[]): NameSample {
  const added = guests.map(({ name, vmid }) => name ?? String(vmid))
  return { names: [...names, ...added].slice(0, maxNames), count: count + added.length }
}

/**
 * Marks an event from the first polls after the period, because it may have happened at any time in it. An event of a
 * task is left alone, since it has the task's time.
 */
export function markIfUnwatched(event: ClusterEvent, period: UnwatchedPeriod | undefined): ClusterEvent {
  if (!period || event.upid !== undefined) return event

  const { fromMs, untilMs, restarts } = period
  const firstReadAtMs = typeof restarts === 'string' ? untilMs + listOverdueAfterMs : restarts.listedAtMs
  const noticedAtMs = Date.parse(event.since ?? event.at)
  if (noticedAtMs < untilMs - managerLagMs || noticedAtMs > firstReadAtMs) return event
  return { ...event, values: { ...event.values, unwatchedSinceMs: fromMs } }
}
