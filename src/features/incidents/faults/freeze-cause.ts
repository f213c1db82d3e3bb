/**
 * Finds out why a VM has the status `io-error`.
 *
 * QEMU pauses a VM when a write to its disk fails, but Proxmox's guest list doesn't say why it failed. So we check the
 * storages that hold the VM's disks. One of them may be full, or unavailable on the VM's node.
 */
import { storagesInUse } from '../../../cluster/guests/config/parse.ts'
import { isUsable, judgeStorage } from '../../../cluster/storage/lost-storages.ts'
import type { GuestConfig, StorageOnNode } from '../../../proxmox/port.ts'
import type { FreezeCause } from './guest-fault.ts'

/** The usage from which a storage counts as full. Writes fail early, since ext4 reserves 5% and Ceph stops at 95%. */
const fullRatio = 0.94

const getUsedRatio = ({ used = 0, total = 0 }: StorageOnNode): number => (total === 0 ? 0 : used / total)

/** Returns why a VM on `node` can't write, as far as the storages of its disks reveal it. */
export function findFreezeCause(config: GuestConfig, node: string, storages: readonly StorageOnNode[]): FreezeCause {
  const disks = storagesInUse(config).filter(({ cdrom }) => !cdrom)
  const nodeStorages = storages.filter((row) => row.node === node)
  const diskStorages = nodeStorages.filter((row) => disks.some(({ storage }) => storage === row.storage))

  const [fullest] = diskStorages.toSorted((a, b) => getUsedRatio(b) - getUsedRatio(a))
  if (fullest && getUsedRatio(fullest) >= fullRatio) {
    return { code: 'storage-full', storage: fullest.storage, usedBytes: fullest.used!, totalBytes: fullest.total! }
  }

  const lost = diskStorages.find((row) => judgeStorage(row, nodeStorages) === 'lost')
  if (lost) return { code: 'storage-unavailable', storage: lost.storage }
  return diskStorages.length > 0 && diskStorages.every(isUsable)
    ? { code: 'storages-fine' }
    : { code: 'storages-unread' }
}
