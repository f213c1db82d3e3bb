/**
 * Turns the problems that Ceph, the cluster's distributed storage, shows in each snapshot into events.
 *
 * Ceph heals many problems by itself, so each has a grace time. A disk daemon (OSD) that restarts within it causes no
 * event; one that stays down causes `ceph.osd-down`, and later `ceph.osd-up`. The time at which a problem was first
 * seen is stored, so the grace time continues when another process takes over.
 */
import { Draft } from '../copy-on-write.ts'
import type { EventCollector } from '../event-collector.ts'
import type { WatchState } from '../state.ts'
import { type CephProblemKind, endKinds, findProblems, milderKinds } from './findings.ts'
import type { CephSnapshot } from './poller.ts'

export interface CephProblemState {
  kind: CephProblemKind
  item: string
  node: string | undefined
  /** On Proxmox's clock, like the timers of Ceph. */
  firstSeenAtMs: number
  /** The same moment on our clock. A state of an earlier release lacks it. */
  beganAt?: number
  isReported: boolean
}

/** Reports the problems of Ceph that have outlasted their grace time, and the end of those that were reported. */
export function compareCeph(
  { ceph = {}, nodes }: WatchState,
  snapshot: CephSnapshot,
  collector: EventCollector,
): Readonly<Record<string, CephProblemState>> {
  const problems = new Draft(ceph)
  const lastReturnAtMs = Math.max(0, ...Object.values(nodes).map(({ onlineAt = 0 }) => onlineAt))
  const ended: CephProblemState[] = []

  for (const kind of Object.keys(endKinds) as CephProblemKind[]) {
    const findings = findProblems(kind, snapshot, (node) => nodes[node]?.isOnline === false)
    if (findings === 'unknown') continue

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
      if (isMinor) {
        problems.delete(key)
        continue
      }

      const firstSeenAtMs = previous?.firstSeenAtMs ?? collector.now
      const beganAt = previous?.beganAt ?? collector.fromClusterTime(firstSeenAtMs)
      // What remains of a reported problem gets no grace time of its own, in which its incident would be resolved.
      const isRemainder = ended.some((worse) => milderKinds[worse.kind] === kind)
      // A node that has just returned heals most problems, so the grace time begins again.
      const graceFromMs = isRemainder ? lastReturnAtMs : Math.max(firstSeenAtMs, lastReturnAtMs)
      const isDue = collector.now - graceFromMs >= graceMs
      problems.set(key, { kind, item, node, firstSeenAtMs, beganAt, isReported: isDue })
      if (isDue) {
        const since = new Date(firstSeenAtMs).toISOString()
        collector.report(kind, item, { node, since, beganAt, values: { ...values, item } })
      }
    }
  }

  // Ends come last, so that an incident whose problem has changed is never without one.
  for (const { kind, item, node } of ended) collector.report(endKinds[kind], item, { node, values: { item } })
  return problems.value
}

/** Whether Ceph served no data when it was last read, even if that is too new to be reported. */
export const isCephUnavailable = ({ ceph = {} }: WatchState): boolean =>
  Object.values(ceph).some(({ kind }) => kind === 'ceph.unavailable')
