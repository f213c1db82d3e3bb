/**
 * Finds the guests that depend on a LUN, a disk of an iSCSI array, where storage.cfg does not say so.
 *
 * A VM can use a LUN directly as its disk. And an LVM storage names its LUN only if the volume group was created together
 * with it. Proxmox checks neither before it erases a LUN or removes an array.
 */
import { interpolate } from '../../core/language.ts'
import type { Strings } from '../../core/ports.ts'
import type { Proxmox, StorageConfig } from '../../proxmox/port.ts'
import { readStorage } from '../storage/find-storage.ts'
import { listGroupsPerhapsOn } from '../storage/lun.ts'
import { describeUsers, readUsers, refuseUsedVolume } from './storage-users.ts'

/** @throws UserError `volume-of-guest`, `guests-unread` */
export async function refuseAttachedLun(proxmox: Proxmox, volid: string, signal?: AbortSignal): Promise<void> {
  const array = await readStorage(proxmox, volid.slice(0, volid.indexOf(':')))
  // No VM starts with a disk on a storage without this content type, so the usual array needs no read of any guest.
  if (array.content.includes('images')) await refuseUsedVolume(proxmox, { volid }, signal)
}

/** Warns of the storages and guests that may be lost when nodes lose the storage `array`. */
export function warnOfGroupsOnArray(
  proxmox: Proxmox,
  array: string,
  { sections, strings, signal }: { sections: readonly StorageConfig[]; strings: Strings; signal: AbortSignal },
): Promise<string[]> {
  const warnings = listGroupsPerhapsOn(array, sections).map(async (section) => {
    const { users, unread } = await readUsers(proxmox, section, signal)
    const perhapsUsers = unread.map(({ name, vmid }) => `${name} (${vmid}) ${strings.common.unknown}`)
    const guests = [describeUsers(users), ...perhapsUsers].filter(Boolean).join(', ') || '-'
    return interpolate(strings.storage.mayBeOnArray, { storage: section.storage, array, guests })
  })
  return Promise.all(warnings)
}
