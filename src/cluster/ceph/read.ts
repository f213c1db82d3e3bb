/**
 * Finds out whether the cluster has its own Ceph, and which node to query about it.
 *
 * A request for Ceph's status fails if Ceph isn't installed on the responding node, isn't set up, or has lost the
 * majority of its monitors. Callers need to distinguish these cases: it is safe to stop a node in a cluster without
 * Ceph, but not in one whose Ceph can't be read. Ceph may be installed on only some nodes, so after "not installed" we
 * try another node.
 */
import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import { PveError } from '../../proxmox/errors/errors.ts'
import type { CallOptions } from '../../proxmox/http/call-options.ts'
import type { Proxmox, StorageConfig } from '../../proxmox/port.ts'
import type { CephState, CephStatus } from '../../proxmox/replies/ceph-status.ts'
import { isCephType } from '../storage/storage-types.ts'

/**
 * The result of reading Ceph's status. `absent` means that the cluster has no Ceph of its own, `silent` that the
 * monitors don't respond, and `unreadable` that the request failed for another reason.
 */
export type CephReading = { state: 'absent' | 'silent' | 'unreadable' } | { state: 'running'; status: CephStatus }

export type CephReader = Pick<
  Proxmox,
  'clusterCephState' | 'cephState' | 'cephVersions' | 'clusterStatus' | 'storageConfig'
>

/** Returns whether the storage is on the cluster's own Ceph. One that lists monitors is on an external Ceph. */
export const isOnOwnCeph = (storage: StorageConfig): boolean =>
  isCephType(storage) && storage.options.monhost === undefined

/** Reads the status of the cluster's own Ceph, usually with one request. Never throws. */
export async function readCeph(proxmox: CephReader, options: CallOptions = {}): Promise<CephReading> {
  try {
    const response = await readStateFromCephNode(proxmox, options)
    if (response.state === 'running') return response
    return { state: response.state === 'no-quorum' ? 'silent' : 'absent' }
  } catch (error) {
    // Proxmox responds with HTTP 501 to a path that it doesn't have, so this installation has no Ceph API.
    if (error instanceof PveError && error.status === 501) return { state: 'absent' }

    // Report `absent` if no storage uses the cluster's Ceph, so that a failed request doesn't block such a cluster.
    const mayUseCeph = await proxmox.storageConfig(options).then(
      (storages) => storages.some(isOnOwnCeph),
      () => true,
    )
    return { state: mayUseCeph ? 'unreadable' : 'absent' }
  }
}

/**
 * Reads Ceph's state. If the responding node has no Ceph installed (it may only run guests), retries on one that has.
 */
async function readStateFromCephNode(proxmox: CephReader, options: CallOptions): Promise<CephState> {
  const response = await proxmox.clusterCephState(options)
  if (response.state !== 'not-installed') return response

  const cephNodes = Object.keys(await proxmox.cephVersions(options))
  if (cephNodes.length === 0) return response

  const { members } = await proxmox.clusterStatus(options)
  const onlineCephNode = members.find(({ name, online }) => online && cephNodes.includes(name))
  return proxmox.cephState(onlineCephNode?.name ?? cephNodes[0]!, options)
}

/**
 * Chooses an online node to query for OSDs and pools. Prefers one with a monitor, which certainly has Ceph installed.
 */
export function chooseCephNode(
  { monitors }: CephStatus,
  members: readonly { name: string; online: boolean }[],
): string {
  const onlineNames = listUpNodes(members)
  const onlineMonitor = monitors.find(({ name, isInQuorum }) => isInQuorum && onlineNames.includes(name))
  return onlineMonitor?.name ?? onlineNames[0] ?? 'localhost'
}
