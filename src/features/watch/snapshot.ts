/**
 * Defines the snapshot, which holds Proxmox's responses to one poll and is the cluster watcher's input. Each node
 * responds with its own view of the cluster, so a snapshot also tells us which node responded and whether it had
 * quorum.
 */

import type { QdeviceSample } from '../../cluster/hosts/voters.ts'
import { hasQuorum } from '../../core/evidence/node-liveness.ts'
import type {
  Guest,
  HaEntry,
  ManagerStatus,
  Node,
  ReplicationJob,
  StorageOnNode,
  Task,
  Votes,
} from '../../proxmox/port.ts'
import type { BackupResult } from './backup-results.ts'
import type { CephSnapshot } from './ceph/poller.ts'
import type { SignalReport } from './signals/compare.ts'
import type { StartErrors } from './start-errors.ts'

/** Proxmox's responses to one poll. A part that wasn't requested or got no response is omitted, meaning "unknown". */
export interface ClusterSnapshot {
  /** The wall clock time of the poll, in milliseconds. */
  at: number
  /** The total time for which this cluster has been watched. Unlike the wall clock, it never goes backwards. */
  watchedMs: number
  /** The time since the previous snapshot. It is large if no watcher was running for a while. */
  gapMs: number
  /** The same gap on a simulator's clock, which may run much faster. */
  simulatedGapMs?: number | undefined
  /** True if no watcher ran for some of that gap, however briefly. A slow poll doesn't count. */
  followsMonitoringGap?: boolean
  /** `GET /cluster/ha/status/current`. We only parse the `status` text for information that no other field has. */
  ha?: readonly (Partial<HaEntry> & Pick<HaEntry, 'type' | 'node' | 'status'>)[]
  /** `GET /cluster/ha/status/manager_status`. The HA manager writes all of it at once, every 10 s. */
  manager?: ManagerStatus
  /** `GET /cluster/status`: the nodes as corosync sees them. `cluster` is missing if the node isn't in a cluster. */
  status?: {
    cluster?: { name: string; quorate: boolean; version?: number }
    members: readonly { name: string; online: boolean; local: boolean }[]
  }
  /** `GET /cluster/resources`. */
  resources?: {
    /** `ClusterSnapshot.watchedMs` when the list was requested. If omitted, it is the same as this snapshot's. */
    watchedMs?: number
    guests: readonly ListedGuest[]
    storages: readonly ListedStorage[]
    nodes?: readonly Pick<Node, 'name' | 'status' | 'uptime'>[]
  }
  /** `GET /cluster/tasks`. Times are in seconds on each node's clock. */
  tasks?: readonly Task[]
  /** The per-guest results from the logs of new backups among `tasks`, by task ID (UPID). */
  backups?: Readonly<Record<string, readonly BackupResult[]>>
  /** The UPIDs in `backups` that Quorum stopped at a user's request. */
  stoppedBackups?: readonly string[]
  /** Why the failed starts among `tasks` failed, according to their logs, by task ID. */
  startErrors?: StartErrors
  /** Each node's votes in `corosync.conf`. */
  votes?: readonly Votes[]
  /** One node's response about its connection to the QDevice, an external tie-breaker. */
  qdevice?: QdeviceSample
  replication?: { node: string; jobs: readonly ReplicationJob[] }
  ceph?: CephSnapshot
  /** The results of asking nodes directly about their storages, oldest first. */
  storageVerdicts?: readonly StorageVerdict[]
  /** Whether guests are responding, according to the signal monitor. Comes together with `resources`. */
  signals?: SignalReport | undefined
  /** Why Proxmox rejected our requests. Omitted if a node responded normally or none could be reached. */
  refusal?: 'token-refused' | 'token-forbidden' | 'certificate-refused'
  /** The ID of the API token that made the requests. */
  token?: string | undefined
  /** The nodes that we queried because the first response was bad news and needed confirmation. */
  confirmingNodes?: readonly string[]
}

/** A guest as `/cluster/resources` lists it. */
export type ListedGuest = Partial<Guest> & Pick<Guest, 'vmid' | 'kind' | 'node' | 'status' | 'uptime'>

/** A storage on one node, as `/cluster/resources` lists it. */
export type ListedStorage = Partial<StorageOnNode> & Pick<StorageOnNode, 'storage' | 'node' | 'status'>

/** Whether a node can use a storage, according to the node itself. A loss has already been confirmed. */
export interface StorageVerdict {
  storage: string
  node: string
  isActive: boolean
  /** For a lost storage, when we saw the first sign of trouble, as a `ClusterSnapshot.watchedMs` value. */
  suspectSince?: number | undefined
}

/** The timing fields of a snapshot. */
export type PollTime = Pick<ClusterSnapshot, 'at' | 'watchedMs' | 'gapMs' | 'followsMonitoringGap'>

/** Returns the node that responded, if the responses identify it. */
export const answeredBy = (snapshot: ClusterSnapshot): string | undefined =>
  snapshot.manager?.answeredBy ??
  snapshot.ha?.find(({ type }) => type === 'quorum')?.node ??
  snapshot.status?.members.find(({ local }) => local)?.name

/** Returns whether the responding node has quorum according to all its responses, or `undefined` if none says. */
export function isQuorate(snapshot: ClusterSnapshot): boolean | undefined {
  const answers = [
    snapshot.manager?.quorate,
    snapshot.ha?.find(({ type }) => type === 'quorum')?.quorate,
    snapshot.status && hasQuorum(snapshot.status),
  ].filter((answer) => answer !== undefined)
  return answers.length === 0 ? undefined : answers.every(Boolean)
}
