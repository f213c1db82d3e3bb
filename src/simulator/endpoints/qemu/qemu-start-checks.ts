/**
 * Simulates the checks that Proxmox and QEMU make before a VM runs, in a start and on the target of a live migration.
 */
import { fail } from '../../base/fault.ts'
import { MIB } from '../../base/sizes.ts'
import { isCloudinit, isNetKey, isVolume, listDrives, parseNet } from '../../model/drives.ts'
import type { GuestConfig } from '../../model/guests.ts'
import { unmappedDevicesOn } from '../../model/mappings.ts'
import { isPve9, type NodeContext } from '../../model/model.ts'
import { countCores, getMemoryBytes } from '../../model/stats.ts'
import type { TaskHandle } from '../../system/tasks.ts'
import { checkMtu, findPlugError } from '../guests/guest-bridges.ts'
import { activate, findVolume, requireEnabledStorage, requireVolume, splitVolid } from '../storage/storage-access.ts'
import { checkMachine, chooseMachine } from './qemu-machine.ts'

/** Throws the first error that would stop Proxmox or QEMU from starting the VM. */
export function checkStartable(context: NodeContext, guest: GuestConfig, task: Pick<TaskHandle, 'log' | 'warn'>): void {
  const { keys } = guest
  for (const { drive } of listDrives(keys)) {
    if (isCloudinit(drive)) provideCloudinit(context, guest.vmid, drive.file)
    if (!isVolume(drive)) continue

    const { entry, volume } = requireVolume(context, drive.file)
    if (!entry.content.includes(volume.content)) {
      throw fail(`storage '${entry.storage}' does not support content-type '${volume.content}'`)
    }
  }

  if (listDrives(keys).some(({ drive }) => isCloudinit(drive))) task.log('generating cloud-init ISO')
  const lacksEfiDisk = keys.bios === 'ovmf' && keys.efidisk0 === undefined
  if (lacksEfiDisk) task.warn('no efidisk configured! Using temporary efivars disk.')

  const physicalCdrom = listDrives(keys).find(({ drive }) => drive.file === 'cdrom')
  if (physicalCdrom) {
    task.warn('no physical CD-ROM available, ignoring')
    const option = `-blockdev {"driver":"host_cdrom","filename":"","node-name":"drive-${physicalCdrom.key}"}`
    failInQemu(task, `${option}: The 'host_cdrom' block driver requires a file name`)
  }

  checkHost(context, guest, task)
}

/**
 * Throws if the node lacks what the VM needs, apart from its volumes.
 * @param machine the machine type of a VM that arrives by live migration
 */
export function checkHost(
  context: NodeContext,
  guest: GuestConfig,
  task: Pick<TaskHandle, 'log'>,
  machine = chooseMachine(context, guest.keys),
): void {
  const { keys } = guest
  const { hardware, config, name } = context.node
  checkMachine(context, machine)

  const [unmapped] = unmappedDevicesOn(config, guest, name)
  if (unmapped) throw fail(`${unmapped.type.toUpperCase()} device mapping not found for '${unmapped.id}'`)
  if (countCores(keys) > hardware.cpus) throw fail(`MAX ${hardware.cpus} vcpus allowed per VM on this node`)

  const hasNuma = Number(keys.numa ?? 0) === 1
  if (String(keys.hotplug).includes('memory') && !hasNuma) throw fail('NUMA needs to be enabled for memory hotplug')
  if (keys.hugepages !== undefined && !hasNuma) throw fail('numa needs to be enabled to use hugepages')

  if (getMemoryBytes(keys) > hardware.memory)
    failInQemu(task, `cannot set up guest memory 'pc.ram': Cannot allocate memory`)
  checkNets(context, guest, task)
}

/**
 * Throws if a file listed in `cicustom`, such as `user=local:snippets/user.yml`, is missing. Proxmox rebuilds the
 * cloud-init image from these files on every start, except for an incoming migration.
 */
export function checkSnippets(context: NodeContext, { keys }: GuestConfig): void {
  if (!keys.cicustom || !listDrives(keys).some(({ drive }) => isCloudinit(drive))) return
  for (const entry of String(keys.cicustom).split(',')) requireVolume(context, entry.slice(entry.indexOf('=') + 1))
}

/** Creates the cloud-init volume if this node doesn't have it, as Proxmox does when it starts a VM. */
function provideCloudinit(context: NodeContext, vmid: number, volid: string): void {
  if (findVolume(context, volid)) return

  const [storage, name] = splitVolid(volid)
  const format = name.endsWith('.qcow2') ? 'qcow2' : 'raw'
  const ctime = Math.floor(context.sim.clock.now())
  const backing = activate(context, requireEnabledStorage(context, storage))
  backing.volumes.push({ name, vmid, content: 'images', format, size: 4 * MIB, ctime })
}

function checkNets(context: NodeContext, guest: GuestConfig, task: Pick<TaskHandle, 'log'>) {
  for (const [key, value] of Object.entries(guest.keys)) {
    if (!isNetKey(key)) continue
    if (parseNet(String(value)).model === 'virtio') checkMtu(context.node, 'qemu', key, String(value))

    const message = findPlugError(context.node, String(value))
    if (message === undefined) continue

    // Proxmox VE 9 reads the bridge's MTU for a VirtIO card before it starts QEMU, so a missing bridge fails earlier.
    const isMissing = message.endsWith('does not exist')
    if (isMissing && isPve9(context.sim) && parseNet(String(value)).model === 'virtio') throw fail(message)

    task.log(message)
    failInQemu(
      task,
      `-netdev type=tap,id=${key},ifname=tap${guest.vmid}i${key.slice(3)},script=/usr/libexec/qemu-server/pve-bridge: ` +
        'network script /usr/libexec/qemu-server/pve-bridge failed with status 512',
    )
  }
}

function failInQemu(task: Pick<TaskHandle, 'log'>, error: string): never {
  task.log(`kvm: ${error}`)
  throw fail('start failed: QEMU exited with code 1')
}
