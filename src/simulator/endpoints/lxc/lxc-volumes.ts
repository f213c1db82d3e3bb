/**
 * Helpers that create the volumes of a simulated container: `rootfs` and its mount points.
 *
 * A value such as `local-lvm:8` requests a new 8 GiB volume, which becomes a raw image with a file system or, on ZFS, a
 * `subvol`. A value that starts with `/` is a path on the node and needs no volume.
 */
import { badParams } from '../../base/fault.ts'
import { KIB, MIB } from '../../base/sizes.ts'
import { driveValue, isMountKey, isPath, parseDrive } from '../../model/drives.ts'
import type { ConfigKeys } from '../../model/guests.ts'
import type { NodeContext } from '../../model/model.ts'
import type { Context } from '../../requests/router.ts'
import type { Worker } from '../../system/tasks.ts'
import { newDisk } from '../guests/guest-values.ts'
import type { CreatedDrives } from '../qemu/qemu-volumes.ts'
import { requireEnabledStorage, requireVolume } from '../storage/storage-access.ts'
import { getLayout, volumePath } from '../storage/storage-types.ts'
import { createVolume } from '../storage/storage-volumes.ts'

/** Throws if the caller may not allocate space on the storage, or if the storage can't hold container volumes. */
export function checkContainerStorage(ctx: Context, storage: string) {
  ctx.check(`/storage/${storage}`, 'Datastore.AllocateSpace')
  if (requireEnabledStorage(ctx, storage).content.includes('rootdir')) return
  throw badParams({ storage: `storage '${storage}' does not support container directories` })
}

/**
 * Creates the volumes that `keys` requests. Each mount point's final value and each new volume ID are added to
 * `created` as we go, so that the caller can clean up if a later one fails.
 */
export async function makeMounts(
  context: NodeContext,
  vmid: number,
  keys: ConfigKeys,
  worker: Worker,
  created: CreatedDrives,
) {
  for (const key of Object.keys(keys).filter(isMountKey)) {
    const mount = parseDrive(String(keys[key]))
    if (isPath(mount)) {
      created.keys[key] = String(keys[key])
      continue
    }

    const requested = newDisk(mount)
    // The value names an existing volume, so only fill in its size.
    if (!requested) {
      created.keys[key] = driveValue(mount.file, requireVolume(context, mount.file).volume.size, mount)
      continue
    }

    const entry = requireEnabledStorage(context, requested.storage)
    // A size of 0 requests a directory without a size limit.
    const format = requested.gib === 0 || getLayout(entry) === 'zfs' ? 'subvol' : 'raw'
    // Convert GiB to bytes, rounded up to a whole KiB.
    const size = Math.ceil(requested.gib * MIB) * KIB

    const newVolume = { entry, vmid, size, format, content: 'rootdir' as const }
    const { volid, volume } = await createVolume(context, worker, newVolume, created.volids)
    if (format === 'raw') logNewFileSystem(context, worker, size)
    created.keys[key] = driveValue(volid, volume.size, mount)
  }
}

/** The first few block numbers at which ext4 stores a backup of its superblock. */
const SUPERBLOCK_COPIES = [32_768, 98_304, 163_840, 229_376, 294_912, 819_200, 884_736, 1_605_632]

function logNewFileSystem({ sim }: NodeContext, { log }: Worker, bytes: number): void {
  const blockCount = bytes / 4096
  log(`Creating filesystem with ${blockCount} 4k blocks and ${bytes / 16_384} inodes`)
  log(`Filesystem UUID: ${sim.random.uuid()}`)
  log('Superblock backups stored on blocks: ')
  log(`\t${SUPERBLOCK_COPIES.filter((block) => block < blockCount).join(', ')}`)
}

/** Returns the file path of a template or backup. Throws if it doesn't exist. */
export function archivePath(context: NodeContext, volid: string): string {
  const { entry, volume } = requireVolume(context, volid)
  return volumePath(entry, volume.name)
}
