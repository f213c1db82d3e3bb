/**
 * Reads the details that `ceph status` shows in addition to Ceph's own status: each OSD with its latency, and the
 * current and forecast usage of the storages on Ceph.
 *
 * Listing the OSDs times out if Ceph has no active manager, so in that case we skip it.
 */
import { listUpNodes } from '../../../core/evidence/node-liveness.ts'
import { bestEffort } from '../../../core/observed.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import type { Proxmox, StorageOnNode } from '../../../proxmox/port.ts'
import type { CephOsd } from '../../../proxmox/replies/ceph.ts'
import type { CephStatus } from '../../../proxmox/replies/ceph-status.ts'
import { type Forecast, readForecast } from '../../storage/forecast.ts'
import { chooseCephNode, isOnOwnCeph } from '../read.ts'

export interface CephStorageUsage {
  storage: string
  usedBytes: number
  totalBytes: number
  forecast: Forecast
}

interface CephDetails {
  /** Empty if the OSDs can't be read. Their number is still available in Ceph's status. */
  osds: CephOsd[]
  onlineNodes: string[]
  offlineNodes: string[]
  storages: CephStorageUsage[]
}

/** How many storages to report. Each forecast costs a request, so we only take the fullest ones. */
const maxStorageCount = 4

/** Reads the OSDs and the storage usage, which Ceph's status doesn't include. */
export async function readDetails(proxmox: Proxmox, status: CephStatus, options: CallOptions): Promise<CephDetails> {
  const [{ members }, resources] = await Promise.all([proxmox.clusterStatus(options), proxmox.resources(options)])
  const onlineNodes = listUpNodes(members)

  const onlineStorages = resources.storages.filter(({ node }) => onlineNodes.includes(node))
  const [osds, storages] = await Promise.all([
    // Fall back to an empty list if the OSDs can't be read. The string tells the log why that is harmless.
    status.hasActiveManager
      ? bestEffort(
          proxmox.cephOsds(chooseCephNode(status, members), options),
          'the counts of OSDs come from the status',
          [],
        )
      : [],
    readStorageUsage(proxmox, onlineStorages, options),
  ])
  const offlineNodes = members.map(({ name }) => name).filter((name) => !onlineNodes.includes(name))
  return { osds, onlineNodes, offlineNodes, storages }
}

/**
 * Returns the usage and forecast of the fullest storages on the cluster's own Ceph, fullest first.
 * @param rows the storages of the online nodes
 */
export async function readStorageUsage(
  proxmox: Pick<Proxmox, 'storageConfig' | 'storageHistory'>,
  rows: readonly Pick<StorageOnNode, 'storage' | 'node' | 'status' | 'used' | 'total'>[],
  options: CallOptions,
): Promise<CephStorageUsage[]> {
  const fullest = (await proxmox.storageConfig(options))
    .filter(isOnOwnCeph)
    // A storage has one row per node. Ceph is shared, so any node on which it is available will do.
    .flatMap(({ storage }) => rows.find((row) => row.storage === storage && row.status === 'available') ?? [])
    .sort((a, b) => (b.used ?? 0) - (a.used ?? 0))
    .slice(0, maxStorageCount)

  return Promise.all(
    fullest.map(async ({ storage, node, used = 0, total = 0 }) => ({
      storage,
      usedBytes: used,
      totalBytes: total,
      forecast: await readForecast(proxmox, { node, storage }, options),
    })),
  )
}

/**
 * The latency at which an OSD counts as slow. A busy hard disk commits a write in tens of milliseconds, flash in a few.
 */
const slowLatencyMs = { hdd: 250, flash: 100 }

function isSlow({ isUp, deviceClass, latencyMs }: CephOsd): boolean {
  const limitMs = deviceClass === 'hdd' ? slowLatencyMs.hdd : slowLatencyMs.flash
  return isUp && latencyMs >= limitMs
}

/** Returns the running OSDs that are slow, slowest first. */
export const findSlowOsds = (osds: readonly CephOsd[]): CephOsd[] =>
  osds.filter(isSlow).sort((a, b) => b.latencyMs - a.latencyMs)
