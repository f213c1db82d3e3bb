/**
 * Simulates `POST /nodes/{node}/lxc`, which creates a container from a template or, with `restore`, from a backup. In
 * both cases, the `ostemplate` parameter specifies the archive. Based on `lxc.jsonl.gz` and `backup.jsonl.gz` in
 * `test/recordings/daily`.
 *
 * A new container's configuration appears immediately with the lock `create`, which reserves the VMID. The task then
 * creates the volumes.
 *
 * Only `root@pam` can restore everything. For other callers, a bind mount makes the task fail, and raw `lxc.*` lines
 * are dropped with a warning.
 */

import { fail, forbidden } from '../../base/fault.ts'
import type { Json } from '../../base/reply.ts'
import { GIB, renderBytes } from '../../base/sizes.ts'
import { isMountKey, isUnusedKey, listDisks, parseDrive, printDrive, sizeOfDrive } from '../../model/drives.ts'
import { type ConfigKeys, guestName } from '../../model/guests.ts'
import { type Context, checkQuorum, type Routes } from '../../requests/router.ts'
import { canCleanUp, type TaskHandle } from '../../system/tasks.ts'
import { addGuest, deleteGuestConfig, editGuest, findGuestOnNode } from '../guests/guest-configs.ts'
import { withGuestLock } from '../guests/guest-locks.ts'
import { readConfigKeys, withNewMacs } from '../guests/guest-values.ts'
import { startInTask } from '../qemu/qemu-power.ts'
import { checkBridges, checkPool } from '../qemu/qemu-rights.ts'
import type { CreatedDrives } from '../qemu/qemu-volumes.ts'
import { requireVolume } from '../storage/storage-access.ts'
import { discardVolumes } from '../storage/storage-volumes.ts'
import { archivePath, checkContainerStorage, makeMounts } from './lxc-volumes.ts'

export const routes: Routes = { 'POST /nodes/{node}/lxc': startCreation }

/** The size that the task log reports for every archive. */
const ARCHIVE_BYTES = 2 ** 21

function startCreation(ctx: Context): Json {
  const { vmid } = ctx
  const pool = ctx.optStr('pool')
  checkPool(ctx, pool)
  const canAllocate = ctx.can(`/vms/${vmid}`, 'VM.Allocate') || (pool && ctx.can(`/pool/${pool}`, 'VM.Allocate'))
  if (!canAllocate) throw forbidden('')
  checkQuorum(ctx)

  const existing = ctx.config.guests.get(vmid)
  const overwrites = ctx.flag('restore') && ctx.flag('force') && findGuestOnNode(ctx, vmid)?.type === 'lxc'
  if (existing && !overwrites) throw fail(`${guestName(existing)} already exists on node '${existing.node}'`)
  if (ctx.node.processes.has(vmid)) throw fail(`can't overwrite running container`)

  const storage = ctx.optStr('storage') ?? 'local'
  // The default storage only matters if `rootfs` doesn't name its own.
  if (ctx.params.storage !== undefined || ctx.params.rootfs === undefined) checkContainerStorage(ctx, storage)
  const requestedKeys = readConfigKeys(ctx, 'lxc')
  checkBridges(ctx, requestedKeys)
  const hasMounts = Object.keys(requestedKeys).some(isMountKey)
  if (hasMounts && requestedKeys.rootfs === undefined) {
    throw fail(`mount points configured, but 'rootfs' not set - aborting`)
  }

  if (!existing) addGuest(ctx, vmid, { hostname: requestedKeys.hostname ?? `CT${vmid}` }, 'create', 'lxc')
  const shouldStart = ctx.flag('start')
  return ctx.task(ctx.flag('restore') ? 'vzrestore' : 'vzcreate', vmid, async (task) => {
    await withGuestLock(ctx, vmid, task, () => installContainer(ctx, task, storage, requestedKeys, existing?.keys))
    if (pool !== undefined) ctx.config.access.pools.get(pool)?.vmids.add(vmid)
    if (shouldStart) startInTask(ctx, task, vmid)
  })
}

/**
 * Creates the volumes and extracts the archive. On an error, deletes the new volumes and a new container's
 * configuration. `overwrittenKeys` is the configuration of the container that a restore replaces, if any.
 */
async function installContainer(
  ctx: Context,
  task: TaskHandle,
  storage: string,
  requestedKeys: ConfigKeys,
  overwrittenKeys: ConfigKeys | undefined,
) {
  const { vmid } = ctx
  const archive = ctx.str('ostemplate')
  const isRestore = ctx.flag('restore')
  const created: CreatedDrives = { keys: {}, volids: [] }

  try {
    const keys = isRestore
      ? { ...archivedKeys(ctx, task, archive, storage, requestedKeys), ...requestedKeys }
      : { ...defaultKeys(ctx, archive, storage), ...requestedKeys }
    await makeMounts(ctx, vmid, keys, task, created)

    if (isRestore) task.log(`restoring '${archive}' now..`)
    await extract(task, archivePath(ctx, archive), ARCHIVE_BYTES)
    task.log(isRestore ? 'merging backed-up and given configuration..' : 'Detected container architecture: amd64')
    if (!ctx.isRoot) dropRawLxcOptions(task, keys)

    // When a restore overwrites a container, its old volumes are only deleted now that the new ones are complete.
    const replacedVolids = listDisks(overwrittenKeys ?? {}).map(({ drive }) => drive.file)
    discardVolumes(ctx, replacedVolids, task.log)
    editGuest(ctx, vmid, (guest) => {
      guest.keys = { ...keys, ...created.keys }
      guest.pending = {}
      guest.snapshots = []
      delete guest.lock
    })
  } catch (error) {
    if (canCleanUp(task)) {
      discardVolumes(ctx, created.volids, task.log)
      if (overwrittenKeys === undefined) deleteGuestConfig(ctx, vmid)
    }
    throw fail(`unable to ${isRestore ? 'restore' : 'create'} CT ${vmid} - ${(error as Error).message}`)
  }
}

const defaultKeys = ({ vmid }: Context, template: string, storage: string): ConfigKeys => ({
  arch: 'amd64',
  // `local:vztmpl/debian-13-standard…` gives `debian`.
  ostype: /vztmpl\/([a-z]+)/.exec(template)?.[1] ?? 'unmanaged',
  hostname: `CT${vmid}`,
  rootfs: `${storage}:4`,
})

/** Returns the configuration stored in a backup. Its mount points are only used if the request doesn't specify any. */
function archivedKeys(
  ctx: Context,
  task: TaskHandle,
  archive: string,
  storage: string,
  requestedKeys: ConfigKeys,
): ConfigKeys {
  task.log(`recovering backed-up configuration from '${archive}'`)
  const { archived = {} } = requireVolume(ctx, archive).volume

  const otherEntries = Object.entries(archived).filter(([key]) => !isMountKey(key) && !isUnusedKey(key))
  const mounts = Object.keys(requestedKeys).some(isMountKey) ? [] : archivedMounts(ctx, archived, storage)
  const keys = Object.fromEntries([...otherEntries, ...mounts])
  return ctx.flag('unique') ? withNewMacs(ctx, keys) : keys
}

/**
 * Turns the backup's mount points into requests for new volumes on `storage`. A mount point whose files aren't in the
 * backup still gets an empty volume. Paths on the node are kept as they are, which only root may do.
 */
function archivedMounts(ctx: Context, archived: ConfigKeys, storage: string): [string, string][] {
  return Object.keys(archived)
    .filter(isMountKey)
    .map((key) => {
      const { file, options } = parseDrive(String(archived[key]))
      const isHostPath = file.startsWith('/')
      if (!isHostPath) {
        const sizeGib = sizeOfDrive({ file, options }) / GIB
        return [key, printDrive({ options, file: `${storage}:${sizeGib}` })]
      }

      const type = file.startsWith('/dev/') ? 'device' : 'bind'
      if (!ctx.isRoot) throw fail(`restoring '${key}' to ${type} mount is only possible for root`)
      return [key, String(archived[key])]
    })
}

/** Removes the raw `lxc.*` lines from `keys`, and logs them so that root can restore them by hand. */
function dropRawLxcOptions(task: TaskHandle, keys: ConfigKeys): void {
  if (keys.lxc === undefined) return
  const separator = '-'.repeat(32)
  task.warn('skipping custom lxc options, restore manually as root:')
  task.log([separator, keys.lxc, separator].join('\n'))
  delete keys.lxc
}

async function extract(task: TaskHandle, path: string, size: number) {
  task.log(`extracting archive '${path}'`)
  await task.sleep(2)
  task.log(`Total bytes read: ${size} (${renderBytes(size).replace(' ', '')}, 66MiB/s)`)
}
