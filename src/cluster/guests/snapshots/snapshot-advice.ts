/**
 * Explains why a guest can't have snapshots. Proxmox just refuses, without saying which disk is the problem.
 *
 * Every disk must support snapshots, either because its storage does (such as ZFS or Ceph) or because it is a qcow2
 * file. We therefore suggest converting raw files to qcow2 if that is enough, and otherwise moving the disk to a
 * suitable storage.
 */
import { UserError } from '../../../core/errors.ts'
import type { Version } from '../../../proxmox/port.ts'
import { prefersQcow2, snapshotSupport } from '../../storage/storage-features.ts'
import { type Disk, formatOf } from '../config/drives.ts'
import { parseConfig } from '../config/parse.ts'
import { diskContent, findStorageOnNode, storagesFor } from '../create/choose-storage.ts'
import type { GuestFacts } from '../guest.ts'

/**
 * Returns an error that says why the guest can't be snapshotted and suggests the smallest fix. It never suggests moving
 * a disk of an HA guest to local storage, because HA couldn't recover the guest then.
 */
export function explainNoSnapshots({ guest, config, state, storages }: GuestFacts, version: Version): UserError {
  const { vmid, node, kind } = guest
  const { disks, hostPaths } = parseConfig(config)
  const getStorageType = ({ storage }: Disk): string => findStorageOnNode(storages, node, storage)?.type ?? 'unknown'
  const canBeQcow2 = ({ key }: Disk, type: string): boolean => kind === 'qemu' && prefersQcow2(key, type, version)

  const unsupportedDisks = disks.filter(
    (disk) => snapshotSupport(getStorageType(disk)) !== 'always' && formatOf(disk) !== 'qcow2',
  )
  const [firstUnsupported] = unsupportedDisks
  // We have no fix to suggest for a physical disk or bind mount, or if all disks look fine.
  if (!firstUnsupported || hostPaths.length > 0) return new UserError('snapshots-unsupported', { vmid })

  // If every such disk can be converted to qcow2 where it is, suggest that.
  const diskToMove = unsupportedDisks.find((disk) => !canBeQcow2(disk, getStorageType(disk)))
  if (!diskToMove) {
    const keys = unsupportedDisks.map(({ key }) => key).join(', ')
    return new UserError('raw-disk-without-snapshots', {
      vmid,
      disk: firstUnsupported.key,
      storage: firstUnsupported.storage,
      disks: keys,
    })
  }

  // Otherwise suggest a storage that can snapshot the first disk that has to move.
  const values = { vmid, disk: diskToMove.key, storage: diskToMove.storage }
  const suitable = storagesFor(storages, node, diskContent(kind))
    .filter(({ type }) => snapshotSupport(type) === 'always' || canBeQcow2(diskToMove, type))
    .filter(({ shared }) => shared || !state.haManaged)
  const [target] = suitable
  if (!target) return new UserError(state.haManaged ? 'no-shared-snapshot-storage' : 'snapshots-unsupported', values)

  // `to` goes after `storage:` in the suggested `vm disk move` command.
  const to = canBeQcow2(diskToMove, target.type) ? `${target.storage} format:qcow2` : target.storage
  const suitableNames = suitable.map(({ storage }) => storage).join(', ')
  return new UserError('disk-without-snapshots', { ...values, able: suitableNames, to })
}
