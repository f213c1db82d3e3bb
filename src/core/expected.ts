/**
 * Lets a job declare the cluster events that it will cause, such as a node going offline during a reboot, so that those
 * events don't alert anyone.
 */
import type { EventKind } from './cluster-events.ts'
import type { Language } from './language.ts'
import type { Target } from './message.ts'

/**
 * A pattern of events. An event matches if its kind is listed, as well as any node, guest or storage that it mentions.
 */
export interface ExpectedChange {
  /** The event kinds, as defined in `src/core/cluster-events.ts`. */
  kinds: readonly string[]
  /** If omitted, any node matches. The same goes for `guests` and `storages`. */
  nodes?: readonly string[]
  /** Guest IDs such as `vm:100`. */
  guests?: readonly string[]
  storages?: readonly string[]
  /**
   * The guests that stop because the job takes `nodes` down or cuts them off. This lets replies about those guests
   * mention the job. It isn't used for matching events.
   */
  interrupts?: readonly string[]
  /**
   * Set if the problem is the job's purpose and lasts after it ends. For example, a node that was shut down stays off.
   */
  remains?: true
  /**
   * Set if the job shuts down or starts the whole cluster. Such a job takes over the problems of the previous one. With
   * `stays-down`, the events remain expected after the job ends, whatever its outcome, until the cluster is started
   * again by a job or by hand.
   */
  wholeCluster?: 'stays-down' | 'comes-up'
}

/** How long a job's events are expected. */
export interface ExpectationLimit {
  forMs: number
  /**
   * How long the events stay expected after the job fails or is cancelled, since a command that it has sent can't be
   * taken back. By default they don't.
   */
  afterFailureMs?: number
}

/** The events that one running job is about to cause. All times are in milliseconds on our own clock. */
export interface Expectation {
  job: string
  cluster: string
  changes: readonly ExpectedChange[]
  /** Where to show the expected events, which is the thread of the job's chat card. */
  shown: { card: string; target: Target; thread: string; language: Language }
  /** A problem is expected if the watcher saw it between `from` and `until`. */
  from: number
  until: number
  /** The deadline after which an expected problem that still isn't over becomes an incident. */
  overBy: number
  /** Copied from the job's `ExpectationLimit`. */
  afterFailureMs?: number | undefined
  /** Set if the job has succeeded, or has sent a command that will be carried out even without the job. */
  succeeded?: true
  /** For a job on the whole cluster, when it ended or the latest that it will end. */
  jobEndsAt?: number
  /** For a start of the whole cluster, set once we have reported the guests that it left stopped. */
  areGuestsChecked?: true
}

/** Returns whether the job shuts down or starts the whole cluster, or `undefined` for any other job. */
export const findWholeClusterChange = ({ changes }: Pick<Expectation, 'changes'>): ExpectedChange['wholeCluster'] =>
  changes.find(({ wholeCluster }) => wholeCluster)?.wholeCluster

/**
 * The events that a node can cause by going down and returning. They cover the node itself, its HA agent (LRM) and
 * storages, and the quorum votes and Ceph copies that are lost with it.
 */
export const nodeKinds: readonly EventKind[] = [
  'node.lost',
  'node.back',
  'node.fencing',
  'node.fenced',
  'node.removed',
  'lrm.dead',
  'lrm.back',
  'storage.lost',
  'storage.back',
  'maintenance.on',
  'maintenance.off',
  'master.changed',
  'quorum.margin',
  'ceph.degraded',
]

/** The events for losing and regaining quorum, or our connection to the cluster. */
export const clusterKinds: readonly EventKind[] = ['quorum.lost', 'quorum.back', 'cluster.unseen', 'cluster.seen']

/**
 * How long to expect disruption when the cluster's membership changes. On Proxmox 9.2 we saw quorum drop for 8 to 14
 * seconds when a host joins, but the host may take longer to get started.
 */
export const membershipTimeoutMs = 90_000

/**
 * Returns the events to expect when `host` joins or leaves the cluster, which restarts corosync and Proxmox's services.
 */
export const membershipChanges = (host: string): ExpectedChange[] => [
  { kinds: [...clusterKinds, 'master.changed'] },
  { kinds: nodeKinds, nodes: [host] },
]
