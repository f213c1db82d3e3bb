/** A job declares the events that it will cause, such as a node going offline during its reboot, so that they alert nobody. */
import type { EventKind } from './cluster-events.ts'
import type { Language } from './language.ts'
import type { Target } from './message.ts'

/** An event matches this if its kind is listed, and so are the nodes, guests and storages that it names. */
export interface ExpectedChange {
  /** Kinds of event, as `src/core/cluster-events.ts` has them. */
  kinds: readonly string[]
  /** Without a list, any node matches. The same holds for guests and storages. */
  nodes?: readonly string[]
  /** Guests are named as in `vm:100`. */
  guests?: readonly string[]
  storages?: readonly string[]
  /** If the job takes `nodes` down or cuts them off: the guests that this stops. Answers name the job for them; events are not matched by it. */
  interrupts?: readonly string[]
  /** The problem is what the job is for, and outlives it: a node that was shut down stays off. */
  remains?: true
  /**
   * The job shuts the whole cluster down or starts it, and takes over the problems of the one that did so before. What is
   * expected with `stays-down` outlasts the job, however it ends, until the cluster is started or has come back by hand.
   */
  wholeCluster?: 'stays-down' | 'comes-up'
}

export interface ExpectationLimit {
  forMs: number
  /** How long they stay expected if the job fails or is cancelled, since its command cannot be taken back. Default: not at all. */
  afterFailureMs?: number
}

/** What one running job is about to cause. Times are milliseconds on our own clock. */
export interface Expectation {
  job: string
  cluster: string
  changes: readonly ExpectedChange[]
  /** Where its events are shown: the thread of the job's card. */
  shown: { card: string; target: Target; thread: string; language: Language }
  /** A problem that the watcher saw in this time is expected. */
  from: number
  until: number
  /** An expected problem that is not over by then becomes an incident. */
  overBy: number
  /** This is copied from its `ExpectationLimit`. */
  afterFailureMs?: number | undefined
  /** The job ended well, or has sent a command that is carried out without it. */
  succeeded?: true
  /** Only for the whole cluster: when its job has ended, or will have at the latest. */
  jobEndsAt?: number
  /** Only after a start of the whole cluster: the guests that it has left off were reported. */
  areGuestsChecked?: true
}

/** What a job does with the whole cluster. Other jobs have no such course. */
export const findWholeClusterChange = ({ changes }: Pick<Expectation, 'changes'>): ExpectedChange['wholeCluster'] =>
  changes.find(({ wholeCluster }) => wholeCluster)?.wholeCluster

/** The node itself, its LRM and storages, and the votes and copies on Ceph that are lost with it. */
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

/** Lost quorum and lost connections. */
export const clusterKinds: readonly EventKind[] = ['quorum.lost', 'quorum.back', 'cluster.unseen', 'cluster.seen']

/** A cluster is without quorum for 8 to 14 s when a host joins, as seen on Proxmox 9.2; the host may need longer to begin. */
export const membershipTimeoutMs = 90_000

/** Corosync and Proxmox's services restart when `host` enters or leaves the cluster. */
export const membershipChanges = (host: string): ExpectedChange[] => [
  { kinds: [...clusterKinds, 'master.changed'] },
  { kinds: nodeKinds, nodes: [host] },
]
