/** Kinds of cluster events. Messages and hooks contain these names, so they must not change. */
export const eventKinds = [
  'quorum.lost',
  'quorum.back',
  'quorum.margin',
  'node.lost',
  'node.back',
  'node.fencing',
  'node.fenced',
  'node.removed',
  'node.boot-stalled',
  'node.booted',
  'guest.recovered',
  'guest.running',
  'guest.moved',
  'guest.move-failed',
  'guest.error',
  'guest.error-cleared',
  'guest.no-target',
  'guest.frozen',
  'guest.stuck',
  'guest.not-started',
  'guest.left-off',
  'guest.restarted',
  'guest.unmanaged',
  'guest.died',
  'guest.io-error',
  'guest.halted',
  'guest.silent',
  'guest.agent-silent',
  'guest.answers',
  'guest.back',
  'guest.off',
  'guest.deleted',
  'probes.silent',
  'probes.back',
  'master.changed',
  'master.dead',
  'master.back',
  'lrm.dead',
  'lrm.back',
  'maintenance.on',
  'maintenance.off',
  'ha.disarmed',
  'ha.armed',
  'cluster.unseen',
  'cluster.seen',
  'task.failed',
  'task.done',
  'storage.lost',
  'storage.back',
  'qdevice.lost',
  'qdevice.back',
  'replication.failed',
  'replication.done',
  'backup.failed',
  'backup.done',
  'drill.started',
  'drill.ended',
  'ceph.unavailable',
  'ceph.available',
  'ceph.degraded',
  'ceph.recovered',
  'ceph.osd-down',
  'ceph.osd-up',
  'ceph.mon-down',
  'ceph.mon-up',
  'ceph.full',
  'ceph.full-cleared',
  'ceph.full-soon',
  'ceph.space-ok',
  'ceph.unhealthy',
  'ceph.check-cleared',
  'ups.on-battery',
  'ups.still-on-battery',
  'ups.countdown',
  'ups.silent',
  'ups.back',
] as const
export type EventKind = (typeof eventKinds)[number]

export const severities = ['info', 'warning', 'critical'] as const
export type Severity = (typeof severities)[number]

/** What depends on a storage that a node has lost, as read right after the loss. */
export interface StorageDependents {
  /** The storages that are or may be on the same NAS or array, itself included. */
  neighbours: readonly string[]
  /** Of an array: the volume groups that may be on it, although they do not name it. */
  assumedGroups: readonly string[]
  /** The names of the node's running guests with a disk on it. */
  guests: readonly string[]
  hasUnreadGuests: boolean
}

/** A change in a cluster. Reported once, stored as JSON. */
export interface ClusterEvent {
  kind: EventKind
  cluster: string
  /**
   * Unique, and always the same for the same change: made of kind, subject and how often that has happened. So a change that
   * is processed again after a crash is recognised.
   */
  key: string
  severity: Severity
  /** ISO 8601, on Proxmox's clock where it gives one. */
  at: string
  /** ISO 8601: when the problem began, if that was before it could be reported. */
  since?: string
  /** With `quorum.lost`: the nodes whose HA watchdog is active, so that they reset themselves. */
  fencing?: readonly string[]
  node?: string
  /** As HA names it: `vm:100`. */
  guest?: string
  /** Nodes; of `master.changed` the old and the new master. */
  from?: string
  to?: string
  storage?: string
  /** With `storage.lost`, once it is part of an incident. */
  dependents?: StorageDependents
  /** Milliseconds, our clock: time of the poll that showed it. */
  seenAt?: number
  /** Milliseconds, our clock: when the problem was first seen, if the watcher waited before it reported it. */
  beganAt?: number
  /** The node was shut down or rebooted on request. */
  planned?: boolean
  /** A running job did not predict this event, or predicted an earlier end of the problem (`late`). */
  beyond?: { job: string; why: 'other' | 'late' }
  /** Name of the likely cause's text (`storage-missing`); absent: unknown. */
  cause?: string
  /** Proxmox's own message. */
  raw?: string
  upid?: string
  /** With `guest.running`: the downtime of a recovered guest, calculated from Proxmox's task times. */
  downSeconds?: number
  /** The downtime may be longer or shorter by this. */
  uncertaintySeconds?: number
  /** Further values for the text, such as votes or a mode. */
  values?: Record<string, string | number>
}
