import { UserError } from '../../../core/errors.ts'
import type { ChangeRequest } from '../../../core/step-runner.ts'
import { formatSize, MiB } from '../../../core/values/args.ts'
import type { GuestRef } from '../../../proxmox/port.ts'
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

/** The iteration of the `resize` step that stores the initial size check. The resize itself is iteration 1. */
const precheckIteration = 0

/**
 * Grows a disk to `bytes` as a job step, unless it is already that large. We send the absolute size, because a relative
 * one such as `+10G` would grow the disk twice if the step were repeated after a crash.
 * @returns `bytes`, after confirming from the configuration that the disk is at least that large
 */
export async function growDisk(
  context: WithSteps<'resize'> & { applyOnce(step: 'resize', change: ChangeRequest): Promise<unknown> },
  guest: GuestRef,
  { disk, bytes, digest }: { disk: string; bytes: number; digest?: string | undefined },
): Promise<number> {
  const { proxmox, step } = context
  const isDone = async () =>
    (parseConfig(await proxmox.guestConfig(guest)).disks.find(({ key }) => key === disk)?.bytes ?? 0) >= bytes
  if (await step.run('resize', isDone, precheckIteration)) return bytes
  const send = () => proxmox.resizeDisk(guest, { disk, size: `${Math.ceil(bytes / MiB)}M`, digest })
  // Resizing starts a task for containers and since Proxmox VE 8. Otherwise it takes effect immediately.
  const hasTask = guest.kind === 'lxc' || (await proxmox.capabilities()).version.major >= 8
  if (hasTask) await runTask(context, 'resize', { guest, type: 'resize', send: async () => (await send())! })
  // There is no task to find after a crash, so `step.change` asks `isDone` whether the request was already applied.
  else
    await step.change('resize', { call: 'PUT /nodes/{node}/qemu/{vmid}/resize', id: String(guest.vmid), isDone, send })
  if (!(await isDone())) throw new UserError('not-there-after', { what: `${disk}: ${formatSize(bytes)}` })
  return bytes
}
