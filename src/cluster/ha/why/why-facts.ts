// Reads the facts from which the command `why` explains the state of a guest and the node that it is on.
import { Unavailable } from '../../../core/errors.ts'
import { hasLeftCluster } from '../../../core/evidence/node-liveness.ts'
import type { ProxmoxPort } from '../../../core/ports.ts'
import type { Guest, HaEntry, HaResource, ManagerStatus, Task } from '../../../proxmox/port.ts'
import { parseConfig } from '../../guests/config/parse.ts'
import type { HaSite } from '../../guests/ha-state.ts'
import { type Affinities, toAffinities } from '../affinity.ts'
import { findStartBlockers, type StartBlocker } from '../prediction/start-blockers.ts'
import { readStartFacts } from '../prediction/start-facts.ts'

/** What is known of a guest and of its cluster. Anything that could not be read is left out. */
export interface WhyFacts {
  /** The guest's id in HA, such as `vm:100`. */
  sid: string
  /** Left out if HA still manages a guest that no longer exists. */
  guest?: GuestState
  /** The answer to `GET /cluster/ha/status/current`. */
  entries: readonly HaStatusEntry[]
  manager?: Pick<ManagerStatus, 'nodes' | 'services' | 'lrms'>
  resource?: Pick<HaResource, 'state' | 'maxRestart' | 'maxRelocate' | 'failback'>
  affinities: Affinities
  /** The rules that Proxmox ignores because of a conflict. */
  ignored: readonly IgnoredRule[]
  nodes: readonly { name: string; online: boolean }[]
  /** What prevents the guest from starting on other nodes. */
  startBlockers?: readonly StartBlocker[]
  /** The disks whose storage the guest's node cannot reach now. */
  lost?: readonly Disk[]
  /** The guest's last finished task. */
  lastTask?: { type: string; node: string; user: string }
  /** The same task, if it failed. */
  lastFailed?: FailedTask
}

export interface GuestState {
  node: string
  /**
   * The status that the guest's own node reports, or `no-answer`. The cluster's list is not used, because it shows the guests
   * of a failed node as running for up to a minute.
   */
  status: string
  template: boolean
  lock?: string
}

export type HaStatusEntry = Partial<HaEntry> & Pick<HaEntry, 'node'>

interface IgnoredRule {
  rule: string
  sids: readonly string[]
  /** Proxmox's own message. */
  raw: string
}

interface Disk {
  /** The key in the guest's configuration, such as `scsi0`. */
  key: string
  storage: string
}

interface FailedTask {
  type: string
  node: string
  /** Proxmox's own message. */
  raw: string
  /** What that message means, if it is a known one. */
  cause?: string
}

interface ReadOptions {
  signal: AbortSignal
  /** Returns the meaning of a task's error message, if it is a known one. */
  explainError(error: string): string | undefined
}

/** The whole answer is due within 3 s, so the guest's node gets less than that. */
const nodeTimeoutMs = 2000

/** Adds what the guest's node, the storages and the task list report to the HA state of the cluster. */
export async function readWhyFacts(
  proxmox: ProxmoxPort,
  site: HaSite,
  { sid, vmid, guest }: { sid: string; vmid: number; guest?: Guest | undefined },
  { signal, explainError }: ReadOptions,
): Promise<WhyFacts> {
  const nodes = site.nodes.map(({ name, status }) => ({ name, online: !hasLeftCluster({ status }) }))
  const isNodeOnline = nodes.some(({ name, online }) => name === guest?.node && online)

  const [{ status, config }, lastTask] = await Promise.all([
    guest && isNodeOnline ? readFromGuestNode(proxmox, guest, signal) : { status: 'unknown', config: undefined },
    readLastTask(proxmox, vmid, signal),
  ])

  const facts: WhyFacts = {
    sid,
    entries: site.entries,
    affinities: toAffinities(site),
    ignored: listIgnoredRules(site),
    nodes,
    lost: [],
    startBlockers: [],
  }

  const resource = site.managed.find((managed) => managed.sid === sid)
  if (resource) facts.resource = resource
  if (site.manager) facts.manager = site.manager

  if (guest) {
    facts.guest = { ...guest, status }
    if (config?.lock) facts.guest.lock = config.lock
  }

  if (guest && config) {
    facts.lost = findUnreachableDisks(site, guest.node, parseConfig(config).disks)

    const startFacts = await readStartFacts(proxmox, [config], signal).catch(() => undefined)
    const nodeNames = nodes.map(({ name }) => name)
    if (startFacts) facts.startBlockers = findStartBlockers(guest, config, startFacts, nodeNames)
  }

  if (lastTask) {
    facts.lastTask = lastTask
    const failure = findFailure(lastTask, explainError)
    if (failure) facts.lastFailed = failure
  }

  return facts
}

async function readFromGuestNode(proxmox: ProxmoxPort, guest: Guest, signal: AbortSignal) {
  const [status, config] = await Promise.all([
    readStatus(proxmox, guest, signal),
    proxmox.guestConfig(guest, { signal, timeoutMs: nodeTimeoutMs }).catch(() => undefined),
  ])
  return { status, config }
}

async function readStatus(proxmox: ProxmoxPort, guest: Guest, signal: AbortSignal): Promise<string> {
  try {
    const { status } = await proxmox.guestState(guest, { signal, timeoutMs: nodeTimeoutMs })
    return status
  } catch (error) {
    const { nodeUnreachable } = error as { nodeUnreachable?: boolean }
    return error instanceof Unavailable || nodeUnreachable === true ? 'no-answer' : guest.status
  }
}

/** Only the newest finished task counts, because a failure before it no longer explains anything. */
async function readLastTask(proxmox: ProxmoxPort, vmid: number, signal: AbortSignal): Promise<Task | undefined> {
  const tasks = await proxmox.clusterTasks({ signal }).catch(() => [])

  const guestTasks = tasks.filter(({ id, type }) => id === String(vmid) && !type.startsWith('ha'))
  const finishedTasks = guestTasks.filter(({ endtime }) => endtime !== undefined)
  return finishedTasks.sort((a, b) => b.endtime! - a.endtime!)[0]
}

function findFailure(task: Task, explainError: ReadOptions['explainError']): FailedTask | undefined {
  const exitStatus = task.exit ?? 'OK'
  if (exitStatus === 'OK' || exitStatus.startsWith('WARNINGS')) return undefined

  const failure: FailedTask = { ...task, raw: exitStatus }
  const cause = explainError(exitStatus)
  if (cause !== undefined) failure.cause = cause
  return failure
}

function listIgnoredRules({ rules = [] }: HaSite): IgnoredRule[] {
  return rules
    .filter(({ errors }) => Object.keys(errors).length > 0)
    .map(({ rule, resources, errors }) => ({ rule, sids: resources, raw: Object.values(errors).flat().join('; ') }))
}

/** Proxmox lists a storage as `unknown` on a node that cannot reach it. */
function findUnreachableDisks({ storages }: HaSite, nodeName: string, disks: readonly Disk[]): Disk[] {
  const nodeStorages = storages.filter(({ node }) => node === nodeName)
  const isUnreachable = (disk: Disk) =>
    nodeStorages.find(({ storage }) => storage === disk.storage)?.status === 'unknown'
  return disks.filter(isUnreachable).map(({ key, storage }) => ({ key, storage }))
}

/** Proxmox calls its HA manager dead after this many seconds without an update. */
export const silentAfterSeconds = 30

/** Returns the seconds since the HA manager last updated its status, by the clock of the nodes' own HA services (LRMs). */
export function secondsSinceManagerUpdate(entries: readonly HaStatusEntry[]): number {
  const lrmTimestamps = entries.filter(({ type }) => type === 'lrm').map(({ timestamp }) => timestamp ?? 0)
  const now = Math.max(0, ...lrmTimestamps)

  const updatedAt = entries.find(({ type }) => type === 'master')?.timestamp ?? now
  return Math.max(0, now - updatedAt)
}

/** Finds the guest's entry in the HA status. It has none unless HA manages it. */
export function findHaEntry({ entries, sid }: WhyFacts): HaStatusEntry | undefined {
  return entries.find((entry) => entry.type === 'service' && entry.sid === sid)
}
