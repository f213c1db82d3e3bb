/**
 * Defines how severe each kind of cluster event is. The configuration can override the severity of a kind, and a
 * planned event is one level less severe. For example, losing a node is `critical`, but only a `warning` if someone
 * shut it down.
 */
import { type ClusterEvent, type EventKind, type Severity, severities } from '../../core/cluster-events.ts'

/** An event with the severity `info` doesn't open an incident. */
const defaultSeverities: Readonly<Record<EventKind, Severity>> = {
  // Quorum and nodes. `quorum.margin` is about whether another node may fail without the cluster losing quorum.
  'quorum.lost': 'critical',
  'quorum.back': 'info',
  'quorum.margin': 'warning',
  'node.lost': 'critical',
  'node.back': 'info',
  'node.boot-stalled': 'critical',
  'node.booted': 'info',
  'node.removed': 'info',
  'node.fencing': 'critical',
  'node.fenced': 'warning',
  // Guests that HA manages. `no-target` means that no node can take the guest.
  'guest.recovered': 'warning',
  'guest.running': 'info',
  'guest.moved': 'info',
  'guest.move-failed': 'warning',
  'guest.error': 'critical',
  'guest.error-cleared': 'info',
  'guest.no-target': 'critical',
  'guest.frozen': 'warning',
  'guest.stuck': 'warning',
  'guest.not-started': 'critical',
  'guest.left-off': 'critical',
  'guest.restarted': 'warning',
  'guest.unmanaged': 'info',
  // Guests that have stopped, frozen or stopped responding, and the events that end those faults.
  'guest.died': 'warning',
  'guest.io-error': 'critical',
  'guest.halted': 'critical',
  'guest.silent': 'warning',
  'guest.agent-silent': 'warning',
  'guest.answers': 'info',
  'guest.back': 'info',
  'guest.off': 'info',
  'guest.deleted': 'info',
  'probes.silent': 'warning',
  'probes.back': 'info',
  // HA itself: its manager (the master), and its service on each node (the LRM).
  'master.changed': 'info',
  'master.dead': 'critical',
  'master.back': 'info',
  'lrm.dead': 'warning',
  'lrm.back': 'info',
  'maintenance.on': 'info',
  'maintenance.off': 'info',
  'ha.disarmed': 'warning',
  'ha.armed': 'info',
  // No node responds to us, or one does again.
  'cluster.unseen': 'critical',
  'cluster.seen': 'info',
  // Tasks, storages, the QDevice, replication, backups and drills.
  'task.failed': 'warning',
  'task.done': 'info',
  'storage.lost': 'warning',
  'storage.back': 'info',
  'qdevice.lost': 'warning',
  'qdevice.back': 'info',
  'replication.failed': 'warning',
  'replication.done': 'info',
  'backup.failed': 'warning',
  'backup.done': 'info',
  'drill.started': 'info',
  'drill.ended': 'info',
  // Ceph. Each problem is followed by the event that ends it.
  'ceph.unavailable': 'critical',
  'ceph.available': 'info',
  'ceph.degraded': 'warning',
  'ceph.recovered': 'info',
  'ceph.osd-down': 'warning',
  'ceph.osd-up': 'info',
  'ceph.mon-down': 'warning',
  'ceph.mon-up': 'info',
  'ceph.full': 'critical',
  'ceph.full-cleared': 'info',
  'ceph.full-soon': 'warning',
  'ceph.space-ok': 'info',
  'ceph.unhealthy': 'warning',
  'ceph.check-cleared': 'info',
  // The uninterruptible power supply (UPS).
  'ups.on-battery': 'critical',
  'ups.still-on-battery': 'warning',
  'ups.countdown': 'critical',
  'ups.silent': 'critical',
  'ups.back': 'info',
}

export type Severities = Readonly<Partial<Record<EventKind, Severity>>>

export const isWorse = (a: Severity, b: Severity): boolean => severities.indexOf(a) > severities.indexOf(b)

/** Returns an event's severity. Planned events are one level lower, so a planned shutdown pages nobody at night. */
export function severityOf(event: Pick<ClusterEvent, 'kind' | 'planned'>, configured: Severities = {}): Severity {
  const severity = configured[event.kind] ?? defaultSeverities[event.kind]
  return event.planned ? severities[Math.max(0, severities.indexOf(severity) - 1)]! : severity
}

/**
 * Applies the configured severity to an event. Unknown kinds are left as they are, and so is good news of a kind that
 * is usually bad, such as a `quorum.margin` event that says the margin is back.
 */
export function withSeverity(event: ClusterEvent, configured: Severities): ClusterEvent {
  const isKnown = event.kind in defaultSeverities
  const isGoodNews = isKnown && event.severity === 'info' && severityOf(event) !== 'info'
  return !isKnown || isGoodNews ? event : { ...event, severity: severityOf(event, configured) }
}
