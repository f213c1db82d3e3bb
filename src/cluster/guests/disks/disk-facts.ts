/**
 * Looks up facts about a guest's volumes that its configuration doesn't contain: which guest owns a volume, its size if
 * the configuration omits it, and whether a snapshot uses it.
 *
 * A volume ID usually includes its owner's VMID, as in `local-lvm:vm-100-disk-0`. But a guest can also use another
 * guest's volume, or a LUN that has no owner, and Proxmox then handles detaching and deleting differently. We only
 * query the storage if the volume ID or the configuration doesn't have the answer.
 */
import type { CommonPlanContext } from '../../../core/command.ts'
import { UserError } from '../../../core/errors.ts'
import { bestEffort } from '../../../core/observed.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { GuestRef, Volume } from '../../../proxmox/port.ts'
import { sourceOf, type VolumeDrive } from '../config/drives.ts'
import { parseConfig } from '../config/parse.ts'

type Context = Pick<CommonPlanContext, 'proxmox' | 'services' | 'cluster' | 'signal'>

/**
 * Returns the storage's entry for the volume, or `undefined` if it doesn't exist. The request goes through a worker
 * process, because Proxmox doesn't list disks to the read-only token.
 */
async function readVolume(
  { services, cluster, signal }: Context,
  { node }: GuestRef,
  { storage, volid }: VolumeDrive,
): Promise<Volume | undefined> {
  const volumes = await services.volumes(cluster).storageContents(node, storage, undefined, { signal })
  return volumes.find((volume) => volume.volid === volid)
}

/**
 * Returns the disk's size from the configuration, or else from the storage.
 * @throws UserError `disk-not-listed`, `storages-unread`
 */
export async function readDiskBytes(context: Context, guest: GuestRef, drive: VolumeDrive): Promise<number> {
  const bytes = drive.bytes ?? (await readVolume(context, guest, drive))?.size
  if (bytes === undefined) throw new UserError('disk-not-listed', { disk: drive.key, storage: drive.storage })
  return bytes
}

/**
 * Returns whether the volume belongs to this guest. Proxmox only deletes a volume, or keeps it as an unused disk, on
 * behalf of its owner. A LUN has no owner, so it counts as `foreign`.
 */
export async function readOwnership(
  context: Context,
  guest: GuestRef,
  drive: VolumeDrive,
): Promise<'own' | 'foreign' | 'unknown'> {
  const ownerVmid = ownerInName(drive.volid)
  if (ownerVmid !== undefined) return ownerVmid === guest.vmid ? 'own' : 'foreign'

  const volume = await bestEffort(readVolume(context, guest, drive), 'the owner is then unknown')
  if (!volume) return 'unknown'
  return volume.vmid === guest.vmid ? 'own' : 'foreign'
}

/**
 * Returns the owner's VMID from a volume ID, or `undefined` for the naming schemes of third-party storage plugins. A
 * file belongs to the guest whose directory it is in (`local:100/disk.qcow2`), and other volumes to the guest in their
 * name (`local-lvm:vm-100-disk-0`).
 */
export function ownerInName(volid: string): number | undefined {
  const match = /[:/](\d+)\/[^/]+$/.exec(volid) ?? /[:/](?:vm|base|subvol|basevol)-(\d+)-[^/]+$/.exec(volid)
  return match ? Number(match[1]) : undefined
}

/**
 * Throws if one of the guest's snapshots uses the volume, because Proxmox won't delete it then.
 * @throws UserError `has-snapshots`
 */
export async function refuseDiskInSnapshot(
  { proxmox, signal }: Context,
  guest: GuestRef,
  { volid }: VolumeDrive,
): Promise<void> {
  const snapshots = await proxmox.snapshots(guest, { signal })
  const configs = await requestEach(snapshots, ({ name }) => proxmox.snapshotConfig(guest, name, { signal }))
  const drives = configs.flatMap((config) => parseConfig(config).drives)

  const isInSnapshot = drives.some((drive) => drive.kind !== 'unused' && sourceOf(drive) === volid)
  if (isInSnapshot) throw new UserError('has-snapshots', { vmid: guest.vmid })
}
