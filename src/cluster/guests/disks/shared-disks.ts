/**
 * Keeps a guest's volume from being deleted while another guest uses it.
 *
 * Proxmox deletes volumes with their guest, after a move, and before a restore over the guest, and never looks for a
 * second user. No call lists the users of a volume, so finding one takes a request for each guest. That is done only
 * for a volume with a sign of a second user.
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

/** People hand a disk over by detaching it. They share one by marking it, or by naming it after a VMID of no guest. */
function mayHaveOtherUser(drive: VolumeDrive, vmid: number): boolean {
  const isMarkedShared = 'isMarkedShared' in drive && drive.isMarkedShared
  const isNamedAfterOther = (ownerInName(drive.volid) ?? vmid) !== vmid
  return drive.kind === 'unused' || isMarkedShared || isNamedAfterOther
}

/**
 * Checks the drives whose volumes a plan deletes. Returns its warning about guests that cannot be read.
 * @throws UserError `disk-used-elsewhere`, `list-hidden`
 */
export async function checkOtherUsers(
  { proxmox, services, caller, signal }: Pick<CommonPlanContext, 'proxmox' | 'services' | 'caller' | 'signal'>,
  { guest: { vmid } }: GuestFacts,
  deletedDrives: readonly VolumeDrive[],
): Promise<string[]> {
  const doubtfulDrives = deletedDrives.filter((drive) => mayHaveOtherUser(drive, vmid))
  if (doubtfulDrives.length === 0) return []

  const [{ configs, unread }, sections] = await Promise.all([
    readAllConfigs(proxmox, signal),
    proxmox.storageConfig({ signal }),
  ])
  const volids = doubtfulDrives.flatMap(({ volid }) => listVolumeAliases(sections, volid))

  for (const { guest, config } of configs) {
    if (guest.vmid === vmid) continue
    const used = parseConfig(config).drives.find((drive) => drive.kind !== 'unused' && volids.includes(sourceOf(drive)))
    if (used) throw new UserError('disk-used-elsewhere', { volid: sourceOf(used), other: guest.vmid, disk: used.key })
  }
  await requireWholeLists(proxmox, ['guests'], signal)

  if (unread.length === 0) return []
  const disks = doubtfulDrives.map(({ key }) => key).join(', ')
  return [interpolate(services.strings[caller.language].guests.unreadDiskUsers, { count: unread.length, disks })]
}
