/**
 * Simulates the endpoints that delete a VM or container, together with the volumes that it owns.
 *
 * The request itself fails if the guest is running, protected, or under high availability (HA) without `purge`.
 * Otherwise it starts a task, which repeats these checks because the guest may have changed while the task waited for
 * its file lock. Two more problems are only reported by the task: a `lock` in the configuration, and linked clones that
 * still use the guest's disks.
 */

import { fail } from '../../base/fault.ts'
import { splitList } from '../../base/properties.ts'
import type { Json } from '../../base/reply.ts'
import { dropFromRules } from '../../ha/config.ts'
import { listDisks, listUnusedDisks } from '../../model/drives.ts'
import { formatSid, type GuestConfig, type GuestType, guestName } from '../../model/guests.ts'
import { isHaManaged } from '../../model/ha.ts'
import { isStorageOnNode } from '../../model/storages.ts'
import type { Context, Routes } from '../../requests/router.ts'
import type { TaskHandle } from '../../system/tasks.ts'
import { checkRootOnly } from '../qemu/qemu-rights.ts'
import { findOwnedVolume } from '../qemu/qemu-volumes.ts'
import { activate, findVolume } from '../storage/storage-access.ts'
import { deleteVolume } from '../storage/storage-volumes.ts'
import { checkLock, checkProtection, checkWritable, deleteGuestConfig, findGuest } from './guest-configs.ts'
import { withGuestLock } from './guest-locks.ts'

export const routes: Routes = {
  'DELETE /nodes/{node}/qemu/{vmid}': (ctx) => startDeletion(ctx, 'qemu'),
  'DELETE /nodes/{node}/lxc/{vmid}': (ctx) => startDeletion(ctx, 'lxc'),
}

function startDeletion(ctx: Context, type: GuestType): Json {
  checkRootOnly(ctx, 'skiplock')
  requireRemovable(ctx, type)

  const taskType = type === 'lxc' ? 'vzdestroy' : 'qmdestroy'
  return ctx.task(taskType, ctx.vmid, (task) => withGuestLock(ctx, ctx.vmid, task, () => destroy(ctx, type, task)))
}

function requireRemovable(ctx: Context, type: GuestType): GuestConfig {
  const { vmid } = ctx
  const guest = findGuest(ctx, vmid, type)
  const name = guestName(guest)
  checkProtection(guest, `can't remove ${name}`)
  if (!ctx.flag('purge') && isHaManaged(ctx.config, formatSid(guest))) {
    throw fail(`unable to remove ${name} - used in HA resources and purge parameter not set.`)
  }

  if (ctx.node.processes.has(vmid)) {
    throw fail(
      type === 'lxc' ? `unable to destroy ${name} - container is running` : `${name} is running - destroy failed`,
    )
  }
  return guest
}

async function destroy(ctx: Context, type: GuestType, task: TaskHandle) {
  const { vmid } = ctx
  const guest = requireRemovable(ctx, type)
  if (!ctx.flag('skiplock')) checkLock(guest)
  checkLinkedClones(ctx, guest)

  for (const volid of listOwnVolumes(ctx, guest)) await deleteVolume(ctx, task, volid)
  if (ctx.flag('destroy-unreferenced-disks')) await deleteUnreferenced(ctx, task)
  await task.sleep(0.9)

  checkWritable(ctx, vmid)
  if (ctx.flag('purge')) purge(ctx, guest, task)
  deleteGuestConfig(ctx, vmid)
}

/** Throws if a linked clone is based on one of the guest's disks. Call this before deleting any volume. */
function checkLinkedClones(ctx: Context, guest: GuestConfig) {
  for (const { drive } of listDisks(guest.keys)) {
    const found = findVolume(ctx, drive.file)
    if (found?.backing.volumes.some((other) => other.parent === found.volume.name)) {
      throw fail(`base volume '${drive.file}' is still in use by linked cloned`)
    }
  }
}

/** Returns the IDs of the volumes that the guest owns: attached disks, unused disks and saved memory states. */
function listOwnVolumes(ctx: Context, { vmid, keys, snapshots }: GuestConfig): string[] {
  const disks = [...listDisks(keys), ...listUnusedDisks(keys)].map(({ drive }) => drive.file)
  const states = [keys, ...snapshots.map((snapshot) => snapshot.keys)].flatMap(({ vmstate }) => vmstate ?? [])
  return [...new Set([...disks, ...states.map(String)])].flatMap((volid) => findOwnedVolume(ctx, vmid, volid) ?? [])
}

/** Deletes the remaining disk images that have the guest's VMID, even though its configuration doesn't list them. */
async function deleteUnreferenced(ctx: Context, task: TaskHandle) {
  for (const entry of ctx.config.storages.values()) {
    if (!isStorageOnNode(entry, ctx.node.name) || !entry.content.includes('images')) continue
    const { volumes } = activate(ctx, entry)
    const guestVolumes = volumes.filter(({ vmid, content }) => vmid === ctx.vmid && content === 'images')
    for (const { name } of guestVolumes) await deleteVolume(ctx, task, `${entry.storage}:${name}`)
  }
}

/** Removes the guest from backup jobs, replication jobs and the HA configuration. */
function purge({ config, vmid }: Context, guest: GuestConfig, task: TaskHandle) {
  const name = guestName(guest)
  task.log(`purging ${name} from related configurations..`)

  for (const job of config.backupJobs.values()) {
    const otherVmids = splitList(job.vmid).filter((id) => id !== String(vmid))
    if (job.vmid !== undefined) job.vmid = otherVmids.join(',')
  }
  for (const [id, job] of config.replication ?? []) if (job.guest === vmid) config.replication?.delete(id)

  // The rest only applies if the guest was under HA.
  if (!config.ha.resources.delete(formatSid(guest))) return
  dropFromRules(config.ha, formatSid(guest))
  task.log(`NOTE: removed ${name} from HA resource configuration.`)
}
