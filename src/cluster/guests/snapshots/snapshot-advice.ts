import { Refused } from '../../../core/errors.ts'
import type { Version } from '../../../proxmox/port.ts'
import { prefersQcow2, snapshotSupport } from '../../storage/storage-features.ts'
import { type Disk, formatOf } from '../config/drives.ts'
import { parseConfig } from '../config/parse.ts'
import { diskContent, findStorage, storagesFor } from '../create/choose-storage.ts'
import type { GuestFacts } from '../guest.ts'

/**
 * Why Proxmox cannot take a snapshot of this guest, with the smallest change that would allow it. A guest under HA is never
 * advised to use local storage, because HA could then not recover it.
 */
export function whyNoSnapshots({ guest, config, state, storages }: GuestFacts, version: Version): Refused {
  const { vmid, node, kind } = guest
  const { disks, hostPaths } = parseConfig(config)
  const typeOf = ({ storage }: Disk): string => findStorage(storages, node, storage)?.type ?? 'unknown'
  const canBeQcow2 = ({ key }: Disk, type: string): boolean => kind === 'qemu' && prefersQcow2(key, type, version)
  const obstacles = disks.filter((disk) => snapshotSupport(typeOf(disk)) !== 'always' && formatOf(disk) !== 'qcow2')
  const [first] = obstacles
  if (!first || hostPaths.length > 0) return new Refused('snapshots-unsupported', { vmid })

  const mustMove = obstacles.find((disk) => !canBeQcow2(disk, typeOf(disk)))
  if (!mustMove) {
    const keys = obstacles.map(({ key }) => key).join(', ')
    return new Refused('raw-disk-without-snapshots', { vmid, disk: first.key, storage: first.storage, disks: keys })
  }
  const values = { vmid, disk: mustMove.key, storage: mustMove.storage }
  const able = storagesFor(storages, node, diskContent(kind))
    .filter(({ type }) => snapshotSupport(type) === 'always' || canBeQcow2(mustMove, type))
    .filter(({ shared }) => shared || !state.haManaged)
  const [target] = able
  if (!target) return new Refused(state.haManaged ? 'no-shared-snapshot-storage' : 'snapshots-unsupported', values)
  const to = canBeQcow2(mustMove, target.type) ? `${target.storage} format:qcow2` : target.storage
  return new Refused('disk-without-snapshots', { ...values, able: able.map(({ storage }) => storage).join(', '), to })
}
