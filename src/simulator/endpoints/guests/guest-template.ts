/**
 * POST `template`, and `feature`: whether a guest can be cloned, copied or have snapshots.
 *
 * Converting a guest to a template renames its volumes from `vm-…` to `base-…`, which makes them the base of linked
 * clones. Proxmox refuses a guest that runs or has snapshots. A feature depends on the type of storage and the format
 * of each disk; storage-types.ts has those rules.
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
    const guest = check(ctx, 'qemu')
    const disk = ctx.optStr('disk')
    if (disk !== undefined && guest.keys[disk] === undefined) throw badParams({ disk: `disk '${disk}' does not exist` })
    return convert(ctx, 'qemu', disk)
  },
  'POST /nodes/{node}/lxc/{vmid}/template'(ctx) {
    check(ctx, 'lxc')
    // For a container, Proxmox starts a task but does not return its id.
    convert(ctx, 'lxc')
  },
  'GET /nodes/{node}/qemu/{vmid}/feature': (ctx) => feature(ctx, 'qemu'),
  'GET /nodes/{node}/lxc/{vmid}/feature': (ctx) => ({ hasFeature: feature(ctx, 'lxc').hasFeature }),
}

function check(ctx: Context, type: GuestType): GuestConfig {
  const guest = findGuest(ctx, ctx.vmid, type)
  checkLock(guest)
  const [name, short] = type === 'lxc' ? ['CT', 'the CT'] : ['VM', 'VM']
  if (guest.snapshots.length > 0) throw fail(`unable to create template, because ${name} contains snapshots`)
  if (guest.template && ctx.params.disk === undefined) throw fail(`you can't convert a template to a template`)
  if (ctx.node.processes.has(guest.vmid)) throw fail(`you can't convert a ${name} to template if ${short} is running`)
  return guest
}

/** With `disk`, only that disk becomes a base image. */
const convert = (ctx: Context, type: GuestType, disk?: string) =>
  ctx.task(type === 'lxc' ? 'vztemplate' : 'qmtemplate', ctx.vmid, (task) =>
    withGuestLock(ctx, ctx.vmid, task, async () => {
      check(ctx, type)
      await task.sleep(0.5)
      editGuest(ctx, ctx.vmid, (guest) => {
        guest.template = true
        for (const { key, drive } of listDisks(guest.keys)) {
          if (isCloudinit(drive)) continue
          const found = requireVolume(ctx, drive.file)
          if ((disk ?? key) !== key || !hasFeature(found.entry, found.volume, 'template')) continue
          guest.keys[key] = driveValue(`${found.entry.storage}:${makeBase(found)}`, found.volume.size, drive)
        }
      })
    }),
  )

const usesPath = (keys: ConfigKeys): boolean =>
  [...listDrives(keys), ...listMounts(keys)].some(({ drive }) => isPath(drive) && !isCdrom(drive))

/** Whether all disks of the guest have the feature. A cloud-init drive counts as a CD-ROM, and a path of the node has no snapshots. */
export const areSupported = (place: NodeContext, keys: ConfigKeys, feature: Feature, snapname?: string) =>
  !(feature === 'snapshot' && usesPath(keys)) &&
  listDisks(keys).every(({ drive }) => {
    if (isCloudinit(drive)) return true
    const { entry, volume } = requireVolume(place, drive.file)
    return hasFeature(entry, volume, feature, snapname)
  })

/** `nodes`: where a copy could be. */
function feature(ctx: Context, type: GuestType) {
  const guest = findGuest(ctx, ctx.vmid, type)
  const snapname = ctx.optStr('snapname')
  const keys = snapname === undefined ? guest.keys : findSnapshot(guest, snapname).keys
  const isEverywhere = listDisks(keys).every(({ drive }) =>
    isShared(findStorage(ctx.config, splitVolid(drive.file)[0])),
  )
  const nodes = isEverywhere ? clusterNodes(ctx.sim, ctx.node) : [ctx.node]
  const isSupported = areSupported(ctx, keys, ctx.str('feature') as Feature, snapname)
  return { hasFeature: bit(isSupported), nodes: nodes.map(({ name }) => name) }
}
