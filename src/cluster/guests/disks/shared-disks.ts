/**
 * Prevents a guest's volume from being deleted while another guest is using it.
 *
 * Proxmox deletes volumes when their guest is deleted, after a move, and before a restore that overwrites the guest,
 * without checking whether another guest uses them. No API call lists the guests that use a volume, so we have to read
 * every guest's configuration. That is expensive, so we only do it for volumes that show signs of being shared.
 */

import type { CommonPlanContext } from '../../../core/command.ts'
import { UserError } from '../../../core/errors.ts'
import { requireWholeLists } from '../../../core/evidence/hidden-lists.ts'
import { interpolate } from '../../../core/language.ts'
import { sourceOf, type VolumeDrive } from '../config/drives.ts'
import { parseConfig } from '../config/parse.ts'
import type { GuestFacts } from '../guest.ts'
import { listVolumeAliases, readAllConfigs } from '../storage-users.ts'
import { ownerInName } from './disk-facts.ts'

/**
 * Returns whether another guest might use the volume. Admins hand a disk to another guest by detaching it, and share
 * one by setting `shared=1` or by naming it after an unused VMID.
 */
function mayHaveOtherUser(drive: VolumeDrive, vmid: number): boolean {
  const isMarkedShared = 'isMarkedShared' in drive && drive.isMarkedShared
  const isNamedAfterOther = (ownerInName(drive.volid) ?? vmid) !== vmid
  return drive.kind === 'unused' || isMarkedShared || isNamedAfterOther
}

/**
 * Throws if another guest uses one of the volumes that are about to be deleted. Returns a warning if some guests
 * couldn't be checked.
 * @throws UserError `disk-used-elsewhere`, `list-hidden`
 */
export async function checkOtherUsers(
  { proxmox, strings, signal }: Pick<CommonPlanContext, 'proxmox' | 'strings' | 'signal'>,
  { guest: { vmid } }: GuestFacts,
  deletedDrives: readonly VolumeDrive[],
): Promise<string[]> {
  const possiblySharedDrives = deletedDrives.filter((drive) => mayHaveOtherUser(drive, vmid))
  if (possiblySharedDrives.length === 0) return []

  const [{ configs, unread }, sections] = await Promise.all([
    readAllConfigs(proxmox, signal),
    proxmox.storageConfig({ signal }),
  ])
  // Several storages can point to the same data, so a volume can have more than one ID.
  const volids = possiblySharedDrives.flatMap(({ volid }) => listVolumeAliases(sections, volid))

  for (const { guest, config } of configs) {
    if (guest.vmid === vmid) continue
    const used = parseConfig(config).drives.find((drive) => drive.kind !== 'unused' && volids.includes(sourceOf(drive)))
    if (used) throw new UserError('disk-used-elsewhere', { volid: sourceOf(used), other: guest.vmid, disk: used.key })
  }
  // Finding nothing only proves something if our token can see every guest.
  await requireWholeLists(proxmox, ['guests'], signal)

  if (unread.length === 0) return []
  const disks = possiblySharedDrives.map(({ key }) => key).join(', ')
  return [interpolate(strings.guests.unreadDiskUsers, { count: unread.length, disks })]
}
