/**
 * Simulates changing a VM's configuration, either within the request (PUT) or in a task (POST).
 *
 * Both methods validate the keys and the caller's privileges, acquire the VM's file lock, create any requested disks
 * and record the change. `guests/guest-update.ts` decides what takes effect immediately and what stays pending. If the
 * request has a `digest` (a hash of the configuration), it fails when someone else has changed the VM since.
 */
import { badParams, fail } from '../../base/fault.ts'
import type { Json } from '../../base/reply.ts'
import { isUnusedKey } from '../../model/drives.ts'
import type { ConfigKeys } from '../../model/guests.ts'
import type { Context, Routes } from '../../requests/router.ts'
import type { Worker } from '../../system/tasks.ts'
import { checkGuestDigest, checkLock, checkProtection, checkWritable, findGuest } from '../guests/guest-configs.ts'
import { withGuestLock } from '../guests/guest-locks.ts'
import { bootOrder, type ConfigChange, changeConfig, withPending } from '../guests/guest-update.ts'
import { isConfigKey, readConfigKeys } from '../guests/guest-values.ts'
import { discardVolumes } from '../storage/storage-volumes.ts'
import { checkBridges, checkDrives, checkKeys, checkRootOnly, checkStartOrder } from './qemu-rights.ts'
import { type CreatedDrives, makeDrives } from './qemu-volumes.ts'

export const routes: Routes = {
  'PUT /nodes/{node}/qemu/{vmid}/config': (ctx) => updateNow(ctx, readChange(ctx)),
  'POST /nodes/{node}/qemu/{vmid}/config': updateInTask,
  'PUT /nodes/{node}/qemu/{vmid}/unlink': (ctx) =>
    updateNow(ctx, checkChange(ctx, { keys: {}, remove: ctx.list('idlist'), revert: [], force: ctx.flag('force') })),
}

function readChange(ctx: Context): ConfigChange {
  checkRootOnly(ctx, 'skiplock')
  const change = { keys: readConfigKeys(ctx), remove: ctx.list('delete'), revert: ctx.list('revert') }
  return checkChange(ctx, { ...change, force: ctx.flag('force') })
}

/**
 * Validates the change and the caller's privileges in the same order as Proxmox. Returns the change with a removal of
 * `cdrom` translated to `ide2`.
 */
function checkChange(ctx: Context, { keys, remove: names, revert, force }: ConfigChange): ConfigChange {
  const remove = names.map((key) => (key === 'cdrom' ? 'ide2' : key))
  if (Object.keys(keys).length + remove.length + revert.length === 0) throw fail('no options specified')

  for (const key of revert) {
    if (!isConfigKey(ctx.sim, key)) throw badParams({ revert: `unknown option '${key}'` })
    if (keys[key] !== undefined) throw conflict('delete', `-${key}`, `-revert ${key}`)
  }

  for (const key of remove) {
    if (keys[key] !== undefined) throw conflict('delete', `-${key}`, `-delete ${key}`)
    if (revert.includes(key)) throw conflict('revert', `-delete ${key}`, `-revert ${key}`)
    if (!isConfigKey(ctx.sim, key)) throw badParams({ delete: `unknown option '${key}'` })
  }

  // Removing or reverting a key needs privileges too, so check those keys with an empty value.
  const touched: ConfigKeys = Object.fromEntries([...remove, ...revert].map((key) => [key, '']))
  checkKeys(ctx, ctx.vmid, { ...touched, ...keys })
  checkStartOrder(ctx, { ...touched, ...keys })
  checkDrives(ctx, ctx.vmid, keys)
  checkBridges(ctx, keys)
  return { keys, remove, revert, force }
}

const conflict = (param: string, first: string, second: string) =>
  badParams({ [param]: `you can't use '${first}' and '${second}' at the same time` })

/** Throws if the configuration is locked, has been changed by someone else, or would be invalid after the change. */
function checkState(ctx: Context, { keys, remove }: ConfigChange) {
  const guest = findGuest(ctx, ctx.vmid)
  checkGuestDigest(ctx, guest)
  if (!ctx.flag('skiplock') && !remove.includes('lock')) checkLock(guest)
  for (const key of remove.filter(isUnusedKey)) checkProtection(guest, `can't remove unused disk '${guest.keys[key]}'`)

  // Validate the result: each device in a new boot order must exist, and the balloon must fit into the memory (MiB).
  const keysAfterChange: ConfigKeys = { ...withPending(guest), ...keys }
  if (keys.boot !== undefined) {
    const missing = bootOrder({ ...guest, pending: keys }).find(
      (key) => keysAfterChange[key] === undefined || remove.includes(key),
    )
    if (missing !== undefined) throw fail(`invalid bootorder: device '${missing}' does not exist'`)
  }

  const changesMemory = keys.balloon !== undefined || keys.memory !== undefined
  const isBalloonTooLarge = Number(keysAfterChange.balloon ?? 0) > Number(keysAfterChange.memory ?? 512)
  if (changesMemory && isBalloonTooLarge) throw fail('balloon value too large (must be smaller than assigned memory)')
}

async function update(ctx: Context, change: ConfigChange, worker: Worker) {
  checkState(ctx, change)
  checkWritable(ctx, ctx.vmid)

  const created: CreatedDrives = { keys: {}, volids: [] }
  try {
    await makeDrives(ctx, ctx.vmid, change.keys, worker, created)
  } catch (error) {
    discardVolumes(ctx, created.volids, worker.log)
    throw error
  }

  await changeConfig(ctx, ctx.vmid, { ...change, keys: { ...change.keys, ...created.keys } }, worker)
}

async function updateNow(ctx: Context, change: ConfigChange) {
  await withGuestLock(ctx, ctx.vmid, ctx.worker, () => update(ctx, change, ctx.worker))
}

function updateInTask(ctx: Context): Json {
  const change = readChange(ctx)
  // Check now, so that a problem fails the request. The task checks again once it holds the file lock.
  checkState(ctx, change)
  return ctx.task('qmconfig', ctx.vmid, (task) =>
    withGuestLock(ctx, ctx.vmid, task, async () => {
      task.log(`update VM ${ctx.vmid}: ${renderOptions(ctx)}`)
      await task.sleep(0.2)
      await update(ctx, change, task)
    }),
  )
}

const NOT_LOGGED = new Set(['node', 'vmid', 'digest', 'background_delay'])

/** Formats the request's parameters as `qm set` options for the task log, hiding the password. */
const renderOptions = ({ params }: Context) =>
  Object.keys(params)
    .filter((name) => !NOT_LOGGED.has(name))
    .sort()
    .map((name) => `-${name} ${name === 'cipassword' ? '<hidden>' : params[name]}`)
    .join(' ')
