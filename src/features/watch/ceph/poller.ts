/**
 * Reads Ceph, the cluster's distributed storage, for the watcher, with as few requests as possible.
 *
 * The status is read every 10 seconds, the list of OSDs (disk daemons) only while one is down, and the usage history
 * for the forecast of free space every 30 minutes. A cluster without Ceph is asked again every 10 minutes.
 */
import { type CephReader, type CephReading, chooseCephNode, readCeph } from '../../../cluster/ceph/read.ts'
import { judgeRedundancy } from '../../../cluster/ceph/redundancy.ts'
import { type CephStorageUsage, readStorageUsage } from '../../../cluster/ceph/status/status-details.ts'
import { isCephType } from '../../../cluster/storage/storage-types.ts'
import { bestEffort } from '../../../core/observed.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import type { Proxmox } from '../../../proxmox/port.ts'
import type { CephOsd } from '../../../proxmox/replies/ceph.ts'
import type { ClusterSnapshot } from '../snapshot.ts'

export type CephRequests = CephReader & Pick<Proxmox, 'cephOsds' | 'storageHistory'>

export interface CephSnapshot {
  reading: CephReading
  downOsds: Pick<CephOsd, 'id' | 'node'>[] | 'unknown'
  storages: CephStorageUsage[] | 'unknown'
}

type StorageRows = NonNullable<ClusterSnapshot['resources']>['storages']

const statusIntervalMs = 10_000
const forecastIntervalMs = 30 * 60_000
/** How often a cluster without Ceph is asked whether it has one by now. A new Ceph storage ends the wait. */
const probeIntervalMs = 10 * 60_000

/** Keeps its due times in memory, so each process has its own schedule. */
export class CephPoller {
  readonly #proxmox: CephRequests
  #storageRows: StorageRows = []
  #hasSeenStorages = false
  #storages: CephSnapshot['storages'] = 'unknown'
  /** Both due times are on the clock of `ClusterSnapshot.watchedMs`. */
  #statusDueMs = probeIntervalMs
  #forecastDueMs = 0

  constructor(proxmox: CephRequests) {
    this.#proxmox = proxmox
  }

  /** Call it with every snapshot. The result is empty if no request is due. It never throws. */
  async poll(
    { watchedMs, resources, status }: ClusterSnapshot,
    options: CallOptions,
  ): Promise<Pick<ClusterSnapshot, 'ceph'>> {
    if (resources) this.#updateStorageRows(resources.storages)
    if (watchedMs < this.#statusDueMs || !status || !this.#hasSeenStorages) return {}

    // No second round begins while this one waits for its answers.
    this.#statusDueMs = watchedMs + probeIntervalMs
    const reading = await readCeph(this.#proxmox, options)
    if (reading.state === 'absent') return {}

    const downOsds = await this.#readDownOsds(reading, status.members, options)
    // Ceph overstates the usage of a pool while copies are missing.
    const hasAllCopies = reading.state === 'running' && judgeRedundancy(reading.status) === 'whole'
    if (hasAllCopies) await this.#refreshForecasts(watchedMs, options)

    this.#statusDueMs = watchedMs + statusIntervalMs
    return { ceph: { reading, downOsds, storages: this.#storages } }
  }

  #updateStorageRows(storages: StorageRows): void {
    const cephRows = storages.filter(({ type = '' }) => isCephType({ type }))
    const hasNewStorage = cephRows.length > this.#storageRows.length
    if (hasNewStorage) {
      this.#statusDueMs = 0
      this.#forecastDueMs = 0
    }
    this.#storageRows = cephRows
    this.#hasSeenStorages = true
  }

  async #readDownOsds(
    reading: CephReading,
    members: readonly { name: string; online: boolean }[],
    options: CallOptions,
  ): Promise<CephSnapshot['downOsds']> {
    if (reading.state !== 'running') return 'unknown'
    const { status } = reading
    if (status.upOsdCount === status.osdCount) return []
    if (!status.hasActiveManager) return 'unknown'

    try {
      const osds = await this.#proxmox.cephOsds(chooseCephNode(status, members), options)
      return osds.filter(({ isUp }) => !isUp).map(({ id, node }) => ({ id, node }))
    } catch {
      return 'unknown'
    }
  }

  async #refreshForecasts(watchedMs: number, options: CallOptions): Promise<void> {
    const isNoneAvailable =
      this.#storageRows.length > 0 && this.#storageRows.every(({ status }) => status !== 'available')
    if (watchedMs < this.#forecastDueMs || isNoneAvailable) return

    this.#forecastDueMs = watchedMs + forecastIntervalMs
    const reading = readStorageUsage(this.#proxmox, this.#storageRows, options)
    this.#storages = (await bestEffort(reading, 'an unknown forecast begins and ends no problem')) ?? 'unknown'
  }
}
