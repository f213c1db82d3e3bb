/**
 * Creates the volumes for a simulated VM's drives, and works out which volumes a VM owns.
 *
 * A drive's value either refers to an existing volume or requests a new one:
 *
 * - `local-lvm:32` for a 32 GiB disk
 * - `local-lvm:cloudinit` for a cloud-init drive
 * - `local-lvm:0,import-from=VOLUME` for a copy of an image
 *
 * Once created, the volume replaces the request in the value, as in `local-lvm:vm-100-disk-0,size=32G`.
 */
import { fail } from '../../base/fault.ts'
import { KIB, MIB } from '../../base/sizes.ts'
import { type Drive, driveValue, isDisk, isDriveKey, isEmptyCdrom, parseDrive, printDrive } from '../../model/drives.ts'
import type { ConfigKeys } from '../../model/guests.ts'
import { isPve9, type NodeContext } from '../../model/model.ts'
import type { Volume } from '../../model/storages.ts'
import type { Worker } from '../../system/tasks.ts'
import { newCloudinit, newDisk } from '../guests/guest-values.ts'
import { findVolume, requireEnabledStorage, requireVolume, splitVolid } from '../storage/storage-access.ts'
import { copySeconds } from '../storage/storage-copy.ts'
import { imageFormats, volumePath } from '../storage/storage-types.ts'
import { createVolume, imageName } from '../storage/storage-volumes.ts'

export interface CreatedDrives {
  /** The final drive values to store in the configuration. */
  keys: ConfigKeys
  /** The IDs of the new volumes, so that they can be deleted after an error. */
  volids: string[]
}

/**
 * Creates the volumes that the drives in `keys` request, and logs them like `qm create`. Results are added to `created`
 * as we go, so that the caller can clean up if a later drive fails.
 */
export async function makeDrives(
  context: NodeContext,
  vmid: number,
  keys: ConfigKeys,
  worker: Worker,
  created: CreatedDrives,
) {
  for (const key of Object.keys(keys).filter(isDriveKey).sort()) {
    const drive = parseDrive(String(keys[key]))
    const isNew = newDisk(drive) !== undefined || newCloudinit(drive) !== undefined
    created.keys[key] = isNew
      ? await makeDrive(context, vmid, key, drive, worker, created.volids)
      : existingDrive(context, drive)
  }
}

function existingDrive(context: NodeContext, drive: Drive): string {
  if (isEmptyCdrom(drive) || drive.file.startsWith('/')) return printDrive(drive)
  return driveValue(drive.file, requireVolume(context, drive.file).volume.size, drive)
}

async function makeDrive(
  context: NodeContext,
  vmid: number,
  key: string,
  drive: Drive,
  worker: Worker,
  volids: string[],
): Promise<string> {
  const cloudinit = newCloudinit(drive)
  const value =
    cloudinit === undefined
      ? await makeDisk(context, vmid, key, drive, worker, volids)
      : await makeCloudinit(context, vmid, cloudinit, worker, volids)
  worker.log(`${key}: successfully created disk '${value}'`)
  return value
}

/** The size of a disk for EFI variables or TPM state, regardless of the requested size. */
const STATE_DISK_SIZE = 4 * MIB

async function makeDisk(
  context: NodeContext,
  vmid: number,
  key: string,
  { file, options }: Drive,
  worker: Worker,
  volids: string[],
): Promise<string> {
  const requested = newDisk({ file, options })!
  const entry = requireEnabledStorage(context, requested.storage)
  const { format: requestedFormat, 'import-from': source, size: _, ...keptOptions } = options
  const imported = source === undefined ? undefined : requireSource(context, source)

  // An imported image keeps its format if the storage supports it.
  const format = requestedFormat ?? imageFormats(entry).find((supported) => supported === imported?.format)
  const isStateDisk = /^(efidisk|tpmstate)/.test(key)
  // The requested size may be a fraction of a GiB. Round it up to whole KiB (1 GiB has `MIB` of them).
  const size = isStateDisk ? STATE_DISK_SIZE : (imported?.size ?? Math.ceil(requested.gib * MIB) * KIB)
  const { volume, volid, backing } = await createVolume(context, worker, { entry, vmid, size, format }, volids)

  if (key === 'efidisk0' && backing.failsEfiDisks) {
    // Leave this volume out of the cleanup. Proxmox only learns an EFI disk's name after filling it, so it doesn't
    // remove the disk if that fails (see `create_efidisk` in `OVMF.pm`).
    volids.splice(volids.indexOf(volid), 1)
    const command = 'virt-fw-vars --input /usr/share/pve-edk2-firmware/OVMF_VARS_4M.ms.fd --print --verbose'
    throw fail(`command '${command}' failed: exit code 1`)
  }

  // The firmware in 9.2 includes Microsoft's 2023 certificates, which `create_efidisk` records in this option.
  if (isPve9(context.sim) && keptOptions['pre-enrolled-keys'] === '1' && !imported) keptOptions['ms-cert'] = '2023k'

  await worker.sleep(imported ? copySeconds(size) : 0.5)
  if (imported) volume.used = imported.size
  return driveValue(volid, volume.size, { options: keptOptions })
}

function requireSource(context: NodeContext, volid: string): Volume {
  const [storage, name] = splitVolid(volid)
  const isMissingFile = name.startsWith('import/') && !findVolume(context, volid)
  if (isMissingFile) throw fail(`failed to stat '${volumePath(requireEnabledStorage(context, storage), name)}'`)
  return requireVolume(context, volid).volume
}

export async function makeCloudinit(
  context: NodeContext,
  vmid: number,
  storage: string,
  worker: Worker,
  volids: string[],
) {
  const entry = requireEnabledStorage(context, storage)
  const format = imageFormats(entry).includes('qcow2') ? 'qcow2' : 'raw'
  const name = imageName(entry, vmid, `vm-${vmid}-cloudinit`, format)
  const { volid } = await createVolume(context, worker, { entry, vmid, size: 4 * MIB, format, name }, volids)
  return `${volid},media=cdrom`
}

/**
 * Returns the volume ID in a drive's value if the VM owns that volume, meaning that it is deleted with the VM. Returns
 * `undefined` otherwise, or if the storage is unreachable.
 */
export function findOwnedVolume(context: NodeContext, vmid: number, value: string): string | undefined {
  const drive = parseDrive(value)
  return isDisk(drive) && volumeIfReachable(context, drive.file)?.vmid === vmid ? drive.file : undefined
}

function volumeIfReachable(context: NodeContext, volid: string): Volume | undefined {
  try {
    return findVolume(context, volid)?.volume
  } catch {
    return undefined
  }
}
