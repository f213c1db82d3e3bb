/**
 * Simulates a VM's `migrate` endpoint.
 *
 * GET reports what ties the VM to its node, such as local disks and devices, and which nodes it could move to. The
 * fields differ between Proxmox versions.
 *
 * POST starts the migration after only a few checks. Most obstacles are detected later, in the task (see
 * `qemu-migration.ts`). For a VM under high availability (HA), it only passes a request to HA.
 */

import { fail } from '../../base/fault.ts'
import type { Json } from '../../base/reply.ts'
import { isCdrom, isCloudinit, isUnusedKey, isVolume, listDrives } from '../../model/drives.ts'
import type { ConfigKeys, GuestConfig } from '../../model/guests.ts'
import { listMappedDevices } from '../../model/mappings.ts'
import { isPve9 } from '../../model/model.ts'
import { isStorageOnNode } from '../../model/storages.ts'
import { bit, type Context, type Routes } from '../../requests/router.ts'
import { checkLock, findGuest } from '../guests/guest-configs.ts'
import { haMigrate, haSid } from '../guests/guest-ha.ts'
import { otherNodes, readHaConstraints, requireTargetNode, storageMap } from '../guests/migration.ts'
import { checkStorages, checkTargetStorages, listReferences } from '../guests/migration-checks.ts'
import { findStorage, findVolume, splitVolid } from '../storage/storage-access.ts'
import { isShared } from '../storage/storage-types.ts'
import { migrateWorker } from './qemu-migration.ts'
import { checkReplicationTarget, localDevices } from './qemu-migration-checks.ts'
import { checkRootOnly } from './qemu-rights.ts'

export const routes: Routes = {
  'GET /nodes/{node}/qemu/{vmid}/migrate': showPreconditions,
  'POST /nodes/{node}/qemu/{vmid}/migrate': migrate,
}

function showPreconditions(ctx: Context): Json {
  const guest = findGuest(ctx, ctx.vmid)
  const isRunning = ctx.node.processes.has(guest.vmid)
  const { dependent: dependentHaResources, blockingOn } = readHaConstraints(ctx, 'qemu')
  const response: Record<string, Json | undefined> = {
    running: bit(isRunning),
    local_disks: localDisks(ctx, guest),
    local_resources: localDevices(guest),
  }

  const isPve7 = ctx.sim.pve.version === '7.2'
  // Work out which nodes could take the VM. Proxmox VE 7.2 only reports this for a stopped VM.
  if (!isPve7 || !isRunning) {
    const allowedNodes: string[] = []
    const obstaclesByNode: Record<string, Json> = {}
    for (const node of otherNodes(ctx)) {
      const obstacles = {
        unavailable_storages: missingStorages(ctx, guest, node),
        'blocking-ha-resources': blockingOn(node),
      }
      const isAllowed = Object.values(obstacles).every((obstacle) => obstacle === undefined)
      if (isAllowed) allowedNodes.push(node)
      // Proxmox VE 8.4 and 9 also list the allowed nodes here, each with an empty object.
      if (!isAllowed || !isPve7) obstaclesByNode[node] = obstacles
    }
    response.allowed_nodes = allowedNodes
    response.not_allowed_nodes = obstaclesByNode
  }

  if (!isPve7) {
    response['mapped-resources'] = listMappedDevices(guest).map(({ key }) => key)
    response['mapped-resource-info'] = {}
  }
  response['has-dbus-vmstate'] = isPve9(ctx.sim) ? 1 : undefined
  response['dependent-ha-resources'] = dependentHaResources
  return response
}

function missingStorages({ config }: Context, { keys }: GuestConfig, node: string) {
  const missing = storagesIn(keys).filter((storage) => {
    const entry = config.storages.get(storage)
    return !entry || !isStorageOnNode(entry, node)
  })
  return missing.length > 0 ? missing : undefined
}

/** Returns the storages used by the VM's drives, including CD-ROMs. */
const storagesIn = (keys: ConfigKeys) => {
  const volumes = listDrives(keys).filter(({ drive }) => isVolume(drive))
  return [...new Set(volumes.map(({ drive }) => splitVolid(drive.file)[0]))]
}

/**
 * Lists the volumes that aren't on shared storage, including CD-ROM images and unused disks. The special file name
 * `cdrom` stands for the node's physical drive.
 */
function localDisks(ctx: Context, guest: GuestConfig): Json[] {
  return listReferences(guest).flatMap(({ key, drive, use }) => {
    const isPhysical = drive.file === 'cdrom'
    if (!isPhysical && !isVolume(drive)) return []
    if (isVolume(drive) && isShared(findStorage(ctx.config, splitVolid(drive.file)[0]))) return []

    const isUnused = isUnusedKey(key)
    return {
      volid: drive.file,
      drivename: isUnused ? undefined : key,
      size: isVolume(drive) && !isUnused ? findVolume(ctx, drive.file)?.volume.size : undefined,
      cdrom: bit(isCdrom(drive) && !isCloudinit(drive)),
      is_attached: bit(use === 'attached'),
      is_unused: bit(isUnused),
      is_cloudinit: bit(isCloudinit(drive)),
      is_tpmstate: bit(key === 'tpmstate0'),
      referenced_in_pending: use === 'pending change' ? 1 : undefined,
      is_vmstate: bit(key === 'vmstate'),
      shared: 0,
      replicate: 1,
    }
  })
}

function migrate(ctx: Context): Json {
  const { vmid } = ctx
  const target = requireTargetNode(ctx)
  checkRootOnly(ctx, 'force', 'migration_type', 'migration_network')

  const guest = findGuest(ctx, vmid)
  checkLock(guest)
  const isForced = ctx.flag('force')
  if (ctx.node.processes.has(vmid)) {
    if (!ctx.flag('online')) throw fail(`can't migrate running VM without --online`)
    if (!isForced) checkReplicationTarget(ctx.config, guest, target.name)
  }

  checkTargetStorages(ctx.config, 'qemu', ctx.optStr('targetstorage') ?? '1', target.name)
  const mapping = storageMap(ctx.optStr('targetstorage'))
  const ends = { source: guest.node, target: target.name, mapping }
  for (const { drive } of listDrives(guest.keys))
    if (isVolume(drive)) checkStorages(ctx.config, guest, drive.file, ends)

  const sid = haSid(ctx)
  if (sid !== undefined) return haMigrate(ctx, sid, target.name)

  const withLocalDisks = ctx.flag('with-local-disks')
  return ctx.task('qmigrate', vmid, migrateWorker(ctx, vmid, target, { withLocalDisks, isForced, mapping }))
}
