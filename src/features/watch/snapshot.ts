/**
 * The watcher's input: the answers of Proxmox to one poll. Each node answers with its own view, so a snapshot also
 * shows which node answered and whether that node had quorum (a majority of the cluster's votes).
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

/** What Proxmox answered in one poll. A part that was not requested, or not answered, is absent: it means "unknown". */
export interface ClusterSnapshot {
  /** Milliseconds, wall clock. */
  at: number
  /** Milliseconds that this cluster has been watched in total. Unlike the wall clock it never goes back. */
  watchedMs: number
  /** Milliseconds since the previous snapshot; long after a time without a running watcher. */
  gapMs: number
  /** The same on the clock of a simulator, which may run much faster. */
  simulatedGapMs?: number | undefined
  /** The gap was so long that people must be told. */
  followsUnwatchedTime?: boolean
  /** `GET /cluster/ha/status/current`. `status` is parsed only where no field has the same information. */
  ha?: readonly (Partial<HaEntry> & Pick<HaEntry, 'type' | 'node' | 'status'>)[]
  /** `GET /cluster/ha/status/manager_status`. The HA manager writes all of it at once, every 10 s. */
  manager?: ManagerStatus
  /** `GET /cluster/status`: the nodes as corosync sees them. No `cluster`: the node that answered is in none. */
  status?: {
    cluster?: { name: string; quorate: boolean; version?: number }
    members: readonly { name: string; online: boolean; local: boolean }[]
  }
  /** `GET /cluster/resources`. */
  resources?: {
    /** `ClusterSnapshot.watchedMs` when the list was requested. Absent: it was requested with this snapshot. */
    watchedMs?: number
    guests: readonly ListedGuest[]
    storages: readonly ListedStorage[]
    nodes?: readonly Pick<Node, 'name' | 'status' | 'uptime'>[]
  }
  /** `GET /cluster/tasks`. Times are seconds on the node's clock. */
  tasks?: readonly Task[]
  /** By UPID: what the logs of new backups among `tasks` say. */
  backups?: Readonly<Record<string, readonly BackupResult[]>>
  /** The UPIDs of those of `backups` that Quorum has stopped on request. */
  stoppedBackups?: readonly string[]
  startErrors?: StartErrors
  votes?: readonly Votes[]
  qdevice?: QdeviceSample
  replication?: { node: string; jobs: readonly ReplicationJob[] }
  ceph?: CephSnapshot
  /** Oldest first. */
  storageVerdicts?: readonly StorageVerdict[]
  /** Whether guests answer. It comes with `resources`, from the signal monitor. */
  signals?: SignalReport | undefined
  /** Why Proxmox refused to answer. Absent when nodes answered, or none could be reached. */
  refusal?: 'token-refused' | 'token-forbidden' | 'certificate-refused'
  /** The id of the token that asked. */
  token?: string | undefined
  /** The nodes that were asked because the first answer was bad news. */
  witnesses?: readonly string[]
}

/** A guest as `/cluster/resources` lists it. */
export type ListedGuest = Partial<Guest> & Pick<Guest, 'vmid' | 'kind' | 'node' | 'status' | 'uptime'>

/** A storage on one node, as `/cluster/resources` lists it. */
export type ListedStorage = Partial<StorageOnNode> & Pick<StorageOnNode, 'storage' | 'node' | 'status'>

/** Whether a node that was asked can use a storage. A loss has been confirmed. */
export interface StorageVerdict {
  storage: string
  node: string
  isActive: boolean
  /** With a loss: when its first bad sign was seen, on the clock of `ClusterSnapshot.watchedMs`. */
  suspectSince?: number | undefined
}

/** When a snapshot is taken. */
export type PollTime = Pick<ClusterSnapshot, 'at' | 'watchedMs' | 'gapMs' | 'followsUnwatchedTime'>

/** The node that answered, if the answers name it. */
export const answeredBy = (snapshot: ClusterSnapshot): string | undefined =>
  snapshot.manager?.answeredBy ??
  snapshot.ha?.find(({ type }) => type === 'quorum')?.node ??
  snapshot.status?.members.find(({ local }) => local)?.name

/** Whether the node that answered has quorum: all of its answers must say so. Undefined: no answer says anything. */
export function isQuorate(snapshot: ClusterSnapshot): boolean | undefined {
  const answers = [
    snapshot.manager?.quorate,
    snapshot.ha?.find(({ type }) => type === 'quorum')?.quorate,
    snapshot.status && hasQuorum(snapshot.status),
  ].filter((answer) => answer !== undefined)
  return answers.length === 0 ? undefined : answers.every(Boolean)
}
