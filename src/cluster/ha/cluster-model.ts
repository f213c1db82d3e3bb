/**
 * Converts the data read from Proxmox into a simple model of the cluster. We use the model to predict the effects of
 * node failures and drains, and to calculate capacity, without making further requests.
 *
 * High availability (HA) has one manager per cluster (the CRM), which decides where guests run, and a service on each
 * node (the LRM), which starts and stops them. The manager doesn't check whether a guest's disks, bridges or devices
 * exist on the node that it picks. So the model gives each guest its "start blockers", the reasons why it would fail to
 * start on certain nodes.
 *
 * A guest whose configuration wasn't read gets a special blocker, so that it is predicted as unknown rather than safe.
 */

import { isSwitchedOff } from '../../core/evidence/guest-condition.ts'
import { type HaVerdict, type LrmVerdict, type Protection, protectionOf } from '../../core/evidence/ha-protection.ts'
import { hasLeftCluster } from '../../core/evidence/node-liveness.ts'
import type { Reason } from '../../core/observed.ts'
import type { Guest, ShutdownPolicy } from '../../proxmox/port.ts'
import { parseConfig, storagesInUse } from '../guests/config/parse.ts'
import { type CpuFeatures, hasHostCpu } from '../guests/cpu-features.ts'
import { withoutZfsCaches } from '../guests/free-memory.ts'
import { hasAgent } from '../guests/guest.ts'
import { disarmedState, type HaSnapshot, judgeHaSnapshot, sidOf } from '../guests/ha-state.ts'
import type { PlacementFacts } from '../guests/prediction.ts'
import { type Intake, judgeIntake } from '../guests/receiving-nodes.ts'
import { blockersAfterCopy, findStartBlockers, replicasOf, type StartBlocker } from '../guests/start-blockers.ts'
import type { Replica } from '../guests/start-facts.ts'
import type { Qdevice, Voters } from '../hosts/quorum.ts'
import { hasLostStorage } from '../storage/lost-storages.ts'
import { type Affinities, toAffinities } from './affinity.ts'
import { findObstacles } from './obstacles/find-obstacles.ts'
import type { Obstacle } from './obstacles/obstacle.ts'

/** A guest, along with the constraints on which nodes it can run on. */
export interface ModelGuest {
  /** The guest's HA ID, such as `vm:100`. */
  sid: string
  name: string
  node: string
  running: boolean
  /** Whether its status is anything but `running`. HA doesn't count a paused or halted process as load. */
  isPaused?: boolean
  /** Its maximum memory in bytes. */
  memory: number
  /** Whether Proxmox starts the guest when its node boots. */
  onBoot: boolean
  /** Whether it responds to shutdown requests, because it has a guest agent or is a container. Omitted if unknown. */
  listens?: boolean
  /** What prevents the guest from starting on other nodes. A blocker with empty `nodes` applies to all of them. */
  startBlockers: readonly StartBlocker[]
  /** The blockers that remain in a migration, which copies local disks. Defaults to all of `startBlockers`. */
  migrationBlockers?: readonly StartBlocker[]
  /** The copies of its local disks on other nodes. */
  replicas?: readonly Replica[]
  /** What would prevent it from migrating to each other node while it runs, even if its local disks are copied. */
  obstaclesByNode?: ReadonlyMap<string, readonly Obstacle[]>
  /** Whether it is a VM that can only live-migrate to a node with all the features of its current CPU. */
  hasHostCpu?: boolean
  /** The drives whose storage is no longer available on the guest's own node. */
  lostDrives?: readonly { key: string; storage: string; cdrom: boolean }[]
  /** The storage of each attached drive. Omitted if the configuration wasn't read. */
  drives?: readonly { key: string; storage: string; cdrom: boolean }[]
}

export interface ModelNode {
  name: string
  online: boolean
  /** Whether the node can receive guests. Defaults to `open` while the node is online. */
  intake?: Intake
  /** Whether the node's HA service (LRM) is starting guests. Omitted if HA manages no guests. */
  lrm?: LrmVerdict | undefined
  /** The memory in use, in bytes. */
  memory: number
  maxMemory: number
}

/** The facts about a cluster that are needed to predict what happens in a failure. */
export interface ClusterModel {
  nodes: readonly ModelNode[]
  quorate: boolean
  votes: readonly { name: string; votes: number }[]
  qdevice?: Qdevice
  /** Why the votes or the QDevice could not be read. */
  votesUnread?: Reason
  /** The node that runs the HA manager. */
  master?: string
  /** Whether HA is disarmed or being disarmed. */
  disarmed: boolean
  policy: ShutdownPolicy
  /** HA's scheduler: `basic` (the default), `static`, `dynamic`, or `unknown` if it couldn't be read. */
  scheduler?: string
  /** Whether the scheduler counts running non-HA guests as load. Defaults to `ignored`. */
  otherGuestLoad?: 'counted' | 'ignored' | 'unknown'
  affinities: Affinities
  cpuFeatures?: CpuFeatures | undefined
  guests: readonly ModelGuest[]
  managed: readonly ManagedGuest[]
}

/** A guest that HA manages. */
export interface ManagedGuest {
  sid: string
  /** The requested state: `started`, `stopped`, `disabled` or `ignored`. */
  wanted: string
  failback: boolean
  /** How many times HA retries a failed start on the same node. Defaults to 1. */
  maxRestart?: number
  maxRelocate: number
  /** The guest's node according to the HA manager. `node` and `state` are omitted until the manager picks it up. */
  node?: string
  state?: string
  /** The node to which HA is migrating the guest. */
  target?: string | undefined
  /** The node that the guest left because that node entered maintenance mode. */
  maintenanceNode?: string | undefined
  /** Whether HA would currently recover the guest, and if not, why. */
  protection?: Protection
}

export const votersOf = (model: ClusterModel): Voters => ({ ...model, members: model.nodes, unread: model.votesUnread })

/** Returns the nodes that can receive guests. */
export const openNodesOf = ({ nodes }: ClusterModel): ModelNode[] =>
  nodes.filter(({ online, intake = 'open' }) => online && intake === 'open')

export const listMaintenanceNodes = ({ nodes }: ClusterModel): string[] =>
  nodes.filter(({ intake }) => intake === 'maintenance').map(({ name }) => name)

/** Builds the full model. If the cluster's options couldn't be read, assumes Proxmox's default shutdown policy. */
export function modelCluster(snapshot: PlacementFacts): ClusterModel {
  const { ha, voters, options } = snapshot
  const nodes = withoutZfsCaches(ha.nodes, snapshot.zfsCaches)

  const model: ClusterModel = {
    ...modelHa({ ...ha, nodes }, (guest) => modelGuest(guest, snapshot)),
    quorate: voters.quorate,
    votes: voters.votes,
    policy: options?.shutdownPolicy ?? 'conditional',
    scheduler: options ? (options.scheduler ?? 'basic') : 'unknown',
    cpuFeatures: snapshot.cpuFeatures,
  }

  if (voters.qdevice) model.qdevice = voters.qdevice
  if (voters.unread) model.votesUnread = voters.unread
  return model
}

/**
 * Builds a partial model from HA's state and configuration alone. It has no votes and an unknown scheduler and, unless
 * you pass `convertGuest`, nothing from the guests' configurations.
 */
export function modelHa(ha: HaSnapshot, convertGuest: (guest: Guest) => ModelGuest = modelUnreadGuest): ClusterModel {
  const verdict = judgeHaSnapshot(ha)
  const entriesBySid = new Map(ha.entries.map((entry) => [entry.sid, entry]))
  // Proxmox ignores a rule that has errors.
  const effectiveRules = ha.rules?.filter(({ errors }) => Object.keys(errors).length === 0)

  const model: ClusterModel = {
    nodes: ha.nodes.map((node) => modelNode(node, ha, verdict)),
    // Assume quorum unless the status list's `quorum` entry says otherwise.
    quorate: ha.entries.every(({ type, quorate }) => type !== 'quorum' || quorate),
    votes: [],
    disarmed: disarmedState(ha) !== undefined,
    policy: 'conditional',
    scheduler: 'unknown',
    otherGuestLoad: judgeOtherGuestLoad(ha),
    affinities: toAffinities({ ...ha, rules: effectiveRules }),
    guests: ha.guests.filter(({ template }) => !template).map((guest) => convertGuest(guest)),
    managed: ha.managed.map((resource) => ({
      ...modelManagedGuest(resource, entriesBySid.get(resource.sid), ha),
      protection: protectionOf(verdict, resource.sid),
    })),
  }

  if (ha.manager?.master !== undefined) model.master = ha.manager.master
  return model
}

/**
 * Infers whether the scheduler counts non-HA guests as load, which it does since pve-ha-manager 5.1.2.
 *
 * The HA status doesn't include that version number, but it reveals nearby ones: guests have had `failback` since 5.0,
 * and there has been a `fencing` entry since 5.1.3. A cluster that looks like version 5 but still has groups is in the
 * middle of an upgrade, so its manager could be either version.
 */
function judgeOtherGuestLoad({ entries, groups }: HaSnapshot): NonNullable<ClusterModel['otherGuestLoad']> {
  const hasFencingEntry = entries.some(({ type }) => type === 'fencing')
  if (!groups) return hasFencingEntry ? 'counted' : 'unknown'

  const isVersion5 = hasFencingEntry || entries.some(({ failback }) => failback !== undefined)
  return isVersion5 ? 'unknown' : 'ignored'
}

function modelNode(
  { name, status, memory, maxMemory }: HaSnapshot['nodes'][number],
  ha: HaSnapshot,
  { lrms }: HaVerdict,
): ModelNode {
  // Don't require the status `online`: a node without statistics, as just after booting, has the status `unknown`.
  const online = !hasLeftCluster({ status })
  return { name, online, intake: judgeIntake(ha, name), lrm: lrms.get(name), memory, maxMemory }
}

/** Builds the model of a guest without using its configuration. Its only start blocker is `ha-start-unknown`. */
export function modelUnreadGuest(guest: Guest): ModelGuest {
  const values = { key: `${guest.vmid}.conf`, storage: '', nodes: '' }
  return {
    sid: sidOf(guest),
    name: guest.name,
    node: guest.node,
    running: !isSwitchedOff(guest),
    isPaused: guest.status !== 'running',
    memory: guest.maxMemory,
    onBoot: false,
    startBlockers: [{ code: 'ha-start-unknown', values }],
  }
}

export function modelGuest(guest: Guest, snapshot: PlacementFacts): ModelGuest {
  const basics = modelUnreadGuest(guest)
  // A guest that a backup has stopped will be started again, so count it as running.
  if (snapshot.stoppedByBackup?.includes(guest.vmid)) basics.running = true

  const config = snapshot.configs.get(guest.vmid)
  if (!config) return basics

  const nodeNames = snapshot.ha.nodes.map(({ name }) => name)
  const startBlockers = findStartBlockers(guest, config, snapshot, nodeNames)
  const drives = storagesInUse(config)
  const asRunning = { ...basics, startBlockers, running: true }
  const obstacleEntries = nodeNames
    .filter((node) => node !== guest.node)
    .map((node) => [node, findObstacles(snapshot, asRunning, node, { isAllowed: true })] as const)
  return {
    ...basics,
    onBoot: parseConfig(config).startsOnBoot,
    drives,
    lostDrives: drives.filter(({ storage }) => hasLostStorage(snapshot.storageFaults, guest.node, storage)),
    listens: hasAgent({ guest, config }),
    startBlockers,
    migrationBlockers: blockersAfterCopy(startBlockers, snapshot),
    replicas: replicasOf(guest.vmid, config, snapshot),
    hasHostCpu: hasHostCpu(config),
    obstaclesByNode: new Map(obstacleEntries),
  }
}

function modelManagedGuest(
  resource: HaSnapshot['managed'][number],
  entry: HaSnapshot['entries'][number] | undefined,
  { manager, groups }: HaSnapshot,
): ManagedGuest {
  const { sid, state, maxRestart, maxRelocate } = resource

  // Before Proxmox VE 9, failback is a setting of the guest's group.
  const group = groups?.find((candidate) => candidate.group === resource.group)
  const failback = group ? !group.nofailback : resource.failback

  const guest: ManagedGuest = { sid, wanted: state, failback, maxRestart, maxRelocate }
  // If we don't have the manager's own status, fall back to the guest's entry in the HA status list.
  if (!manager && entry?.crmState !== undefined) return { ...guest, node: entry.node, state: entry.crmState }

  const service = manager?.services[sid]
  if (service?.node === undefined) return guest
  return {
    ...guest,
    node: service.node,
    state: service.state,
    target: service.target,
    maintenanceNode: service.maintenanceNode,
  }
}
