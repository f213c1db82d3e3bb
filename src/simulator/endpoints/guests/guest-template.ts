/**
 * Simulates two guest endpoints: `template` converts a guest to a template, and `feature` reports whether it can be
 * cloned, copied or snapshotted.
 *
 * The conversion renames the guest's volumes from `vm-…` to `base-…`, so that linked clones can be based on them.
 * Proxmox rejects it if the guest is running or has snapshots.
 *
 * Support for a feature depends on each disk's storage type and format. Those rules are in `storage-types.ts`.
 */

import { badParams, fail } from '../../base/fault.ts'
import { driveValue, isCdrom, isCloudinit, isPath, listDisks, listDrives, listMounts } from '../../model/drives.ts'
import type { ConfigKeys, GuestConfig, GuestType } from '../../model/guests.ts'
import { clusterNodes, type NodeContext } from '../../model/model.ts'
import { bit, type Context, type Routes } from '../../requests/router.ts'
import { findStorage, requireVolume, splitVolid } from '../storage/storage-access.ts'
import { type Feature, hasFeature, isShared } from '../storage/storage-types.ts'
import { makeBase } from '../storage/storage-volumes.ts'
import { checkLock, editGuest, findGuest, findSnapshot } from './guest-configs.ts'
import { withGuestLock } from './guest-locks.ts'

export const routes: Routes = {
  'POST /nodes/{node}/qemu/{vmid}/template'(ctx) {
    const guest = requireConvertible(ctx, 'qemu')
    const disk = ctx.optStr('disk')
    if (disk !== undefined && guest.keys[disk] === undefined) throw badParams({ disk: `disk '${disk}' does not exist` })
    return startConversion(ctx, 'qemu', disk)
  },
  'POST /nodes/{node}/lxc/{vmid}/template'(ctx) {
    requireConvertible(ctx, 'lxc')
    // For a container, Proxmox starts a task but doesn't return its ID.
    startConversion(ctx, 'lxc')
  },
  'GET /nodes/{node}/qemu/{vmid}/feature': (ctx) => queryFeature(ctx, 'qemu'),
  'GET /nodes/{node}/lxc/{vmid}/feature': (ctx) => ({ hasFeature: queryFeature(ctx, 'lxc').hasFeature }),
}

function requireConvertible(ctx: Context, type: GuestType): GuestConfig {
  const guest = findGuest(ctx, ctx.vmid, type)
  checkLock(guest)
  const [name, subject] = type === 'lxc' ? ['CT', 'the CT'] : ['VM', 'VM']
  if (guest.snapshots.length > 0) throw fail(`unable to create template, because ${name} contains snapshots`)
  if (guest.template && ctx.params.disk === undefined) throw fail(`you can't convert a template to a template`)
  if (ctx.node.processes.has(guest.vmid)) throw fail(`you can't convert a ${name} to template if ${subject} is running`)
  return guest
}

/** Starts the task that converts the guest to a template. If `disk` is given, only that disk becomes a base image. */
const startConversion = (ctx: Context, type: GuestType, disk?: string) =>
  ctx.task(type === 'lxc' ? 'vztemplate' : 'qmtemplate', ctx.vmid, (task) =>
    withGuestLock(ctx, ctx.vmid, task, async () => {
      requireConvertible(ctx, type)
      await task.sleep(0.5)
      editGuest(ctx, ctx.vmid, (guest) => {
        guest.template = true
        for (const { key, drive } of listDisks(guest.keys)) {
          if (isCloudinit(drive)) continue
          const found = requireVolume(ctx, drive.file)
          // Skip all but the requested disk, if there is one, and disks whose storage doesn't support base images.
          if ((disk ?? key) !== key || !hasFeature(found.entry, found.volume, 'template')) continue
          // `makeBase` renames the volume and returns its new name, which the disk's setting must now refer to.
          guest.keys[key] = driveValue(`${found.entry.storage}:${makeBase(found)}`, found.volume.size, drive)
        }
      })
    }),
  )

/** Returns whether a disk or mount point refers directly to a path on the node instead of a storage volume. */
const usesPath = (keys: ConfigKeys): boolean =>
  [...listDrives(keys), ...listMounts(keys)].some(({ drive }) => isPath(drive) && !isCdrom(drive))

/**
 * Returns whether all of the guest's disks support the feature. A cloud-init drive is ignored like a CD-ROM, and a disk
 * that is a path on the node rules out snapshots.
 */
export const areSupported = (context: NodeContext, keys: ConfigKeys, feature: Feature, snapname?: string) =>
  !(feature === 'snapshot' && usesPath(keys)) &&
  listDisks(keys).every(({ drive }) => {
    if (isCloudinit(drive)) return true
    const { entry, volume } = requireVolume(context, drive.file)
    return hasFeature(entry, volume, feature, snapname)
  })

/** Returns whether the guest supports the requested feature, and the `nodes` on which a copy could be created. */
function queryFeature(ctx: Context, type: GuestType) {
  const guest = findGuest(ctx, ctx.vmid, type)
  const snapname = ctx.optStr('snapname')
  const keys = snapname === undefined ? guest.keys : findSnapshot(guest, snapname).keys
  const areAllDisksShared = listDisks(keys).every(({ drive }) =>
    isShared(findStorage(ctx.config, splitVolid(drive.file)[0])),
  )
  const nodes = areAllDisksShared ? clusterNodes(ctx.sim, ctx.node) : [ctx.node]
  const isSupported = areSupported(ctx, keys, ctx.str('feature') as Feature, snapname)
  return { hasFeature: bit(isSupported), nodes: nodes.map(({ name }) => name) }
}
