/**
 * Works out what happened during a period in which no watcher was polling the cluster, or none could store its results.
 *
 * A node that lost power and came back during that time looks the same as before, so comparing snapshots finds nothing.
 * Only its uptime gives it away: after three unwatched hours, a node that has been up for two must have restarted. The
 * uptimes are in a list that we poll anyway.
 *
 * There are limits. An uptime only shows the last start, and can't distinguish a guest's restart from a migration. We
 * also don't notice a gap after Quorum's machine was suspended, because the monotonic clock stops with it.
 */
import type { ClusterEvent } from '../../core/cluster-events.ts'
import { isUp } from '../../core/evidence/node-liveness.ts'
import { getCachedSid } from './cached-sid.ts'
import type { ClusterView } from './freshness.ts'
import { listKnownGuests } from './inventory.ts'
import type { ClusterSnapshot } from './snapshot.ts'
import type { WatchState } from './state.ts'

/** A period without polling. Fields ending in `Ms` are on Proxmox's clock. */
export interface MonitoringGap {
  fromMs: number
  untilMs: number
  /** `ClusterSnapshot.watchedMs` at the end of the period. */
  since: number
  /** `pending`: we are waiting for the first guest list. `unknown`: it is overdue, so we notify users without it. */
  restarts: Restarts | 'pending' | 'unknown'
}

/** A time in which a change may have happened unnoticed, in milliseconds on Proxmox's clock. */
export interface UncertainPeriod {
  fromMs: number
  /** When the first polls after the period had read the cluster. What they noticed may date back to `fromMs`. */
  untilMs: number
}

export interface Restarts {
  /** When we read the first list after the period. */
  listedAtMs: number
  /** The nodes whose uptime we have been able to read so far. */
  readNodes: string[]
  unreadNodes: string[]
  bootedNodes: { name: string; atMs: number }[]
  runningCount: number
  /** The guests whose uptime began after the period did. That may be due to a start, a restart or a migration. */
  startedGuests: NameSample
  /** The guests that were running before the period and are now stopped. */
  stoppedGuests: NameSample
}

/** The first few names out of `count`. */
export interface NameSample {
  names: string[]
  count: number
}

const listOverdueAfterMs = 30_000
/** How long after the first list we keep adding nodes. After a power cut, they come back one by one. */
const lateNodesTimeoutMs = 15 * 60_000
/** How long the watcher needs to send each of its background requests once, and to see a round of the HA manager. */
const catchUpMs = 12_000
const maxNames = 12

/** Returns the latest period, which is a new one if this snapshot is the first after a gap. */
export function noteMonitoringGap(
  previous: MonitoringGap | undefined,
  { gapMs, watchedMs, followsMonitoringGap }: ClusterSnapshot,
  nowMs: number,
): MonitoringGap | undefined {
  if (!followsMonitoringGap) return previous

  // If the previous period hasn't been announced yet, merge the two so that one message covers both.
  const fromMs = previous?.restarts === 'pending' ? previous.fromMs : nowMs - gapMs
  return { fromMs, untilMs: nowMs, since: watchedMs, restarts: 'pending' }
}

/** Returns whether we have yet to read any uptimes after the period, so that `restarts` is `pending` or `unknown`. */
export const awaitsFirstList = ({ restarts }: MonitoringGap): boolean => typeof restarts === 'string'

/** Adds the restarts that the snapshot reveals, reading each node once. Returns the same object if nothing is new. */
export function findRestarts(
  period: MonitoringGap,
  before: WatchState,
  { resources, watchedMs }: ClusterSnapshot,
  nowMs: number,
): MonitoringGap {
  const restartsSoFar = typeof period.restarts === 'string' ? createEmptyRestarts(nowMs) : period.restarts
  const awaitsNodes = restartsSoFar.unreadNodes.length > 0 && nowMs - restartsSoFar.listedAtMs < lateNodesTimeoutMs
  if (!awaitsFirstList(period) && !awaitsNodes) return period

  // Find the nodes that we haven't read yet and that now report an uptime.
  const { nodes = [], guests = [] } = resources ?? {}
  const unread = nodes.filter(({ name }) => !restartsSoFar.readNodes.includes(name))
  const readable = unread.filter((node) => isUp(node) && node.uptime > 0)
  if (readable.length === 0) {
    const isOverdue = period.restarts === 'pending' && watchedMs - period.since >= listOverdueAfterMs
    return isOverdue ? { ...period, restarts: 'unknown' } : period
  }

  // A node or guest has restarted if its uptime began after the period did.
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

/** Returns whether the watcher has yet to read every part of the cluster after the period. */
export function isCatchingUp(period: MonitoringGap, { state }: ClusterView, watchedMs: number): boolean {
  // Without quorum, no list of guests is going to arrive.
  const awaitsList = state === 'fresh' && period.restarts === 'pending'
  return awaitsList || watchedMs - period.since < catchUpMs
}

export function toUncertainPeriod({ fromMs, untilMs, restarts }: MonitoringGap): UncertainPeriod {
  // A list that is overdue can arrive hours later, but the polls in between have been watching the nodes.
  const listedAtMs = typeof restarts === 'string' ? Number.POSITIVE_INFINITY : restarts.listedAtMs
  return { fromMs, untilMs: Math.min(listedAtMs, untilMs + listOverdueAfterMs) }
}

/**
 * Marks an event from the first polls after the period, because it may have happened at any time during the period.
 * Events from tasks aren't marked, since they have the task's exact time.
 */
export function markIfFromGap(event: ClusterEvent, period: MonitoringGap | undefined): ClusterEvent {
  if (!period || event.upid !== undefined) return event

  const { fromMs, untilMs } = toUncertainPeriod(period)
  // Every poll reads the nodes. The other parts of the cluster take turns, so their changes are noticed later.
  const isReadByEveryPoll = /^(node|quorum|cluster)\./.test(event.kind)
  const readAtMs = isReadByEveryPoll ? untilMs : Math.max(untilMs, period.untilMs + catchUpMs)
  const noticedAtMs = Date.parse(event.since ?? event.at)
  if (noticedAtMs <= fromMs || noticedAtMs > readAtMs) return event
  return { ...event, values: { ...event.values, unwatchedSinceMs: fromMs } }
}
