/**
 * Finds out whether the cluster has its own Ceph, and which node can answer questions about it.
 *
 * Proxmox answers a request for Ceph's status with an error if Ceph is not installed on the node that was asked, is not
 * set up, or has lost the majority of its monitors. Callers must tell these apart: a cluster without Ceph may stop a
 * node, while one whose Ceph cannot be read may not. Not every node need have Ceph, so "not installed" is checked on
 * another.
 */
import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import { PveError } from '../../proxmox/errors/errors.ts'
import type { CallOptions } from '../../proxmox/http/call-options.ts'
import type { Proxmox, StorageConfig } from '../../proxmox/port.ts'
import type { CephState, CephStatus } from '../../proxmox/replies/ceph-status.ts'
import { isCephType } from '../storage/storage-types.ts'

/** `silent`: its monitors do not answer. `unreadable`: the request failed for another reason. */
export type CephReading = { state: 'absent' | 'silent' | 'unreadable' } | { state: 'running'; status: CephStatus }

export type CephReader = Pick<
  Proxmox,
  'clusterCephState' | 'cephState' | 'cephVersions' | 'clusterStatus' | 'storageConfig'
>

/** A storage that names monitors is on a Ceph outside of the cluster. */
export const isOnOwnCeph = (storage: StorageConfig): boolean =>
  isCephType(storage) && storage.options.monhost === undefined

/** Reads the status of the cluster's own Ceph, usually with one request. It never throws. */
export async function readCeph(proxmox: CephReader, options: CallOptions = {}): Promise<CephReading> {
  try {
    const answer = await askInstalledNode(proxmox, options)
    if (answer.state === 'running') return answer
    return { state: answer.state === 'no-quorum' ? 'silent' : 'absent' }
  } catch (error) {
    if (error instanceof PveError && error.status === 501) return { state: 'absent' }

    // A failed request must not stand in the way of a cluster that does not use Ceph.
    const mayUseCeph = await proxmox.storageConfig(options).then(
      (storages) => storages.some(isOnOwnCeph),
      () => true,
    )
    return { state: mayUseCeph ? 'unreadable' : 'absent' }
  }
}

/** The node that answers may be one that only runs guests, and has no Ceph. */
async function askInstalledNode(proxmox: CephReader, options: CallOptions): Promise<CephState> {
  const answer = await proxmox.clusterCephState(options)
  if (answer.state !== 'not-installed') return answer

  const cephNodes = Object.keys(await proxmox.cephVersions(options))
  if (cephNodes.length === 0) return answer

  const { members } = await proxmox.clusterStatus(options)
  const onlineCephNode = members.find(({ name, online }) => online && cephNodes.includes(name))
  return proxmox.cephState(onlineCephNode?.name ?? cephNodes[0]!, options)
}

/** The online node to ask for OSDs and pools. One with a monitor certainly has Ceph installed. */
export function chooseCephNode(
  { monitors }: CephStatus,
  members: readonly { name: string; online: boolean }[],
): string {
  const onlineNames = listUpNodes(members)
  const onlineMonitor = monitors.find(({ name, isInQuorum }) => isInQuorum && onlineNames.includes(name))
  return onlineMonitor?.name ?? onlineNames[0] ?? 'localhost'
}
