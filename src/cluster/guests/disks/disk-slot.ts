/**
 * Chooses where to attach an additional disk: a free key such as `scsi1` for a VM, or a free mount point such as `mp0`
 * and its path for a container.
 */
import { UserError } from '../../../core/errors.ts'
import { parseConfig } from '../config/parse.ts'
import { freeSlot } from '../config-change.ts'
import type { GuestFacts } from '../guest.ts'

export const diskBuses = ['scsi', 'virtio', 'sata', 'ide'] as const

/** The configuration key for a new disk, and the options that Proxmox's web interface would give it. */
export interface DiskSlot {
  key: string
  options: Record<string, string>
}

interface WantedSlot {
  bus?: (typeof diskBuses)[number] | undefined
  path?: string | undefined
}

/**
 * Returns a free slot on the guest. `bus` is only valid for VMs, and `path` only for containers.
 * @throws UserError `bad-path`, `path-in-use`, `not-for-containers`, `no-free-slot`
 */
export const chooseDiskSlot = (facts: GuestFacts, wanted: WantedSlot): DiskSlot =>
  facts.guest.kind === 'qemu' ? chooseDrive(facts, wanted) : chooseMountPoint(facts, wanted)

function chooseDrive(facts: GuestFacts, wanted: WantedSlot): DiskSlot {
  if (wanted.path !== undefined) throw new UserError('bad-path')

  const { systemDisk } = parseConfig(facts.config)
  // Default to the bus of the system disk, because the guest OS is sure to have a driver for it.
  const bus = wanted.bus ?? diskBuses.find((prefix) => systemDisk?.key.startsWith(prefix)) ?? 'scsi'
  // A disk can only have its own I/O thread if it has its own controller.
  const hasOwnController = bus === 'virtio' || (bus === 'scsi' && facts.config.scsihw === 'virtio-scsi-single')
  return { key: freeSlot(facts, bus), options: hasOwnController ? { iothread: '1' } : {} }
}

function chooseMountPoint(facts: GuestFacts, wanted: WantedSlot): DiskSlot {
  if (wanted.bus !== undefined) throw new UserError('not-for-containers', { arg: 'bus' })

  const key = freeSlot(facts, 'mp')
  const path = wanted.path ?? `/mnt/${key}`
  // Require an absolute path such as `/mnt/data`, in which no segment starts with a dot.
  if (!/^(?:\/[\w-][\w.-]*)+$/.test(path)) throw new UserError('bad-path')

  const driveAtPath = parseConfig(facts.config).drives.find(({ options }) => options.mp === path)
  if (driveAtPath) throw new UserError('path-in-use', { path, disk: driveAtPath.key, vmid: facts.guest.vmid })

  // Set `backup=1`, because backups exclude mount points by default.
  return { key, options: { mp: path, backup: '1' } }
}
