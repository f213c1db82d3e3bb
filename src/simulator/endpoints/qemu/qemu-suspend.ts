/**
 * Simulates saving a VM's memory to a volume, both for snapshots and for hibernation (suspend to disk).
 *
 * Proxmox allocates twice the VM's memory plus 500 MiB, and stores the volume's ID in the `vmstate` key. It also
 * records the machine type and CPU that the VM was running with, because the memory can only be loaded into the same
 * hardware.
 *
 * A hibernated VM has the lock `suspended` until it is started again, which deletes the volume.
 */
import { fail } from '../../base/fault.ts'
import { MIB, renderBytes } from '../../base/sizes.ts'
import { isNetKey, listDisks } from '../../model/drives.ts'
import type { ConfigKeys, GuestConfig } from '../../model/guests.ts'
import type { NodeContext } from '../../model/model.ts'
import { getMemoryBytes, localGuestFigures } from '../../model/stats.ts'
import type { TaskHandle } from '../../system/tasks.ts'
import { editGuest, findGuest, unlock } from '../guests/guest-configs.ts'
import { QEMU_VERSIONS } from '../guests/guest-values.ts'
import { findVolume, requireEnabledStorage, splitVolid } from '../storage/storage-access.ts'
import { copySeconds } from '../storage/storage-copy.ts'
import { createVolume, discardVolumes, freeVolume, imageName } from '../storage/storage-volumes.ts'
import { kill } from './qemu-process.ts'

/** Saves the VM's memory to a new volume and returns the volume's ID. `stem` is its name without an extension. */
export async function saveMemory(context: NodeContext, guest: GuestConfig, stem: string, task: TaskHandle) {
  const storage = stateStorage(guest)
  const entry = requireEnabledStorage(context, storage)
  const usedBytes = localGuestFigures(context.sim, context.node, guest).mem
  const size = 2 * getMemoryBytes(guest.keys) + 500 * MIB
  const name = imageName(entry, guest.vmid, stem, 'raw')
  // Only the name tells a snapshot from a hibernation, whose volume `suspendToDisk` calls `vm-…-state-suspend-…`.
  const isSnapshot = !stem.includes('-state-suspend-')

  const { volume, volid } = await createVolume(context, task, { entry, vmid: guest.vmid, size, format: 'raw', name })
  if (isSnapshot) task.log(`saving VM state and RAM using storage '${storage}'`)

  const seconds = Math.max(1, copySeconds(usedBytes))
  try {
    await task.sleep(seconds)
  } catch (error) {
    discardVolumes(context, [volid], task.log)
    throw error
  }

  // Only a volume on thin storage tracks how much of it is used.
  if (volume.used !== undefined) volume.used = usedBytes
  const summary = `completed saving the VM state in ${Math.round(seconds)}s, saved ${renderBytes(usedBytes, 2)}`
  task.log(isSnapshot ? summary : 'State saved, quitting')
  return volid
}

/** Returns the storage for the saved memory: the `vmstatestorage` setting, or else the storage of the first disk. */
function stateStorage({ keys }: GuestConfig): string {
  if (keys.vmstatestorage !== undefined) return String(keys.vmstatestorage)
  const [first] = listDisks(keys)
  if (!first) throw fail('no storage found for VM state')
  return splitVolid(first.drive.file)[0]
}

export async function suspendToDisk(context: NodeContext, vmid: number, task: TaskHandle) {
  editGuest(context, vmid, (guest) => {
    guest.lock = 'suspending'
  })

  try {
    const date = new Date(context.sim.clock.now() * 1000).toISOString().slice(0, 10)
    const volid = await saveMemory(context, findGuest(context, vmid), `vm-${vmid}-state-suspend-${date}`, task)
    editGuest(context, vmid, (guest) => {
      guest.lock = 'suspended'
      Object.assign(guest.keys, { vmstate: volid, ...runningKeys(context, guest) })
    })
    kill(context, vmid, 'shut-down')
  } catch (error) {
    unlock(context, vmid)
    throw error
  }
}

const listNetKeys = ({ keys }: GuestConfig) => Object.keys(keys).filter(isNetKey)

/** Returns the keys that record the running VM's hardware, which QEMU needs in order to load the memory again. */
export const runningKeys = ({ sim }: NodeContext, guest: GuestConfig) => ({
  runningmachine: `pc-i440fx-${QEMU_VERSIONS[sim.pve.version].replace(/\.\d+$/, '')}+pve0`,
  runningcpu: String(guest.keys.cpu ?? 'kvm64'),
  'running-nets-host-mtu': listNetKeys(guest)
    .map((key) => `${key}=0`)
    .join(','),
})

export function logResume(guest: GuestConfig, task: TaskHandle) {
  for (const key of listNetKeys(guest)) task.log(`netdev ${key}: not adding 'host_mtu' parameter for migration compat`)
}

/** The keys that describe saved memory, in a snapshot or in the configuration of a hibernated VM. */
const SAVED_STATE_KEYS = ['vmstate', 'runningmachine', 'runningcpu', 'running-nets-host-mtu']

export const withoutSavedState = (keys: ConfigKeys): ConfigKeys =>
  Object.fromEntries(Object.entries(keys).filter(([key]) => !SAVED_STATE_KEYS.includes(key)))

/** Does the first part of starting a hibernated VM: deletes the saved memory and its keys, and removes the lock. */
export function resumeFromDisk(context: NodeContext, vmid: number, task: TaskHandle) {
  editGuest(context, vmid, (guest) => {
    task.log('Resuming suspended VM')
    logResume(guest, task)

    const { vmstate } = guest.keys
    task.log(`activating and using '${vmstate}' as vmstate`)
    const stateVolume = findVolume(context, String(vmstate))
    if (stateVolume) freeVolume(context, stateVolume, task.log)

    guest.keys = withoutSavedState(guest.keys)
    delete guest.lock
    task.log('Resumed VM, removing state')
  })
}
