/**
 * Simulates the snapshot endpoints for VMs and containers, based on the recording `daily/snapshot.jsonl.gz`. Creating,
 * deleting and rolling back run as tasks, and their errors are reported by the task. The exception is a reserved
 * snapshot name, which fails the request itself.
 *
 * A snapshot stores a copy of the configuration and the name of its parent, so snapshots form a tree. The list has an
 * extra entry, `current`, for the guest's present state. With `vmstate`, a snapshot of a running VM includes its
 * memory.
 *
 * Simulated disks have no contents, so a rollback only restores the configuration and the disk sizes.
 */

import { fail } from '../../base/fault.ts'
import type { Json } from '../../base/reply.ts'
import { noteErasedVolume } from '../../harm/volumes.ts'
import { isCloudinit, listDisks, sizeOfDrive } from '../../model/drives.ts'
import type { GuestConfig, GuestSnapshot, GuestType } from '../../model/guests.ts'
import type { NodeContext } from '../../model/model.ts'
import { bit, type Context, type Routes } from '../../requests/router.ts'
import type { TaskHandle } from '../../system/tasks.ts'
import { startInTask } from '../qemu/qemu-power.ts'
import { kill, launch } from '../qemu/qemu-process.ts'
import { logResume, runningKeys, saveMemory, withoutSavedState } from '../qemu/qemu-suspend.ts'
import { findVolume, requireVolume } from '../storage/storage-access.ts'
import { deleteVolume } from '../storage/storage-volumes.ts'
import { showSnapshot } from './guest-config.ts'
import { checkLock, editGuest, findGuest, findSnapshot, guestDigest, whileLocked } from './guest-configs.ts'
import { withGuestLock } from './guest-locks.ts'
import { areSupported } from './guest-template.ts'

type SnapshotAction = (ctx: Context, guest: GuestConfig, task: TaskHandle) => Promise<void>

const routesFor = (type: GuestType): Routes => {
  const path = `/nodes/{node}/${type}/{vmid}/snapshot`
  const prefix = type === 'lxc' ? 'vz' : 'qm'

  // Builds a handler that runs an action in a task. The file lock is only needed at the start. After that, the `lock`
  // key protects the configuration.
  const taskFor = (name: string, run: SnapshotAction) => (ctx: Context) =>
    ctx.task(prefix + name, ctx.vmid, async (task) => {
      const guest = await withGuestLock(ctx, ctx.vmid, task, () => findGuest(ctx, ctx.vmid, type))
      await run(ctx, guest, task)
    })

  const requestedSnapshot = (ctx: Context) => findSnapshot(findGuest(ctx, ctx.vmid, type), ctx.str('snapname'))

  return {
    [`GET ${path}`]: (ctx) => listSnapshots(ctx, findGuest(ctx, ctx.vmid, type)),
    [`POST ${path}`](ctx) {
      const name = ctx.str('snapname')
      if (name === 'current' || name === 'pending') throw fail(`unable to use snapshot name '${name}' (reserved name)`)
      return taskFor('snapshot', createSnapshot)(ctx)
    },
    [`DELETE ${path}/{snapname}`]: taskFor('delsnapshot', deleteSnapshot),
    [`POST ${path}/{snapname}/rollback`]: taskFor('rollback', rollback),
    [`GET ${path}/{snapname}/config`]: (ctx) => showSnapshot(ctx, requestedSnapshot(ctx)),
    [`PUT ${path}/{snapname}/config`]: (ctx) =>
      withGuestLock(ctx, ctx.vmid, ctx.worker, () => {
        checkLock(findGuest(ctx, ctx.vmid, type))
        const snapshot = requestedSnapshot(ctx)
        snapshot.description = ctx.optStr('description') ?? snapshot.description
      }),
  }
}

export const routes: Routes = { ...routesFor('qemu'), ...routesFor('lxc') }

function listSnapshots(ctx: Context, guest: GuestConfig): Json {
  const snapshots = guest.snapshots.map(({ name, description = '', snaptime, vmstate, parent, snapstate }) => ({
    name,
    description,
    snaptime,
    parent,
    snapstate,
    vmstate: guest.type === 'qemu' ? bit(vmstate) : undefined,
  }))

  const current = {
    name: 'current',
    description: 'You are here!',
    digest: guestDigest(guest),
    running: bit(ctx.node.processes.has(guest.vmid)),
    parent: guest.parent,
  }
  return [...snapshots, current]
}

async function createSnapshot(ctx: Context, guest: GuestConfig, task: TaskHandle) {
  const { vmid } = ctx
  const name = ctx.str('snapname')
  if (guest.template) throw fail(`you can't take a snapshot if it's a template`)
  checkLock(guest)
  if (guest.snapshots.some((snapshot) => snapshot.name === name)) throw fail(`snapshot name '${name}' already used`)
  if (!areSupported(ctx, guest.keys, 'snapshot')) throw fail('snapshot feature is not available')

  const isRunning = ctx.node.processes.has(vmid) && guest.type === 'qemu'
  const vmstate = isRunning && ctx.flag('vmstate')
  const snapshot: GuestSnapshot = {
    name,
    description: ctx.optStr('description'),
    parent: guest.parent,
    vmstate,
    snapstate: 'prepare',
    snaptime: Math.floor(ctx.sim.clock.now()),
    keys: { ...guest.keys },
  }

  await whileLocked(ctx, vmid, 'snapshot', async () => {
    // Record the snapshot first. Its `snapstate` marks it as unfinished until the memory and the disks are saved.
    editGuest(ctx, vmid, ({ snapshots }) => snapshots.push(snapshot))
    try {
      if (vmstate) {
        const volid = await saveMemory(ctx, guest, `vm-${vmid}-state-${name}`, task)
        Object.assign(snapshot.keys, { vmstate: volid, ...runningKeys(ctx, guest) })
      }

      for (const { key, drive } of listDisks(guest.keys)) {
        if (guest.type === 'qemu') task.log(`snapshotting 'drive-${key}' (${drive.file})`)
        if (isRunning) task.log('internal qemu snapshot')
        await task.sleep(0.3)
      }

      editGuest(ctx, vmid, (edited) => {
        delete snapshot.snapstate
        edited.parent = name
      })
    } catch (error) {
      editGuest(ctx, vmid, (edited) => removeSnapshot(edited, snapshot))
      throw error
    }
  })
}

/** Restores a snapshot. The guest ends up stopped, unless the snapshot includes memory or the request has `start`. */
async function rollback(ctx: Context, guest: GuestConfig, task: TaskHandle) {
  const { vmid } = ctx
  if (guest.template) throw fail(`you can't rollback if it's a template`)
  const snapshot = findSnapshot(guest, ctx.str('snapname'))
  checkLock(guest)
  checkNewest(ctx, guest, snapshot)

  await whileLocked(ctx, vmid, 'rollback', async () => {
    kill(ctx, vmid)
    await task.sleep(0.5)
    for (const { drive } of listDisks(snapshot.keys).filter((disk) => !isCloudinit(disk.drive))) {
      await task.sleep(0.3)
      const found = requireVolume(ctx, drive.file)
      noteErasedVolume(ctx, found)
      found.volume.size = sizeOfDrive(drive)
    }

    editGuest(ctx, vmid, (edited) => {
      // Restore the settings, but keep the current description. A new `vmgenid` tells the guest that it was rolled
      // back.
      const keys = withoutSavedState(snapshot.keys)
      if (edited.keys.description !== undefined) keys.description = edited.keys.description
      if (keys.vmgenid !== undefined) keys.vmgenid = ctx.sim.random.uuid()
      edited.keys = keys
      edited.pending = {}
      edited.parent = snapshot.name
    })
  })

  if (snapshot.vmstate) {
    logResume(guest, task)
    launch(ctx, guest)
  } else if (ctx.flag('start')) {
    startInTask(ctx, task, vmid)
  }
}

/** Throws if a disk is on ZFS and the snapshot isn't the newest, because ZFS can only roll back to the newest one. */
function checkNewest(context: NodeContext, guest: GuestConfig, snapshot: GuestSnapshot) {
  for (const { drive } of listDisks(snapshot.keys)) {
    const found = findVolume(context, drive.file)
    if (found?.entry.type !== 'zfspool' || guest.snapshots.at(-1) === snapshot) continue
    throw fail(`can't rollback, '${snapshot.name}' is not most recent snapshot on '${drive.file}'`)
  }
}

async function deleteSnapshot(ctx: Context, guest: GuestConfig, task: TaskHandle) {
  const snapshot = findSnapshot(guest, ctx.str('snapname'))
  if (!ctx.flag('force')) checkLock(guest)
  await whileLocked(ctx, ctx.vmid, 'snapshot-delete', async () => {
    await task.sleep(0.4 + 0.4 * listDisks(snapshot.keys).length)
    if (snapshot.keys.vmstate !== undefined) await deleteVolume(ctx, task, String(snapshot.keys.vmstate))
    editGuest(ctx, ctx.vmid, (edited) => removeSnapshot(edited, snapshot))
  })
}

/** Removes a snapshot from the tree. Its children, which may include the guest's current state, move to its parent. */
function removeSnapshot(guest: GuestConfig, { name, parent }: GuestSnapshot) {
  guest.snapshots = guest.snapshots.filter((other) => other.name !== name)
  for (const child of [...guest.snapshots, guest]) if (child.parent === name) child.parent = parent
}
