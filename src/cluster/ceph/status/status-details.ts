/**
 * Reads what the command `ceph status` shows beyond Ceph's own status: each OSD (a disk's daemon) with its latency, and
 * how full the storages on Ceph are and will be. The list of OSDs needs Ceph's manager and times out without one, so it
 * is skipped then.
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
  /** Empty if they cannot be read. The status has their count. */
  osds: CephOsd[]
  onlineNodes: string[]
  offlineNodes: string[]
  storages: CephStorageUsage[]
}

/** Each forecast is a request, so only the fullest storages get one. */
const maxStorageCount = 4

/** Reads the OSDs and the usage of the storages, which the status of Ceph does not include. */
export async function readDetails(proxmox: Proxmox, status: CephStatus, options: CallOptions): Promise<CephDetails> {
  const [{ members }, resources] = await Promise.all([proxmox.clusterStatus(options), proxmox.resources(options)])
  const onlineNodes = listUpNodes(members)

  const rows = resources.storages.filter(({ node }) => onlineNodes.includes(node))
  const [osds, storages] = await Promise.all([
    status.hasActiveManager
      ? bestEffort(
          proxmox.cephOsds(chooseCephNode(status, members), options),
          'the counts of OSDs come from the status',
          [],
        )
      : [],
    readStorageUsage(proxmox, rows, options),
  ])
  const offlineNodes = members.map(({ name }) => name).filter((name) => !onlineNodes.includes(name))
  return { osds, onlineNodes, offlineNodes, storages }
}

/** The storages on the cluster's own Ceph, the fullest first. @param rows the storages of online nodes */
export async function readStorageUsage(
  proxmox: Pick<Proxmox, 'storageConfig' | 'storageHistory'>,
  rows: readonly Pick<StorageOnNode, 'storage' | 'node' | 'status' | 'used' | 'total'>[],
  options: CallOptions,
): Promise<CephStorageUsage[]> {
  const fullest = (await proxmox.storageConfig(options))
    .filter(isOnOwnCeph)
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

/** A busy hard disk needs tens of milliseconds to commit a write, a flash disk a few. */
const slowLatencyMs = { hdd: 250, flash: 100 }

function isSlow({ isUp, deviceClass, latencyMs }: CephOsd): boolean {
  const limitMs = deviceClass === 'hdd' ? slowLatencyMs.hdd : slowLatencyMs.flash
  return isUp && latencyMs >= limitMs
}

/** The slowest comes first. */
export const findSlowOsds = (osds: readonly CephOsd[]): CephOsd[] =>
  osds.filter(isSlow).sort((a, b) => b.latencyMs - a.latencyMs)
