/**
 * Saves a VM's memory to a volume: for hibernation, which keeps the lock `suspended`, and for snapshots.
 *
 * Proxmox allocates twice the VM's memory plus 500 MiB for it, and names the volume in the key `vmstate`. It also
 * records the machine type and CPU that the VM ran with, because the memory can be loaded only into the same hardware.
 * Starting a hibernated VM deletes the volume.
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

/** Returns the id of the new volume. `stem` is its name without an extension. */
export async function saveMemory(place: NodeContext, guest: GuestConfig, stem: string, task: TaskHandle) {
  const storage = stateStorage(guest)
  const entry = requireEnabledStorage(place, storage)
  const usedBytes = localGuestFigures(place.sim, place.node, guest).mem
  const size = 2 * getMemoryBytes(guest.keys) + 500 * MIB
  const name = imageName(entry, guest.vmid, stem, 'raw')
  const isSnapshot = !stem.includes('-state-suspend-')

  const { volume, volid } = await createVolume(place, task, { entry, vmid: guest.vmid, size, format: 'raw', name })
  if (isSnapshot) task.log(`saving VM state and RAM using storage '${storage}'`)

  const seconds = Math.max(1, copySeconds(usedBytes))
  try {
    await task.sleep(seconds)
  } catch (error) {
    discardVolumes(place, [volid], task.log)
    throw error
  }

  if (volume.used !== undefined) volume.used = usedBytes
  const summary = `completed saving the VM state in ${Math.round(seconds)}s, saved ${renderBytes(usedBytes, 2)}`
  task.log(isSnapshot ? summary : 'State saved, quitting')
  return volid
}

/** The key `vmstatestorage`, or the storage of the first disk. */
function stateStorage({ keys }: GuestConfig): string {
  if (keys.vmstatestorage !== undefined) return String(keys.vmstatestorage)
  const [first] = listDisks(keys)
  if (!first) throw fail('no storage found for VM state')
  return splitVolid(first.drive.file)[0]
}

export async function suspendToDisk(place: NodeContext, vmid: number, task: TaskHandle) {
  editGuest(place, vmid, (guest) => {
    guest.lock = 'suspending'
  })

  try {
    const date = new Date(place.sim.clock.now() * 1000).toISOString().slice(0, 10)
    const volid = await saveMemory(place, findGuest(place, vmid), `vm-${vmid}-state-suspend-${date}`, task)
    editGuest(place, vmid, (guest) => {
      guest.lock = 'suspended'
      Object.assign(guest.keys, { vmstate: volid, ...runningKeys(place, guest) })
    })
    kill(place, vmid, 'shut-down')
  } catch (error) {
    unlock(place, vmid)
    throw error
  }
}

const listNetKeys = ({ keys }: GuestConfig) => Object.keys(keys).filter(isNetKey)

/** What QEMU needs to load the memory again. */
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

/** The keys that describe saved memory, in the configuration of a suspended VM or in a snapshot. */
const SAVED_STATE_KEYS = ['vmstate', 'runningmachine', 'runningcpu', 'running-nets-host-mtu']

export const withoutSavedState = (keys: ConfigKeys): ConfigKeys =>
  Object.fromEntries(Object.entries(keys).filter(([key]) => !SAVED_STATE_KEYS.includes(key)))

/** The first part of the start of a suspended VM. */
export function resumeFromDisk(place: NodeContext, vmid: number, task: TaskHandle) {
  editGuest(place, vmid, (guest) => {
    task.log('Resuming suspended VM')
    logResume(guest, task)

    const { vmstate } = guest.keys
    task.log(`activating and using '${vmstate}' as vmstate`)
    const stateVolume = findVolume(place, String(vmstate))
    if (stateVolume) freeVolume(stateVolume, task.log)

    guest.keys = withoutSavedState(guest.keys)
    delete guest.lock
    task.log('Resumed VM, removing state')
  })
}
