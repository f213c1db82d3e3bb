/**
 * Picks the backup that a person means: the newest one of a guest or of a day, or one that they name by a part of its name.
 *
 * Proxmox reuses VMIDs, so the backups of VM 100 can include those of a deleted guest. These are never chosen by
 * default, but can be named. If nothing is found while a storage cannot be read, the error says so instead of "no
 * backup".
 */
import { UserError } from '../../core/errors.ts'
import type { ChosenDay } from '../guests/chosen-day.ts'
import { type Backup, backupId } from './backups.ts'
import type { OwnedBackups } from './ownership.ts'

const suggestedIdCount = 5

const preferUndamaged = (backups: readonly Backup[]): Backup | undefined =>
  backups.find(({ isDamaged }) => !isDamaged) ?? backups[0]

/** A backup that is not found may be on a storage that does not answer. */
function refuseUnread({ unread }: OwnedBackups): void {
  if (unread.length > 0) throw new UserError('storages-unread', { storages: unread.join(', ') })
}

/**
 * The newest backup of a guest. One that failed its verification is taken only if there is no other.
 * @throws UserError `no-backup`, `backup-of-earlier-guest`, `storages-unread`
 */
export function findNewestBackup(list: OwnedBackups, vmid: number, kind: Backup['kind'] | undefined): Backup {
  const newest = preferUndamaged(list.backups)
  if (newest) return newest
  refuseUnread(list)
  const hasEarlier = list.ofEarlierGuests.some((backup) => backup.kind === kind)
  throw new UserError(hasEarlier ? 'backup-of-earlier-guest' : 'no-backup', { vmid })
}

export const toDated = (backup: Backup) => ({ name: backupId(backup), atSeconds: backup.madeAt })

/**
 * The list with only the guest's backups of that day. That of a guest without any stays as it is.
 * @throws UserError `no-backup-of-day`, `storages-unread`
 */
export function limitToDay<List extends OwnedBackups>(list: List, vmid: number, day: ChosenDay): List {
  const backups = list.backups.filter(({ madeAt }) => day.includes(madeAt))
  if (backups.length > 0 || list.backups.length === 0) return { ...list, backups }

  refuseUnread(list)
  const sound = list.backups.filter(({ isDamaged }) => !isDamaged)
  throw day.refuse('no-backup-of-day', (sound.length > 0 ? sound : list.backups).map(toDated), vmid)
}

/**
 * The backup with this id or volume id, or the only one that has `typedName` in its name. It may be of an earlier guest.
 * @throws UserError `unknown-backup`, `ambiguous-backup`, `storages-unread`
 */
export function findNamedBackup(list: OwnedBackups, vmid: number, typedName: string): Backup {
  const all = [...list.backups, ...list.ofEarlierGuests]

  // Several exact matches are copies of one backup on different storages.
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

  refuseUnread(list)
  throw new UserError('unknown-backup', { vmid, given: typedName })
}
