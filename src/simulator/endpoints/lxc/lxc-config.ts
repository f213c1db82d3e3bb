/**
 * Simulates the endpoints that update a container's configuration and that resize or move its volumes (`rootfs` and the
 * mount points `mp0`, `mp1` and so on). Based on `test/recordings/daily/lxc.jsonl.gz`.
 *
 * Unlike a VM's disk, a volume can only be moved while the container is stopped. A resize also grows the file system,
 * but its task succeeds even if that part fails.
 */

import { badParams, fail, forbidden, PveFault } from '../../base/fault.ts'
import type { Json } from '../../base/reply.ts'
import { GIB, parseSize } from '../../base/sizes.ts'
import {
  type Drive,
  driveValue,
  isMountKey,
  isUnusedKey,
  parseDrive,
  printDrive,
  sizeOfDrive,
} from '../../model/drives.ts'
import type { GuestConfig } from '../../model/guests.ts'
import { type Context, checkDigest, type Routes } from '../../requests/router.ts'
import type { TaskHandle } from '../../system/tasks.ts'
import { checkLock, checkProtection, editGuest, findGuest, guestDigest } from '../guests/guest-configs.ts'
import { withGuestLock } from '../guests/guest-locks.ts'
import { addUnused, changeConfig } from '../guests/guest-update.ts'
import { isConfigKey, readConfigKeys } from '../guests/guest-values.ts'
import type { CreatedDrives } from '../qemu/qemu-volumes.ts'
import { findStorage, requireVolume } from '../storage/storage-access.ts'
import { copySeconds } from '../storage/storage-copy.ts'
import { discardVolumes, resizeVolume } from '../storage/storage-volumes.ts'
import { makeMounts } from './lxc-volumes.ts'

export const routes: Routes = {
  'PUT /nodes/{node}/lxc/{vmid}/config': updateConfig,
  'PUT /nodes/{node}/lxc/{vmid}/resize': startResize,
  'POST /nodes/{node}/lxc/{vmid}/move_volume': startMove,
}

const READ_ONLY_KEYS = ['unprivileged', 'arch', 'ostype']

async function updateConfig(ctx: Context) {
  const keys = readConfigKeys(ctx, 'lxc')
  const remove = ctx.list('delete')
  const revert = ctx.list('revert')
  if (Object.keys(keys).length + remove.length + revert.length === 0) throw fail('no options specified')

  const unknownKey = remove.find((key) => !isConfigKey(ctx.sim, key, 'lxc'))
  if (unknownKey !== undefined) throw badParams({ delete: `unknown option '${unknownKey}'` })
  const readOnlyKey = READ_ONLY_KEYS.find((key) => keys[key] !== undefined || remove.includes(key))
  if (readOnlyKey !== undefined) throw fail(`unable to modify read-only option: '${readOnlyKey}'`)
  checkRootOnly(ctx, keys)

  await withGuestLock(ctx, ctx.vmid, ctx.worker, async () => {
    const guest = findGuest(ctx, ctx.vmid, 'lxc')
    checkDigest(ctx, guestDigest(guest))
    checkLock(guest)
    for (const key of remove.filter(isUnusedKey)) checkProtection(guest, `can't remove CT ${ctx.vmid} drive '${key}'`)

    const created: CreatedDrives = { keys: {}, volids: [] }
    try {
      // Create any newly requested volumes first, and delete them again if one of them fails.
      await makeMounts(ctx, ctx.vmid, keys, ctx.worker, created)
    } catch (error) {
      discardVolumes(ctx, created.volids, ctx.worker.log)
      throw error
    }

    await changeConfig(ctx, ctx.vmid, { keys: { ...keys, ...created.keys }, remove, revert, force: false }, ctx.worker)
  })
}

/**
 * Throws if a caller other than root mounts a directory of the node, or sets any feature other than `nesting`. Both can
 * weaken the container's isolation.
 */
function checkRootOnly({ isRoot }: Context, keys: Record<string, string | number>) {
  if (isRoot) return

  const isBindMount = ([key, value]: [string, unknown]) => isMountKey(key) && String(value).startsWith('/')
  if (Object.entries(keys).some(isBindMount)) throw forbidden('mount point type bind is only allowed for root@pam')

  const changesOtherFeatures = keys.features !== undefined && !/^nesting=[01]$/.test(String(keys.features))
  if (changesOtherFeatures) throw forbidden('changing feature flags (except nesting) is only allowed for root@pam')
}

function requireMount({ keys }: GuestConfig, key: string): Drive {
  if (keys[key] !== undefined) return parseDrive(String(keys[key]))
  const missing = 'property is missing and it is not optional'
  throw new PveFault(500, 'format error', { errors: { mp: missing, volume: missing } })
}

function startResize(ctx: Context): Json {
  const key = ctx.str('disk')
  const guest = findGuest(ctx, ctx.vmid, 'lxc')
  checkDigest(ctx, guestDigest(guest))
  requireMount(guest, key)
  return ctx.task('resize', ctx.vmid, (task) => withGuestLock(ctx, ctx.vmid, task, () => growVolume(ctx, task, key)))
}

function growVolume(ctx: Context, task: TaskHandle, key: string) {
  const guest = findGuest(ctx, ctx.vmid, 'lxc')
  checkLock(guest)

  const mount = parseDrive(String(guest.keys[key]))
  const found = requireVolume(ctx, mount.file)
  const { volume } = found
  if (volume.format === 'subvol' && found.entry.type !== 'zfspool') throw fail(`can't resize this image format`)

  const sizeParam = ctx.str('size')
  // `+2G` adds to the current size, while `10G` is the new total.
  const size = parseSize(sizeParam.replace(/^\+/, '')) + (sizeParam.startsWith('+') ? volume.size : 0)
  if (size < volume.size) throw fail('unable to shrink disk size')

  resizeVolume(found, size, task.log)
  editGuest(ctx, ctx.vmid, ({ keys }) => {
    keys[key] = driveValue(mount.file, volume.size, mount)
  })

  if (volume.failsFilesystemResize) logFilesystemError(task)
}

/** Logs that growing the file system failed. As in Proxmox, the task still succeeds. */
function logFilesystemError(task: TaskHandle) {
  const command = `unshare -m -- sh -c 'mount --make-rprivate / && mount /dev/loop1 /tmp && resize2fs /dev/loop1'`
  task.log('resize2fs: Permission denied to resize filesystem')
  task.log(`Failed to update the container's filesystem: command '${command}' failed: exit code 1`)
}

/**
 * Starts a task that moves a volume to a storage, which may be the one that it is already on. Based on
 * `test/recordings/operations/ct.jsonl.gz`.
 */
function startMove(ctx: Context): Json {
  const { vmid } = ctx
  const key = ctx.str('volume')
  const storage = ctx.str('storage')
  const guest = findGuest(ctx, vmid, 'lxc')
  ctx.check(`/storage/${storage}`, 'Datastore.AllocateSpace')
  checkDigest(ctx, guestDigest(guest))
  checkLock(guest)
  if (ctx.node.processes.has(vmid)) throw fail('cannot move volumes of a running container')

  const mount = requireMount(guest, key)
  if (isUnusedKey(key)) {
    throw fail(`cannot move volume '${key}', only configured volumes can be moved to another storage`)
  }

  return ctx.task('move_volume', vmid, async (task) => {
    if (!findStorage(ctx.config, storage).content.includes('rootdir')) {
      throw fail(`content type 'rootdir' is not available or configured on storage '${storage}'`)
    }

    const created: CreatedDrives = { keys: {}, volids: [] }
    // Request a new volume of the same size, with a value such as `local-lvm:8`. Making the copy only takes time.
    const newMount = printDrive({ ...mount, file: `${storage}:${sizeOfDrive(mount) / GIB}` })
    await makeMounts(ctx, vmid, { [key]: newMount }, task, created)
    await task.sleep(copySeconds(sizeOfDrive(mount)))

    editGuest(ctx, vmid, ({ keys }) => Object.assign(keys, created.keys))
    if (ctx.flag('delete')) discardVolumes(ctx, [mount.file], task.log)
    else editGuest(ctx, vmid, (edited) => addUnused(edited, mount.file))
  })
}
