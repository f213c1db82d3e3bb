/**
 * Explains a VM with the status `io-error`. QEMU has paused such a VM because a write to its disk failed, but Proxmox's
 * list of guests does not say why. So the storages of its disks are checked: one may be full, or unavailable on the
 * VM's node.
 */
import { storagesInUse } from '../../../cluster/guests/config/parse.ts'
import { isUsable, judgeStorage } from '../../../cluster/storage/lost-storages.ts'
import type { GuestConfig, StorageOnNode } from '../../../proxmox/port.ts'
import type { FreezeCause } from './guest-fault.ts'

/** File systems and Ceph refuse writes before the last byte is used: ext4 reserves 5 %, and Ceph stops at 95 %. */
const fullRatio = 0.94

const getUsedRatio = ({ used = 0, total = 0 }: StorageOnNode): number => (total === 0 ? 0 : used / total)

/** Why a VM on this node cannot write, as far as the storages of its disks show it. */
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
