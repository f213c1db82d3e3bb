/**
 * Declares the events that `cluster shutdown` and `cluster start` cause on purpose, so that they don't open incidents.
 *
 * Quorum's watcher reports every change in a cluster as an event, and a node going offline normally alerts whoever is
 * on call. Without this, a planned shutdown would raise an alert for every node and guest. Failed backups and guests
 * that HA has given up on are never declared as expected.
 *
 * A cluster has only one such declaration. A start replaces it, and a shutdown adds its event kinds to one that is
 * still active. These calls are therefore safe to repeat after a crash, and needn't be wrapped in a stored step.
 */
import type { EventKind } from '../../core/cluster-events.ts'
import { clusterKinds, type ExpectationLimit, nodeKinds } from '../../core/expected.ts'
import type { RunContext } from '../../core/worker.ts'

type ExpectingJob = Pick<RunContext<unknown, never>, 'expectChanges'>

/**
 * A fallback for a job that never finishes. It is long because a start may wait hours for someone to press the power
 * buttons.
 */
const limit: ExpectationLimit = { forMs: 24 * 3600_000 }

/**
 * Events that are expected during both a shutdown and a start. HA gets disarmed or stops its guests, and Ceph warns
 * about the flags that we set. Tasks may fail too: HA's shutdown of a guest can time out, and a booting node can try to
 * start a guest before Ceph is ready. We check after the start whether every guest ended up running.
 */
const commonKinds: readonly EventKind[] = [
  'ha.disarmed',
  'ha.armed',
  'master.changed',
  'guest.frozen',
  'guest.stuck',
  'guest.restarted',
  'task.failed',
  'task.done',
  'ceph.unhealthy',
  'ceph.check-cleared',
]

/** Expected while guests are stopping, since someone may power off from inside a guest that ignores the request. */
const stoppingKinds: readonly EventKind[] = ['guest.died', 'guest.off']

/** Expected while nodes are going down, are off or are coming back. */
const outageKinds: readonly EventKind[] = [
  ...nodeKinds,
  ...clusterKinds,
  'master.dead',
  'master.back',
  'qdevice.lost',
  'qdevice.back',
  'guest.recovered',
  'guest.running',
  'guest.moved',
  'replication.failed',
  'replication.done',
  'ceph.unavailable',
  'ceph.available',
  'ceph.recovered',
  'ceph.osd-down',
  'ceph.osd-up',
  'ceph.mon-down',
  'ceph.mon-up',
]

/** Call this before a shutdown changes anything. A node that fails while the guests stop is still an incident. */
export function expectGuestsToStop(job: ExpectingJob): Promise<void> {
  // With `stays-down`, the events remain expected after the job has ended, until the cluster is started again.
  return job.expectChanges([{ kinds: [...commonKinds, ...stoppingKinds], wholeCluster: 'stays-down' }], limit)
}

/** Call this before shutting down the first node, and when a start is deliberately cut short, such as on battery. */
export function expectClusterToStayOff(job: ExpectingJob): Promise<void> {
  return job.expectChanges([{ kinds: [...commonKinds, ...outageKinds], wholeCluster: 'stays-down' }], limit)
}

/** Call this before a start changes anything. Problems that remain a minute after it ends become incidents. */
export function expectClusterToStart(job: ExpectingJob): Promise<void> {
  return job.expectChanges([{ kinds: [...commonKinds, ...outageKinds], wholeCluster: 'comes-up' }], limit)
}
