/**
 * Collects the facts from which the command `why` explains a guest's state: what high availability (HA) knows of it,
 * what its own node reports, whether its storages can be reached, and its last task.
 *
 * People ask `why` when something is broken, so a failed read does not fail the command. The fact is left out and
 * `unread` keeps the reason. Which reads fail is itself a fact: a node that returns the configuration but not the
 * status has a hanging guest, and one that returns neither is not answering.
 */

import { findFailedStarts } from '../../../core/evidence/failed-start.ts'
import { isPauseTask, markBackups } from '../../../core/evidence/guest-condition.ts'
import { hasLeftCluster, listUpNodes } from '../../../core/evidence/node-liveness.ts'
import { hasFailed } from '../../../core/evidence/task-exit.ts'
import { findGuest, readResources } from '../../../core/guests/find.ts'
import { observe, type Reason } from '../../../core/observed.ts'
import type { ProxmoxPort } from '../../../core/ports.ts'
import { isConsoleTask } from '../../../proxmox/calls/recent-tasks.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import type {
  Guest,
  GuestConfig,
  HaEntry,
  HaResource,
  ManagerStatus,
  StorageConfig,
  StorageOnNode,
  Task,
} from '../../../proxmox/port.ts'
import { readListedError } from '../../../proxmox/tasks/task-error.ts'
import { type CephReading, isOnOwnCeph, readCeph } from '../../ceph/read.ts'
import { parseNics } from '../../guests/config/nics.ts'
import { parseConfig } from '../../guests/config/parse.ts'
import type { HaSnapshot } from '../../guests/ha-state.ts'
import { type BackupProgress, findLockTask, readBackupProgress } from '../../guests/lock-task.ts'
import { readNicsWithoutBridge } from '../../guests/missing-bridges.ts'
import { findStartBlockers, type StartBlocker } from '../../guests/start-blockers.ts'
import { readStartFacts, readStartFactsAhead } from '../../guests/start-facts.ts'
import { findStorageFaults, judgeStorage } from '../../storage/lost-storages.ts'
import { probeStorages } from '../../storage/storage-probes.ts'
import { isCephType } from '../../storage/storage-types.ts'
import type { Affinities } from '../affinity.ts'
import { modelHa } from '../cluster-model.ts'
import { listDrainHolds } from '../drain/drain-holds.ts'
import type { Prediction } from '../prediction/impact.ts'
import { predictGuests } from '../prediction/predict-guests.ts'

/** What is known of a guest and of its cluster. Anything that could not be read is left out. */
export interface WhyFacts {
  /** The guest's id in HA, such as `vm:100`. */
  sid: string
  /** Quorum itself runs in it. */
  isOwn?: boolean
  /** Left out if HA still manages a guest that no longer exists. */
  guest?: WhyGuest
  /** The answer to `GET /cluster/ha/status/current`. */
  entries: readonly HaStatusEntry[]
  manager?: Pick<ManagerStatus, 'nodes' | 'services' | 'lrms'>
  resource?: Pick<HaResource, 'state' | 'maxRestart' | 'maxRelocate' | 'failback'>
  affinities: Affinities
  /**
   * Whether the rules leave it another node: to recover it on, or to migrate it to if its node is in maintenance mode.
   */
  prediction?: Prediction | undefined
  /** The node whose drain has disabled its failback. */
  drainedNode?: string | undefined
  /** The rules that Proxmox ignores because of a conflict. */
  ignored: readonly IgnoredRule[]
  nodes: readonly { name: string; online: boolean }[]
  /** What prevents the guest from starting on other nodes. */
  startBlockers?: readonly StartBlocker[]
  /** The disks whose storage the guest's node cannot reach now. */
  lost?: readonly Disk[]
  /** The keys of its network devices, if it has some and all are disconnected. */
  unpluggedNics?: readonly string[]
  /** Its network devices whose bridge its node does not have. */
  nicsWithoutBridge?: readonly { key: string; bridge: string }[]
  /** The guest's last finished task. For a paused VM it is that of the pause. */
  lastTask?: Pick<Task, 'type' | 'node' | 'user'> & Partial<Task>
  /** The recent tasks of the whole cluster. */
  tasks?: readonly Task[]
  /** A sentence on the job of Quorum that works on the guest, or has stopped it. */
  ownAct?: string
  /** The same task, if it failed. */
  lastFailed?: FailedTask
  /** It is off because its start has failed. That start then counts as its last task. */
  hasFailedStart?: true
  /** The cluster's own Ceph, if the guest has a disk on it. */
  ceph?: CephReading
  /** Why something was left out. */
  unread?: Reason
}

export interface WhyGuest {
  node: string
  /**
   * The status that the guest's own node reports, or `no-answer` if the node is silent. The cluster's list shows the guests
   * of a failed node as running for up to a minute.
   */
  status: string
  openStart?: Guest['openStart']
  /** Its node answers, but not about its status: Proxmox waits 3 s for a QEMU that hangs. */
  isSilent?: boolean
  /** With `no-answer`: only the time ran out, which is no sign that the node has failed. */
  isLate?: boolean
  template: boolean
  lock?: string | undefined
  backup?: Guest['backup']
  backupProgress?: BackupProgress
  /** No running task explains the lock. */
  isLockStale?: boolean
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
  cause?: string | undefined
  /** The name of the person for whom Quorum has stopped it. */
  stoppedBy?: string
}

interface ReadOptions {
  signal: AbortSignal
  /** Returns the meaning of a task's error message, if it is a known one. */
  explainError(error: string): string | undefined
}

const maxActiveTasks = 1000

/** Adds what the guest's node, the storages and the task list report to the HA state of the cluster. */
export async function readWhyFacts(
  proxmox: ProxmoxPort,
  snapshot: HaSnapshot,
  { sid, vmid, guest }: { sid: string; vmid: number; guest?: Guest | undefined },
  { signal, explainError }: ReadOptions,
): Promise<WhyFacts> {
  const nodes = snapshot.nodes.map(({ name, status }) => ({ name, online: !hasLeftCluster({ status }) }))
  const isNodeOnline = nodes.some(({ name, online }) => name === guest?.node && online)

  const [nodeFacts, tasks] = await Promise.all([
    guest && isNodeOnline ? readFromGuestNode(proxmox, snapshot, guest, signal) : undefined,
    observe(proxmox.clusterTasks({ signal })),
  ])

  const facts: WhyFacts = {
    sid,
    entries: snapshot.entries,
    ...judgePlacement(snapshot, sid),
    ignored: listIgnoredRules(snapshot),
    nodes,
    lost: [],
    startBlockers: [],
  }

  const resource = snapshot.managed.find((managed) => managed.sid === sid)
  if (resource) facts.resource = resource
  if (snapshot.manager) facts.manager = snapshot.manager

  if (guest) facts.guest = { ...guest, status: 'unknown' }
  Object.assign(facts, nodeFacts)
  if (!tasks.isKnown) return { ...facts, unread: tasks.reason }

  facts.tasks = tasks.value
  const failedStart = findFailedStarts(tasks.value).get(vmid)
  if (facts.guest?.status === 'stopped' && failedStart?.node === facts.guest.node) facts.hasFailedStart = true

  const lastTask = facts.hasFailedStart ? failedStart : findLastTask(tasks.value, vmid, facts.guest?.status)
  if (lastTask) {
    facts.lastTask = lastTask
    if (hasFailed(lastTask)) {
      const raw = await readListedError(proxmox, lastTask, { signal })
      facts.lastFailed = { ...lastTask, raw, cause: explainError(raw) }
    }
  }

  return facts
}

/** Returns what HA's configuration says about the nodes on which the guest may run. */
export function judgePlacement(
  snapshot: HaSnapshot,
  sid: string,
): Pick<WhyFacts, 'affinities' | 'prediction' | 'drainedNode'> {
  const model = modelHa(snapshot)
  const { affinities } = model
  const nodeName = model.managed.find((managed) => managed.sid === sid)?.node
  const node = model.nodes.find(({ name }) => name === nodeName)
  if (!node) return { affinities }

  const kind = node.intake === 'maintenance' ? 'migrate' : 'power'
  const predictions = predictGuests(model, { node: node.name, kind, quorum: 'kept' })
  const group = snapshot.managed.find((managed) => managed.sid === sid)?.group
  const hold = listDrainHolds(snapshot).find(({ id }) => id === sid || id === group)
  return { affinities, prediction: predictions.find((prediction) => prediction.sid === sid), drainedNode: hold?.node }
}

/** Begins the reads of `readWhyFacts` that need only the cluster's list. It rejects if `typedGuest` is no guest. */
export async function readWhyFactsAhead(proxmox: ProxmoxPort, typedGuest: string, signal: AbortSignal): Promise<void> {
  const resources = await readResources(proxmox, signal)
  const guest = findGuest(resources.guests, typedGuest, proxmox.cluster)
  if (!listUpNodes(resources.nodes).includes(guest.node)) return

  readStartFactsAhead(proxmox, resources, signal)
  await proxmox.guestConfig(guest, { signal, wait: 'urgent' })
}

async function readFromGuestNode(
  proxmox: ProxmoxPort,
  snapshot: HaSnapshot,
  guest: Guest,
  signal: AbortSignal,
): Promise<Partial<WhyFacts>> {
  const options = { signal, wait: 'urgent' } as const
  const stateReading = observe(proxmox.guestState(guest, options))
  const configReading = observe(proxmox.guestConfig(guest, options))
  const [state, config, facts, lockFacts] = await Promise.all([
    stateReading,
    configReading,
    configReading.then((reading): Promise<Partial<WhyFacts>> | Partial<WhyFacts> =>
      reading.isKnown ? readDependencies(proxmox, snapshot, guest, reading.value, signal) : { unread: reading.reason },
    ),
    configReading.then((reading) =>
      reading.isKnown ? observe(readLock(proxmox, guest, reading.value, options)) : reading,
    ),
  ])

  facts.guest = { ...guest }
  if (config.isKnown && config.value.lock) facts.guest.lock = config.value.lock
  if (lockFacts.isKnown) Object.assign(facts.guest, lockFacts.value)
  else facts.unread ??= lockFacts.reason

  const nics = config.isKnown ? parseNics(config.value) : []
  if (nics.length > 0 && !nics.some(({ isConnected }) => isConnected)) facts.unpluggedNics = nics.map(({ key }) => key)

  const withoutBridge = await readNicsWithoutBridge(proxmox, guest.node, nics, signal)
  if (!withoutBridge.isKnown) facts.unread ??= withoutBridge.reason
  else if (withoutBridge.value.length > 0) facts.nicsWithoutBridge = withoutBridge.value

  if (state.isKnown) facts.guest.status = state.value.status
  else if (state.reason.kind !== 'no-answer' && state.reason.kind !== 'offline') facts.unread = state.reason
  else if (config.isKnown) facts.guest.isSilent = true
  else facts.guest = { ...facts.guest, status: 'no-answer', isLate: state.reason.isTimeout === true }
  return facts
}

type LockFacts = Pick<WhyGuest, 'lock' | 'isLockStale' | 'backup' | 'backupProgress'>

/** The configuration is newer than the cluster's list, so the result replaces what that says of a lock. */
async function readLock(
  proxmox: ProxmoxPort,
  guest: Guest,
  { lock }: GuestConfig,
  options: CallOptions,
): Promise<LockFacts> {
  // A hibernated VM has the lock `suspended` until it starts.
  if (!lock || lock === 'suspended') return { lock, backup: undefined }

  let backup = lock === 'backup' ? guest.backup : undefined
  if (!backup) {
    const taskLists = await Promise.all([
      proxmox.tasks(guest.node, { source: 'active', limit: maxActiveTasks }, options),
      proxmox.clusterTasks(options),
    ])
    backup = markBackups([{ ...guest, lock, backup }], taskLists.flat())[0]!.backup
    if (!backup && findLockTask(guest, lock, taskLists.flat())) return { lock, backup }
  }

  if (backup) {
    const backupProgress = await readBackupProgress(proxmox, guest, backup, options)
    if (backupProgress === 'left-running') backup = { ...backup, hasOtherPause: true }
    if (backupProgress !== 'elsewhere') return { lock, backup, backupProgress }
  }

  // The task may have ended, and removed its lock, since the configuration was read.
  proxmox.memo?.forget()
  const isLockStale = (await proxmox.guestConfig(guest, options)).lock === lock
  return { lock, backup: undefined, isLockStale }
}

/** Reads the state of the storages and devices that the configuration names. */
async function readDependencies(
  proxmox: ProxmoxPort,
  snapshot: HaSnapshot,
  guest: Guest,
  config: GuestConfig,
  signal: AbortSignal,
): Promise<Partial<WhyFacts>> {
  const { disks } = parseConfig(config)
  const isUsedCeph = (row: StorageConfig): boolean =>
    isOnOwnCeph(row) && disks.some(({ storage }) => storage === row.storage)
  const [diskFacts, startFacts, ceph] = await Promise.all([
    readLostDisks(proxmox, snapshot, guest, disks, signal),
    observe(readStartFacts(proxmox, [config], signal)),
    observe(proxmox.storageConfig({ signal })).then((rows) =>
      rows.isKnown && rows.value.some(isUsedCeph) ? readCeph(proxmox, { signal }) : undefined,
    ),
  ])
  if (!startFacts.isKnown) return { ...diskFacts, unread: startFacts.reason }

  const nodeNames = snapshot.nodes.map(({ name }) => name)
  const startBlockers = findStartBlockers(
    guest,
    config,
    { ...startFacts.value, storageFaults: findStorageFaults(snapshot) },
    nodeNames,
  )
  return ceph ? { ...diskFacts, startBlockers, ceph } : { ...diskFacts, startBlockers }
}

/** The cluster's list calls a dead network storage available for five minutes, so the node is asked. Ceph is read apart. */
async function readLostDisks(
  proxmox: ProxmoxPort,
  snapshot: HaSnapshot,
  guest: Guest,
  disks: readonly Disk[],
  signal: AbortSignal,
): Promise<Pick<WhyFacts, 'lost' | 'unread'>> {
  const lost = findUnreachableDisks(snapshot, guest.node, disks)
  if (lost.length > 0 || guest.status === 'stopped') return { lost }

  const holdsDisk = (row: StorageOnNode): boolean =>
    row.node === guest.node && disks.some(({ storage }) => storage === row.storage)
  const isOnNetwork = (row: StorageOnNode): boolean => holdsDisk(row) && row.shared && !isCephType(row)
  const probed = await probeStorages(proxmox, snapshot, isOnNetwork, { signal, wait: 'long' })

  const facts: Pick<WhyFacts, 'lost' | 'unread'> = { lost: findUnreachableDisks(probed, guest.node, disks) }
  if (probed.storages.some((row) => holdsDisk(row) && judgeStorage(row, probed.storages) === 'unknown')) {
    facts.unread = probed.unreadByNode.get(guest.node) ?? { kind: 'no-answer', detail: '' }
  }
  return facts
}

/** Only the newest finished task counts, because a failure before it no longer explains anything. */
function findLastTask(tasks: readonly Task[], vmid: number, status: string | undefined): Task | undefined {
  const guestTasks = tasks.filter(
    ({ id, type }) => id === String(vmid) && !type.startsWith('ha') && !isConsoleTask({ type }),
  )
  const newestFirst = guestTasks.filter(({ endtime }) => endtime !== undefined).sort((a, b) => b.endtime! - a.endtime!)
  return status === 'paused' ? newestFirst.find(isPauseTask) : newestFirst[0]
}

function listIgnoredRules({ rules = [] }: HaSnapshot): IgnoredRule[] {
  return rules
    .filter(({ errors }) => Object.keys(errors).length > 0)
    .map(({ rule, resources, errors }) => ({ rule, sids: resources, raw: Object.values(errors).flat().join('; ') }))
}

export function findUnreachableDisks(
  { storages }: Pick<HaSnapshot, 'storages'>,
  nodeName: string,
  disks: readonly Disk[],
): Disk[] {
  const nodeStorages = storages.filter(({ node }) => node === nodeName)
  const isUnreachable = (disk: Disk) =>
    nodeStorages.some((row) => row.storage === disk.storage && judgeStorage(row, nodeStorages) === 'lost')
  return disks.filter(isUnreachable).map(({ key, storage }) => ({ key, storage }))
}

/** Finds the guest's entry in the HA status. It has none unless HA manages it. */
export function findHaEntry({ entries, sid }: WhyFacts): HaStatusEntry | undefined {
  return entries.find((entry) => entry.type === 'service' && entry.sid === sid)
}
