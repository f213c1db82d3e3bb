/**
 * Chooses the storages to which the disks of a backup are restored.
 *
 * Proxmox's parameter `storage` puts all disks on one storage. That would move a container's large data volume to the
 * small storage of its root file system, so for such a container each volume is named with its own storage and size.
 */
import type { GuestConfig, GuestRef, StorageOnNode } from '../../proxmox/port.ts'
import type { Disk } from '../guests/config/drives.ts'
import { printOptions } from '../guests/config/grammar.ts'
import { parseConfig } from '../guests/config/parse.ts'
import { chooseStorage, diskContent, storagesFor } from '../guests/create/choose-storage.ts'

interface Target extends Pick<GuestRef, 'kind' | 'node'> {
  storages: readonly StorageOnNode[]
  /** The storage that a person has chosen for all disks. */
  given: string | undefined
  /** The configuration in the backup, and that of the original now. Each is empty if it is unknown. */
  archived: GuestConfig
  current: GuestConfig
}

export interface DiskPlacement {
  /** The storage of the system disk. */
  storage: string
  /** The disks in the backup, each with the storage that it goes to. */
  disks: Disk[]
}

/**
 * A disk goes where the original has it now, else where it was at the backup, else to the storage of the system disk.
 * @throws UserError as `chooseStorage`
 */
export function placeDisks({ kind, node, storages, given, archived, current }: Target): DiskPlacement {
  const usable = storagesFor(storages, node, diskContent(kind)).map(({ storage }) => storage)
  const findUsableStorage = (...disks: (Disk | undefined)[]): string | undefined =>
    disks.find((disk) => disk && usable.includes(disk.storage))?.storage

  const archivedConfig = parseConfig(archived)
  const currentConfig = parseConfig(current)
  const preferredStorage = given ?? findUsableStorage(currentConfig.systemDisk, archivedConfig.systemDisk)
  // Thin storages take disks that are larger than their free space, so Proxmox decides what fits.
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

/** The parameters that create each volume of a container on its own storage. Proxmox needs the size of all of them. */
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
