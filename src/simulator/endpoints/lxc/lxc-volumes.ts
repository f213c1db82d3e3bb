/**
 * The volumes of a container: `rootfs` and mount points.
 *
 * A value such as `local-lvm:8` asks Proxmox for a new volume of 8 GiB. It becomes a raw image with a file system, or
 * on ZFS a `subvol`. A value that begins with `/` is a path of the node and needs no volume.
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
import { findStorage, requireEnabledStorage, requireVolume } from '../storage/storage-access.ts'
import { getLayout, volumePath } from '../storage/storage-types.ts'
import { createVolume } from '../storage/storage-volumes.ts'

/** Throws if the storage cannot have volumes of containers. */
export function checkContainerStorage(ctx: Context, storage: string) {
  ctx.check(`/storage/${storage}`, 'Datastore.AllocateSpace')
  if (findStorage(ctx.config, storage).content.includes('rootdir')) return
  throw badParams({ storage: `storage '${storage}' does not support container directories` })
}

/** Creates the new volumes among `keys` and adds them to `made` one by one. */
export async function makeMounts(
  place: NodeContext,
  vmid: number,
  keys: ConfigKeys,
  worker: Worker,
  made: CreatedDrives,
) {
  for (const key of Object.keys(keys).filter(isMountKey)) {
    const mount = parseDrive(String(keys[key]))
    if (isPath(mount)) {
      made.keys[key] = String(keys[key])
      continue
    }

    const requested = newDisk(mount)
    if (!requested) {
      made.keys[key] = driveValue(mount.file, requireVolume(place, mount.file).volume.size, mount)
      continue
    }

    const entry = requireEnabledStorage(place, requested.storage)
    // Size 0 stands for a directory without a limit.
    const format = requested.gib === 0 || getLayout(entry) === 'zfs' ? 'subvol' : 'raw'
    const size = Math.ceil(requested.gib * MIB) * KIB

    const newVolume = { entry, vmid, size, format, content: 'rootdir' as const }
    const { volid, volume } = await createVolume(place, worker, newVolume, made.volids)
    if (format === 'raw') logNewFileSystem(place, worker, size)
    made.keys[key] = driveValue(volid, volume.size, mount)
  }
}

/** The first blocks in which ext4 keeps a copy of its superblock. */
const SUPERBLOCK_COPIES = [32_768, 98_304, 163_840, 229_376, 294_912, 819_200, 884_736, 1_605_632]

function logNewFileSystem({ sim }: NodeContext, { log }: Worker, bytes: number): void {
  const blockCount = bytes / 4096
  log(`Creating filesystem with ${blockCount} 4k blocks and ${bytes / 16_384} inodes`)
  log(`Filesystem UUID: ${sim.random.uuid()}`)
  log('Superblock backups stored on blocks: ')
  log(`\t${SUPERBLOCK_COPIES.filter((block) => block < blockCount).join(', ')}`)
}

/** The path of a template or backup. Throws if it does not exist. */
export function archivePath(place: NodeContext, volid: string): string {
  const { entry, volume } = requireVolume(place, volid)
  return volumePath(entry, volume.name)
}
