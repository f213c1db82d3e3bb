/**
 * The volumes of a VM's drives: new ones, and which of them belong to the VM.
 *
 * A drive's value either names an existing volume or asks for a new one: `local-lvm:32` for 32 GiB,
 * `local-lvm:cloudinit` for a cloud-init drive, or `local-lvm:0,import-from=VOLUME` for a copy of an image. The request
 * is replaced by the new volume's id, such as `local-lvm:vm-100-disk-0,size=32G`.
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
  /** The values for the configuration. */
  keys: ConfigKeys
  /** The new volumes, to be deleted after an error. */
  volids: string[]
}

/** Creates the new volumes of all drives among `keys`, with the log of `qm create`. Adds them to `made` one by one. */
export async function makeDrives(
  place: NodeContext,
  vmid: number,
  keys: ConfigKeys,
  worker: Worker,
  made: CreatedDrives,
) {
  for (const key of Object.keys(keys).filter(isDriveKey).sort()) {
    const drive = parseDrive(String(keys[key]))
    const isNew = newDisk(drive) !== undefined || newCloudinit(drive) !== undefined
    made.keys[key] = isNew ? await makeDrive(place, vmid, key, drive, worker, made.volids) : existingDrive(place, drive)
  }
}

function existingDrive(place: NodeContext, drive: Drive): string {
  if (isEmptyCdrom(drive) || drive.file.startsWith('/')) return printDrive(drive)
  return driveValue(drive.file, requireVolume(place, drive.file).volume.size, drive)
}

async function makeDrive(
  place: NodeContext,
  vmid: number,
  key: string,
  drive: Drive,
  worker: Worker,
  volids: string[],
): Promise<string> {
  const cloudinit = newCloudinit(drive)
  const value =
    cloudinit === undefined
      ? await makeDisk(place, vmid, key, drive, worker, volids)
      : await makeCloudinit(place, vmid, cloudinit, worker, volids)
  worker.log(`${key}: successfully created disk '${value}'`)
  return value
}

/** Disks for EFI variables and TPM state have this size, whatever was requested. */
const STATE_DISK_SIZE = 4 * MIB

async function makeDisk(
  place: NodeContext,
  vmid: number,
  key: string,
  { file, options }: Drive,
  worker: Worker,
  volids: string[],
): Promise<string> {
  const requested = newDisk({ file, options })!
  const entry = requireEnabledStorage(place, requested.storage)
  const { format: requestedFormat, 'import-from': source, size: _, ...keptOptions } = options
  const imported = source === undefined ? undefined : requireSource(place, source)

  // An imported image keeps its format where the storage supports it.
  const format = requestedFormat ?? imageFormats(entry).find((supported) => supported === imported?.format)
  const isStateDisk = /^(efidisk|tpmstate)/.test(key)
  const size = isStateDisk ? STATE_DISK_SIZE : (imported?.size ?? Math.ceil(requested.gib * MIB) * KIB)
  const { volume, volid, backing } = await createVolume(place, worker, { entry, vmid, size, format }, volids)

  if (key === 'efidisk0' && backing.failsEfiDisks) {
    // Proxmox learns the name of an EFI disk only once it is filled, so it does not remove this one (`create_efidisk` in OVMF.pm).
    volids.splice(volids.indexOf(volid), 1)
    const command = 'virt-fw-vars --input /usr/share/pve-edk2-firmware/OVMF_VARS_4M.ms.fd --print --verbose'
    throw fail(`command '${command}' failed: exit code 1`)
  }

  // The firmware of 9.2 has Microsoft's certificates of 2023, and `create_efidisk` notes that.
  if (isPve9(place.sim) && keptOptions['pre-enrolled-keys'] === '1' && !imported) keptOptions['ms-cert'] = '2023k'

  await worker.sleep(imported ? copySeconds(size) : 0.5)
  if (imported) volume.used = imported.size
  return driveValue(volid, volume.size, { options: keptOptions })
}

function requireSource(place: NodeContext, volid: string): Volume {
  const [storage, name] = splitVolid(volid)
  const isMissingFile = name.startsWith('import/') && !findVolume(place, volid)
  if (isMissingFile) throw fail(`failed to stat '${volumePath(requireEnabledStorage(place, storage), name)}'`)
  return requireVolume(place, volid).volume
}

export async function makeCloudinit(
  place: NodeContext,
  vmid: number,
  storage: string,
  worker: Worker,
  volids: string[],
) {
  const entry = requireEnabledStorage(place, storage)
  const format = imageFormats(entry).includes('qcow2') ? 'qcow2' : 'raw'
  const name = imageName(entry, vmid, `vm-${vmid}-cloudinit`, format)
  const { volid } = await createVolume(place, worker, { entry, vmid, size: 4 * MIB, format, name }, volids)
  return `${volid},media=cdrom`
}

/** The volume id of a drive's value, if the volume belongs to this VM and is deleted with it. */
export function findOwnedVolume(place: NodeContext, vmid: number, value: string): string | undefined {
  const drive = parseDrive(value)
  return isDisk(drive) && volumeIfReachable(place, drive.file)?.vmid === vmid ? drive.file : undefined
}

function volumeIfReachable(place: NodeContext, volid: string): Volume | undefined {
  try {
    return findVolume(place, volid)?.volume
  } catch {
    return undefined
  }
}
