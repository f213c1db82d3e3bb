/**
 * Chooses the storages that a backup's disks are restored to.
 *
 * Proxmox's `storage` parameter puts all disks on one storage. That could move a container's large data volume to the
 * small storage of its root file system, so for such a container we specify each volume's storage and size separately.
 */
import type { GuestConfig, GuestRef, StorageOnNode } from '../../proxmox/port.ts'
import type { Disk } from '../guests/config/drives.ts'
import { printOptions } from '../guests/config/grammar.ts'
import { parseConfig } from '../guests/config/parse.ts'
import { chooseStorage, diskContent, storagesFor } from '../guests/create/choose-storage.ts'

interface RestoreTarget extends Pick<GuestRef, 'kind' | 'node'> {
  storages: readonly StorageOnNode[]
  /** The storage that the user chose for all disks, if any. */
  given: string | undefined
  /** The configuration stored in the backup, and the original guest's current one. Each is empty if it is unknown. */
  archived: GuestConfig
  current: GuestConfig
}

export interface DiskPlacement {
  /** The storage of the system disk. */
  storage: string
  /** The disks in the backup, each with `storage` set to its destination. */
  disks: Disk[]
}

/**
 * Chooses a storage for each disk. Unless the user specified one, this is the first that the node can use of: the
 * disk's current storage, its storage at the time of the backup, and the system disk's storage.
 * @throws UserError the same errors as `chooseStorage`
 */
export function placeDisks({ kind, node, storages, given, archived, current }: RestoreTarget): DiskPlacement {
  const usableStorages = storagesFor(storages, node, diskContent(kind)).map(({ storage }) => storage)
  const findUsableStorage = (...disks: (Disk | undefined)[]): string | undefined =>
    disks.find((disk) => disk && usableStorages.includes(disk.storage))?.storage

  const archivedConfig = parseConfig(archived)
  const currentConfig = parseConfig(current)
  const preferredStorage = given ?? findUsableStorage(currentConfig.systemDisk, archivedConfig.systemDisk)
  // Pass a size of 0 and let Proxmox decide what fits, since thin storages accept disks larger than their free space.
  const { storage } = chooseStorage(storages, node, { kind, storage: preferredStorage, disk: { bytes: 0 } })
  if (given !== undefined) return { storage, disks: archivedConfig.disks.map((disk) => ({ ...disk, storage })) }

  const findCurrentDisk = ({ key }: Disk): Disk | undefined => currentConfig.disks.find((disk) => disk.key === key)
  return {
    storage,
    disks: archivedConfig.disks.map((disk) => ({
      ...disk,
      storage: findUsableStorage(findCurrentDisk(disk), disk) ?? storage,
    })),
  }
}

export const isOnOneStorage = ({ storage, disks }: DiskPlacement): boolean =>
  disks.every((disk) => disk.storage === storage)

const bytesPerGiB = 2 ** 30

/**
 * Builds the restore parameters that create each container volume on its own storage, such as `rootfs: 'local-lvm:8'`.
 * Returns `undefined` if there is no `rootfs` or any size is unknown, because Proxmox needs all the sizes.
 */
export function mountParams({ disks }: DiskPlacement): Record<string, string> | undefined {
  const hasRootfs = disks.some(({ key }) => key === 'rootfs')
  const hasAllSizes = disks.every(({ bytes }) => bytes !== undefined)
  if (!hasRootfs || !hasAllSizes) return undefined

  return Object.fromEntries(
    disks.map(({ key, storage, bytes = 0, options }) => [
      key,
      printOptions({ volume: `${storage}:${bytes / bytesPerGiB}`, ...options, size: undefined }, 'volume'),
    ]),
  )
}

export const describeDisks = (disks: readonly Disk[]): string =>
  disks.map(({ key, storage }) => `${key}: ${storage}`).join(', ')
