/**
 * Explains why a guest cannot have snapshots, which Proxmox refuses without naming the disk that is in the way.
 *
 * Every disk must support them: either its storage does, as ZFS and Ceph do, or it is a file in the format qcow2. So
 * the advice is to convert a raw file where that is enough, and otherwise to move the disk to a storage that is
 * suitable.
 */
import { UserError } from '../../../core/errors.ts'
import type { Version } from '../../../proxmox/port.ts'
import { prefersQcow2, snapshotSupport } from '../../storage/storage-features.ts'
import { type Disk, formatOf } from '../config/drives.ts'
import { parseConfig } from '../config/parse.ts'
import { diskContent, findStorageOnNode, storagesFor } from '../create/choose-storage.ts'
import type { GuestFacts } from '../guest.ts'

/**
 * Why Proxmox cannot take a snapshot of this guest, with the smallest change that would allow it. A guest under HA is never
 * advised to use local storage, because HA could then not recover it.
 */
export function explainNoSnapshots({ guest, config, state, storages }: GuestFacts, version: Version): UserError {
  const { vmid, node, kind } = guest
  const { disks, hostPaths } = parseConfig(config)
  const getStorageType = ({ storage }: Disk): string => findStorageOnNode(storages, node, storage)?.type ?? 'unknown'
  const canBeQcow2 = ({ key }: Disk, type: string): boolean => kind === 'qemu' && prefersQcow2(key, type, version)

  const obstacles = disks.filter(
    (disk) => snapshotSupport(getStorageType(disk)) !== 'always' && formatOf(disk) !== 'qcow2',
  )
  const [firstObstacle] = obstacles
  if (!firstObstacle || hostPaths.length > 0) return new UserError('snapshots-unsupported', { vmid })

  const diskToMove = obstacles.find((disk) => !canBeQcow2(disk, getStorageType(disk)))
  if (!diskToMove) {
    const keys = obstacles.map(({ key }) => key).join(', ')
    return new UserError('raw-disk-without-snapshots', {
      vmid,
      disk: firstObstacle.key,
      storage: firstObstacle.storage,
      disks: keys,
    })
  }

  const values = { vmid, disk: diskToMove.key, storage: diskToMove.storage }
  const suitable = storagesFor(storages, node, diskContent(kind))
    .filter(({ type }) => snapshotSupport(type) === 'always' || canBeQcow2(diskToMove, type))
    .filter(({ shared }) => shared || !state.haManaged)
  const [target] = suitable
  if (!target) return new UserError(state.haManaged ? 'no-shared-snapshot-storage' : 'snapshots-unsupported', values)

  const to = canBeQcow2(diskToMove, target.type) ? `${target.storage} format:qcow2` : target.storage
  const suitableNames = suitable.map(({ storage }) => storage).join(', ')
  return new UserError('disk-without-snapshots', { ...values, able: suitableNames, to })
}
