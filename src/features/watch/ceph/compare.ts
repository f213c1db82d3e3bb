/**
 * Turns the Ceph problems in each of the cluster watcher's snapshots into events.
 *
 * Ceph heals many problems on its own, so each kind has a grace period. An OSD (disk daemon) that restarts within that
 * period causes no event. One that stays down causes `ceph.osd-down`, and later `ceph.osd-up`. We store when a problem
 * was first seen, so the grace period continues when another process takes over.
 */
import { CopyOnWriteRecord } from '../copy-on-write.ts'
import type { EventCollector } from '../event-collector.ts'
import type { WatchState } from '../state.ts'
import { type CephProblemKind, endKinds, findProblems, milderKinds } from './findings.ts'
import type { CephSnapshot } from './poller.ts'

export interface CephProblemState {
  kind: CephProblemKind
  item: string
  node: string | undefined
  /** On Proxmox's clock, which Ceph's own timers also use. */
  firstSeenAtMs: number
  /** The same moment on our clock. If it isn't set, the next comparison derives it from `firstSeenAtMs`. */
  beganAt?: number
  isReported: boolean
}

/** Reports the Ceph problems that have outlasted their grace period, and the end of those that we reported earlier. */
export function compareCeph(
  { ceph = {}, nodes }: WatchState,
  snapshot: CephSnapshot,
  collector: EventCollector,
): Readonly<Record<string, CephProblemState>> {
  const problems = new CopyOnWriteRecord(ceph)
  const lastReturnAtMs = Math.max(0, ...Object.values(nodes).map(({ onlineAt = 0 }) => onlineAt))
  const ended: CephProblemState[] = []

  for (const kind of Object.keys(endKinds) as CephProblemKind[]) {
    const findings = findProblems(kind, snapshot, (node) => nodes[node]?.isOnline === false)
    if (findings === 'unknown') continue

    // End the problems of this kind that are gone, and then start or report those that are present.
    for (const [key, previous] of Object.entries(ceph)) {
      const hasEnded = previous.kind === kind && !findings.some(({ item }) => item === previous.item)
      if (!hasEnded) continue

      problems.delete(key)
      if (previous.isReported) ended.push(previous)
    }

    for (const { item, node, values, graceMs, isMinor } of findings) {
      const key = `${kind} ${item}`
      const previous = problems.get(key)
      if (previous?.isReported) continue
      // A minor finding keeps a reported problem open, but doesn't start a new one.
      if (isMinor) {
        problems.delete(key)
        continue
      }

      const firstSeenAtMs = previous?.firstSeenAtMs ?? collector.now
      const beganAt = previous?.beganAt ?? collector.fromClusterTime(firstSeenAtMs)
      // If a reported problem has turned into a milder one, skip the grace period, or the incident would be resolved in
      // between.
      const isRemainder = ended.some((worse) => milderKinds[worse.kind] === kind)
      // Restart the grace period when a node comes back, because that heals most problems.
      const graceFromMs = isRemainder ? lastReturnAtMs : Math.max(firstSeenAtMs, lastReturnAtMs)
      const isDue = collector.now - graceFromMs >= graceMs
      problems.set(key, { kind, item, node, firstSeenAtMs, beganAt, isReported: isDue })
      if (isDue) {
        const since = new Date(firstSeenAtMs).toISOString()
        collector.report(kind, item, { node, since, beganAt, values: { ...values, item } })
      }
    }
  }

  // Report the ends last, so that an incident whose problem has changed is never left without one.
  for (const { kind, item, node } of ended) collector.report(endKinds[kind], item, { node, values: { item } })
  return problems.value
}

/**
 * Returns whether Ceph's data was unavailable at the last reading, even if that is too recent to have been reported.
 */
export const isCephUnavailable = ({ ceph = {} }: WatchState): boolean =>
  Object.values(ceph).some(({ kind }) => kind === 'ceph.unavailable')
