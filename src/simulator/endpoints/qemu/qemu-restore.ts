/**
 * Simulates restoring a VM from a `vzdump` backup, either to a new VMID or over an existing VM. This is what
 * `POST /nodes/{node}/qemu` does when it has the `archive` parameter.
 *
 * A simulated backup only holds the VM's configuration, so we create empty disks of the same sizes and wait as long as
 * reading them would take. Restoring passed-through devices needs `root@pam`, which is only checked in the task. As in
 * Proxmox, a failed restore to a new VMID leaves an empty VM behind.
 *
 * Unlike Proxmox, we only delete an overwritten VM's disks after the new ones are complete.
 */

import { badParams, fail } from '../../base/fault.ts'
import type { Json } from '../../base/reply.ts'
import { type DriveEntry, driveValue, isCloudinit, listDisks, sizeOfDrive } from '../../model/drives.ts'
import type { ConfigKeys } from '../../model/guests.ts'
import { type Context, checkQuorum } from '../../requests/router.ts'
import { canCleanUp, type TaskHandle } from '../../system/tasks.ts'
import { addGuest, checkLock, editGuest, findGuestOnNode, unlock } from '../guests/guest-configs.ts'
import { withGuestLock } from '../guests/guest-locks.ts'
import { identityKeys, readConfigKeys, withNewMacs } from '../guests/guest-values.ts'
import { localtime } from '../ha/ha-read.ts'
import { type FoundVolume, requireEnabledStorage, requireVolume, splitVolid } from '../storage/storage-access.ts'
import { copySeconds, waitInSteps } from '../storage/storage-copy.ts'
import { volumePath } from '../storage/storage-types.ts'
import { createVolume, discardVolumes } from '../storage/storage-volumes.ts'
import { supportedFormat } from './qemu-copy.ts'
import { startInTask } from './qemu-power.ts'
import { checkKeys } from './qemu-rights.ts'
import { findOwnedVolume, makeCloudinit } from './qemu-volumes.ts'

export function restore(ctx: Context): Json {
  const { vmid } = ctx
  const archive = ctx.str('archive')
  ctx.checkAny(`/storage/${splitVolid(archive)[0]}`, 'Datastore.Audit', 'Datastore.AllocateSpace')
  const targetStorage = ctx.optStr('storage')
  if (targetStorage !== undefined) ctx.check(`/storage/${targetStorage}`, 'Datastore.AllocateSpace')
  checkQuorum(ctx)

  const backup = requireVolume(ctx, archive)
  const { content, archived } = backup.volume
  if (content !== 'backup' || archived === undefined) throw badParams({ archive: 'not a VM backup archive' })

  const overwritten = reserveVmid(ctx)
  const shouldStart = ctx.flag('start')
  return ctx.task('qmrestore', vmid, async (task) => {
    await withGuestLock(ctx, vmid, task, () => extract(ctx, task, backup, archived, overwritten))
    if (shouldStart) startInTask(ctx, task, vmid)
  })
}

/**
 * Locks the VMID for the restore. Returns the configuration that will be overwritten, or `undefined` for a new VM.
 * Overwriting needs `force` and a stopped VM on this node.
 */
function reserveVmid(ctx: Context): ConfigKeys | undefined {
  const { vmid } = ctx
  const existing = ctx.config.guests.get(vmid)
  if (!existing) {
    addGuest(ctx, vmid, {}, 'create')
    return undefined
  }

  const restoreError = (reason: string) => fail(`unable to restore VM ${vmid} - ${reason}`)
  if (!ctx.flag('force') || !findGuestOnNode(ctx, vmid))
    throw restoreError(`VM ${vmid} already exists on node '${existing.node}'`)
  checkLock(existing)
  if (ctx.node.processes.has(vmid)) throw restoreError('vm is running')

  existing.lock = 'create'
  return existing.keys
}

/**
 * Runs the restore: validates the backup, recreates its disks, and then replaces the VM's configuration. On an error,
 * deletes the new volumes and unlocks the VM.
 *
 * @param archived The configuration stored in the backup.
 * @param overwritten The configuration of the VM that is being replaced, if any.
 */
async function extract(
  ctx: Context,
  task: TaskHandle,
  { entry, volume }: FoundVolume,
  archived: ConfigKeys,
  overwritten: ConfigKeys | undefined,
) {
  const { vmid } = ctx
  const createdVolids: string[] = []
  const path = volumePath(entry, volume.name)

  try {
    if (volume.name.includes('vzdump-lxc-')) {
      throw fail(`ERROR: file '${path}' does not look like a QemuServer vzdump backup`)
    }
    // Check that the caller may configure the backup's USB and PCI devices.
    const devices = Object.entries(archived).filter(([key]) => /^(?:usb|hostpci)\d+$/.test(key))
    checkKeys(ctx, vmid, Object.fromEntries(devices))

    task.log(describeRestoreCommand(entry, volume.name))
    // Log the archive's contents. A disk with `backup=0` is in the configuration, but has no data in the archive.
    const excludedDisks = listDisks(archived).filter(({ key }) =>
      /\bbackup=(?:0|no|off|false)\b/.test(String(archived[key])),
    )
    const disks = listDisks(archived).filter(
      ({ key, drive }) => !isCloudinit(drive) && !excludedDisks.some((disk) => disk.key === key),
    )
    task.log(`CFG: size: ${JSON.stringify(archived).length} name: qemu-server.conf`)
    for (const [i, { key, drive }] of disks.entries()) {
      task.log(`DEV: dev_id=${i + 1} size: ${sizeOfDrive(drive)} devname: drive-${key}`)
    }
    task.log(`CTIME: ${localtime(volume.ctime)}`)

    const keys: ConfigKeys = { ...archived }
    // Drop the disks that were excluded from the backup. Proxmox turns their lines into comments (see
    // `restore_update_config_line` in `QemuServer.pm`).
    for (const { key } of excludedDisks) delete keys[key]
    for (const disk of disks) keys[disk.key] = await createDisk(ctx, task, disk, createdVolids)
    if (volume.isCorrupt) {
      task.log('vma: restore failed - wrong vma extent header chechsum')
      throw fail(`command 'set -o pipefail && zstd -q -d -c ${path} | vma extract -v -' failed: exit code 133`)
    }
    const totalBytes = disks.reduce((sum, { drive }) => sum + sizeOfDrive(drive), 0)
    await readArchive(task, totalBytes, volume.size)

    task.log('rescan volumes...')
    // The new disks are complete, so delete those of the overwritten VM.
    const replacedVolids = listDisks(overwritten ?? {}).flatMap(
      ({ drive }) => findOwnedVolume(ctx, vmid, drive.file) ?? [],
    )
    discardVolumes(ctx, replacedVolids, task.log)

    // A backup doesn't contain the cloud-init drive, so generate a new one.
    for (const { key, drive } of listDisks(archived).filter((disk) => isCloudinit(disk.drive))) {
      keys[key] = await makeCloudinit(
        ctx,
        vmid,
        ctx.optStr('storage') ?? splitVolid(drive.file)[0],
        task,
        createdVolids,
      )
    }

    // Store the restored configuration. Settings given in the request override those from the backup.
    editGuest(ctx, vmid, (guest) => {
      const restoredKeys = ctx.flag('unique') ? withNewIdentity(ctx, keys) : keys
      guest.keys = { ...restoredKeys, ...readConfigKeys(ctx) }
      // Unlike a configuration update, a restore doesn't sort the tags.
      if (ctx.optStr('tags')) guest.keys.tags = ctx.str('tags')
      // The simulator's `no-boot` tag represents the contents of the disks, so keep it even if the tags are replaced.
      if (hasNoBootTag(archived) && !hasNoBootTag(guest.keys)) guest.keys.tags = `${guest.keys.tags};no-boot`
      guest.pending = {}
      guest.snapshots = []
      delete guest.lock
    })
  } catch (error) {
    if (canCleanUp(task)) {
      task.log(
        'error before or during data restore, some or all disks were not completely restored. ' +
          `VM ${vmid} state is NOT cleaned up.`,
      )
      discardVolumes(ctx, createdVolids, task.log)
      unlock(ctx, vmid)
    }
    throw error
  }
}

const hasNoBootTag = ({ tags = '' }: ConfigKeys): boolean => String(tags).split(/[;, ]/).includes('no-boot')

/** Returns the log line with the restore command. The one for a Proxmox Backup Server isn't based on a recording. */
function describeRestoreCommand(entry: FoundVolume['entry'], name: string): string {
  if (entry.type === 'pbs') {
    const repository = `${entry.options.server}:${entry.options.datastore}`
    return `restore proxmox backup image: /usr/bin/pbs-restore --repository ${repository} ${name.replace('backup/', '')}`
  }
  return `restore vma archive: zstd -q -d -c ${volumePath(entry, name)} | vma extract -v -r /var/tmp/vzdumptmp.fifo - /var/tmp/vzdumptmp`
}

async function createDisk(ctx: Context, task: TaskHandle, { key, drive }: DriveEntry, createdVolids: string[]) {
  const entry = requireEnabledStorage(ctx, ctx.optStr('storage') ?? splitVolid(drive.file)[0])
  const format = supportedFormat(entry, /\.(qcow2|vmdk)$/.exec(drive.file)?.[1] ?? 'raw')
  const newVolume = { entry, vmid: ctx.vmid, size: sizeOfDrive(drive), format }
  const { volid, volume } = await createVolume(ctx, task, newVolume, createdVolids)

  task.log(`new volume ID is '${volid}'`)
  task.log(`map 'drive-${key}' to '${volumePath(entry, volume.name)}' (write zeros = ${entry.type === 'lvm' ? 1 : 0})`)
  return driveValue(volid, volume.size, drive)
}

async function readArchive(task: TaskHandle, totalBytes: number, archiveBytes: number) {
  const logProgress = (share: number, elapsedSeconds: number) => {
    const readBytes = Math.floor(totalBytes * share)
    task.log(
      `progress ${Math.round(share * 100)}% (read ${readBytes} bytes, duration ${Math.floor(elapsedSeconds)} sec)`,
    )
  }
  await waitInSteps(task, Math.max(1, copySeconds(totalBytes)), logProgress, 0.01)

  const sparseBytes = Math.max(0, totalBytes - archiveBytes)
  const sparsePercent = totalBytes === 0 ? 0 : Math.round((sparseBytes / totalBytes) * 1000) / 10
  task.log(`total bytes read ${totalBytes}, sparse bytes ${sparseBytes} (${sparsePercent}%)`)
}

/** Generates new MAC addresses and IDs, for the `unique` parameter. */
const withNewIdentity = (ctx: Context, keys: ConfigKeys): ConfigKeys => {
  const { smbios1, vmgenid } = identityKeys(ctx.sim)
  return { ...withNewMacs(ctx, keys), smbios1, vmgenid }
}
