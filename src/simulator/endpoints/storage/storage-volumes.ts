/**
 * Creates, resizes, clones and deletes the simulator's volumes. Log lines and error messages imitate those of qemu-img,
 * LVM, ZFS and Ceph.
 *
 * A volume is just a record with a name and a size. On a thick storage it takes up its whole size immediately, and on a
 * thin storage only as much as has been written. So a 1 TiB disk can be created on a small thin pool, while thick LVM
 * rejects it for lack of space.
 *
 * Creating or deleting a volume on a shared storage needs a cluster-wide lock, and therefore fails without quorum.
 */

import { fail } from '../../base/fault.ts'
import { GIB, MIB } from '../../base/sizes.ts'
import { noteErasedVolume } from '../../harm/volumes.ts'
import { isPve9, type NodeContext } from '../../model/model.ts'
import { type Backing, getUsedBytes, type StorageEntry, type Volume } from '../../model/storages.ts'
import type { Worker } from '../../system/tasks.ts'
import { activate, type FoundVolume, findVolume, withStorageLock } from './storage-access.ts'
import { baseName, getLayout, imageFormats, parseVolumeName, stripBaseImage, volumePath } from './storage-types.ts'

/** The size of an LVM extent. Volumes that aren't files are rounded up to a multiple of this. */
const EXTENT_BYTES = 4 * MIB
/** The largest file that ext4 allows. */
const MAX_FILE_BYTES = 16 * 1024 * GIB - 4096

type Log = (line: string) => void

interface NewVolume {
  entry: StorageEntry
  vmid: number
  /** The size in bytes. */
  size: number
  /** Defaults to the storage's default format. */
  format?: string | undefined
  /** Defaults to the next free `vm-VMID-disk-N`. */
  name?: string | undefined
  content?: Volume['content']
}

/**
 * Creates a volume while holding the storage's lock. Appends its ID to `createdVolids`, so that the caller can clean up
 * if a later step fails.
 */
export async function createVolume(
  place: NodeContext,
  worker: Worker,
  request: NewVolume,
  createdVolids: string[] = [],
): Promise<FoundVolume> {
  const volume = await withStorageLock(place, request.entry, worker, () => allocate(place, request, worker.log))
  const volid = `${request.entry.storage}:${volume.name}`
  createdVolids.push(volid)
  return { entry: request.entry, backing: activate(place, request.entry), volume, volid }
}

/** Deletes a volume while holding the storage's lock. Does nothing if the volume doesn't exist. */
export async function deleteVolume(place: NodeContext, worker: Worker, volid: string) {
  const found = findVolume(place, volid)
  if (found) await withStorageLock(place, found.entry, worker, () => freeVolume(place, found, worker.log))
}

/** Deletes volumes to clean up after an error, without taking the lock. Logs and skips any that can't be deleted. */
export function discardVolumes(place: NodeContext, volids: string[], log: Log) {
  for (const volid of volids) {
    try {
      const found = findVolume(place, volid)
      if (found) freeVolume(place, found, () => {})
    } catch (error) {
      log(`unable to remove volume '${volid}' - ${(error as Error).message}`)
    }
  }
}

/** Adds a new volume to the storage. If that isn't possible, throws the error that the real tool would report. */
function allocate(place: NodeContext, request: NewVolume, log: Log): Volume {
  const backing = activate(place, request.entry)
  const format = request.format ?? imageFormats(request.entry)[0] ?? 'raw'
  const layout = getLayout(request.entry)
  if (layout === 'iscsi') throw fail(`can't allocate space in iscsi storage`)
  if (!imageFormats(request.entry).includes(format)) throw fail(`unsupported format '${format}'`)

  const name = request.name ?? nextFreeName(backing, request.entry, request.vmid, format)
  if (backing.volumes.some((volume) => volume.name === name)) throw fail(existsError(request.entry, name))

  const size = layout === 'file' ? request.size : Math.ceil(request.size / EXTENT_BYTES) * EXTENT_BYTES
  if (layout === 'file') logFormat(request.entry, name, format, size, log)
  checkSpace(request.entry, backing, name, size)
  if (layout === 'lvm' || layout === 'lvmthin') logNewLogicalVolume(place, request.entry, name, log)

  const volume: Volume = {
    name,
    content: request.content ?? 'images',
    format,
    size,
    vmid: request.vmid,
    ctime: Math.floor(place.sim.clock.now()),
  }
  if (isThin(request.entry)) volume.used = format === 'qcow2' ? qcow2MetadataBytes(size) : 0
  backing.volumes.push(volume)
  return volume
}

/**
 * Logs LVM's output for a new volume. For a thin volume, Proxmox VE 9 runs a second command to turn off automatic
 * activation, which adds a line.
 */
function logNewLogicalVolume({ sim }: NodeContext, entry: StorageEntry, name: string, log: Log): void {
  log(`  Logical volume "${name}" created.`)
  if (getLayout(entry) === 'lvmthin' && isPve9(sim)) log(`  Logical volume ${entry.options.vgname}/${name} changed.`)
}

/** Estimates the space that an empty qcow2 image of this size takes up. */
const qcow2MetadataBytes = (size: number) => 327_680 + Math.floor(size / 16_384)

function existsError(entry: StorageEntry, name: string): string {
  const vg = entry.options.vgname
  if (getLayout(entry) === 'file') return `disk image '${volumePath(entry, name)}' already exists`
  return `lvcreate '${vg}/${name}' error:   Logical Volume "${name}" already exists in volume group "${vg}"`
}

/** Returns whether the storage is thin-provisioned, so that its volumes take up only the space that was written. */
export const isThin = (entry: StorageEntry) => {
  const layout = getLayout(entry)
  return ['file', 'lvmthin', 'rbd'].includes(layout) || (layout === 'zfs' && Number(entry.options.sparse ?? 0) === 1)
}

export const getFreeBytes = (backing: Backing) => Math.max(0, backing.total - getUsedBytes(backing))

const describeQcow2 = (size: string) =>
  `fmt=qcow2 cluster_size=65536 extended_l2=off preallocation=metadata compression_type=zlib size=${size} lazy_refcounts=off refcount_bits=16`

const describeLinkedQcow2 = (size: number, backingFile: string) =>
  `fmt=qcow2 cluster_size=131072 extended_l2=on preallocation=metadata compression_type=zlib size=${size} backing_file=${backingFile} backing_fmt=qcow2 lazy_refcounts=off refcount_bits=16`

/** Logs the line that `qemu-img create` prints. */
function logFormat(entry: StorageEntry, name: string, format: string, size: number, log: Log) {
  // Use a `BigInt`, because a very large number would be printed with an exponent.
  const digits = BigInt(size).toString()
  if (format === 'subvol') return

  let options = format === 'qcow2' ? describeQcow2(digits) : `fmt=${format} size=${digits}`
  if (format === 'raw') options += ' preallocation=off'
  log(`Formatting '${volumePath(entry, name)}', ${options}`)
}

/** Throws the storage tool's error if a new volume doesn't fit. A thin storage accepts more than its free space. */
function checkSpace(entry: StorageEntry, backing: Backing, name: string, size: number) {
  const layout = getLayout(entry)
  const free = getFreeBytes(backing)
  const vg = String(entry.options.vgname)

  if (layout === 'file' && size > MAX_FILE_BYTES) {
    const { format } = parseVolumeName(entry, name)
    const hint = format === 'qcow2' ? ' (try using a larger cluster size)' : ''
    throw fail(
      `unable to create image: qemu-img: ${volumePath(entry, name)}: ` +
        `The image size is too large for file format '${format}'${hint}`,
    )
  }

  if (layout === 'file' && free < MIB) {
    throw fail(
      `unable to create image: qemu-img: ${volumePath(entry, name)}: Could not write metadata: No space left on device`,
    )
  }

  if (layout === 'lvm' && size > free) {
    throw fail(
      `lvcreate '${vg}/${name}' error:   Volume group "${vg}" has insufficient free space ` +
        `(${Math.floor(free / EXTENT_BYTES)} extents): ${Math.ceil(size / EXTENT_BYTES)} required.`,
    )
  }

  if (layout === 'lvmthin' && free === 0) {
    throw fail(
      `lvcreate '${vg}/${name}' error:   Cannot create new thin volume, ` +
        `free space in thin pool ${vg}/${entry.options.thinpool} reached threshold.`,
    )
  }

  if (layout === 'zfs' && size > free && !isThin(entry)) {
    throw fail(`zfs error: cannot create '${entry.options.pool}/${name}': out of space`)
  }

  if (layout === 'rbd' && free === 0) {
    throw fail(`rbd create '${name}' error: rbd: create error: (28) No space left on device`)
  }
}

/** Returns a name for the guest's next disk, using the lowest disk number that is free on this storage. */
function nextFreeName(backing: Backing, entry: StorageEntry, vmid: number, format: string): string {
  const diskName = new RegExp(`^(?:vm|base|subvol|basevol)-${vmid}-disk-(\\d+)`)
  const usedNumbers = new Set(backing.volumes.map(({ name }) => diskName.exec(baseName(name))?.[1]))
  let number = 0
  while (usedNumbers.has(String(number))) number += 1

  const kind = format === 'subvol' ? 'subvol' : 'vm'
  return imageName(entry, vmid, `${kind}-${vmid}-disk-${number}`, format)
}

/** Returns the full volume name for an image called `stem`, such as `100/vm-100-disk-0.raw` on a file storage. */
export function imageName(entry: StorageEntry, vmid: number, stem: string, format: string): string {
  if (getLayout(entry) === 'file') return `${vmid}/${stem}.${format}`
  return format === 'qcow2' ? `${stem}.qcow2` : stem
}

/** Removes the volume from its storage. Throws if linked clones still use it as their base image. */
export function freeVolume(place: NodeContext, found: FoundVolume, log: Log) {
  const { backing, entry, volume, volid } = found
  if (backing.volumes.some((other) => other.parent === volume.name)) {
    throw fail(`base volume '${volid}' is still in use by linked cloned`)
  }
  noteErasedVolume(place, found)
  backing.volumes.splice(backing.volumes.indexOf(volume), 1)
  if (getLayout(entry) === 'lvm' || getLayout(entry) === 'lvmthin') {
    log(`  Logical volume "${baseName(volume.name)}" successfully removed.`)
  }
}

/** Reassigns the volume to the guest `vmid`, and renames it to that guest's next free disk name. */
export function renameVolume({ entry, backing, volume }: FoundVolume, vmid: number) {
  volume.name = nextFreeName(backing, entry, vmid, volume.format)
  volume.vmid = vmid
}

export function resizeVolume({ entry, backing, volume }: FoundVolume, size: number, log: Log) {
  const layout = getLayout(entry)
  if (layout === 'file' && size > MAX_FILE_BYTES) {
    log('qemu-img: Could not resize file: File too large')
    const options = `'--preallocation=${volume.format === 'qcow2' ? 'metadata' : 'off'}' -f ${volume.format}`
    const command = `/usr/bin/qemu-img resize ${options} ${volumePath(entry, volume.name)} ${size}`
    throw fail(`command '${command}' failed: exit code 1`)
  }

  const addedBytes = size - volume.size
  const lv = `${entry.options.vgname}/${baseName(volume.name)}`
  if (!isThin(entry) && addedBytes > getFreeBytes(backing)) {
    if (layout !== 'lvm') {
      throw fail(`zfs error: cannot set property for '${entry.options.pool}/${volume.name}': out of space`)
    }
    throw fail(`command '/sbin/lvextend -L ${Math.ceil(size / 1024)}k /dev/${lv}' failed: exit code 5`)
  }

  if (layout === 'file') log('Image resized.')
  if (layout === 'lvm' || layout === 'lvmthin') {
    const describeSize = (bytes: number) =>
      `${(bytes / GIB).toFixed(2)} GiB (${Math.ceil(bytes / EXTENT_BYTES)} extents)`
    log(`  Size of logical volume ${lv} changed from ${describeSize(volume.size)} to ${describeSize(size)}.`)
    log(`  Logical volume ${lv} successfully resized.`)
  }
  if (layout === 'rbd') log('Resizing image: 100% complete...done.')

  volume.size = layout === 'file' ? size : Math.ceil(size / EXTENT_BYTES) * EXTENT_BYTES
}

/**
 * Turns a volume into a base image for linked clones by renaming `vm-…` to `base-…`, or `subvol-…` to `basevol-…`.
 * Returns the new name.
 */
export function makeBase({ entry, volume }: FoundVolume): string {
  const stem = baseName(volume.name)
  volume.name = volume.name.slice(0, -stem.length) + stem.replace(/^vm-/, 'base-').replace(/^subvol-/, 'basevol-')
  // Throws if the new name is invalid.
  parseVolumeName(entry, volume.name)
  return volume.name
}

/** Creates a linked clone of a volume for the guest `vmid`. It takes up almost no space until it is written to. */
export function linkVolume(place: NodeContext, found: FoundVolume, vmid: number, log: Log): Volume {
  const { entry, backing, volume } = found
  const layout = getLayout(entry)
  const cloneName = nextFreeName(backing, entry, vmid, layout === 'file' ? 'qcow2' : volume.format)
  const base = stripBaseImage(volume.name)

  if (layout === 'file') {
    log(`clone ${base}: images, ${baseName(cloneName)}, ${vmid} to ${baseName(cloneName)} (base=../${base})`)
    log(`Formatting '${volumePath(entry, cloneName)}', ${describeLinkedQcow2(volume.size, `../${base}`)}`)
  } else if (layout === 'lvmthin') {
    logNewLogicalVolume(place, entry, cloneName, log)
  }

  const clone: Volume = {
    name: layout === 'lvmthin' ? cloneName : `${base}/${cloneName}`,
    content: volume.content,
    format: layout === 'file' ? 'qcow2' : volume.format,
    size: volume.size,
    // A new qcow2 file takes up 516 KiB for its metadata.
    used: layout === 'file' ? 528_384 : 0,
    vmid,
    ctime: Math.floor(place.sim.clock.now()),
  }
  // A thin LVM clone keeps its data even if its base is deleted, so Proxmox doesn't track that dependency.
  if (layout !== 'lvmthin') clone.parent = volume.name
  backing.volumes.push(clone)
  return clone
}
