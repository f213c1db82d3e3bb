/**
 * Declares the events that `cluster shutdown` and `cluster start` cause on purpose, so that they open no incident.
 *
 * Quorum's watcher reports every change in a cluster as an event, and a node that goes offline normally alerts the
 * people on call. A planned shutdown would do so for each node and guest. A guest that HA gives up and a backup that
 * fails are never expected.
 *
 * A cluster has one such declaration. A start replaces it, and a shutdown adds its kinds of event to one that is still
 * in force. A call can therefore be repeated after a crash, and needs no step.
 */
import type { EventKind } from '../../core/cluster-events.ts'
import { clusterKinds, type ExpectationLimit, nodeKinds } from '../../core/expected.ts'
import type { RunContext } from '../../core/worker.ts'

type ExpectingJob = Pick<RunContext<unknown, never>, 'expectChanges'>

/** This limits only a job that never ends. A start may wait for hours until somebody presses the power buttons. */
const limit: ExpectationLimit = { forMs: 24 * 3600_000 }

/**
 * HA is disarmed or stops its guests, and Ceph warns of its flags. HA's shutdown of a guest may time out, and a node that boots
 * may try to start a guest before Ceph serves. Whether each guest runs in the end is checked after the start.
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

/** If a guest ignores the request to shut down, somebody may power it off from inside. */
const stoppingKinds: readonly EventKind[] = ['guest.died', 'guest.off']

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

/** Before the first change of a shutdown. A node that fails while the guests stop is still an incident. */
export function expectGuestsToStop(job: ExpectingJob): Promise<void> {
  return job.expectChanges([{ kinds: [...commonKinds, ...stoppingKinds], wholeCluster: 'stays-down' }], limit)
}

/** Before the first node gets its command, and when a start ends early on purpose, as on battery. */
export function expectClusterToStayOff(job: ExpectingJob): Promise<void> {
  return job.expectChanges([{ kinds: [...commonKinds, ...outageKinds], wholeCluster: 'stays-down' }], limit)
}

/** Before the first change of a start. What is still wrong a minute after its end becomes an incident. */
export function expectClusterToStart(job: ExpectingJob): Promise<void> {
  return job.expectChanges([{ kinds: [...commonKinds, ...outageKinds], wholeCluster: 'comes-up' }], limit)
}
