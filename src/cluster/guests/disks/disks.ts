import { UserError } from '../../../core/errors.ts'
import { formatSize, MiB } from '../../../core/values/args.ts'
import type { GuestRef, Proxmox } from '../../../proxmox/port.ts'
import { type Drive, type HostPath, sourceOf, type UnusedDisk, type VolumeDrive } from '../config/drives.ts'
import { parseConfig } from '../config/parse.ts'
import type { GuestFacts } from '../guest.ts'
import { runTask, type WithSteps } from '../guest-job.ts'

/**
 * Returns the drive with this key or, if the user gave no key, the guest's only regular disk. Unused, UEFI, TPM and
 * cloud-init disks are never picked by default.
 * @throws UserError `which-disk`
 */
export function findDisk({ config, guest }: GuestFacts, typedKey: string | undefined): VolumeDrive | HostPath {
  const drives = parseConfig(config).drives.filter((drive) => drive.kind !== 'cdrom')
  const [disk, other] = drives.filter(({ key, kind }) => (typedKey === undefined ? kind === 'disk' : key === typedKey))
  if (disk && !other) return disk
  throw new UserError('which-disk', { vmid: guest.vmid, disks: drives.map(({ key }) => key).join(', ') || '-' })
}

/**
 * Like `findDisk`, but for operations that need a storage volume rather than a path on the node.
 * @throws UserError `which-disk`, `not-a-volume`
 */
export function findVolumeDrive(facts: GuestFacts, typedKey: string | undefined): VolumeDrive {
  const drive = findDisk(facts, typedKey)
  if ('path' in drive)
    throw new UserError('not-a-volume', { disk: drive.key, path: drive.path, vmid: facts.guest.vmid })
  return drive
}

/**
 * Returns the unused disk with this key or, if the user gave no key, the only unused disk.
 * @throws UserError `no-unused-disk`, `which-unused-disk`
 */
export function findUnusedDisk({ config, guest: { vmid } }: GuestFacts, typedKey: string | undefined): UnusedDisk {
  const { unusedDisks } = parseConfig(config)
  if (unusedDisks.length === 0) throw new UserError('no-unused-disk', { vmid })
  const [disk, other] = unusedDisks.filter(({ key }) => typedKey === undefined || key === typedKey)
  if (disk && !other) return disk
  throw new UserError('which-unused-disk', {
    vmid,
    disks: unusedDisks.map(({ key, volid }) => `${key} (${volid})`).join(', '),
  })
}

/** Formats a drive for display, such as `local-lvm:vm-100-disk-0, 8 GiB`. */
export const describeDrive = (drive: Drive): string =>
  drive.bytes ? `${sourceOf(drive)}, ${formatSize(drive.bytes)}` : sourceOf(drive)

interface DiskSize {
  /** The disk's configuration key, such as `scsi0`. */
  disk: string
  bytes: number
  /** If given, Proxmox rejects the request unless the guest's configuration still has this digest. */
  digest?: string | undefined
}

/** Grows a disk in the middle of a job, and throws unless the configuration then shows the new size. */
export async function growDisk(context: WithSteps<'resize'>, guest: GuestRef, size: DiskSize): Promise<void> {
  await requestDiskSize(context, guest, size)
  await requireDiskSize(context.proxmox, guest, size)
}

/**
 * Runs the `resize` step, unless the disk is already that large. We send the absolute size, because a relative one such
 * as `+10G` would grow the disk twice if the step were repeated after a crash.
 */
export async function requestDiskSize(context: WithSteps<'resize'>, guest: GuestRef, size: DiskSize): Promise<void> {
  const { proxmox, step } = context
  const { disk, bytes, digest } = size

  const isDone = () => hasDiskSize(proxmox, guest, size)
  if (await step.run('resize', isDone, 'was-large-enough')) return

  const send = () => proxmox.resizeDisk(guest, { disk, size: `${Math.ceil(bytes / MiB)}M`, digest })
  // Resizing starts a task for containers and since Proxmox VE 8. Otherwise it takes effect immediately.
  const hasTask = guest.kind === 'lxc' || (await proxmox.capabilities()).version.major >= 8
  if (hasTask) {
    await runTask(context, 'resize', { guest, type: 'resize', send: async () => (await send())! })
  } else {
    await step.change('resize', { call: 'PUT /nodes/{node}/qemu/{vmid}/resize', id: String(guest.vmid), isDone, send })
  }
}

/** Throws `not-there-after` if the configuration shows a smaller disk. */
export async function requireDiskSize(proxmox: Proxmox, guest: GuestRef, size: DiskSize): Promise<void> {
  if (await hasDiskSize(proxmox, guest, size)) return
  throw new UserError('not-there-after', { what: `${size.disk}: ${formatSize(size.bytes)}` })
}

async function hasDiskSize(proxmox: Proxmox, guest: GuestRef, size: DiskSize): Promise<boolean> {
  const { disks } = parseConfig(await proxmox.guestConfig(guest))
  const currentBytes = disks.find(({ key }) => key === size.disk)?.bytes ?? 0
  return currentBytes >= size.bytes
}
