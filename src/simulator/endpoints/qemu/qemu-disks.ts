/**
 * Simulates the endpoints that enlarge a VM's disk, or move it to another storage or another VM.
 *
 * A new size is either absolute (`64G`) or an increase (`+10G`), and a disk can't shrink. A move to another storage
 * copies the volume and then switches the VM to the copy. The old volume stays in the configuration as `unusedN`,
 * unless the request has `delete=1`.
 */
import { badParams, fail } from '../../base/fault.ts'
import type { Json } from '../../base/reply.ts'
import { parseSize } from '../../base/sizes.ts'
import {
  type Drive,
  driveValue,
  isCdrom,
  isCloudinit,
  isUnusedKey,
  isVolume,
  listDisks,
  parseDrive,
  printDrive,
} from '../../model/drives.ts'
import type { GuestConfig } from '../../model/guests.ts'
import type { Context, Routes } from '../../requests/router.ts'
import { canCleanUp, type TaskHandle, type Worker } from '../../system/tasks.ts'
import { checkGuestDigest, checkLock, editGuest, findGuest } from '../guests/guest-configs.ts'
import { withGuestLock } from '../guests/guest-locks.ts'
import { addUnused } from '../guests/guest-update.ts'
import { requireEnabledStorage, requireVolume, splitVolid } from '../storage/storage-access.ts'
import { deleteVolume, discardVolumes, renameVolume, resizeVolume } from '../storage/storage-volumes.ts'
import { cloneDisk } from './qemu-copy.ts'
import { checkRootOnly } from './qemu-rights.ts'

export const routes: Routes = {
  'PUT /nodes/{node}/qemu/{vmid}/resize': resize,
  'POST /nodes/{node}/qemu/{vmid}/move_disk': move,
}

function requireDrive(guest: GuestConfig, key: string): Drive {
  const value = guest.keys[key]
  if (value === undefined) throw fail(`disk '${key}' does not exist`)
  return parseDrive(String(value))
}

/** Sets the drive in the configuration and in the running VM, if any, so that the change isn't left pending. */
function setDrive(ctx: Context, key: string, value: string) {
  editGuest(ctx, ctx.vmid, (guest) => {
    guest.keys[key] = value
    const process = ctx.node.processes.get(ctx.vmid)
    if (process) process.keys[key] = value
  })
}

/** Resizes the disk in a task. Before Proxmox VE 8.0, the request did the work itself and returned `null`. */
async function resize(ctx: Context): Promise<Json> {
  checkRootOnly(ctx, 'skiplock')
  const run = (worker: Worker) => withGuestLock(ctx, ctx.vmid, worker, () => growDisk(ctx, worker))
  if (ctx.sim.pve.version !== '7.2') return ctx.task('resize', ctx.vmid, run)
  await run(ctx.worker)
  return null
}

async function growDisk(ctx: Context, worker: Worker) {
  const guest = findGuest(ctx, ctx.vmid)
  checkGuestDigest(ctx, guest)
  if (!ctx.flag('skiplock')) checkLock(guest)

  const key = ctx.str('disk')
  const drive = requireDrive(guest, key)
  if (isCdrom(drive)) throw fail(`you can't resize a cdrom`)
  const found = requireVolume(ctx, drive.file)
  const { volume } = found

  const sizeParam = ctx.str('size')
  const size = parseSize(sizeParam.replace(/^\+/, '')) + (sizeParam.startsWith('+') ? volume.size : 0)
  if (size < volume.size) throw fail('shrinking disks is not supported')

  if (size > volume.size) {
    // Log nothing for a running VM, because there QEMU itself resizes the disk.
    resizeVolume(found, size, ctx.node.processes.has(guest.vmid) ? () => {} : worker.log)
    setDrive(ctx, key, driveValue(drive.file, volume.size, drive))
  }
  await worker.sleep(0.3)
}

function move(ctx: Context): Json {
  const guest = findGuest(ctx, ctx.vmid)
  const key = ctx.str('disk')
  const storage = ctx.optStr('storage')
  if (ctx.params['target-vmid'] !== undefined) return reassign(ctx, guest, key)

  if (storage === undefined) {
    const text = `both 'storage' and 'target-vmid' missing, either needs to be set`
    throw badParams({ storage: text, 'target-vmid': text })
  }

  ctx.check(`/storage/${storage}`, 'Datastore.AllocateSpace')
  checkGuestDigest(ctx, guest)
  checkLock(guest)

  checkMovable(ctx, guest, key, storage)

  requireEnabledStorage(ctx, storage)
  return ctx.task('qmmove', ctx.vmid, (task) =>
    withGuestLock(ctx, guest.vmid, task, () => moveDisk(ctx, task, key, storage)),
  )
}

function checkMovable(ctx: Context, guest: GuestConfig, key: string, storage: string) {
  const drive = requireDrive(guest, key)
  if (!isVolume(drive)) throw fail(`disk '${key}' has no associated volume`)
  if (isCdrom(drive) && !isCloudinit(drive)) throw fail(`you can't move a cdrom`)
  if (key === 'tpmstate0' && ctx.node.processes.has(ctx.vmid)) throw fail('cannot move TPM state while VM is running')

  const { format } = requireVolume(ctx, drive.file).volume
  const keepsStorage = splitVolid(drive.file)[0] === storage
  const keepsFormat = (ctx.optStr('format') ?? format) === format
  if (keepsStorage && keepsFormat) throw fail(`you can't move to the same storage with same format`)

  const isInSnapshot = guest.snapshots.some(({ keys }) =>
    listDisks(keys).some((disk) => disk.drive.file === drive.file),
  )
  if (isInSnapshot && ctx.flag('delete')) throw fail(`you can't move a disk with snapshots and delete the source`)
}

async function moveDisk(ctx: Context, task: TaskHandle, key: string, storage: string) {
  const drive = requireDrive(findGuest(ctx, ctx.vmid), key)
  const [sourceStorage] = splitVolid(drive.file)
  task.log(`copying volume '${drive.file}' from current storage '${sourceStorage}' to target storage '${storage}'`)

  const createdVolids: string[] = []
  try {
    const running = ctx.node.processes.has(ctx.vmid) && !isUnusedKey(key)
    const copy = { disk: { key, drive }, full: true, vmid: ctx.vmid, storage, format: ctx.optStr('format'), running }
    const value = await cloneDisk(ctx, task, copy, createdVolids)
    // An `unusedN` key holds only the volume ID, without options such as `size`.
    setDrive(ctx, key, isUnusedKey(key) ? parseDrive(value).file : value)
  } catch (error) {
    if (canCleanUp(task)) discardVolumes(ctx, createdVolids, task.log)
    throw fail(`storage migration failed: ${(error as Error).message}`)
  }

  if (ctx.flag('delete')) return deleteSource(ctx, task, drive.file)
  const unusedKey = editGuest(ctx, ctx.vmid, (guest) => addUnused(guest, drive.file))
  task.log(`adding source volume '${drive.file}' as '${unusedKey}' to config`)
}

function deleteSource(ctx: Context, task: TaskHandle, volid: string) {
  task.log(`removing source volume '${volid}' after successful copy`)
  const { backing, volume } = requireVolume(ctx, volid)

  // If linked clones still use the source, it stays on the storage although no configuration lists it any more. The
  // task still succeeds.
  const hasLinkedClones = backing.volumes.some(({ parent }) => parent === volume.name)
  if (hasLinkedClones) return task.log(`base volume '${volume.name}' is still in use by linked clones`)
  return deleteVolume(ctx, task, volid)
}

/** Handles the `target-vmid` parameter, which hands the disk over to another VM on the same node. */
function reassign(ctx: Context, guest: GuestConfig, key: string): Json {
  const target = Number(ctx.params['target-vmid'])
  const targetKey = ctx.optStr('target-disk') ?? key
  const targetGuest = ctx.config.guests.get(target)
  if (!targetGuest) throw fail(`could not find target VM ${target}`)
  if (targetGuest.node !== guest.node) {
    throw fail(`Both VMs need to be on the same node (${guest.node} != ${targetGuest.node})`)
  }
  ctx.check(`/vms/${target}`, 'VM.Config.Disk')
  requireDrive(guest, key)

  return ctx.task('qmmove', `${ctx.vmid}-${key}>${target}-${targetKey}`, (task) =>
    withGuestLock(ctx, ctx.vmid, task, () => {
      task.log(`reassign disk '${key}' from VM '${ctx.vmid}' as '${targetKey}' to VM '${target}'`)
      task.log(`removing disk '${key}' from VM '${ctx.vmid}' config`)

      const drive = requireDrive(findGuest(ctx, ctx.vmid), key)
      const found = requireVolume(ctx, drive.file)
      renameVolume(found, target)
      const value = printDrive({ ...drive, file: `${found.entry.storage}:${found.volume.name}` })

      task.log(`update VM ${target}: -${targetKey} ${value}`)
      editGuest(ctx, ctx.vmid, ({ keys }) => delete keys[key])
      editGuest(ctx, target, ({ keys }) => {
        keys[targetKey] = value
      })
    }),
  )
}
