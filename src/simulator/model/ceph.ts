/**
 * The data model of a simulated Ceph cluster: `ceph.conf` and the maps that its monitors keep. The code in `../ceph/`
 * updates it as time passes and failures occur.
 *
 * Monitors maintain the cluster's maps and need a majority to work. An OSD is the storage daemon for one disk. A pool
 * is divided into placement groups, each of which has copies on several OSDs. CRUSH consists of a tree of "buckets"
 * (such as hosts) and the rules by which those OSDs are chosen.
 */
import type { Backing } from './storages.ts'

export interface CephPackages {
  /** The release name, such as `squid`. */
  release: string
  version: string
}

export interface CephDaemon {
  name: string
  node: string
  /** The last command that systemd received for the daemon. A boot after `commandAt` starts the daemon regardless. */
  command: 'start' | 'stop'
  commandAt: number
  lastSeenAt: number
  /**
   * Set if the daemon's node has been reinstalled and no longer has a service for it. Holds the version that the daemon
   * last ran, which Ceph still reports.
   */
  lostWith?: CephPackages
}

export interface Monitor extends CephDaemon {
  address: string
  /** Only a `member` counts towards quorum. A `split` monitor has formed a second cluster and never joins. */
  membership: 'joining' | 'member' | 'split'
}

export interface Bucket {
  type: string
  name: string
}

/**
 * A CRUSH rule that places each copy or chunk in a different bucket of the type `failureDomain`, or on a different OSD
 * if that is `osd`.
 */
export interface CrushRule {
  name: string
  root: string
  failureDomain: string
  deviceClass?: string
}

export interface Osd extends CephDaemon {
  id: number
  devpath: string
  diskSerial: string
  sizeBytes: number
  deviceClass: string
  isUp: boolean
  /** `auto-out` means that the monitors stopped waiting for the OSD, and will mark it `in` again when it returns. */
  placement: 'in' | 'out' | 'auto-out'
  latencyMs: number
  /** The CRUSH buckets above the OSD, root first. Defaults to the root `default` and a host named after its node. */
  buckets?: Bucket[]
  /** The host name when the OSD last started, if that differs from its node's name. */
  reportedHostname?: string
}

export interface PlacementGroup {
  id: string
  /** False until an OSD has been up to create the group. */
  isCreated: boolean
  /** The OSDs that should hold its copies. */
  targets: Osd[]
  /** The OSDs that have an up-to-date copy. */
  holders: Osd[]
  /** The OSDs whose copy has missed writes. */
  outdated: Osd[]
  /** The progress of the copy that is currently being made. */
  copiedBytes: number
}

export interface CephPool {
  id: number
  name: string
  /** The number of copies or chunks of the data. Access stalls while fewer than `minSize` are up. */
  size: number
  minSize: number
  /** Defaults to `replicated_rule`. */
  rule?: CrushRule
  /** The number of data chunks (k) of an erasure-coded pool, whose `size` is k + m. Undefined for a replicated pool. */
  dataChunkCount?: number
  autoscaleMode: string
  application: string
  createdAt: number
  groups: PlacementGroup[]
  backing: Backing
}

export interface HealthCheck {
  code: string
  severity: 'HEALTH_WARN' | 'HEALTH_ERR'
  message: string
  details: string[]
}

export interface Ceph {
  fsid: string
  /** Both networks are empty if `pveceph init` didn't specify one. */
  publicNetwork: string
  clusterNetwork: string
  defaultSize: number
  defaultMinSize: number
  monitors: Monitor[]
  /** The names of the monitors in the quorum. Empty if there is no majority. */
  quorum: string[]
  /** After a change of the quorum, the monitors don't respond until this time. */
  electionEndsAt: number
  /** When the monitors regained quorum after all nodes with OSDs had been off. */
  restartedAt?: number
  /** The first manager is the active one, as long as the monitors believe that it is running. */
  managers: CephDaemon[]
  osds: Osd[]
  pools: CephPool[]
  lastPoolId: number
  flags: Set<string>
  /** Additional health checks whose cause isn't simulated, such as `SLOW_OPS`. */
  extraChecks: HealthCheck[]
  /** The codes of the checks that were silenced with `ceph health mute`. */
  mutedChecks?: string[]
  /** The recovery speed that the disks and the network allow. */
  recoveryBytesPerSecond: number
  isRecovering: boolean
  /** A cache key built from the inputs of the last placement. Placement is only recomputed when it changes. */
  placementKey: string
  updatedAt: number
}
