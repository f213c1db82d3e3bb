/**
 * Reads what a guest's configuration does not say about its volumes: their owner, sometimes their size, and their
 * snapshots.
 *
 * A volume's id usually names its owner, as `local-lvm:vm-100-disk-0` does. But a guest can also use a volume of
 * another guest, or a LUN that belongs to none, and Proxmox then treats detaching and deleting differently. The storage
 * is asked only if the name or the configuration gives no answer.
 */
import type { CommonPlanContext } from '../../../core/command.ts'
import { UserError } from '../../../core/errors.ts'
import { bestEffort } from '../../../core/observed.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { GuestRef, Volume } from '../../../proxmox/port.ts'
import { sourceOf, type VolumeDrive } from '../config/drives.ts'
import { parseConfig } from '../config/parse.ts'

type Context = Pick<CommonPlanContext, 'proxmox' | 'services' | 'cluster' | 'signal'>

/** A worker reads the list, because Proxmox shows no disks to the read token. Undefined if the volume does not exist. */
async function readVolume(
  { services, cluster, signal }: Context,
  { node }: GuestRef,
  { storage, volid }: VolumeDrive,
): Promise<Volume | undefined> {
  const volumes = await services.volumes(cluster).storageContents(node, storage, undefined, { signal })
  return volumes.find((volume) => volume.volid === volid)
}

/** @throws UserError `disk-not-listed`, `storages-unread` */
export async function readDiskBytes(context: Context, guest: GuestRef, drive: VolumeDrive): Promise<number> {
  const bytes = drive.bytes ?? (await readVolume(context, guest, drive))?.size
  if (bytes === undefined) throw new UserError('disk-not-listed', { disk: drive.key, storage: drive.storage })
  return bytes
}

/** Proxmox deletes a volume, or keeps it as an unused disk, only for the guest that owns it. A LUN belongs to no guest. */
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

/** A file belongs to the guest whose folder it is in. Storage plugins of other vendors have names of their own. */
export function ownerInName(volid: string): number | undefined {
  const match = /[:/](\d+)\/[^/]+$/.exec(volid) ?? /[:/](?:vm|base|subvol|basevol)-(\d+)-[^/]+$/.exec(volid)
  return match ? Number(match[1]) : undefined
}

/** Proxmox deletes no volume that a snapshot has. @throws UserError `has-snapshots` */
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
