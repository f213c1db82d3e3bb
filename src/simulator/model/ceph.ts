/**
 * The Ceph of a cluster: ceph.conf and the maps of its monitors. ceph/ makes it react to failures and to time.
 *
 * Monitors keep the cluster's map and need a majority. An OSD is the storage daemon of one disk. A pool is divided into
 * placement groups, each of which has its copies on several OSDs. CRUSH is the tree of "buckets" (such as hosts) and
 * the rules by which those OSDs are chosen.
 */
import type { Backing } from './storages.ts'

export interface CephPackages {
  /** `squid` */
  release: string
  version: string
}

export interface CephDaemon {
  name: string
  node: string
  /** What systemd was last told, and when. A later boot starts the daemon again. */
  command: 'start' | 'stop'
  commandAt: number
  lastSeenAt: number
  /**
   * Set when its node was installed anew and has no service for it. Ceph still reports the version that it last ran.
   */
  lostWith?: CephPackages
}

export interface Monitor extends CephDaemon {
  address: string
  /** Only members count for the quorum. `split`: it has founded a second cluster and never joins. */
  membership: 'joining' | 'member' | 'split'
}

export interface Bucket {
  type: string
  name: string
}

/** A CRUSH rule that puts each copy or chunk into another bucket of the type `failureDomain`, or on another `osd`. */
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
  /** `auto-out`: the monitors gave up waiting for it, and take it in again when it returns. */
  placement: 'in' | 'out' | 'auto-out'
  latencyMs: number
  /** The CRUSH buckets above it, the root first. Default: the root `default` and a host named like its node. */
  buckets?: Bucket[]
  /** The host name at its last start, if that is not the name of its node. */
  reportedHostname?: string
}

export interface PlacementGroup {
  id: string
  /** False until an OSD has been up for it. */
  isCreated: boolean
  /** Where its copies belong. */
  targets: Osd[]
  /** Where it has a current copy. */
  holders: Osd[]
  /** Where it has a copy that has missed writes. */
  outdated: Osd[]
  /** How far the copy is that is being made. */
  copiedBytes: number
}

export interface CephPool {
  id: number
  name: string
  size: number
  minSize: number
  /** Default: `replicated_rule`. */
  rule?: CrushRule
  /** The k of an erasure-coded pool, whose `size` is k + m. A replicated pool has none. */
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
  /** Both are empty if `init` named no network. */
  publicNetwork: string
  clusterNetwork: string
  defaultSize: number
  defaultMinSize: number
  monitors: Monitor[]
  /** The names of the monitors in the quorum; empty without a majority. */
  quorum: string[]
  electionEndsAt: number
  /** When the monitors formed a quorum again after all nodes with OSDs had been off. */
  restartedAt?: number
  /** The first is the active one, for as long as the monitors believe that it runs. */
  managers: CephDaemon[]
  osds: Osd[]
  pools: CephPool[]
  lastPoolId: number
  flags: Set<string>
  /** Checks whose cause is not simulated, such as `SLOW_OPS`. */
  extraChecks: HealthCheck[]
  /** The codes of the checks after `ceph health mute`. */
  mutedChecks?: string[]
  /** How fast the disks and the network can recover. */
  recoveryBytesPerSecond: number
  isRecovering: boolean
  /** The inputs of the last placement, which is only repeated when they change. */
  placementKey: string
  updatedAt: number
}
