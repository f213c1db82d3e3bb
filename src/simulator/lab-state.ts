/**
 * Summarizes the true state of the simulated cluster, for the control API and the diagram in the web chat. The Proxmox
 * API can't be used for this, because it only shows what one node can see.
 */
import { isShared } from './endpoints/storage/storage-types.ts'
import { findProcess, formatSid, type GuestConfig } from './model/guests.ts'
import { type ClusterConfig, isQuorate, isRunning, nodeByName, type SimCluster, type SimNode } from './model/model.ts'
import { countQdeviceVotes, hasQdeviceVote } from './model/qdevice.ts'
import { findBacking, isBlockedByStorage, isStorageOnNode, type StorageEntry } from './model/storages.ts'
import type { TaskRecord } from './model/task-record.ts'
import { measureUps, type UpsMeasures } from './ups/battery.ts'

export interface LabState {
  scenario: string
  /** When the scenario was loaded, in seconds on the simulated clock. */
  startedAt: number
  clock: { now: number; speed: number }
  ups?: UpsMeasures | undefined
  /** Whether any running node has quorum and so can change the cluster. A standalone node always can. */
  quorate: boolean
  nodes: { name: string; power: string; network: string; online: boolean; votes: number }[]
  /** `isVoting` is true if every online node gets the QDevice's vote. */
  qdevice?: { votes: number; isVoting: boolean } | undefined
  guests: GuestState[]
  storages: { storage: string; type: string; shared: boolean; nodes: string[] }[]
  /** Newest first. */
  tasks: TaskState[]
}

interface GuestState {
  /** The guest's HA service ID, such as `vm:100`. */
  sid: string
  vmid: number
  name: string
  type: string
  node: string
  /**
   * `stopped`, a QEMU state such as `running` or `io-error`, or `still` if the guest is blocked on an unreachable disk.
   */
  status: string
  /** The guest's HA state. Undefined if HA doesn't manage it. */
  ha?: string
  template?: true
}

interface TaskState {
  upid: string
  /** `running`, or the exit status. */
  status: string
  percent?: number
}

const SHOWN_TASKS = 25

export function labState(sim: SimCluster): LabState {
  // The nodes of a cluster share one configuration object, while each standalone node has its own.
  const configs = [...new Set(sim.nodes.map((node) => node.config))]
  return {
    scenario: sim.scenario,
    startedAt: sim.startedAt,
    clock: { now: sim.clock.now(), speed: sim.clock.speed },
    ups: sim.ups && measureUps(sim),
    quorate: sim.nodes.some((node) => isRunning(node) && isQuorate(sim, node)),
    nodes: sim.nodes.map((node) => ({
      name: node.name,
      power: node.power,
      network: node.network,
      // `member` says whether corosync still counts the node, which lags behind a loss of power or network.
      online: isRunning(node) && node.member,
      votes: node.config.corosync?.nodes.find(({ name }) => name === node.name)?.votes ?? 0,
    })),
    qdevice: qdeviceState(sim),
    guests: configs.flatMap((config) => [...config.guests.values()].map((guest) => guestState(sim, config, guest))),
    storages: configs.flatMap((config) => storageStates(sim, config)),
    tasks: sim.nodes
      .flatMap((node) => node.tasks)
      .sort(newestFirst)
      .slice(0, SHOWN_TASKS)
      .map(taskState),
  }
}

function qdeviceState({ nodes }: SimCluster): LabState['qdevice'] {
  const corosync = nodes.find(({ config }) => config.corosync?.qdevice)?.config.corosync
  if (!corosync) return undefined

  const online = nodes.filter((node) => node.config.corosync === corosync && isRunning(node) && node.member)
  const isVoting = online.length > 0 && online.every((node) => hasQdeviceVote(corosync, node, online.length))
  return { votes: countQdeviceVotes(corosync), isVoting }
}

function guestState(sim: SimCluster, config: ClusterConfig, guest: GuestConfig): GuestState {
  const { vmid, type, node, keys } = guest
  const sid = formatSid(guest)
  const name = String(keys.name ?? keys.hostname ?? vmid)
  const state: GuestState = { sid, vmid, name, type, node, status: guestStatus(sim, guest) }

  const haState = config.ha.manager.service_status?.[sid]?.state
  if (haState !== undefined) state.ha = haState
  if (guest.template) state.template = true
  return state
}

function guestStatus(sim: SimCluster, guest: GuestConfig): string {
  const process = findProcess(sim, guest)
  if (!process) return 'stopped'
  if (process.qmpstatus !== 'running') return process.qmpstatus

  const node = nodeByName(sim, guest.node)!
  return isBlockedByStorage({ sim, node }, process) ? 'still' : 'running'
}

function storageStates(sim: SimCluster, config: ClusterConfig): LabState['storages'] {
  const nodes = sim.nodes.filter((node) => node.config === config)
  return [...config.storages.values()].map((entry) => ({
    storage: entry.storage,
    type: entry.type,
    shared: isShared(entry),
    nodes: nodes.filter((node) => isReachable(sim, node, entry)).map((node) => node.name),
  }))
}

const isReachable = (sim: SimCluster, node: SimNode, entry: StorageEntry) =>
  isStorageOnNode(entry, node.name) && findBacking(sim, node, entry) !== undefined

const newestFirst = (a: TaskRecord, b: TaskRecord) => b.starttime - a.starttime || b.pid - a.pid

function taskState({ upid, exitstatus, percent }: TaskRecord): TaskState {
  const state: TaskState = { upid, status: exitstatus ?? 'running' }
  if (percent !== undefined) state.percent = percent
  return state
}
