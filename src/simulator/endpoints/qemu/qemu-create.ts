/**
 * Simulates `POST /nodes/{node}/qemu`, which creates a VM. With the `archive` parameter, it restores a backup instead
 * (see `qemu-restore.ts`). Based on `qemu.jsonl.gz` and `race.jsonl.gz` in `test/recordings`.
 *
 * The request immediately adds a configuration with just the description and the lock `create`, and a task then creates
 * the disks. So a second request for the same VMID fails right away, whereas a full storage only shows up in the task's
 * result. `start=1` starts the VM in a second task, which the first one doesn't wait for.
 */
import { fail, forbidden } from '../../base/fault.ts'
import type { Json } from '../../base/reply.ts'
import { defaultBoot } from '../../model/drives.ts'
import type { ConfigKeys } from '../../model/guests.ts'
import { type Context, checkQuorum, type Routes } from '../../requests/router.ts'
import { canCleanUp, type TaskHandle } from '../../system/tasks.ts'
import { addGuest, deleteGuestConfig, editGuest } from '../guests/guest-configs.ts'
import { withGuestLock } from '../guests/guest-locks.ts'
import { identityKeys, QEMU_VERSIONS, readConfigKeys } from '../guests/guest-values.ts'
import { discardVolumes } from '../storage/storage-volumes.ts'
import { startInTask } from './qemu-power.ts'
import { restore } from './qemu-restore.ts'
import { checkBridges, checkDrives, checkKeys, checkPool, checkStartOrder } from './qemu-rights.ts'
import { type CreatedDrives, makeDrives } from './qemu-volumes.ts'

export const routes: Routes = { 'POST /nodes/{node}/qemu': startCreation }

function startCreation(ctx: Context): Json {
  const { vmid } = ctx
  const pool = ctx.optStr('pool')
  checkPool(ctx, pool)
  checkAllocate(ctx, pool)
  if (ctx.params.archive !== undefined) return restore(ctx)

  const keys = readConfigKeys(ctx)
  checkKeys(ctx, vmid, keys, pool)
  checkStartOrder(ctx, keys)
  checkDrives(ctx, vmid, keys)
  checkBridges(ctx, keys)

  checkQuorum(ctx)
  const existing = ctx.config.guests.get(vmid)
  if (existing) throw fail(`unable to create VM ${vmid} - VM ${vmid} already exists on node '${existing.node}'`)
  addGuest(ctx, vmid, keys.description === undefined ? {} : { description: keys.description }, 'create')

  const shouldStart = ctx.flag('start')
  return ctx.task('qmcreate', vmid, async (task) => {
    await createDisks(ctx, task, keys)
    if (pool !== undefined) ctx.config.access.pools.get(pool)?.vmids.add(vmid)
    if (ctx.flag('ha-managed')) addToHa(ctx, shouldStart ? 'started' : 'stopped')

    if (!shouldStart) return
    task.log('Execute autostart')
    startInTask(ctx, task, vmid)
  })
}

/** Puts the new VM under HA, for the `ha-managed` parameter of Proxmox VE 9.1 and later. */
function addToHa({ config, vmid }: Context, state: string) {
  config.ha.resources.set(`vm:${vmid}`, { sid: `vm:${vmid}`, type: 'vm', keys: { state } })
}

/**
 * Throws unless the caller has `VM.Allocate` on the VMID or the pool. For a restore with `force`, `VM.Backup` is
 * enough.
 */
function checkAllocate(ctx: Context, pool: string | undefined) {
  const path = `/vms/${ctx.vmid}`
  if (ctx.isRoot || ctx.can(path, 'VM.Allocate')) return
  if (pool !== undefined && ctx.can(`/pool/${pool}`, 'VM.Allocate')) return
  if (ctx.params.archive !== undefined && ctx.flag('force') && ctx.can(path, 'VM.Backup')) return
  throw forbidden('')
}

/** Creates the disks and completes the configuration. On an error, deletes the new volumes and the configuration. */
async function createDisks(ctx: Context, task: TaskHandle, keys: ConfigKeys) {
  const { vmid } = ctx
  const created: CreatedDrives = { keys: {}, volids: [] }
  try {
    await withGuestLock(ctx, vmid, task, async () => {
      await task.sleep(0.4)
      await makeDrives(ctx, vmid, keys, task, created)
      await task.sleep(0.4)
      editGuest(ctx, vmid, (guest) => {
        const { template, ...rest } = keys
        guest.keys = addGeneratedKeys(ctx, { ...rest, ...created.keys })
        guest.template = template === 1
        delete guest.lock
      })
    })
  } catch (error) {
    if (canCleanUp(task)) {
      discardVolumes(ctx, created.volids, task.log)
      deleteGuestConfig(ctx, vmid)
    }
    throw fail(`unable to create VM ${vmid} - ${(error as Error).message}`)
  }
}

/** Returns the requested keys plus Proxmox's defaults for a new VM, such as its UUID and boot order. */
function addGeneratedKeys(ctx: Context, requestedKeys: ConfigKeys): ConfigKeys {
  const keys: ConfigKeys = { ...identityKeys(ctx.sim), ...requestedKeys }
  // `vmgenid=0` asks for a VM without a generation ID.
  if (keys.vmgenid === '0') delete keys.vmgenid
  pinWindowsMachine(ctx, keys)
  return { ...keys, boot: keys.boot ?? defaultBoot(keys) }
}

/**
 * Pins a Windows VM to the current machine version, as Proxmox does, because Windows would treat a newer version as
 * different hardware.
 */
function pinWindowsMachine({ sim }: Context, keys: ConfigKeys): void {
  const { ostype = '', machine = 'pc' } = keys
  if (!String(ostype).startsWith('w') || (machine !== 'pc' && machine !== 'q35')) return
  const version = QEMU_VERSIONS[sim.pve.version].replace(/\.\d+$/, '')
  keys.machine = `pc-${machine === 'q35' ? 'q35' : 'i440fx'}-${version}`
}
