/**
 * Picks the backup to restore: a guest's newest one, the newest of a given day, or one that the user names.
 *
 * Proxmox reuses VMIDs, so the backups of VM 100 can include those of a deleted guest. We never choose those by
 * default, but the user can name them. If nothing is found while a storage is unreadable, the error says that instead
 * of "no backup".
 */
import { UserError } from '../../core/errors.ts'
import type { ChosenDay } from '../guests/chosen-day.ts'
import { type Backup, backupId } from './backups.ts'
import type { OwnedBackups } from './ownership.ts'

const suggestedIdCount = 5

const preferUndamaged = (backups: readonly Backup[]): Backup | undefined =>
  backups.find(({ isDamaged }) => !isDamaged) ?? backups[0]

/** Throws if a storage couldn't be read, since the missing backup may be on it. */
function throwIfStoragesUnread({ unread }: OwnedBackups): void {
  if (unread.length > 0) throw new UserError('storages-unread', { storages: unread.join(', ') })
}

/**
 * Returns a guest's newest backup. A backup that failed verification is only chosen if there is no other.
 * @throws UserError `no-backup`, `backup-of-earlier-guest`, `storages-unread`
 */
export function findNewestBackup(list: OwnedBackups, vmid: number, kind: Backup['kind'] | undefined): Backup {
  const newest = preferUndamaged(list.backups)
  if (newest) return newest
  throwIfStoragesUnread(list)
  const hasEarlier = list.ofEarlierGuests.some((backup) => backup.kind === kind)
  throw new UserError(hasEarlier ? 'backup-of-earlier-guest' : 'no-backup', { vmid })
}

export const toDated = (backup: Backup) => ({ name: backupId(backup), atSeconds: backup.madeAt })

/**
 * Narrows the list to the guest's backups from that day. If the guest has no backups at all, the list is unchanged.
 * @throws UserError `no-backup-of-day`, `storages-unread`
 */
export function limitToDay<List extends OwnedBackups>(list: List, vmid: number, day: ChosenDay): List {
  const backups = list.backups.filter(({ madeAt }) => day.includes(madeAt))
  if (backups.length > 0 || list.backups.length === 0) return { ...list, backups }

  throwIfStoragesUnread(list)
  const undamaged = list.backups.filter(({ isDamaged }) => !isDamaged)
  throw day.refuse('no-backup-of-day', (undamaged.length > 0 ? undamaged : list.backups).map(toDated), vmid)
}

/**
 * Returns the backup with this ID or volume ID, or else the only one whose name contains `typedName`. It may belong to
 * an earlier guest with the same VMID.
 * @throws UserError `unknown-backup`, `ambiguous-backup`, `storages-unread`
 */
export function findNamedBackup(list: OwnedBackups, vmid: number, typedName: string): Backup {
  const all = [...list.backups, ...list.ofEarlierGuests]

  // If there are several exact matches, they are copies of the same backup on different storages.
  const exact = preferUndamaged(all.filter((backup) => backup.volid === typedName || backupId(backup) === typedName))
  if (exact) return exact

  const matches = all.filter(({ volid }) => volid.includes(typedName))
  const ids = [...new Set(matches.map(backupId))]
  if (ids.length > 1) {
    const suggestedIds = ids.slice(0, suggestedIdCount).join(', ')
    throw new UserError('ambiguous-backup', { vmid, given: typedName, count: ids.length, ids: suggestedIds })
  }

  const match = preferUndamaged(matches)
  if (match) return match

  throwIfStoragesUnread(list)
  throw new UserError('unknown-backup', { vmid, given: typedName })
}
