/**
 * The central state of the Proxmox simulator: its nodes, and the contents of `/etc/pve` for each cluster or standalone
 * node. It is mostly plain data. The other files in this folder define its parts, and the handlers in `endpoints/`
 * change it. Times are simulated seconds (see `clock.ts`), and sizes are bytes.
 *
 * `/etc/pve` is the file system (pmxcfs) that Proxmox keeps identical on all nodes, and corosync is the service that
 * decides which nodes are members. pveproxy serves the API, and pvestatd reports statistics every ten seconds.
 *
 * We deliberately separate what is true from what a node believes. `power` and `network` are the truth, while
 * `seesOnline`, `isQuorate` and `getVisibleConfig` return one node's view, which may lag behind or be frozen.
 */

import type { Clock } from '../base/clock.ts'
import type { Random } from '../base/random.ts'
import type { SchemaVersion } from '../schema/load.ts'
import type { AccessConfig, Directory } from './access.ts'
import type { BootGaps } from './boot.ts'
import type { Ceph, CephPackages } from './ceph.ts'
import type { GuestChange, GuestConfig, GuestProcess, LastSeen } from './guests.ts'
import { emptyHa, type HaConfig } from './ha.ts'
import type { Hardware, NetworkInterface } from './hardware.ts'
import type { Cause, Harm } from './harm.ts'
import type { Intercept } from './intercept.ts'
import type { Journal } from './journal.ts'
import type { Mapping } from './mappings.ts'
import type { Matcher, Notifications } from './notifications.ts'
import type { PackageUpdate, UpdatedPackage } from './packages.ts'
import { countQdeviceVotes, hasQdeviceVote } from './qdevice.ts'
import type { ReplicationJob } from './replication.ts'
import type { StatisticsStall } from './stats.ts'
import type { Backing, DiskPool, StorageEntry } from './storages.ts'
import type { TaskRecord } from './task-record.ts'
import type { SimUps } from './ups.ts'

/** A node's address on each of the cluster's corosync links. */
export type Rings = Partial<Record<`ring${0 | 1 | 2 | 3 | 4 | 5 | 6 | 7}`, string>>

export interface CorosyncNode extends Rings {
  name: string
  nodeid: number
  votes: number
  /** Set if the host has been reinstalled. The cluster still has this fingerprint of the old certificate. */
  lostFingerprint?: string
}

/** The contents of `corosync.conf`. A standalone node has none. */
export interface Corosync {
  name: string
  version: number
  nodes: CorosyncNode[]
  /**
   * The QDevice's server: whether it responds, and when its host lost power. The state of each node's own QDevice
   * service is in `SimNode.qdeviceFault`.
   */
  qdevice?: { isConnected: boolean; hostCutAt?: number }
}

interface ClusterLogEntry {
  uid: number
  node: string
  time: number
  pri: number
  tag: string
  pid: number
  user: string
  msg: string
}

/**
 * The contents of `/etc/pve`. All nodes of a cluster share one object, and each standalone node has its own. A node
 * without quorum reads a copy from the moment when it lost quorum (see `getVisibleConfig`), so this must remain plain
 * data that can be cloned.
 */
export interface ClusterConfig {
  corosync?: Corosync
  storages: Map<string, StorageEntry>
  guests: Map<number, GuestConfig>
  access: AccessConfig
  /** The contents of `datacenter.cfg`, as `GET /cluster/options` returns them. */
  options: Record<string, string | number>
  ha: HaConfig
  /** The jobs in `replication.cfg`, by ID. */
  replication?: Map<string, ReplicationJob>
  mappings?: Mapping[]
  /** Undefined before `pveceph init`. Ceph has its own quorum, so this is never read from a frozen copy. */
  ceph?: Ceph
  log: ClusterLogEntry[]
  /** The backup jobs, by ID. */
  backupJobs: Map<string, Record<string, string | number>>
  /** The contents of `notifications.cfg`. */
  notifications: Notifications
  /** The last statistics that each guest's node reported before it went offline, by VMID. */
  lastSeen: Map<number, LastSeen>
  /** The last task list of each offline node, by node name. */
  lastTasks: Map<string, TaskRecord[]>
  /** The certificate authority (`/etc/pve/pve-root-ca.pem`) of the cluster or standalone node. */
  authority: NodeCertificate
  /**
   * The secret for signing login tickets. A node that joins gets the cluster's key, so its old tickets become invalid.
   */
  ticketKey: string
  ticketKeySince: number
}

export interface NodeCertificate {
  pem: string
  key: string
  /** The SHA-256 fingerprint, formatted like `AB:CD:…`. */
  fingerprint: string
  notBefore: number
  notAfter: number
  sans: string[]
}

export type Power = 'on' | 'off' | 'booting' | 'stopping'

export interface SimNode {
  name: string
  /** The corosync node ID, or 0 if the node isn't in a cluster. */
  nodeid: number
  ip: string
  domain: string
  /**
   * Set if the node hasn't been upgraded to the cluster's release yet. It then has this release's version, API schema
   * and HA endpoints.
   */
  olderRelease?: PveRelease
  power: Power
  /** Why the node is off. After a `shutdown` the others know that it has left, and after a `cut` they must time out. */
  offBy?: 'shutdown' | 'cut'
  /** Prevents the node from being switched on, as if its power supply were broken. */
  staysOff?: boolean
  /** The boot stage that the node is waiting for. Its operating system is already running. */
  bootAwaits?: 'api' | 'ha' | 'startall'
  /** Boot delays for this node, which override those of the cluster. */
  bootGaps?: Partial<BootGaps>
  /** The `startall-onboot-delay` option in `node.cfg`. */
  startallDelaySeconds?: number
  /** Set if pveproxy has exited while the operating system is still running. */
  isProxyStopped?: boolean
  network: 'up' | 'cut'
  /** When the node's network card began to hang. Set only while that is why the network is cut. */
  cardHangsSince?: number
  bootedAt: number
  hardware: Hardware
  certificate: NodeCertificate
  /** A custom certificate (`pveproxy-ssl.pem`) that a user has uploaded or ordered through ACME. */
  proxyCertificate?: { notAfter: number; acmeDomain?: string }
  /** Makes the node's next join fail after corosync has given it a vote, but before the cluster has its certificate. */
  failsJoin?: boolean
  /**
   * Set if `/etc/pve/nodes/NAME/pve-ssl.pem` is missing. The node then still uses its certificate from before the join,
   * which no member trusts.
   */
  lacksCertificate?: boolean
  /** Slows down service restarts: the API is unavailable for this long after a join or a restart of pveproxy. */
  slowRestartSeconds?: number
  /**
   * Keeps pveproxy's old workers running for a while after a join, as in Proxmox. They receive every second forwarded
   * call, which fails because no member trusts their certificate.
   */
  oldProxyWorkers?: { calls: number; until?: number }
  /** False until pvestatd has run once. Until then there are no statistics, and the status is `unknown`. */
  reporting: boolean
  /** The statistics that pvestatd last sent, which are shown while it hangs. */
  stall?: StatisticsStall
  /** When the node joined, or came back after its statistics had expired. It has none until pvestatd's next update. */
  unreportedSince?: number
  /** When each storage was added or enabled on this node. Its status is `unknown` until pvestatd's next update. */
  storagesEnabledAt?: Map<string, number>
  /** The storages whose network is cut, by ID, with the values that pvestatd last reported for them. */
  cutStorages?: Map<string, { at: number; used: number; total: number }>
  /** Set if a disk array is lost. LVM commands block until `until`, and so does each API worker that has run one. */
  lvmHang?: { until: number; heldWorkerCount: number }
  /** How long it takes to check each slow or hanging storage, by storage ID. */
  storageSeconds?: Record<string, number>
  /** How long it takes to list the node's services. */
  serviceListSeconds?: number
  /** When the node last sent statistics before it lost power or its network. */
  lastReportAt?: number
  /** The configuration that the node shares with its cluster, or its own if it is standalone. */
  config: ClusterConfig
  /** A copy of `/etc/pve` from when the node lost quorum. Set only while it has no quorum. */
  frozen?: ClusterConfig
  /** Whether corosync considers the node online. This follows `power` and `network` after the token timeout. */
  member: boolean
  /** Whether corosync on this node has noticed that it has lost contact with the others. */
  isolated: boolean
  /**
   * Set if corosync fails when the node boots, until its service is started. The node then knows no members and has no
   * quorum, although its network works and it still has its copy of `/etc/pve`.
   */
  lacksCorosync?: true
  /** Set if the network is cut only towards the other nodes, so that the node can still reach the QDevice. */
  isSplit?: true
  /** Set if the node's `corosync-qdevice` service has exited (which a reboot fixes), or can't reach its server. */
  qdeviceFault?: 'ended' | 'disconnected'
  /** The value set with `pvecm expected`. Corosync never expects fewer votes than are present. */
  expectedVotes?: number
  /** Set while pmxcfs is restarting, during which no ticket or token can be verified. */
  restarting?: boolean
  /** The passwords of users in the `pam` realm, which each node stores locally. */
  shadow: Map<string, string>
  /** The running guests, by VMID. */
  processes: Map<number, GuestProcess>
  /** The file locks that tasks hold, by path (see `guest-locks.ts`). */
  guestLocks?: Map<string, { shared: boolean; holders: number }>
  /** The disk space behind each local storage, by storage ID. */
  local: Map<string, Backing>
  /** The node's disk pools, besides the thin pool that the installer creates. */
  pools?: DiskPool[]
  interfaces: NetworkInterface[]
  pendingInterfaces?: NetworkInterface[]
  /** The SDN networks of the zones that include this node. */
  vnets?: { name: string; zone: string; isVlanAware: boolean }[]
  dns: Record<string, string>
  /** The MAC address for wake-on-LAN, from `node.cfg`. */
  wakeonlan?: string
  /**
   * Whether each Proxmox package repository is enabled, by a handle such as `enterprise` or
   * `ceph-squid-no-subscription`. If undefined, the repositories are as on a fresh installation.
   */
  repositories?: Partial<Record<string, boolean>>
  /** Undefined before `pveceph install`. */
  cephPackages?: CephPackages
  /** Makes any Ceph monitor on this node unreachable. */
  blocksCephMonitor?: boolean
  updates?: PackageUpdate[]
  /** The packages that have been updated since the installation, oldest first. */
  updatedPackages?: UpdatedPackage[]
  /** Set once the node has booted a different kernel from the one that it was installed with. */
  bootedKernel?: string | undefined
  isAptRunning?: boolean
  /** How many seconds the node's clock is ahead. */
  clockAhead?: number
  /** The contents of `/etc/hosts`. */
  hosts: string
  timezone: string
  /** Both running and finished tasks, newest last. */
  tasks: TaskRecord[]
  nextPid: number
  /** The state of each systemd unit. Units that aren't listed are in their default state. */
  services: Map<string, 'running' | 'stopped'>
  /** Undefined until something is logged. */
  journal?: Journal
}

export type SimEvent =
  | { kind: 'power'; node: SimNode }
  | { kind: 'network'; node: SimNode }
  | { kind: 'membership'; node: SimNode }
  | { kind: 'certificate'; node: SimNode }
  | { kind: 'proxy'; node: SimNode }
  | { kind: 'lrm-start'; node: SimNode }
  | { kind: 'watchdog-reset'; node: SimNode }
  | { kind: 'guest'; node: SimNode; vmid: number; change: GuestChange }
  | { kind: 'task'; node: SimNode; task: TaskRecord }
  /**
   * The HA master on `node` has begun to fence the node `fenced` (Proxmox's "FENCE" mail), or has confirmed it
   * ("SUCCEED").
   */
  | { kind: 'fencing'; node: SimNode; fenced: string; acknowledged: boolean }

export interface SimCluster {
  pve: PveRelease
  scenario: string
  /** The simulated time at which the scenario was loaded, either at startup or by a reset. */
  startedAt: number
  clock: Clock
  random: Random
  /**
   * The random generator for shuffling API responses, which imitates the order of Perl's hashes. If omitted, `random`
   * is used, and then GET requests affect the MAC addresses that are generated for later guests.
   */
  hashOrder?: Random
  nodes: SimNode[]
  /** Disk arrays and NAS servers, by `backingKey`. They exist whether or not a `storage.cfg` refers to them. */
  shared: Map<string, Backing>
  /** LDAP and Active Directory servers, by address. */
  directories: Map<string, Directory>
  listeners: Set<(event: SimEvent) => void>
  /** The harm that requests have done since the scenario was loaded, oldest first. */
  harms: Harm[]
  /** Boot delays for all nodes, where they differ from the default. */
  bootGaps?: Partial<BootGaps>
  /** Makes a booting node wait for quorum before it starts its API, for at most 84 seconds, as Proxmox does. */
  proxyAwaitsQuorum?: boolean
  /** How long a node that is shutting down stays on after its API has stopped. Real nodes took 7 to 9 seconds. */
  secondsOnWithoutProxy?: number
  /** Undefined if the HA daemons aren't running. */
  ha?: HaStack
  /** Undefined unless `startUps` has added a UPS to the cluster. */
  ups?: SimUps
  /** Delays every API response by this many real milliseconds, regardless of the simulated clock's speed. */
  answerDelayMs?: number
  /** Lets tests delay, reject or drop API calls. */
  intercept?: Intercept
  /**
   * A hook for tests, called for each request parameter that the endpoint's handler never read. `call` is the method
   * and path, such as `PUT /nodes/{node}/config`.
   */
  onIgnoredParam?: (call: string, name: string) => void
}

interface PveRelease {
  version: SchemaVersion
  /** The full version, as `GET /version` returns it. */
  full: string
  repoid: string
}

export const RELEASES: Record<SchemaVersion, PveRelease> = {
  '7.2': { version: '7.2', full: '7.2-11', repoid: 'b76d3178' },
  '8.4': { version: '8.4', full: '8.4.14', repoid: 'b502d23c55afcba1' },
  '9.2': { version: '9.2', full: '9.2.11', repoid: '14a22df35955d97d' },
}

/**
 * Returns whether the cluster is on Proxmox VE 9, which has HA rules instead of groups and different keys in several
 * responses.
 */
export const isPve9 = ({ pve }: SimCluster) => pve.version === '9.2'

export const runsPve9 = ({ sim, node }: { sim: SimCluster; node: SimNode }) => isPve9(sim) && !node.olderRelease

/** The simulator, together with the node that is executing an API call or a task. */
export interface NodeContext {
  sim: SimCluster
  node: SimNode
  /** The request that is being carried out. Undefined for what HA, a boot or an injected fault does. */
  cause?: Cause | undefined
}

export const emit = (sim: SimCluster, event: SimEvent) => {
  for (const listener of [...sim.listeners]) listener(event)
}

export const nodeByName = (sim: SimCluster, name: string) => sim.nodes.find((node) => node.name === name)

/** Returns `/etc/pve` as this node sees it, which is a frozen copy while it has no quorum. */
export const getVisibleConfig = (node: SimNode): ClusterConfig => node.frozen ?? node.config

/**
 * Returns all nodes of the node's cluster, online or not, in the order of `corosync.conf`. For a standalone node or
 * one without corosync, returns just that node.
 */
export function clusterNodes(sim: SimCluster, node: SimNode): SimNode[] {
  const corosync = getVisibleConfig(node).corosync
  if (!corosync || node.lacksCorosync) return [node]
  return corosync.nodes.flatMap(({ name }) => nodeByName(sim, name) ?? [])
}

/** Returns whether corosync on `viewer` shows `other` as online. */
export function seesOnline(viewer: SimNode, other: SimNode): boolean {
  if (viewer === other) return true
  return !viewer.isolated && viewer.member && other.member && viewer.config === other.config
}

/** Returns whether the node has quorum, which it needs to write to `/etc/pve`. A standalone node always has quorum. */
export function isQuorate(sim: SimCluster, node: SimNode): boolean {
  const corosync = getVisibleConfig(node).corosync
  if (!corosync) return true
  if (node.lacksCorosync) return false

  // Quorum is a strict majority of the expected votes, such as 2 of 3 or 3 of 4. Only visible nodes cast theirs.
  let votes = 0
  let seenNodeCount = 0
  let expected = countQdeviceVotes(corosync)
  for (const entry of corosync.nodes) {
    expected += entry.votes
    const other = nodeByName(sim, entry.name)
    if (!other || !seesOnline(node, other)) continue

    votes += entry.votes
    seenNodeCount += 1
  }
  if (hasQdeviceVote(corosync, node, seenNodeCount)) votes += countQdeviceVotes(corosync)

  if (node.expectedVotes !== undefined) expected = Math.max(node.expectedVotes, votes)
  return votes >= Math.floor(expected / 2) + 1
}

/** Returns whether `from` can currently reach `to` over the network. */
export function canReach(from: SimNode, to: SimNode): boolean {
  if (from === to) return true
  return from.network === 'up' && to.network === 'up' && isRunning(to)
}

/** Returns whether the node's operating system is running, which includes while it is shutting down. */
export const isRunning = (node: SimNode) => node.power === 'on' || node.power === 'stopping'

/** Returns whether the node's API server (pveproxy) has yet to start during a boot, or has been stopped. */
export const lacksProxy = (node: SimNode): boolean => node.bootAwaits === 'api' || node.isProxyStopped === true

/** Allocates the node's next process ID, for a guest or a task. */
export function takePid(node: SimNode): number {
  node.nextPid += 1
  return node.nextPid
}

/** The matcher that every installation has, which mails all notifications to root. */
const defaultMatcher: Matcher = {
  name: 'default-matcher',
  disable: false,
  mode: 'all',
  invert: false,
  severities: [],
  fields: [],
  targets: ['mail-to-root'],
}

export function emptyConfig(initial: { ticketKey: string; now: number; authority: NodeCertificate }): ClusterConfig {
  return {
    storages: new Map(),
    guests: new Map(),
    access: { users: new Map(), groups: new Map(), roles: new Map(), acl: [], pools: new Map(), realms: new Map() },
    options: {},
    ha: emptyHa(),
    log: [],
    backupJobs: new Map(),
    notifications: { webhooks: new Map(), matchers: new Map([[defaultMatcher.name, defaultMatcher]]) },
    lastSeen: new Map(),
    lastTasks: new Map(),
    authority: initial.authority,
    ticketKey: initial.ticketKey,
    ticketKeySince: initial.now,
  }
}

const KEPT_LOG_LINES = 500

/** Appends an entry to the cluster log. Drops the oldest entry when the log is full, as pmxcfs does. */
export function logToCluster(config: ClusterConfig, entry: Omit<ClusterLogEntry, 'uid'>) {
  const lastUid = config.log.findLast((line) => line.node === entry.node)?.uid ?? 0
  config.log.push({ uid: lastUid + 1, ...entry })
  if (config.log.length > KEPT_LOG_LINES) config.log.shift()
}

/** Controls the simulated HA daemons. */
export interface HaStack {
  /**
   * Tells HA that the node is shutting down. Resolves once its HA guests are stopped or frozen and both daemons have
   * exited.
   */
  leave(node: SimNode, how: 'shutdown' | 'reboot'): Promise<void>
  /** Simulates `systemctl VERB UNIT` for `pve-ha-crm` or `pve-ha-lrm`. Does nothing for other units. */
  control(node: SimNode, unit: string, verb: 'start' | 'stop' | 'restart'): Promise<void>
}
