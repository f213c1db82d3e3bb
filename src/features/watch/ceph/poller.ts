/**
 * Polls Ceph for the cluster watcher, with as few requests as possible.
 *
 * We read the status every 10 seconds, the list of OSDs (disk daemons) only while one is down, and the usage history
 * for the free space forecast every 30 minutes. A cluster without Ceph is checked again every 10 minutes.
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
/** How often we check whether a cluster without Ceph has it by now. A new Ceph storage triggers a check right away. */
const probeIntervalMs = 10 * 60_000

/** The due times are only kept in memory, so each process has its own schedule. */
export class CephPoller {
  readonly #proxmox: CephRequests
  #storageRows: StorageRows = []
  #hasSeenStorages = false
  #storages: CephSnapshot['storages'] = 'unknown'
  /** Both due times are `ClusterSnapshot.watchedMs` values. */
  #statusDueMs = probeIntervalMs
  #forecastDueMs = 0

  constructor(proxmox: CephRequests) {
    this.#proxmox = proxmox
  }

  /** Call this with every snapshot. Returns an empty object if nothing is due or there is no Ceph, and never throws. */
  async poll(
    { watchedMs, resources, status }: ClusterSnapshot,
    options: CallOptions,
  ): Promise<Pick<ClusterSnapshot, 'ceph'>> {
    if (resources) this.#updateStorageRows(resources.storages)
    if (watchedMs < this.#statusDueMs || !status || !this.#hasSeenStorages) return {}

    // Push the due time back first, so that no second round starts while this one is waiting for responses.
    this.#statusDueMs = watchedMs + probeIntervalMs
    const reading = await readCeph(this.#proxmox, options)
    if (reading.state === 'absent') return {}

    const downOsds = await this.#readDownOsds(reading, status.members, options)
    // Only forecast while Ceph has all its copies, because it overstates a pool's usage while some are missing.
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
