/**
 * Reads what decides on which nodes a guest can start, for start-blockers.ts: the storages, the replicas of local ZFS
 * disks, the network bridges of each node, and the resource mappings, which give one name to a device that several
 * nodes have.
 *
 * This is often needed while a node is down. So replicas, bridges and mappings that cannot be read count as unknown.
 */
import { isUp } from '../../core/evidence/node-liveness.ts'
import { bestEffort, type Observed, observe } from '../../core/observed.ts'
import { requestEach } from '../../core/parallel.ts'
import { steadyNow } from '../../core/time.ts'
import type { GuestConfig, Proxmox, ResourceMapping, Resources, StorageConfig } from '../../proxmox/port.ts'
import type { StorageFaults } from '../storage/lost-storages.ts'
import type { MappedDevice } from './config/devices.ts'
import { parseConfig } from './config/parse.ts'

/** The copy of a guest's ZFS disks that a replication job keeps on a node. */
export interface Replica {
  vmid: number
  node: string
  /** Its job fails, is late or is disabled, so the copy can be of any age. */
  isStale: boolean
  isSyncing?: true
}

/** What decides where guests can start, apart from their own configurations. */
export interface StartFacts {
  storages: StorageConfig[]
  /** What nodes cannot use now. Without it only the configuration is judged, as for a lasting setting. */
  storageFaults?: StorageFaults
  replicas: readonly Replica[] | 'unknown'
  /** The resource mappings that could be read. Proxmox leaves out a mapping that the token may not see, without an error. */
  mappings: readonly (ResourceMapping & { type: MappedDevice['mappingType'] })[]
  /** The bridges and SDN networks of each node that is up. */
  bridges: ReadonlyMap<string, readonly string[] | 'unknown'>
  /** What is unknown because it did not arrive in time, and not because it is hidden. */
  lateReads?: ReadonlySet<StartRead>
}

export type StartRead = 'bridges' | 'mappings' | 'replicas'

/** Replication, mappings and bridges are read only if one of the configurations can depend on them. */
export async function readStartFacts(
  proxmox: Proxmox,
  configs: readonly GuestConfig[],
  signal: AbortSignal,
): Promise<StartFacts> {
  const lateReads = new Set<StartRead>()
  const usedStorages = new Set(configs.flatMap((config) => parseConfig(config).disks.map(({ storage }) => storage)))
  const isUsedZfs = (section: StorageConfig): boolean =>
    supportsReplication(section) && usedStorages.has(section.storage)

  const storageReading = proxmox.storageConfig({ signal })
  const [storages, replicas, mappings, bridges] = await Promise.all([
    storageReading,
    storageReading.then((sections) => (sections.some(isUsedZfs) ? readReplicas(proxmox, signal, lateReads) : [])),
    readMappings(proxmox, configs, signal, lateReads),
    readBridges(proxmox, configs, signal, lateReads),
  ])
  return { storages, mappings, bridges, lateReads, replicas }
}

/** Begins the reads of `readStartFacts` that need no configuration. */
export function readStartFactsAhead(proxmox: Proxmox, { storages }: Resources, signal: AbortSignal): void {
  proxmox.memo?.readAhead(proxmox.storageConfig({ signal }), proxmox.clusterStatus({ signal }))
  if (storages.some(supportsReplication)) proxmox.memo?.readAhead(proxmox.replicationPlans({ signal }))
}

export const supportsReplication = ({ type }: Pick<StorageConfig, 'type'>): boolean => type === 'zfspool'

const isLate = (reading: Observed<unknown>): boolean => !reading.isKnown && reading.reason.kind === 'no-answer'

async function readMappings(
  proxmox: Proxmox,
  configs: readonly GuestConfig[],
  signal: AbortSignal,
  lateReads: Set<StartRead>,
): Promise<StartFacts['mappings']> {
  const devices = configs.flatMap((config) => parseConfig(config).devices).filter((device) => device.kind === 'mapped')
  const mappingRequests = [...new Set(devices.map(({ mappingType }) => mappingType))].map(async (type) => {
    const mappings = await observe(proxmox.resourceMappings(type, { signal }))
    if (isLate(mappings)) lateReads.add('mappings')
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
    // The first limit is for a node that has just failed. One that has answered something else meanwhile gets the usual one.
    if (isLate(names) && proxmox.pace.hasAnsweredSince(name, beganAtMs)) {
      names = await observe(proxmox.bridges(name, { signal }))
    }

    if (isLate(names)) lateReads.add('bridges')
    bridges.set(name, names.isKnown ? names.value : 'unknown')
  })
  return bridges
}

async function readReplicas(
  proxmox: Proxmox,
  signal: AbortSignal,
  lateReads: Set<StartRead>,
): Promise<StartFacts['replicas']> {
  const plans = await observe(proxmox.replicationPlans({ signal }))
  if (isLate(plans)) lateReads.add('replicas')
  if (!plans.isKnown) return 'unknown'

  const sourceNodes = [...new Set(plans.value.flatMap(({ source }) => source ?? []))]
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
  const nowSeconds = Math.max(0, ...(await Promise.all(clockRequests)))
  const statesById = new Map((await Promise.all(stateRequests)).flat().map((state) => [state.id, state]))

  return plans.value.flatMap(({ id, guest, target, isDisabled, isBeingRemoved }) => {
    const state = statesById.get(id)
    const hasNeverSynced = state?.lastSyncSeconds === 0
    if (isBeingRemoved || hasNeverSynced) return []

    const isBehind = state !== undefined && (state.failCount > 0 || isReplicationLate(state, nowSeconds))
    const replica: Replica = { vmid: guest, node: target, isStale: isDisabled || isBehind }
    if (state?.pid !== undefined) replica.isSyncing = true
    return [replica]
  })
}

/** A node runs its jobs one after the other, so a job can be a little late. */
const toleratedDelaySeconds = 3600

/** Proxmox computes the next run from the last attempt, so it lies in the past when the job no longer runs. */
export function isReplicationLate(
  { lastSyncSeconds = 0, nextSyncSeconds = 0 }: { lastSyncSeconds?: number; nextSyncSeconds?: number },
  nowSeconds: number,
): boolean {
  return lastSyncSeconds > 0 && nowSeconds - Math.max(lastSyncSeconds, nextSyncSeconds) > toleratedDelaySeconds
}
