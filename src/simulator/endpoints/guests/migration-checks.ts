/**
 * Simulates the checks of a migration's volumes that VMs and containers share. The messages and their order follow
 * `QemuMigrate.pm` and `LXC/Migrate.pm`.
 */
import { fail } from '../../base/fault.ts'
import {
  type DriveEntry,
  isUnusedKey,
  listDrives,
  listMounts,
  listUnusedDisks,
  parseDrive,
} from '../../model/drives.ts'
import type { ConfigKeys, GuestConfig, GuestType } from '../../model/guests.ts'
import type { ClusterConfig } from '../../model/model.ts'
import type { StorageEntry } from '../../model/storages.ts'
import { splitVolid, storageOn } from '../storage/storage-access.ts'
import { getLayout, isShared } from '../storage/storage-types.ts'

/** A volume, disc or path that a guest refers to. */
export interface Reference extends DriveEntry {
  /** The most immediate way in which the guest refers to it. */
  use: 'attached' | 'unused' | 'pending change' | 'referenced by snapshot(s)'
  isInSnapshot: boolean
}

/** Lists everything in the guest's configuration, pending changes and snapshots once, sorted by volume ID. */
export function listReferences({ type, keys, pending, snapshots }: GuestConfig): Reference[] {
  const listEntries = (values: ConfigKeys): DriveEntry[] => {
    const entries = [...(type === 'qemu' ? listDrives(values) : listMounts(values)), ...listUnusedDisks(values)]
    if (values.vmstate !== undefined) entries.push({ key: 'vmstate', drive: parseDrive(String(values.vmstate)) })
    return entries
  }
  const pendingKeys = Object.fromEntries(Object.entries(pending).filter(([, value]) => value !== null)) as ConfigKeys
  const saved = snapshots.flatMap((snapshot) => listEntries(snapshot.keys))

  const references = new Map<string, Reference>()
  const add = (entry: DriveEntry, use: Reference['use']): void => {
    const isInSnapshot = saved.some(({ drive }) => drive.file === entry.drive.file)
    references.set(entry.drive.file, { ...entry, use, isInSnapshot })
  }
  // A later use replaces an earlier one.
  for (const entry of listEntries(pendingKeys)) add(entry, 'pending change')
  for (const entry of saved) add(entry, 'referenced by snapshot(s)')
  for (const entry of listEntries(keys)) add(entry, isUnusedKey(entry.key) ? 'unused' : 'attached')
  return [...references.values()].sort((a, b) => (a.drive.file < b.drive.file ? -1 : 1))
}

interface Ends {
  source: string
  target: string
  /** Maps a local storage to the storage to use on the target. */
  mapping(storage: string): string
}

/** Throws unless both nodes have the volume's storage, and the target's allows its content type. */
export function checkStorages(config: ClusterConfig, { type }: GuestConfig, volid: string, ends: Ends): void {
  const [storage, name] = splitVolid(volid)
  const from = storageOn(config, storage, ends.source)
  const to = storageOn(config, isShared(from) ? storage : ends.mapping(storage), ends.target)

  const guestContent = type === 'qemu' ? 'images' : 'rootdir'
  const content = name.startsWith('iso/') ? 'iso' : guestContent
  if (!to.content.includes(content)) {
    throw fail(`${volid}: content type '${content}' is not available on storage '${to.storage}'`)
  }
}

/** Throws unless the target has every storage that a parameter like `targetstorage` names, and they hold guests. */
export function checkTargetStorages(config: ClusterConfig, type: GuestType, map: string, target: string): void {
  for (const pair of map.split(',').filter((entry) => entry !== '1')) {
    const { storage, content } = storageOn(config, pair.split(':').at(-1)!, target)
    if (type === 'qemu' && !content.includes('images')) throw fail(`storage '${storage}' does not support vm images`)
    if (type === 'lxc' && !content.includes('rootdir')) throw fail(`storage '${storage}' does not support CT rootdirs`)
  }
}

/** Returns the VMID in a volume's name, such as the 100 of `local:100/vm-100-disk-0.raw`. */
export const findOwner = (volid: string): number =>
  Number(/-(\d+)-[^/]*$/.exec(volid.replace(/^.*[:/][a-z]+/, ''))?.[1])

/** Returns the base image that is part of a linked clone's name, if it has one. */
export const findBaseName = (volid: string): string | undefined => /[:/](base(?:vol)?-\d+-[^/]+)\//.exec(volid)?.[1]

/** Returns whether the storage can export the volume together with its snapshots. */
export function exportsSnapshots({ type, options }: StorageEntry, volid: string): boolean {
  return ['zfspool', 'btrfs'].includes(type) || (volid.endsWith('.qcow2') && !options['snapshot-as-volume-chain'])
}

/** Throws if no stream format is common to both storages. Only QEMU's mirror of a running VM converts a volume. */
export function checkTransfer(from: StorageEntry, to: StorageEntry, volid: string): void {
  const isZfsMismatch = (from.type === 'zfspool') !== (to.type === 'zfspool')
  const needsFiles = /\.(?:qcow2|vmdk)$/.test(volid) && getLayout(to) !== 'file'
  if (!isZfsMismatch && !needsFiles) return

  const reason = `cannot migrate from storage type '${from.type}' to '${to.type}'`
  throw fail(`storage migration for '${volid}' to storage '${to.storage}' failed - ${reason}`)
}
