/**
 * Simulates cloning a VM. A full clone copies the disks. A linked clone shares the disks of a template, and is the
 * default when the source is a template.
 *
 * The new configuration appears shortly after the request, with the lock `clone`, and gets its disks one by one. The
 * clone is always built on the source's node, and only its configuration then moves to `target`, so a different target
 * needs shared storage. After an error, the new VM and its volumes are removed.
 *
 * We imitate a race seen in `test/recordings/race.jsonl.gz`: until the configuration appears, a second request for the
 * same new VMID also gets a task, which fails after waiting up to one second for that VMID's lock. If a container or a
 * guest on another node has the VMID, that is only detected when the task writes the configuration (see `clone_vm` in
 * `API2/Qemu.pm`).
 */
import { badParams, fail } from '../../base/fault.ts'
import type { Json } from '../../base/reply.ts'
import {
  type DriveEntry,
  isCloudinit,
  isDisk,
  isDriveKey,
  isUnusedKey,
  listDisks,
  listDrives,
  printDrive,
} from '../../model/drives.ts'
import type { ConfigKeys, GuestConfig } from '../../model/guests.ts'
import { runsPve9 } from '../../model/model.ts'
import type { StorageEntry } from '../../model/storages.ts'
import { type Context, checkQuorum, type Routes } from '../../requests/router.ts'
import { canCleanUp, isInterrupted, type TaskHandle } from '../../system/tasks.ts'
import { checkCloneTarget } from '../guests/clone-target.ts'
import {
  addGuest,
  checkLock,
  checkWritable,
  deleteGuestConfig,
  editGuest,
  findGuest,
  findSnapshot,
  requireGuest,
} from '../guests/guest-configs.ts'
import { withGuestLock } from '../guests/guest-locks.ts'
import { identityKeys, withNewMacs } from '../guests/guest-values.ts'
import { findStorage, requireVolume, splitVolid, storageOn } from '../storage/storage-access.ts'
import { hasFeature, isShared } from '../storage/storage-types.ts'
import { discardVolumes } from '../storage/storage-volumes.ts'
import { cloneDisk } from './qemu-copy.ts'
import { checkBridges, checkDeviceAccess, checkPool } from './qemu-rights.ts'

export const routes: Routes = { 'POST /nodes/{node}/qemu/{vmid}/clone': startClone }

/** The time from the request until the new configuration exists. */
const RACE_SECONDS = 0.3

interface CloneRequest {
  newid: number
  full: boolean
  snapname: string | undefined
  /** The node that the clone goes to, or `undefined` if it stays on the source's node. */
  target: string | undefined
}

function startClone(ctx: Context): Json {
  const pool = ctx.optStr('pool')
  checkPool(ctx, pool)
  const request = readRequest(ctx)
  checkCloneTarget(ctx, request.target)
  checkStorage(ctx)
  checkQuorum(ctx)

  const guest = requireGuest(ctx, ctx.vmid)
  checkLock(guest)
  checkSource(ctx, guest, request)

  return ctx.task('qmclone', ctx.vmid, (task) => {
    // Hold both VMs' file locks. The source's is shared, so several clones of it can run at once.
    const lockNewVmid = () =>
      withGuestLock(ctx, request.newid, task, () => runClone(ctx, task, request, pool), { waitSeconds: 1 })
    return withGuestLock(ctx, ctx.vmid, task, lockNewVmid, { shared: true })
  })
}

function readRequest(ctx: Context): CloneRequest {
  const isTemplate = ctx.config.guests.get(ctx.vmid)?.template ?? false
  const target = ctx.optStr('target')
  return {
    newid: Number(ctx.params.newid),
    full: ctx.params.full === undefined ? !isTemplate : ctx.flag('full'),
    snapname: ctx.optStr('snapname'),
    target: target === ctx.node.name ? undefined : target,
  }
}

function checkStorage(ctx: Context) {
  const storage = ctx.optStr('storage')
  if (storage === undefined) return
  ctx.check(`/storage/${storage}`, 'Datastore.AllocateSpace')
  const entry = storageOn(ctx.config, storage, ctx.node.name)
  if (!entry.content.includes('images')) throw badParams({ storage: `storage '${storage}' does not support vm images` })
}

function checkSource(ctx: Context, guest: GuestConfig, { full, snapname, target, newid }: CloneRequest) {
  const keys = sourceKeys(guest, snapname)
  const fullCloneParam = ['storage', 'format'].find((name) => ctx.params[name] !== undefined)
  if (!full && fullCloneParam) throw fail(`parameter '${fullCloneParam}' not allowed for linked clones`)

  const storages = listStorages(ctx, keys)
  checkDeviceAccess(ctx, keys)
  checkBridges(ctx, keys)
  if (target !== undefined && !storages.every(isShared)) {
    throw fail(`can't clone VM to node '${target}' (VM uses local storage)`)
  }

  checkVmidFree(ctx, newid)
  const copiesRunningVm = full && snapname === undefined && ctx.node.processes.has(guest.vmid)
  if (copiesRunningVm && keys.tpmstate0 !== undefined) throw fail('cannot clone TPM state while VM is running')

  for (const { key, drive } of listDisks(keys)) {
    if (isCloudinit(drive)) continue
    const { entry, volume } = requireVolume(ctx, drive.file)
    if (hasFeature(entry, volume, full ? 'copy' : 'clone', snapname)) continue
    const source = snapname === undefined ? `drive '${key}'` : `a snapshot of '${drive.file}' (${key})`
    throw fail(`${full ? 'Full' : 'Linked'} clone feature is not supported for ${source}`)
  }
}

const sourceKeys = (guest: GuestConfig, snapname: string | undefined): ConfigKeys =>
  snapname === undefined ? guest.keys : findSnapshot(guest, snapname).keys

/** Returns the storages of all drives, including CD-ROM images. Throws for a path on the node or an unknown storage. */
const listStorages = (ctx: Context, keys: ConfigKeys) =>
  listDrives(keys)
    .filter(({ drive }) => drive.file !== 'none' && drive.file !== 'cdrom')
    .map(({ drive }) => findStorage(ctx.config, splitVolid(drive.file)[0]))

/** Throws only if a VM on this node has the VMID. `runClone` detects any other guest that has it. */
function checkVmidFree(ctx: Context, newid: number) {
  const existing = ctx.config.guests.get(newid)
  if (existing?.node === ctx.node.name && existing.type === 'qemu')
    throw fail(`unable to create VM ${newid}: config file already exists`)
}

async function runClone(ctx: Context, task: TaskHandle, request: CloneRequest, pool: string | undefined) {
  const { newid, target } = request
  task.setTargetNode(target)
  await task.sleep(RACE_SECONDS)
  checkVmidFree(ctx, newid)
  checkWritable(ctx, ctx.vmid)

  const source = findGuest(ctx, ctx.vmid)
  const keys = sourceKeys(source, request.snapname)
  task.log(`creating a clone of VM ${ctx.vmid} with ID ${newid}`)
  const file = `/etc/pve/nodes/${ctx.node.name}/qemu-server/${newid}.conf`
  if (ctx.config.guests.has(newid)) throw fail(`close (rename) atomic file '${file}' failed: File exists`)

  const cloneKeys = buildCloneKeys(ctx, source, keys)
  // Reserve the VMID with a locked placeholder, and then add the drives to it one by one.
  addGuest(ctx, newid, { description: ' qmclone temporary file' }, 'clone')

  const createdVolids: string[] = []
  try {
    for (const disk of listDrives(keys)) {
      const value = isDisk(disk.drive)
        ? await cloneDrive(ctx, task, request, disk, createdVolids)
        : printDrive(disk.drive)
      editGuest(ctx, newid, (guest) => {
        cloneKeys[disk.key] = value
        guest.keys = cloneKeys
      })
    }
    await task.sleep(0.2)
    editGuest(ctx, newid, (guest) => {
      guest.keys = cloneKeys
      delete guest.lock
      guest.node = target ?? guest.node
    })
  } catch (error) {
    if (canCleanUp(task)) {
      discardVolumes(ctx, createdVolids, task.log)
      deleteGuestConfig(ctx, newid)
    }
    const isEndedByShutdown = isInterrupted(task) && ctx.node.power === 'stopping'
    throw fail(`clone failed: ${isEndedByShutdown ? 'interrupted by signal' : (error as Error).message}`)
  }

  if (pool !== undefined) ctx.config.access.pools.get(pool)?.vmids.add(newid)
}

function cloneDrive(
  ctx: Context,
  task: TaskHandle,
  { full, newid, snapname }: CloneRequest,
  disk: DriveEntry,
  createdVolids: string[],
) {
  const running = ctx.node.processes.has(ctx.vmid) && snapname === undefined
  const destination = { vmid: newid, storage: ctx.optStr('storage'), format: ctx.optStr('format') }
  if (running && full) checkIoUring(ctx, disk)
  return cloneDisk(ctx, task, { disk, full, running, ...destination }, createdVolids)
}

/**
 * Throws if the running VM uses `io_uring` for this disk, and the target storage can hang with it. From machine version
 * 10, QEMU changes a mode that the drive doesn't set.
 */
function checkIoUring(ctx: Context, { key, drive }: DriveEntry): void {
  const source = findStorage(ctx.config, splitVolid(drive.file)[0])
  const target = findStorage(ctx.config, ctx.optStr('storage') ?? source.storage)
  if (source === target || isCloudinit(drive) || key === 'efidisk0') return

  const { aio, cache = 'none' } = drive.options
  const isDirect = ['off', 'none', 'directsync'].includes(cache)
  const canHang = ({ type, options }: StorageEntry): boolean =>
    type === 'lvm' || type === 'cifs' || (type === 'rbd' && Number(options.krbd) === 1 && !isDirect)
  const hasOldMachine = !runsPve9(ctx) || /pc-\w+-\d\./.test(String(findGuest(ctx, ctx.vmid).keys.machine))
  const usesIoUring = aio === undefined ? hasOldMachine && !canHang(source) : aio === 'io_uring'
  if (usesIoUring && canHang(target))
    throw fail('target storage is known to cause issues with aio=io_uring (used by current drive)')
}

/**
 * Copies the source's settings without its drives, and generates new MAC addresses and IDs. `meta` is copied too, so it
 * keeps the source's creation time.
 */
function buildCloneKeys(ctx: Context, source: GuestConfig, keys: ConfigKeys): ConfigKeys {
  const copied = Object.fromEntries(
    Object.entries(keys).filter(([key]) => !isUnusedKey(key) && !isDriveKey(key) && key !== 'vmstate'),
  )

  const { smbios1, vmgenid } = identityKeys(ctx.sim)
  const description = ctx.optStr('description') ?? keys.description
  const cloneKeys = withNewMacs(ctx, copied)
  cloneKeys.name = ctx.optStr('name') ?? `Copy-of-VM-${source.keys.name ?? source.vmid}`
  if (description !== undefined) cloneKeys.description = description
  cloneKeys.smbios1 = [smbios1, ...otherSmbiosFields(keys.smbios1)].join(',')
  if (keys.vmgenid !== undefined) cloneKeys.vmgenid = vmgenid
  return cloneKeys
}

/** Returns the fields of an `smbios1` value other than the UUID. */
const otherSmbiosFields = (value: string | number = ''): string[] =>
  String(value)
    .split(',')
    .filter((field) => field !== '' && !field.startsWith('uuid='))
