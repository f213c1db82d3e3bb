/**
 * Chooses where one more disk is attached: a free key such as `scsi1` in a VM, or a mount point such as `mp0` with its
 * path in a container.
 */
import { UserError } from '../../../core/errors.ts'
import { parseConfig } from '../config/parse.ts'
import { freeSlot } from '../config-change.ts'
import type { GuestFacts } from '../guest.ts'

export const diskBuses = ['scsi', 'virtio', 'sata', 'ide'] as const

/** The key for one more disk, and the options that Proxmox's web interface would give it. */
export interface DiskSlot {
  key: string
  options: Record<string, string>
}

interface WantedSlot {
  bus?: (typeof diskBuses)[number] | undefined
  path?: string | undefined
}

/** @throws UserError `bad-path`, `path-in-use`, `not-for-containers`, `no-free-slot` */
export const chooseDiskSlot = (facts: GuestFacts, wanted: WantedSlot): DiskSlot =>
  facts.guest.kind === 'qemu' ? chooseDrive(facts, wanted) : chooseMountPoint(facts, wanted)

function chooseDrive(facts: GuestFacts, wanted: WantedSlot): DiskSlot {
  if (wanted.path !== undefined) throw new UserError('bad-path')

  const { systemDisk } = parseConfig(facts.config)
  // The system has a driver for the bus that it boots from.
  const bus = wanted.bus ?? diskBuses.find((prefix) => systemDisk?.key.startsWith(prefix)) ?? 'scsi'
  const hasOwnController = bus === 'virtio' || (bus === 'scsi' && facts.config.scsihw === 'virtio-scsi-single')
  return { key: freeSlot(facts, bus), options: hasOwnController ? { iothread: '1' } : {} }
}

function chooseMountPoint(facts: GuestFacts, wanted: WantedSlot): DiskSlot {
  if (wanted.bus !== undefined) throw new UserError('not-for-containers', { arg: 'bus' })

  const key = freeSlot(facts, 'mp')
  const path = wanted.path ?? `/mnt/${key}`
  if (!/^(?:\/[\w-][\w.-]*)+$/.test(path)) throw new UserError('bad-path')

  const driveAtPath = parseConfig(facts.config).drives.find(({ options }) => options.mp === path)
  if (driveAtPath) throw new UserError('path-in-use', { path, disk: driveAtPath.key, vmid: facts.guest.vmid })

  // By default, backups leave out a mount point.
  return { key, options: { mp: path, backup: '1' } }
}
