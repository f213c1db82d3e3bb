/**
 * Reads the facts that start-blockers.ts needs to decide which nodes a guest can start on: the storages, the replicas
 * of local ZFS disks, each node's network bridges and limits, and the resource mappings (cluster-wide names for devices
 * that several nodes have).
 *
 * We often need these while a node is down. So if replicas, bridges or mappings can't be read, we treat them as unknown
 * instead of failing.
 */
import { isUp, listAbsentNodes } from '../../core/evidence/node-liveness.ts'
import { bestEffort, type Observed, observe } from '../../core/observed.ts'
import { requestEach } from '../../core/parallel.ts'
import { steadyNow } from '../../core/time.ts'
import type { GuestConfig, Proxmox, ResourceMapping, Resources, StorageConfig } from '../../proxmox/port.ts'
import type { StorageFaults } from '../storage/lost-storages.ts'
import type { MappedDevice } from './config/devices.ts'
import { countVcpus, parseConfig } from './config/parse.ts'
import { countThreads, type NewestMachines, parseMachineVersion, readNewestMachines } from './node-limits.ts'

/** The copy of a guest's ZFS disks that a replication job keeps on a node. */
export interface Replica {
  vmid: number
  node: string
  /** Whether the replication job is failing, late or disabled, so that the copy could be of any age. */
  isStale: boolean
  isSyncing?: true
}

/** The facts, other than their own configurations, that decide where guests can start. */
export interface StartFacts {
  storages: StorageConfig[]
  /**
   * The storages that nodes can't use right now. Omit it to check only the configuration, as for a permanent setting.
   */
  storageFaults?: StorageFaults
  replicas: readonly Replica[] | 'unknown'
  /** The resource mappings that we could read. Proxmox silently omits those that our token isn't allowed to see. */
  mappings: readonly (ResourceMapping & { type: MappedDevice['mappingType'] })[]
  /** The bridges and SDN networks of each node that is up. */
  bridges: ReadonlyMap<string, readonly string[] | 'unknown'>
  /** Each node's number of threads. Only read if a VM has more than one vCPU or is pinned to a machine version. */
  threads?: ReadonlyMap<string, number>
  /** Only read if a VM is pinned to a machine version, or migrates live. */
  newestMachines?: NewestMachines | undefined
  /** The reads that timed out, as opposed to being hidden from our token. The `read…` helpers below add to this set. */
  lateReads?: ReadonlySet<StartRead>
}

export type StartRead = 'bridges' | 'mappings' | 'replicas'

/** Reads the facts for these guests. Skips each kind that none of the configurations need. */
export async function readStartFacts(
  proxmox: Proxmox,
  configs: readonly GuestConfig[],
  signal: AbortSignal,
): Promise<StartFacts> {
  const lateReads = new Set<StartRead>()
  const usedStorages = new Set(configs.flatMap((config) => parseConfig(config).disks.map(({ storage }) => storage)))
  const isUsedZfs = (section: StorageConfig): boolean =>
    supportsReplication(section) && usedStorages.has(section.storage)

  const storagesPromise = proxmox.storageConfig({ signal })
  const [storages, replicas, mappings, bridges, limits] = await Promise.all([
    storagesPromise,
    storagesPromise.then((sections) => (sections.some(isUsedZfs) ? readReplicas(proxmox, signal, lateReads) : [])),
    readMappings(proxmox, configs, signal, lateReads),
    readBridges(proxmox, configs, signal, lateReads),
    readNodeLimits(proxmox, configs, signal),
  ])
  return { storages, mappings, bridges, lateReads, replicas, ...limits }
}

/** Prefetches the data for `readStartFacts` that doesn't depend on any guest's configuration. */
export function readStartFactsAhead(proxmox: Proxmox, { storages }: Resources, signal: AbortSignal): void {
  proxmox.memo?.readAhead(proxmox.storageConfig({ signal }), proxmox.clusterStatus({ signal }))
  if (storages.some(supportsReplication)) proxmox.memo?.readAhead(proxmox.replicationPlans({ signal }))
}

export const supportsReplication = ({ type }: Pick<StorageConfig, 'type'>): boolean => type === 'zfspool'

const hasTimedOut = (reading: Observed<unknown>): boolean => !reading.isKnown && reading.reason.kind === 'no-answer'

async function readNodeLimits(
  proxmox: Proxmox,
  configs: readonly GuestConfig[],
  signal: AbortSignal,
): Promise<Pick<StartFacts, 'threads' | 'newestMachines'>> {
  const hasPinnedVm = configs.some((config) => parseMachineVersion(parseConfig(config).machine) !== undefined)
  if (!hasPinnedVm && configs.every((config) => countVcpus(config) <= 1)) return {}

  const { nodes } = await proxmox.resources({ signal })
  const newestMachines = hasPinnedVm ? await readNewestMachines(proxmox, nodes, signal) : undefined
  return { threads: countThreads(nodes), newestMachines }
}

async function readMappings(
  proxmox: Proxmox,
  configs: readonly GuestConfig[],
  signal: AbortSignal,
  lateReads: Set<StartRead>,
): Promise<StartFacts['mappings']> {
  const devices = configs.flatMap((config) => parseConfig(config).devices).filter((device) => device.kind === 'mapped')
  const mappingRequests = [...new Set(devices.map(({ mappingType }) => mappingType))].map(async (type) => {
    const mappings = await observe(proxmox.resourceMappings(type, { signal }))
    if (hasTimedOut(mappings)) lateReads.add('mappings')
    return mappings.isKnown ? mappings.value.map((mapping) => ({ ...mapping, type })) : []
  })
  return (await Promise.all(mappingRequests)).flat()
}

async function readBridges(
  proxmox: Proxmox,
  configs: readonly GuestConfig[],
  signal: AbortSignal,
  lateReads: Set<StartRead>,
): Promise<StartFacts['bridges']> {
  const bridges = new Map<string, string[] | 'unknown'>()
  if (configs.every((config) => parseConfig(config).nics.length === 0)) return bridges

  const { members } = await proxmox.clusterStatus({ signal })
  await requestEach(members.filter(isUp), async ({ name }) => {
    const beganAtMs = steadyNow()
    let names = await observe(proxmox.bridges(name, { signal, wait: 'urgent' }))
    // The first attempt has a short timeout in case the node has just failed. If the node has responded to another
    // request in the meantime, it is alive, so retry with the normal timeout.
    if (hasTimedOut(names) && proxmox.pace.hasAnsweredSince(name, beganAtMs)) {
      names = await observe(proxmox.bridges(name, { signal }))
    }

    if (hasTimedOut(names)) lateReads.add('bridges')
    bridges.set(name, names.isKnown ? names.value : 'unknown')
  })
  return bridges
}

/**
 * Lists the replicas from the replication jobs, except those that are being removed or are known to have never synced.
 * If a source node doesn't respond, its replicas are still listed, but we can't tell whether they are behind.
 */
async function readReplicas(
  proxmox: Proxmox,
  signal: AbortSignal,
  lateReads: Set<StartRead>,
): Promise<StartFacts['replicas']> {
  const plans = await observe(proxmox.replicationPlans({ signal }))
  if (hasTimedOut(plans)) lateReads.add('replicas')
  if (!plans.isKnown) return 'unknown'

  // Only a job's source node knows how its last sync went. If that node doesn't respond, carry on without it: we then
  // can't tell that a replica is stale, but no message claims that it is up to date.
  const absentNodes = listAbsentNodes((await proxmox.clusterStatus({ signal })).members)
  const sources = plans.value.flatMap(({ source }) => source ?? [])
  const sourceNodes = [...new Set(sources)].filter((node) => !absentNodes.includes(node))
  const stateRequests = sourceNodes.map((node) =>
    bestEffort(
      proxmox.replication(node, { signal, wait: 'urgent' }),
      'the source may be the failed node, and a replica is never called current',
      [],
    ),
  )
  const clockRequests = sourceNodes.map((node) =>
    bestEffort(
      proxmox.nodeClock(node, { signal, wait: 'urgent' }).then((clock) => clock.nowSeconds),
      'a replica is never called current',
      0,
    ),
  )
  // Use the nodes' own time to decide whether a job is late. It is 0 if no clock could be read.
  const nowSeconds = Math.max(0, ...(await Promise.all(clockRequests)))
  const statesById = new Map((await Promise.all(stateRequests)).flat().map((state) => [state.id, state]))

  return plans.value.flatMap(({ id, guest, target, isDisabled, isBeingRemoved }) => {
    const state = statesById.get(id)
    const hasNeverSynced = state?.lastSyncSeconds === 0
    if (isBeingRemoved || hasNeverSynced) return []

    const isBehind = state !== undefined && (state.failCount > 0 || isReplicationLate(state, nowSeconds))
    const replica: Replica = { vmid: guest, node: target, isStale: isDisabled || isBehind }
    // A job has a process ID only while it is syncing.
    if (state?.pid !== undefined) replica.isSyncing = true
    return [replica]
  })
}

/** How late a replication job may be. A node runs its jobs one at a time, so some delay is normal. */
const toleratedDelaySeconds = 3600

/**
 * Returns whether a replication job is more than an hour overdue. Proxmox computes the next run from the last attempt,
 * so that time falls into the past once the job stops running.
 */
export function isReplicationLate(
  { lastSyncSeconds = 0, nextSyncSeconds = 0 }: { lastSyncSeconds?: number; nextSyncSeconds?: number },
  nowSeconds: number,
): boolean {
  return lastSyncSeconds > 0 && nowSeconds - Math.max(lastSyncSeconds, nextSyncSeconds) > toleratedDelaySeconds
}
