/**
 * Simulates `POST /nodes/{node}/lxc/{vmid}/clone`, which makes a full copy or a linked clone of a container.
 *
 * A linked clone shares the volumes of a template, and is the default when the source is a template. The new container
 * has the lock `create` until its volumes exist, and is removed again if an error occurs. The source has the lock
 * `disk` meanwhile, so it only has one clone at a time. A container with a bind mount (a directory on the node) can't
 * be cloned.
 */
import { fail } from '../../base/fault.ts'
import type { Json } from '../../base/reply.ts'
import { type DriveEntry, driveValue, isMountKey, listDisks, parseDrive } from '../../model/drives.ts'
import { type ConfigKeys, type GuestConfig, guestName } from '../../model/guests.ts'
import { type Context, checkQuorum, type Routes } from '../../requests/router.ts'
import { canCleanUp, type TaskHandle } from '../../system/tasks.ts'
import { checkCloneTarget } from '../guests/clone-target.ts'
import { addGuest, checkLock, deleteGuestConfig, editGuest, findGuest, findSnapshot } from '../guests/guest-configs.ts'
import { withGuestLock } from '../guests/guest-locks.ts'
import { withNewMacs } from '../guests/guest-values.ts'
import { supportedFormat } from '../qemu/qemu-copy.ts'
import { checkBridges, checkPool } from '../qemu/qemu-rights.ts'
import {
  findStorage,
  requireEnabledStorage,
  requireVolume,
  splitVolid,
  withStorageLock,
} from '../storage/storage-access.ts'
import { copySeconds } from '../storage/storage-copy.ts'
import { getLayout, hasFeature, isShared } from '../storage/storage-types.ts'
import { createVolume, discardVolumes, linkVolume } from '../storage/storage-volumes.ts'
import { checkContainerStorage } from './lxc-volumes.ts'

export const routes: Routes = { 'POST /nodes/{node}/lxc/{vmid}/clone': startClone }

function startClone(ctx: Context): Json {
  const { vmid } = ctx
  const newid = Number(ctx.params.newid)
  const pool = ctx.optStr('pool')
  const storage = ctx.optStr('storage')
  const target = ctx.optStr('target') === ctx.node.name ? undefined : ctx.optStr('target')
  checkPool(ctx, pool)
  checkCloneTarget(ctx, target)
  if (storage !== undefined) checkContainerStorage(ctx, storage)
  checkQuorum(ctx)

  const guest = findGuest(ctx, vmid, 'lxc')
  checkLock(guest)
  const existing = ctx.config.guests.get(newid)
  if (existing) throw fail(`${guestName(existing)} already exists on node '${existing.node}'`)

  const snapname = ctx.optStr('snapname')
  const keys = snapname === undefined ? guest.keys : findSnapshot(guest, snapname).keys
  const isFull = ctx.params.full === undefined ? !guest.template : ctx.flag('full')
  if (!isFull && storage !== undefined) throw fail(`parameter 'storage' not allowed for linked clones`)
  checkNoBindMounts(keys)
  if (!isFull) checkLinkable(ctx, keys)
  if (isFull && snapname === undefined && ctx.node.processes.has(vmid))
    throw fail('Full clone of a running container is only possible from a snapshot')
  checkBridges(ctx, keys)

  // Unlike for a VM, only the storages that the clone's volumes go to must be shared.
  const storages = listDisks(keys).map(({ drive }) => findStorage(ctx.config, storage ?? splitVolid(drive.file)[0]))
  if (target !== undefined && !storages.every(isShared))
    throw fail(`can't clone CT to node '${target}' (CT uses local storage)`)

  const cloneVolume = isFull ? copyMount : linkMount
  guest.lock = 'disk'
  return ctx.task('vzclone', vmid, async (task) => {
    try {
      await withGuestLock(ctx, vmid, task, () => runClone(ctx, task, guest, keys, newid, cloneVolume), { shared: true })
    } finally {
      if (canCleanUp(task)) delete guest.lock
    }
    if (pool !== undefined) ctx.config.access.pools.get(pool)?.vmids.add(newid)
  })
}

async function runClone(
  ctx: Context,
  task: TaskHandle,
  { vmid }: GuestConfig,
  keys: ConfigKeys,
  newid: number,
  cloneVolume: CloneVolume,
) {
  task.setTargetNode(ctx.optStr('target'))
  addGuest(ctx, newid, withNewMacs(ctx, keys), 'create', 'lxc')
  task.log(`creating a clone of container ${vmid} with ID ${newid}`)

  const createdVolids: string[] = []
  try {
    for (const mount of listDisks(keys)) {
      const value = await cloneVolume(ctx, task, mount, newid, createdVolids)
      editGuest(ctx, newid, (guest) => {
        guest.keys[mount.key] = value
      })
    }

    editGuest(ctx, newid, (guest) => {
      guest.keys.hostname = ctx.optStr('hostname') ?? `Copy-of-CT-${keys.hostname ?? vmid}`
      guest.keys.description = ctx.optStr('description') ?? guest.keys.description ?? ''
      if (guest.keys.description === '') delete guest.keys.description
      guest.node = ctx.optStr('target') ?? guest.node
      delete guest.lock
    })
  } catch (error) {
    if (canCleanUp(task)) {
      discardVolumes(ctx, createdVolids, task.log)
      deleteGuestConfig(ctx, newid)
    }
    throw fail(`clone failed: ${(error as Error).message}`)
  }
}

function checkNoBindMounts(keys: ConfigKeys): void {
  const bindKey = Object.keys(keys).find((key) => isMountKey(key) && parseDrive(String(keys[key])).file.startsWith('/'))
  if (bindKey) throw fail(`unable to clone mountpoint '${bindKey}' (type bind)`)
}

/**
 * Throws unless all volumes support linked clones. A linked clone of an image file would be a qcow2 image, which a
 * container can't use.
 */
function checkLinkable(ctx: Context, keys: ConfigKeys): void {
  for (const { drive } of listDisks(keys)) {
    const { entry, volume } = requireVolume(ctx, drive.file)
    const isImageFile = getLayout(entry) === 'file' && entry.type !== 'btrfs'
    if (isImageFile || !hasFeature(entry, volume, 'clone')) {
      throw fail(`Linked clone feature for '${drive.file}' is not available`)
    }
  }
}

/** Clones one volume, adds its ID to `createdVolids`, and returns the value for the clone's configuration. */
type CloneVolume = (
  ctx: Context,
  task: TaskHandle,
  mount: DriveEntry,
  newid: number,
  createdVolids: string[],
) => Promise<string>

const copyMount: CloneVolume = async (ctx, task, { key, drive }, newid, createdVolids) => {
  task.log(`create full clone of mountpoint ${key} (${drive.file})`)
  const source = requireVolume(ctx, drive.file)
  const entry = requireEnabledStorage(ctx, ctx.optStr('storage') ?? source.entry.storage)
  const { size, content } = source.volume
  const format = supportedFormat(entry, source.volume.format)

  const { volid } = await createVolume(ctx, task, { entry, vmid: newid, size, format, content }, createdVolids)
  await task.sleep(1 + copySeconds(size))
  return driveValue(volid, size, drive)
}

const linkMount: CloneVolume = async (ctx, task, { key, drive }, newid, createdVolids) => {
  task.log(`create linked clone of mountpoint ${key} (${drive.file})`)
  await task.sleep(0.4)

  const source = requireVolume(ctx, drive.file)
  const volume = await withStorageLock(ctx, source.entry, task, () => linkVolume(ctx, source, newid, task.log))
  const volid = `${source.entry.storage}:${volume.name}`
  createdVolids.push(volid)
  return driveValue(volid, volume.size, drive)
}
