/**
 * Collects the data that the `why` command needs to answer a question like "why isn't web1 running?": the guest's high
 * availability (HA) state, what its node reports, whether its storages are reachable, and its last task.
 *
 * Users run `why` when something is broken, so a failed request doesn't fail the command. We omit that fact and store
 * the cause in `unread`. Which requests fail is also informative: if a node returns the configuration but not the
 * status, the guest is hanging, and if it returns neither, the node isn't responding.
 */

import { findFailedStarts } from '../../../core/evidence/failed-start.ts'
import { isPauseTask, isWorking, markBackups } from '../../../core/evidence/guest-condition.ts'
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
import { readStranding, type Stranding } from '../../guests/stranded/stranded.ts'
import { findStorageFaults, judgeStorage } from '../../storage/lost-storages.ts'
import { probeStorages } from '../../storage/storage-probes.ts'
import { isCephType } from '../../storage/storage-types.ts'
import type { Affinities } from '../affinity.ts'
import { modelHa } from '../cluster-model.ts'
import { listDrainHolds } from '../drain/drain-holds.ts'
import { findDiskMoveTarget } from '../failover/repairs.ts'
import type { Prediction } from '../prediction/impact.ts'
import { predictGuests } from '../prediction/predict-guests.ts'

/** What we know about a guest and its cluster. Anything that couldn't be read is omitted. */
export interface WhyFacts {
  /** The guest's HA ID, such as `vm:100`. */
  sid: string
  /** Whether Quorum itself runs in this guest. */
  isOwn?: boolean
  /** Undefined if the guest doesn't exist, even though HA may still have an entry for it. */
  guest?: WhyGuest
  /** The response of `GET /cluster/ha/status/current`. */
  entries: readonly HaStatusEntry[]
  manager?: Pick<ManagerStatus, 'nodes' | 'services' | 'lrms'>
  resource?: Pick<HaResource, 'state' | 'maxRestart' | 'maxRelocate' | 'failback'>
  affinities: Affinities
  /**
   * What HA would do if the guest's node failed, or if it's in maintenance mode, whether HA can migrate the guest away.
   */
  prediction?: Prediction | undefined
  /** The node whose drain has temporarily disabled the guest's failback. */
  drainedNode?: string | undefined
  /** The rules that Proxmox ignores because of a conflict. */
  ignored: readonly IgnoredRule[]
  nodes: readonly { name: string; online: boolean }[]
  /** The failed node with which the guest went down, according to an open incident. */
  lostNode?: string | undefined
  /** What prevents the guest from starting on other nodes. */
  startBlockers?: readonly StartBlocker[]
  /** A shared storage with room for each local disk that has one, by the disk's key. */
  diskTargets?: ReadonlyMap<string, string>
  /** Set if the guest is off, and its node lacks one of its disks. */
  stranding?: Stranding | undefined
  /** The disks whose storage is currently unreachable from the guest's node. */
  lost?: readonly Disk[]
  /** The keys of the guest's network devices, such as `net0`. Only set if it has some and all are disconnected. */
  unpluggedNics?: readonly string[]
  /** The guest's network devices whose bridge doesn't exist on its node. */
  nicsWithoutBridge?: readonly { key: string; bridge: string }[]
  /** The guest's last finished task. For a paused VM, this is the task that paused it. */
  lastTask?: Pick<Task, 'type' | 'node' | 'user'> & Partial<Task>
  /** The recent tasks of the whole cluster. */
  tasks?: readonly Task[]
  /** A ready-made sentence about the Quorum job that is working on the guest or has stopped it. */
  ownAct?: string
  /** The details of `lastTask`, if that task failed. */
  lastFailed?: FailedTask
  /** Set if the guest is off because its start failed. That start is then used as `lastTask`. */
  hasFailedStart?: true
  /** The state of the cluster's own Ceph, if the guest has a disk on it. */
  ceph?: CephReading
  /** Why some of these facts couldn't be read. */
  unread?: Reason
}

export interface WhyGuest {
  node: string
  /**
   * The status that the guest's own node reports, or `no-answer` if the node doesn't respond. We ask the node because
   * the cluster-wide list shows a failed node's guests as running for up to a minute.
   */
  status: string
  /** Set if the guest's latest start task is still running or has failed. */
  openStart?: Guest['openStart']
  /**
   * The node responds, but not to the request for this guest's status. Proxmox waits 3 s for a hanging QEMU process.
   */
  isSilent?: boolean
  /** With `no-answer`, whether the request merely timed out, which doesn't show that the node has failed. */
  isLate?: boolean
  template: boolean
  lock?: string | undefined
  backup?: Guest['backup']
  backupProgress?: BackupProgress
  /** Whether the guest is locked although no running task accounts for the lock. */
  isLockStale?: boolean
}

export type HaStatusEntry = Partial<HaEntry> & Pick<HaEntry, 'node'>

interface IgnoredRule {
  rule: string
  sids: readonly string[]
  /** Proxmox's original error message. */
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
  /** Proxmox's original error message. */
  raw: string
  /** An explanation of that message, if we recognize it. */
  cause?: string | undefined
  /** The name of the user who cancelled the task through Quorum. */
  stoppedBy?: string
}

interface ReadOptions {
  signal: AbortSignal
  /** A client whose token may list the guests' volumes. */
  volumeReader: Parameters<typeof readStranding>[2]['volumeReader']
  /** Returns the meaning of a task's error message, if it is a known one. */
  explainError(error: string): string | undefined
}

/** Combines the cluster's HA state with what the guest's node, its storages and the task list report. */
export async function readWhyFacts(
  proxmox: ProxmoxPort,
  snapshot: HaSnapshot,
  { sid, vmid, guest }: { sid: string; vmid: number; guest?: Guest | undefined },
  { signal, volumeReader, explainError }: ReadOptions,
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

  // The status stays `unknown` unless the guest's node is online, in which case `nodeFacts` overwrites it.
  if (guest) facts.guest = { ...guest, status: 'unknown' }
  Object.assign(facts, nodeFacts)
  if (!tasks.isKnown) return { ...facts, unread: tasks.reason }

  facts.tasks = tasks.value
  // Pick the task that best explains the guest's state, and fetch its error message if it failed.
  const failedStart = findFailedStarts(tasks.value).get(vmid)
  if (facts.guest?.status === 'stopped' && failedStart?.node === facts.guest.node) facts.hasFailedStart = true

  const lastTask = facts.hasFailedStart ? failedStart : findLastTask(tasks.value, vmid, facts.guest?.status)
  if (lastTask) {
    facts.lastTask = lastTask
    // A start that ended with an error needs no attention if the guest works all the same.
    const hasBootedAnyway =
      /^(?:qm|vz)start$/.test(lastTask.type) && facts.guest !== undefined && isWorking(facts.guest)
    if (hasFailed(lastTask) && !hasBootedAnyway) {
      const raw = await readListedError(proxmox, lastTask, { signal })
      facts.lastFailed = { ...lastTask, raw, cause: explainError(raw) }
    }
  }

  if (guest && facts.guest?.status === 'stopped' && !guest.template) {
    // Listing volumes takes a worker, so only do that for a guest that HA may have moved, or whose start has failed.
    const mayLackVolume = resource !== undefined || facts.hasFailedStart === true
    const stranding = await observe(
      readStranding(proxmox, guest, { volumeReader, resources: snapshot, mayLackVolume, signal }),
    )
    if (stranding.isKnown) facts.stranding = stranding.value
    else facts.unread ??= stranding.reason
  }
  return facts
}

/** Returns what the HA configuration says about where the guest may run, including a prediction for losing its node. */
export function judgePlacement(
  snapshot: HaSnapshot,
  sid: string,
): Pick<WhyFacts, 'affinities' | 'prediction' | 'drainedNode'> {
  const model = modelHa(snapshot)
  const { affinities } = model
  const nodeName = model.managed.find((managed) => managed.sid === sid)?.node
  const node = model.nodes.find(({ name }) => name === nodeName)
  if (!node) return { affinities }

  // Predict the migration away from a node in maintenance mode, and otherwise a power loss.
  const kind = node.intake === 'maintenance' ? 'migrate' : 'power'
  const predictions = predictGuests(model, { node: node.name, kind, quorum: 'kept' })
  // A drain turns failback off for a guest or its whole group (a "hold"), so that the guest doesn't return too early.
  const group = snapshot.managed.find((managed) => managed.sid === sid)?.group
  const hold = listDrainHolds(snapshot).find(({ id }) => id === sid || id === group)
  return { affinities, prediction: predictions.find((prediction) => prediction.sid === sid), drainedNode: hold?.node }
}

/**
 * Prefetches the data for `readWhyFacts` that only depends on the cluster's resource list, so that it's cached when
 * needed. Rejects if `typedGuest` (the user's input) doesn't match a guest.
 */
export async function readWhyFactsAhead(proxmox: ProxmoxPort, typedGuest: string, signal: AbortSignal): Promise<void> {
  const resources = await readResources(proxmox, signal)
  const guest = findGuest(resources.guests, typedGuest, proxmox.cluster)
  if (!listUpNodes(resources.nodes).includes(guest.node)) return

  readStartFactsAhead(proxmox, resources, signal)
  await proxmox.guestConfig(guest, { signal, wait: 'urgent' })
}

/** Asks the guest's node for its status, configuration, lock and network, and checks what the guest depends on. */
async function readFromGuestNode(
  proxmox: ProxmoxPort,
  snapshot: HaSnapshot,
  guest: Guest,
  signal: AbortSignal,
): Promise<Partial<WhyFacts>> {
  const options = { signal, wait: 'urgent' } as const
  // `observe` turns a failed request into `{ isKnown: false, reason }`. The last two reads need the configuration.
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

  // Use the live status if we got one. If the request got no response, blame the guest if the node did return its
  // configuration, and otherwise the node.
  if (state.isKnown) facts.guest.status = state.value.status
  else if (state.reason.kind !== 'no-answer' && state.reason.kind !== 'offline') facts.unread = state.reason
  else if (config.isKnown) facts.guest.isSilent = true
  else facts.guest = { ...facts.guest, status: 'no-answer', isLate: state.reason.isTimeout === true }
  return facts
}

type LockFacts = Pick<WhyGuest, 'lock' | 'isLockStale' | 'backup' | 'backupProgress'>

/**
 * Finds out whether the guest's lock belongs to a backup, belongs to another running task, or is stale. The result
 * overrides the lock from the cluster-wide list, because the configuration is more recent.
 */
async function readLock(
  proxmox: ProxmoxPort,
  guest: Guest,
  { lock }: GuestConfig,
  options: CallOptions,
): Promise<LockFacts> {
  // A hibernated VM normally has the lock `suspended` until it starts again.
  if (!lock || lock === 'suspended') return { lock, backup: undefined }

  // Unless we already know of a backup, look for the task that holds the lock.
  let backup = lock === 'backup' ? guest.backup : undefined
  if (!backup) {
    const taskLists = await Promise.all([
      proxmox.tasks(guest.node, { source: 'active' }, options),
      proxmox.clusterTasks(options),
    ])
    backup = markBackups([{ ...guest, lock, backup }], taskLists.flat())[0]!.backup
    if (!backup && findLockTask(guest, lock, taskLists.flat())) return { lock, backup }
  }

  // Check what the backup has done to this guest. `elsewhere` means that it's working on another guest.
  if (backup) {
    const backupProgress = await readBackupProgress(proxmox, guest, backup, options)
    // If the backup left the guest running, any pause must have another cause.
    if (backupProgress === 'left-running') backup = { ...backup, hasOtherPause: true }
    if (backupProgress !== 'elsewhere') return { lock, backup, backupProgress }
  }

  // No task accounts for the lock. But one may have just finished and removed it, so bypass the cache and check again.
  proxmox.memo?.forget()
  const isLockStale = (await proxmox.guestConfig(guest, options)).lock === lock
  return { lock, backup: undefined, isLockStale }
}

/** Checks the storages and devices that the guest's configuration refers to, on its own node and on the others. */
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
  // Look for a target as if the guest were off, because the advice for a container begins with its shutdown.
  const asStopped = { guest: guest.kind === 'lxc' ? { ...guest, status: 'stopped' as const } : guest, config }
  const diskTargets = new Map<string, string>()
  for (const { code, values } of startBlockers) {
    const target = code === 'ha-local-disk' && findDiskMoveTarget(asStopped, values.key, snapshot)
    if (target) diskTargets.set(values.key, target.storage)
  }

  const facts = { ...diskFacts, startBlockers, diskTargets }
  return ceph ? { ...facts, ceph } : facts
}

/**
 * Finds the disks whose storage is unreachable. The cluster-wide list shows a dead network storage as available for
 * five minutes, so we also ask the node unless the guest is stopped. Ceph is checked separately.
 */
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

/**
 * Returns the guest's newest finished task (for a paused guest, its newest pause), ignoring HA and console tasks.
 * Earlier failures no longer explain anything.
 */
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

/** Returns the guest's entry in the HA status, or `undefined` if HA doesn't manage it. */
export function findHaEntry({ entries, sid }: WhyFacts): HaStatusEntry | undefined {
  return entries.find((entry) => entry.type === 'service' && entry.sid === sid)
}
