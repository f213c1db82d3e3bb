/**
 * Finds the guests that depend on an iSCSI LUN in ways that storage.cfg doesn't show, for the `storage` commands.
 *
 * A VM can use a LUN directly as a disk. Also, an LVM storage only records its LUN if the volume group was created
 * together with the storage. Proxmox checks for neither before it erases a LUN or removes an iSCSI array.
 */
import { interpolate } from '../../core/language.ts'
import type { Strings } from '../../core/ports.ts'
import type { Proxmox, StorageConfig } from '../../proxmox/port.ts'
import { readStorage } from '../storage/find-storage.ts'
import { listGroupsPerhapsOn } from '../storage/lun.ts'
import { describeUsers, readUsers, refuseUsedVolume } from './storage-users.ts'

/**
 * Throws if a guest uses the LUN directly as a disk, or if we can't rule that out.
 * @throws UserError `volume-of-guest`, `guests-unread`
 */
export async function refuseAttachedLun(proxmox: Proxmox, volid: string, signal?: AbortSignal): Promise<void> {
  const array = await readStorage(proxmox, volid.slice(0, volid.indexOf(':')))
  // Skip reading the guests if the array doesn't allow `images` (the usual case), since no VM could start with its
  // LUNs.
  if (array.content.includes('images')) await refuseUsedVolume(proxmox, { volid }, signal)
}

/**
 * Returns a warning for each shared LVM storage that doesn't record its LUN, and so may be on the iSCSI storage
 * `array`. Each warning lists the guests that use that LVM storage.
 * @param sections the entries of storage.cfg
 */
export function warnOfGroupsOnArray(
  proxmox: Proxmox,
  array: string,
  { sections, strings, signal }: { sections: readonly StorageConfig[]; strings: Strings; signal: AbortSignal },
): Promise<string[]> {
  const warnings = listGroupsPerhapsOn(array, sections).map(async (section) => {
    const { users, unread } = await readUsers(proxmox, section, signal)
    // The guests in `unread` are on nodes that don't respond, so they may or may not use the storage.
    const possibleUsers = unread.map(({ name, vmid }) => `${name} (${vmid}) ${strings.common.unknown}`)
    const guests = [describeUsers(users), ...possibleUsers].filter(Boolean).join(', ') || '-'
    return interpolate(strings.storage.mayBeOnArray, { storage: section.storage, array, guests })
  })
  return Promise.all(warnings)
}
