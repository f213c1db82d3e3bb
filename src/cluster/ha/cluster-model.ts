import type { ShutdownPolicy } from '../../proxmox/port.ts'
import { parseConfig, storagesInUse } from '../guests/config/parse.ts'
import { hasAgent } from '../guests/guest.ts'
import { disarmedState, type HaSite, sidOf } from '../guests/ha-state.ts'
import type { SiteLook } from '../guests/prediction.ts'
import { type Affinities, affinitiesOf } from './affinity.ts'
import {
  blockersAfterCopy,
  findOfflineOnlyDevices,
  findStartBlockers,
  replicasOf,
  type StartBlocker,
} from './prediction/start-blockers.ts'
import type { Replica } from './prediction/start-facts.ts'
import { type Qdevice, qdeviceOf, type Voters } from './quorum.ts'
import { type Intake, intakeOf } from './receiving-nodes.ts'

/** A guest and what limits the nodes it can run on. */
export interface ModelGuest {
  /** `vm:100`. */
  sid: string
  name: string
  node: string
  running: boolean
  /** Its maximum memory in bytes. */
  memory: number
  /** Proxmox starts it when its node boots. */
  onBoot: boolean
  /** It reacts to a shutdown request: it has a guest agent, or is a container. Undefined: unknown. */
  listens?: boolean
  /** What prevents a start on other nodes: on those in `nodes`, or on all if that is empty. */
  startBlockers: readonly StartBlocker[]
  /** The start blockers that remain when its local disks are copied. Default: all. */
  migrationBlockers?: readonly StartBlocker[]
  /** The copies of its local disks on other nodes. */
  replicas?: readonly Replica[]
  /** The keys of the devices that prevent a live migration. */
  offlineOnlyDevices?: readonly string[]
  /** Its disks and drives; absent: the configuration was not read. */
  drives?: readonly { key: string; storage: string; cdrom: boolean }[]
}

export interface ModelNode {
  name: string
  /** It votes. */
  online: boolean
  /** Whether it may receive guests. Default: `open` while it is online. */
  intake?: Intake
  /** Bytes. */
  memory: number
  maxMemory: number
}

/** A cluster as far as the prediction of a failure depends on it. */
export interface ClusterModel {
  nodes: readonly ModelNode[]
  quorate: boolean
  votes: readonly { name: string; votes: number }[]
  /** Absent: the cluster has none. */
  qdevice?: Qdevice
  /** The node with the HA manager. */
  master?: string
  /** HA is disarmed or being disarmed. */
  disarmed: boolean
  policy: ShutdownPolicy
  /** `basic`, `static`, `dynamic`, or `unknown` if it cannot be read. Default: `basic`. */
  scheduler?: string
  affinities: Affinities
  guests: readonly ModelGuest[]
  /** Guests under HA. */
  managed: readonly {
    sid: string
    /** `started`, `stopped`, `disabled`, `ignored`. */
    wanted: string
    failback: boolean
    maxRelocate: number
    /** Node and state according to the HA manager; absent: it has not picked the guest up yet. */
    node?: string
    state?: string
  }[]
}

export const votersOf = (model: ClusterModel): Voters => ({ ...model, members: model.nodes })

/** The nodes that may receive guests. */
export const openNodesOf = ({ nodes }: ClusterModel): ModelNode[] =>
  nodes.filter(({ online, intake = 'open' }) => online && intake === 'open')

/** Converts what was read of a cluster. Unreadable parts get Proxmox's defaults. */
export function modelCluster(site: SiteLook): ClusterModel {
  const { ha, status, votes, qdevice, options } = site
  const device = qdeviceOf(qdevice, status.members.length)
  return {
    // Without statistics, as in the first seconds after its start, the status of an online node is `unknown`.
    nodes: ha.nodes.map(({ name, status: state, memory, maxMemory }) => ({
      name,
      online: state !== 'offline',
      intake: intakeOf(ha, name),
      memory,
      maxMemory,
    })),
    quorate: status.cluster?.quorate ?? true,
    votes: votes ?? [],
    ...(device ? { qdevice: device } : {}),
    disarmed: disarmedState(ha) !== undefined,
    policy: options?.shutdownPolicy ?? 'conditional',
    scheduler: options ? (options.scheduler ?? 'basic') : 'unknown',
    affinities: affinitiesOf({
      ...ha,
      rules: ha.rules?.filter(({ errors }) => Object.keys(errors).length === 0),
    }),
    guests: ha.guests.filter(({ template }) => !template).map((guest) => modelGuest(guest, site)),
    managed: modelManaged(ha),
    ...(ha.manager?.master === undefined ? {} : { master: ha.manager.master }),
  }
}

export function modelGuest(guest: HaSite['guests'][number], site: SiteLook): ModelGuest {
  const common = {
    sid: sidOf(guest),
    name: guest.name,
    node: guest.node,
    running: guest.status !== 'stopped',
    memory: guest.maxMemory,
  }
  const config = site.configs.get(guest.vmid)
  if (!config) {
    const values = { key: `${guest.vmid}.conf`, storage: '', nodes: '' }
    return { ...common, onBoot: false, startBlockers: [{ code: 'ha-start-unknown', values }] }
  }
  const nodes = site.ha.nodes.map(({ name }) => name)
  const startBlockers = findStartBlockers(guest, config, site, nodes)
  return {
    ...common,
    onBoot: parseConfig(config).startsOnBoot,
    drives: storagesInUse(config),
    listens: hasAgent({ guest, config }),
    startBlockers,
    migrationBlockers: blockersAfterCopy(startBlockers, site),
    replicas: replicasOf(guest.vmid, config, site),
    offlineOnlyDevices: findOfflineOnlyDevices(config, site),
  }
}

const modelManaged = ({ managed, manager, groups }: HaSite): ClusterModel['managed'] =>
  managed.map(({ sid, state, failback, maxRelocate, group }) => {
    const service = manager?.services[sid]
    const ownGroup = groups?.find((one) => one.group === group)
    return {
      sid,
      wanted: state,
      failback: ownGroup ? !ownGroup.nofailback : failback,
      maxRelocate,
      ...(service?.node === undefined ? {} : { node: service.node, state: service.state }),
    }
  })
