/**
 * The state of the simulation: nodes, and the contents of /etc/pve for each cluster (or single node). It is mostly plain
 * data. The other files in this folder have the parts of /etc/pve; endpoints/ changes the state.
 *
 * Times are simulated seconds (clock.ts), sizes bytes.
 *
 * /etc/pve is the file system (pmxcfs) that Proxmox keeps identical on all nodes, and corosync is the service that
 * decides which nodes are members. A node can write there only with quorum, a majority of the votes.
 *
 * What is true and what a node believes are kept apart on purpose. `power` and `network` are the truth; `seesOnline`,
 * `isQuorate` and `getVisibleConfig` give one node's view, which may lag or be frozen.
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

/** The address on each link that the cluster has. */
export type Rings = Partial<Record<`ring${0 | 1 | 2 | 3 | 4 | 5 | 6 | 7}`, string>>

export interface CorosyncNode extends Rings {
  name: string
  nodeid: number
  votes: number
  /** Set when the host was installed anew: the cluster still has the certificate of the old installation. */
  lostFingerprint?: string
}

/** corosync.conf; absent on a lone host. */
export interface Corosync {
  name: string
  version: number
  nodes: CorosyncNode[]
  /** `isConnected`: its server answers. Each node's own service is in `SimNode.qdeviceFault`. */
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
 * The contents of /etc/pve: one object for all nodes of a cluster, one for each single node. A node without quorum reads a
 * copy from the moment when it lost it (`getVisibleConfig`). Plain data, so that it can be cloned.
 */
export interface ClusterConfig {
  corosync?: Corosync
  storages: Map<string, StorageEntry>
  guests: Map<number, GuestConfig>
  access: AccessConfig
  /** datacenter.cfg as GET /cluster/options shows it. */
  options: Record<string, string | number>
  ha: HaConfig
  /** replication.cfg by the id of the job. */
  replication?: Map<string, ReplicationJob>
  mappings?: Mapping[]
  /** Absent before `pveceph init`. Ceph has its own quorum, so it is never read from a frozen copy. */
  ceph?: Ceph
  log: ClusterLogEntry[]
  /** Backup jobs, by id. */
  backupJobs: Map<string, Record<string, string | number>>
  /** notifications.cfg */
  notifications: Notifications
  lastSeen: Map<number, LastSeen>
  /** The last task lists of offline nodes, by node. */
  lastTasks: Map<string, TaskRecord[]>
  /** /etc/pve/pve-root-ca.pem: a lone host's own, or the cluster's. */
  authority: NodeCertificate
  /** Secret that tickets are signed with; a join replaces the joiner's, which ends its old tickets. */
  ticketKey: string
  ticketKeySince: number
}

export interface NodeCertificate {
  pem: string
  key: string
  /** "AB:CD:…", SHA-256 */
  fingerprint: string
  notBefore: number
  notAfter: number
  sans: string[]
}

export type Power = 'on' | 'off' | 'booting' | 'stopping'

export interface SimNode {
  name: string
  /** 0 outside of a cluster. */
  nodeid: number
  ip: string
  domain: string
  /** The node has yet to be upgraded to the cluster's release. Its version, its API schema and its HA calls follow this one. */
  olderRelease?: PveRelease
  power: Power
  /** Why it is off. After a shutdown the other nodes know that it has left; after a cut they wait for a timeout. */
  offBy?: 'shutdown' | 'cut'
  /** Nothing switches it on, as with a broken power supply. */
  staysOff?: boolean
  /** The system runs, and this stage of its boot has not begun yet. */
  bootAwaits?: 'api' | 'ha' | 'startall'
  /** These win over the gaps of the cluster. */
  bootGaps?: Partial<BootGaps>
  /** `startall-onboot-delay`, from node.cfg. */
  startallDelaySeconds?: number
  /** The system still runs, and pveproxy has ended. */
  isProxyStopped?: boolean
  network: 'up' | 'cut'
  /** Set while the network is cut because the node's network card hangs. */
  cardHangsSince?: number
  bootedAt: number
  hardware: Hardware
  certificate: NodeCertificate
  /** pveproxy-ssl.pem, which somebody has uploaded or ordered by ACME. */
  proxyCertificate?: { notAfter: number; acmeDomain?: string }
  /** The node's next join fails after corosync has given it a vote, before the cluster has a certificate for it. */
  failsJoin?: boolean
  /** `/etc/pve/nodes/NAME/pve-ssl.pem` does not exist: the node uses its certificate from before the join, which no member trusts. */
  lacksCertificate?: boolean
  /** Makes it slow to restart its services: for this long after a join or a restart of pveproxy, its API is away. */
  slowRestartSeconds?: number
  /** Makes pveproxy's old workers outlast its join, as in Proxmox. They take every other forwarded call, and no member trusts them. */
  oldProxyWorkers?: { calls: number; until?: number }
  /** False until pvestatd has run once: figures are absent and the status is `unknown`. */
  reporting: boolean
  /** While pvestatd hangs: what it sent last. */
  stall?: StatisticsStall
  /** When it joined, or came back after its statistics had expired. It has none until pvestatd's next update. */
  unreportedSince?: number
  /** When a storage was added or enabled for this node, by id. It is `unknown` until pvestatd's next update. */
  storagesEnabledAt?: Map<string, number>
  /** The storages whose network is cut, by id, with what pvestatd last reported of them. */
  cutStorages?: Map<string, { at: number; used: number; total: number }>
  /** LVM's tools wait for a lost array until this time, and so does each API worker that has started one. */
  lvmHang?: { until: number; heldWorkerCount: number }
  /** How long it takes to try a storage that is slow or hangs, by id. */
  storageSeconds?: Record<string, number>
  /** How long it takes to list its services. */
  serviceListSeconds?: number
  /** When it last sent statistics before it lost power or its network. */
  lastReportAt?: number
  /** The shared one of its cluster, or its own. */
  config: ClusterConfig
  /** While the node has no quorum: /etc/pve as it was when it lost it. */
  frozen?: ClusterConfig
  /** Corosync counts it as online. Follows power and network after the token timeout. */
  member: boolean
  /** Corosync on the node itself has noticed that it lost the others. */
  isolated: boolean
  /** Its network is cut only towards the other nodes, so it still reaches the QDevice. */
  isSplit?: true
  /** Its service corosync-qdevice has ended, which a boot repairs, or runs and cannot reach the server. */
  qdeviceFault?: 'ended' | 'disconnected'
  /** Set by `pvecm expected`. Corosync never expects fewer votes than are present. */
  expectedVotes?: number
  /** pmxcfs is being restarted: no ticket or token can be checked. */
  restarting?: boolean
  /** Passwords of the realm pam, which are the node's own. */
  shadow: Map<string, string>
  processes: Map<number, GuestProcess>
  /** File locks that workers hold, by path (guest-locks.ts). */
  guestLocks?: Map<string, { shared: boolean; holders: number }>
  /** Backings of its local storages, by storage.cfg id. */
  local: Map<string, Backing>
  /** In addition to the thin pool that the installer makes. */
  pools?: DiskPool[]
  interfaces: NetworkInterface[]
  pendingInterfaces?: NetworkInterface[]
  /** The SDN networks of the zones that include this node. */
  vnets?: { name: string; zone: string; isVlanAware: boolean }[]
  dns: Record<string, string>
  /** MAC address for wake-on-LAN, from node.cfg. */
  wakeonlan?: string
  /**
   * Whether each repository of Proxmox is enabled, by a handle such as `enterprise` or `ceph-squid-no-subscription`.
   * Without this record they are as installed.
   */
  repositories?: Partial<Record<string, boolean>>
  /** Absent before `pveceph install`. */
  cephPackages?: CephPackages
  /** Nobody reaches a monitor of Ceph on this node. */
  blocksCephMonitor?: boolean
  updates?: PackageUpdate[]
  /** Oldest first. */
  updatedPackages?: UpdatedPackage[]
  /** Set once the node has booted another kernel than that of the installation. */
  bootedKernel?: string | undefined
  isAptRunning?: boolean
  /** Seconds that its clock is ahead. */
  clockAhead?: number
  hosts: string
  timezone: string
  /** Newest last; running ones included. */
  tasks: TaskRecord[]
  nextPid: number
  /** By systemd unit. Units that are not in it run as installed. */
  services: Map<string, 'running' | 'stopped'>
  /** Absent until something is logged. */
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
  /** HA's master `node` mails "FENCE" when it begins to fence a node, and "SUCCEED" when that is acknowledged. */
  | { kind: 'fencing'; node: SimNode; fenced: string; acknowledged: boolean }

export interface SimCluster {
  pve: PveRelease
  scenario: string
  /** When the scenario was loaded, at the start or by a reset, in seconds of the simulated clock. */
  startedAt: number
  clock: Clock
  random: Random
  /**
   * Shuffles API answers, as the order of Perl's hashes does. Without it `random` is used, and then each read changes
   * the MAC addresses that later guests draw from it.
   */
  hashOrder?: Random
  nodes: SimNode[]
  /** Disk arrays and NAS servers, by `backingKey`. They exist whether or not a storage.cfg names them. */
  shared: Map<string, Backing>
  /** LDAP and Active Directory servers, by address. */
  directories: Map<string, Directory>
  listeners: Set<(event: SimEvent) => void>
  /** The gaps that differ from the default, for all nodes. */
  bootGaps?: Partial<BootGaps>
  /** As in Proxmox, a node that boots has no API until it has quorum, for 84 seconds at most. */
  proxyAwaitsQuorum?: boolean
  /** For how long a node that shuts down stays on without its API. Real ones did for 7 to 9 seconds. */
  secondsOnWithoutProxy?: number
  /** Absent if the HA daemons do not run. */
  ha?: HaStack
  /** Absent unless `startUps` has given the cluster one. */
  ups?: SimUps
  /** Every answer of the API is held back for this many real milliseconds, whatever the speed of the clock. */
  answerDelayMs?: number
  /** Lets tests delay, refuse or lose calls. */
  intercept?: Intercept
}

interface PveRelease {
  version: SchemaVersion
  /** As GET /version says it. */
  full: string
  repoid: string
}

export const RELEASES: Record<SchemaVersion, PveRelease> = {
  '7.2': { version: '7.2', full: '7.2-11', repoid: 'b76d3178' },
  '8.4': { version: '8.4', full: '8.4.14', repoid: 'b502d23c55afcba1' },
  '9.2': { version: '9.2', full: '9.2.11', repoid: '14a22df35955d97d' },
}

/** Proxmox VE 9 has HA rules instead of groups, and other keys in several answers. */
export const isPve9 = ({ pve }: SimCluster) => pve.version === '9.2'

export const runsPve9 = ({ sim, node }: { sim: SimCluster; node: SimNode }) => isPve9(sim) && !node.olderRelease

/** The node that executes a call or a task. */
export interface NodeContext {
  sim: SimCluster
  node: SimNode
}

export const emit = (sim: SimCluster, event: SimEvent) => {
  for (const listener of [...sim.listeners]) listener(event)
}

export const nodeByName = (sim: SimCluster, name: string) => sim.nodes.find((node) => node.name === name)

/** /etc/pve as this node reads it. */
export const getVisibleConfig = (node: SimNode): ClusterConfig => node.frozen ?? node.config

/** All nodes of the same cluster, online or not, in the order of corosync.conf; for a single node only itself. */
export function clusterNodes(sim: SimCluster, node: SimNode): SimNode[] {
  const corosync = getVisibleConfig(node).corosync
  if (!corosync) return [node]
  return corosync.nodes.flatMap(({ name }) => nodeByName(sim, name) ?? [])
}

/** Whether corosync on `viewer` shows `other` as online. */
export function seesOnline(viewer: SimNode, other: SimNode): boolean {
  if (viewer === other) return true
  return !viewer.isolated && viewer.member && other.member && viewer.config === other.config
}

/** Whether the node has quorum, so that it can write to /etc/pve. A single node always has it. */
export function isQuorate(sim: SimCluster, node: SimNode): boolean {
  const corosync = getVisibleConfig(node).corosync
  if (!corosync) return true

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

/** Whether `from` can reach `to` over the network now. */
export function canReach(from: SimNode, to: SimNode): boolean {
  if (from === to) return true
  return from.network === 'up' && to.network === 'up' && isRunning(to)
}

/** Whether the node's system runs. */
export const isRunning = (node: SimNode) => node.power === 'on' || node.power === 'stopping'

export const lacksProxy = (node: SimNode): boolean => node.bootAwaits === 'api' || node.isProxyStopped === true

/** The next free process id of a node, for guests and tasks. */
export function takePid(node: SimNode): number {
  node.nextPid += 1
  return node.nextPid
}

/** Every installation sends all notifications to root by mail. */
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

/** Adds a line to the cluster log, newest last; pmxcfs forgets old ones by size. */
export function logToCluster(config: ClusterConfig, entry: Omit<ClusterLogEntry, 'uid'>) {
  const lastUid = config.log.findLast((line) => line.node === entry.node)?.uid ?? 0
  config.log.push({ uid: lastUid + 1, ...entry })
  if (config.log.length > KEPT_LOG_LINES) config.log.shift()
}

export interface HaStack {
  /** Resolves when the LRM has stopped or frozen the services of a node that shuts down, and both daemons have ended. */
  leave(node: SimNode, how: 'shutdown' | 'reboot'): Promise<void>
  /** What systemctl does with `pve-ha-crm` or `pve-ha-lrm`; nothing happens for other units. */
  control(node: SimNode, unit: string, verb: 'start' | 'stop' | 'restart'): Promise<void>
}
