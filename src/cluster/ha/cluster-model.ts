/**
 * Reduces what was read from Proxmox to the model on which failures, drains and capacity are predicted without further
 * requests.
 *
 * High availability (HA) has one manager for the cluster (the CRM), which decides where guests run, and a service on
 * each node (the LRM), which starts and stops them. The manager does not check whether a guest's disks, bridges or
 * devices exist on the node that it chooses. So each guest carries its "start blockers": the reasons why a start would
 * fail on certain nodes.
 *
 * A guest whose configuration was not read gets a blocker of its own, so that it is predicted as unknown, not as safe.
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
import {
  blockersAfterCopy,
  findOfflineOnlyDevices,
  findStartBlockers,
  replicasOf,
  type StartBlocker,
} from '../guests/start-blockers.ts'
import type { Replica } from '../guests/start-facts.ts'
import type { Qdevice, Voters } from '../hosts/quorum.ts'
import { hasLostStorage } from '../storage/lost-storages.ts'
import { type Affinities, toAffinities } from './affinity.ts'

/** A guest and what limits the nodes it can run on. */
export interface ModelGuest {
  /** Its id in HA, such as `vm:100`. */
  sid: string
  name: string
  node: string
  running: boolean
  /** It has a process that is paused or halted, which HA does not count as load. */
  isPaused?: boolean
  /** Its maximum memory in bytes. */
  memory: number
  /** Proxmox starts it when its node boots. */
  onBoot: boolean
  /** Whether it reacts to a shutdown request, because it has a guest agent or is a container. Left out if unknown. */
  listens?: boolean
  /** What prevents a start on other nodes: on those in `nodes`, or on all if that is empty. */
  startBlockers: readonly StartBlocker[]
  /** The start blockers that remain when its local disks are copied. Default: all. */
  migrationBlockers?: readonly StartBlocker[]
  /** The copies of its local disks on other nodes. */
  replicas?: readonly Replica[]
  /** The keys of the devices that prevent a live migration. */
  offlineOnlyDevices?: readonly string[]
  /** It is a VM that can migrate live only to a node with all features of its present CPU. */
  hasHostCpu?: boolean
  /** Those of its drives whose storage its own node has lost. */
  lostDrives?: readonly { key: string; storage: string; cdrom: boolean }[]
  /** Its disks and drives, if its configuration was read. */
  drives?: readonly { key: string; storage: string; cdrom: boolean }[]
}

export interface ModelNode {
  name: string
  online: boolean
  /** Whether it may receive guests. Default: `open` while it is online. */
  intake?: Intake
  /** Whether its HA service starts guests. Left out while HA has no guests. */
  lrm?: LrmVerdict | undefined
  /** The memory in use, in bytes. */
  memory: number
  maxMemory: number
}

/** A cluster as far as the prediction of a failure depends on it. */
export interface ClusterModel {
  nodes: readonly ModelNode[]
  quorate: boolean
  votes: readonly { name: string; votes: number }[]
  qdevice?: Qdevice
  /** Why the votes or the QDevice could not be read. */
  votesUnread?: Reason
  /** The node with the HA manager. */
  master?: string
  /** HA is disarmed or being disarmed. */
  disarmed: boolean
  policy: ShutdownPolicy
  /** `basic`, `static`, `dynamic`, or `unknown` if it cannot be read. Default: `basic`. */
  scheduler?: string
  /** Whether the scheduler counts running guests outside HA as load. Default: `ignored`. */
  otherGuestLoad?: 'counted' | 'ignored' | 'unknown'
  affinities: Affinities
  /** The node affinities are groups, as before Proxmox VE 9. */
  hasGroups?: boolean
  cpuFeatures?: CpuFeatures | undefined
  guests: readonly ModelGuest[]
  managed: readonly ManagedGuest[]
}

/** A guest under HA. */
export interface ManagedGuest {
  sid: string
  /** The requested state: `started`, `stopped`, `disabled` or `ignored`. */
  wanted: string
  failback: boolean
  /** How often HA repeats a failed start on one node. Default: 1. */
  maxRestart?: number
  maxRelocate: number
  /** Its node and state according to the HA manager. Both are left out until the manager has picked the guest up. */
  node?: string
  state?: string
  /** The node that it has left because of maintenance mode. */
  maintenanceNode?: string | undefined
  protection?: Protection
}

export const votersOf = (model: ClusterModel): Voters => ({ ...model, members: model.nodes, unread: model.votesUnread })

/** The nodes that may receive guests. */
export const openNodesOf = ({ nodes }: ClusterModel): ModelNode[] =>
  nodes.filter(({ online, intake = 'open' }) => online && intake === 'open')

/** Returns the names of the nodes that are in maintenance mode. */
export const listMaintenanceNodes = ({ nodes }: ClusterModel): string[] =>
  nodes.filter(({ intake }) => intake === 'maintenance').map(({ name }) => name)

/** HA keeps a guest with this requested state running. */
export const isStartedState = (state: string): boolean => state === 'started' || state === 'enabled'

/** Converts what was read of a cluster. Unreadable options get Proxmox's defaults. */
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
 * Converts HA's state and configuration alone. The model has no votes and an unknown scheduler, and by default it knows
 * nothing of the guests' configurations.
 */
export function modelHa(ha: HaSnapshot, convertGuest: (guest: Guest) => ModelGuest = modelUnreadGuest): ClusterModel {
  const verdict = judgeHaSnapshot(ha)
  const entriesBySid = new Map(ha.entries.map((entry) => [entry.sid, entry]))
  // Proxmox ignores a rule that has errors.
  const effectiveRules = ha.rules?.filter(({ errors }) => Object.keys(errors).length === 0)

  const model: ClusterModel = {
    nodes: ha.nodes.map((node) => modelNode(node, ha, verdict)),
    quorate: ha.entries.every(({ type, quorate }) => type !== 'quorum' || quorate),
    votes: [],
    disarmed: disarmedState(ha) !== undefined,
    policy: 'conditional',
    scheduler: 'unknown',
    otherGuestLoad: judgeOtherGuestLoad(ha),
    affinities: toAffinities({ ...ha, rules: effectiveRules }),
    hasGroups: ha.groups !== undefined,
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
 * The scheduler counts guests outside HA since pve-ha-manager 5.1.2. The HA status does not give that version, but it
 * shows its neighbours: guests have `failback` since 5.0, and there is an entry for fencing since 5.1.3. A cluster that
 * answers like version 5 and still has groups is being upgraded, so its manager may have either version.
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
  // Without statistics, as in the first seconds after its start, the status of an online node is `unknown`.
  const online = !hasLeftCluster({ status })
  return { name, online, intake: judgeIntake(ha, name), lrm: lrms.get(name), memory, maxMemory }
}

/** Converts a guest whose configuration was not read. */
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
  if (snapshot.stoppedByBackup?.includes(guest.vmid)) basics.running = true

  const config = snapshot.configs.get(guest.vmid)
  if (!config) return basics

  const nodeNames = snapshot.ha.nodes.map(({ name }) => name)
  const startBlockers = findStartBlockers(guest, config, snapshot, nodeNames)
  const drives = storagesInUse(config)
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
    offlineOnlyDevices: findOfflineOnlyDevices(config, snapshot),
  }
}

function modelManagedGuest(
  resource: HaSnapshot['managed'][number],
  entry: HaSnapshot['entries'][number] | undefined,
  { manager, groups }: HaSnapshot,
): ManagedGuest {
  const { sid, state, maxRestart, maxRelocate } = resource

  // Before Proxmox VE 9 failback is a setting of the guest's group.
  const group = groups?.find((candidate) => candidate.group === resource.group)
  const failback = group ? !group.nofailback : resource.failback

  const guest: ManagedGuest = { sid, wanted: state, failback, maxRestart, maxRelocate }
  if (!manager && entry?.crmState !== undefined) return { ...guest, node: entry.node, state: entry.crmState }

  const service = manager?.services[sid]
  if (service?.node === undefined) return guest
  return { ...guest, node: service.node, state: service.state, maintenanceNode: service.maintenanceNode }
}
