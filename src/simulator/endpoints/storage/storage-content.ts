/**
 * Simulates the endpoints under `/nodes/{node}/storage/{storage}/content`, which list, create, update and delete the
 * volumes of a storage: guest disks, ISO images, templates and backups.
 *
 * Deleting a volume runs as a task. As in Proxmox, it doesn't check whether a guest still uses the volume, and rejects
 * only protected backups and the base images of linked clones. Listing a Ceph pool that has too few copies of its data
 * hangs for 30 seconds and then fails.
 */

import { badParams, fail } from '../../base/fault.ts'
import type { Json } from '../../base/reply.ts'
import { GIB, KIB, MIB } from '../../base/sizes.ts'
import { findBacking, runsLvm, type StorageEntry, type Volume } from '../../model/storages.ts'
import { bit, type Context, type Routes } from '../../requests/router.ts'
import { findTask, type TaskHandle } from '../../system/tasks.ts'
import { activate, findVolume, requireEnabledStorage, splitVolid, withStorageLock } from './storage-access.ts'
import { getLayout, parseVolumeName, stripBaseImage, type VolumeName, volumePath } from './storage-types.ts'
import { createVolume, freeVolume } from './storage-volumes.ts'
import { checkVolumeAccess, filterVisibleVolumes } from './volume-rights.ts'

export const routes: Routes = {
  'GET /nodes/{node}/storage/{storage}/content': list,
  'POST /nodes/{node}/storage/{storage}/content': create,
  'GET /nodes/{node}/storage/{storage}/content/{volume}': read,
  'PUT /nodes/{node}/storage/{storage}/content/{volume}': updateAttributes,
  'DELETE /nodes/{node}/storage/{storage}/content/{volume}': remove,
}

const PROXY_TIMEOUT_SECONDS = 30

async function list(ctx: Context): Promise<Json> {
  const entry = requireEnabledStorage(ctx, ctx.str('storage'))
  const content = ctx.optStr('content')
  const vmid = ctx.optNum('vmid')
  // Proxmox (`LVMPlugin.pm`) reports a missing volume group as empty rather than as an error.
  if (entry.type === 'lvm' && runsLvm(ctx, entry) && !findBacking(ctx.sim, ctx.node, entry)) return []
  // For a stalled Ceph pool, wait first. `activate` then throws the timeout error.
  if (findBacking(ctx.sim, ctx.node, entry)?.condition === 'stalled') await ctx.worker.sleep(PROXY_TIMEOUT_SECONDS)

  const { volumes } = activate(ctx, entry)
  return filterVisibleVolumes(ctx, entry.storage, volumes)
    .filter((volume) => (content === undefined ? isListed(entry, volume) : volume.content === content))
    .filter((volume) => vmid === undefined || volume.vmid === vmid)
    .filter((volume) => !hasActiveVolume(ctx, volume))
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .map((volume) => formatVolume(entry, volume))
}

/**
 * Returns whether the volume is a LUN whose volume group has a logical volume that is active on this node. Proxmox
 * mistakes an active logical volume for a multipath device, and omits the LUN below it from the list.
 */
function hasActiveVolume({ sim, node }: Context, { holds }: Volume): boolean {
  if (holds?.vg === undefined) return false

  const volumes = sim.shared.get(`lvm:${holds.vg}`)?.volumes ?? []
  return volumes.some(
    ({ vmid, isAutoactivated }) => isAutoactivated || (vmid !== undefined && node.processes.has(vmid)),
  )
}

/** Returns whether the volume is listed when the request doesn't filter by content type. */
const isListed = (entry: StorageEntry, { content }: Volume) =>
  entry.content.includes(content) || (getLayout(entry) === 'iscsi' && content === 'images')

function formatVolume(entry: StorageEntry, volume: Volume) {
  const { name, content, format, size, vmid, ctime, notes, parent } = volume
  const isImageFile = (content === 'images' || content === 'rootdir') && getLayout(entry) === 'file'

  const row: Record<string, Json | undefined> = { volid: `${entry.storage}:${name}`, content, format, size, vmid }
  const layout = getLayout(entry)
  if (layout === 'iscsi') {
    // A LUN's name starts with its SCSI address, as in `0.0.1.scsi-…`.
    const [channel, id, lun] = name.split('.').map(Number)
    return { ...row, vmid: 0, channel, id, lun }
  }

  // For LVM, Proxmox passes on the text that the tool prints, so `ctime` is a string.
  row.ctime = layout === 'lvm' || layout === 'lvmthin' ? String(ctime) : ctime
  if (isImageFile) {
    row.used = volume.used ?? size
    // For a linked clone, `parent` is the relative path of its base image.
    row.parent = parent === undefined ? null : `../${stripBaseImage(parent)}`
  }
  return {
    ...row,
    subtype: content === 'backup' ? guestTypeOfBackup(name) : undefined,
    notes: notes?.split('\n')[0],
    protected: volume.protected ? 1 : undefined,
    verification: volume.verification && { state: volume.verification },
  }
}

const guestTypeOfBackup = (name: string) => (/^backup\/(?:vzdump-lxc|ct\/)/.test(name) ? 'lxc' : 'qemu')

interface TargetVolume extends VolumeName {
  entry: StorageEntry
  name: string
  volid: string
}

/**
 * Parses the `{volume}` path parameter, which is either a full ID (`local:iso/debian.iso`) or a name on this storage
 * (`iso/debian.iso`). Doesn't check that the volume exists.
 */
function readTarget(ctx: Context): TargetVolume {
  const entry = requireEnabledStorage(ctx, ctx.str('storage'))
  // Throws if the storage is unreachable.
  activate(ctx, entry)

  const volumeParam = ctx.str('volume')
  const volid = /^[^/]+:/.test(volumeParam) ? volumeParam : `${entry.storage}:${volumeParam}`
  const [storage, name] = splitVolid(volid)
  if (storage !== entry.storage) throw badParams({ storage: `storage ID missmatch (${storage} != ${entry.storage})` })
  return { entry, name, volid, ...parseVolumeName(entry, name) }
}

function read(ctx: Context): Json {
  const target = readTarget(ctx)
  checkVolumeAccess(ctx, target.entry.storage, target)
  const volume = findVolume(ctx, target.volid)?.volume
  if (!volume) throw fail(`volume_size_info on '${target.volid}' failed - no format`)

  const { format, size, notes, used = size } = volume
  const isBackup = volume.content === 'backup'
  return {
    path: volumePath(target.entry, target.name),
    format: isBackup ? 'raw' : format,
    size,
    used,
    notes,
    protected: isBackup ? bit(volume.protected ?? false) : undefined,
  }
}

const BYTES_PER_UNIT: Record<string, number> = { '': KIB, M: MIB, G: GIB }

async function create(ctx: Context): Promise<Json> {
  const entry = requireEnabledStorage(ctx, ctx.str('storage'))
  const vmid = ctx.optNum('vmid') ?? 0
  const filename = ctx.str('filename')
  // A size is `4G`, `512M`, or a plain number of KiB.
  const [, digits = '0', unit = ''] = /^(\d+)([MG]?)$/.exec(ctx.str('size')) ?? []

  const [, suffix] = /\.(raw|qcow2|vmdk)$/.exec(filename) ?? []
  const format = ctx.optStr('format') ?? suffix
  if (suffix !== undefined && suffix !== format) {
    throw badParams({ format: `different storage formats (${format} != ${suffix})` })
  }
  if (!new RegExp(`^(vm|base|subvol)-${vmid}-`).test(filename)) {
    throw fail(`illegal name '${filename}' - should be 'vm-${vmid}-*'`)
  }

  const name = getLayout(entry) === 'file' ? `${vmid}/${filename}` : filename
  const size = Number(digits) * (BYTES_PER_UNIT[unit] ?? KIB)
  const { volid } = await createVolume(ctx, ctx.worker, { entry, vmid, size, format, name })
  return volid
}

async function remove(ctx: Context): Promise<Json> {
  const target = readTarget(ctx)
  const { entry, vmid, content } = target
  if (content === 'backup') checkVolumeAccess(ctx, target.entry.storage, target)
  else ctx.check(`/storage/${entry.storage}`, 'Datastore.Allocate')

  const id = vmid === undefined ? entry.storage : `${vmid}@${entry.storage}`
  const upid = ctx.task('imgdel', id, (task) => removeVolume(ctx, task, target))
  return (await endsWithinDelay(ctx, upid)) ? null : upid
}

async function removeVolume(ctx: Context, task: TaskHandle, target: TargetVolume) {
  const { entry, volid } = target
  await task.sleep(0.3)
  await withStorageLock(ctx, entry, task, () => {
    const found = findVolume(ctx, volid)
    if (found?.volume.protected) throw fail(`cannot remove protected volume '${target.name}' on '${entry.storage}'`)
    if (found) freeVolume(ctx, found, task.log)
    else reportMissing(target, task)
  })
  task.log(`Removed volume '${volid}'`)
}

/**
 * Handles an attempt to delete a volume that doesn't exist. A missing disk image file is only logged, while any other
 * missing volume fails the task.
 */
function reportMissing({ entry, name, content }: TargetVolume, task: TaskHandle) {
  const path = volumePath(entry, name)
  const layout = getLayout(entry)
  if (layout === 'file' && content === 'images') return task.log(`disk image '${path}' does not exist`)
  if (layout === 'file') throw fail(`unlink '${path}' failed - No such file or directory`)
  if (layout === 'zfs') throw fail(`zfs error: cannot open '${entry.options.pool}/${name}': dataset does not exist`)

  const lv = `${entry.options.vgname}/${name}`
  throw fail(`lvremove '${lv}' error:   Failed to find logical volume "${lv}"`)
}

/**
 * Waits up to `delay` seconds (a request parameter) for the task, and returns whether it finished in time, in which
 * case the API responds with `null` instead of the task ID. Throws if the task failed in that time.
 */
async function endsWithinDelay(ctx: Context, upid: string): Promise<boolean> {
  const deadline = ctx.now + (ctx.optNum('delay') ?? 0)
  while (ctx.sim.clock.now() < deadline) {
    const record = findTask(ctx.node, upid)
    if (record?.exitstatus === 'OK') return true
    if (record?.exitstatus !== undefined) throw fail(record.exitstatus)
    await ctx.sim.clock.pause(0.25)
  }
  return false
}

function updateAttributes(ctx: Context): null {
  const target = readTarget(ctx)
  checkVolumeAccess(ctx, target.entry.storage, target)
  const volume = findVolume(ctx, target.volid)?.volume
  if (!volume) throw fail(`volume '${target.volid}' does not exist`)
  if (target.content !== 'backup') {
    throw fail(`attribute 'notes' is not supported for volume of type '${target.content}'`)
  }

  // An omitted `notes` parameter keeps the notes, and an empty one clears them.
  volume.notes = (ctx.optStr('notes') ?? volume.notes) || undefined
  if (ctx.params.protected !== undefined) volume.protected = ctx.flag('protected')
  return null
}
