/**
 * Lists the backups of a cluster, and chooses a storage for new ones.
 *
 * A backup is a volume on a storage, made by Proxmox's program vzdump: either an archive, such as
 * `nas:backup/vzdump-qemu-100-2026_12_17-07_26_12.vma.zst`, or a snapshot on a Proxmox Backup Server. Proxmox hides
 * both from the bot's read-only token, so the lists come through a worker (`services.volumes`).
 *
 * A storage that cannot be read is named in the result, so that "no backup found" is never mistaken for "no backup
 * exists".
 */
import type { CommonPlanContext } from '../../core/command.ts'
import { UserError } from '../../core/errors.ts'
import { findGuest, markOfflineStorages } from '../../core/guests/find.ts'
import type { Locale } from '../../core/language.ts'
import { redact } from '../../core/redact.ts'
import { timestampMarkup } from '../../core/time.ts'
import { formatSize } from '../../core/values/args.ts'
import type { GuestConfig, GuestRef, Resources, StorageOnNode } from '../../proxmox/port.ts'
import type { StorageConfig } from '../../proxmox/replies/storage.ts'
import { parseConfigFile } from '../guests/config/file.ts'
import { findStorageOnNode, storagesFor } from '../guests/create/choose-storage.ts'
import { readVolumes, storageLabel } from '../storage/volumes.ts'

export interface BackupContext extends Pick<CommonPlanContext, 'proxmox' | 'cluster' | 'signal'> {
  services: Pick<CommonPlanContext['services'], 'volumes'>
}

export interface Backup {
  volid: string
  vmid: number
  kind: GuestRef['kind']
  /** Seconds since the epoch. */
  madeAt: number
  bytes: number
  notes: string
  /** It has failed its verification on the backup server. */
  isDamaged: boolean
  storage: StorageOnNode
}

export interface BackupList {
  /** Newest first. */
  backups: Backup[]
  /** The storages that could not be read. They may have more. */
  unread: string[]
  /** The storages for backups that are disabled, as a backup server may be while it is off. They are among `unread`. */
  disabled: StorageConfig[]
  /** The storages that show the token only some backups, or none. They are among `unread` too. */
  hidden: string[]
}

/** What a worker's token needs to see backups and to make them. */
export const backupPermissions = [
  { path: '/vms/{vmid}', privileges: ['VM.Backup'] },
  { path: '/storage/{storage}', privileges: ['Datastore.AllocateSpace'] },
]

/** A Proxmox Backup Server lists a snapshot with this size while it is being written. */
const unfinishedBytes = 1
const maxNotesLength = 255

/**
 * The finished backups of a cluster, with one request for each storage that holds backups.
 * @param vmid the only guest whose backups the token must be able to see
 */
export async function readBackups(
  { proxmox, services, cluster, signal }: BackupContext,
  { storages, nodes }: Resources,
  vmid?: number,
): Promise<BackupList> {
  const backupStorages = markOfflineStorages(storages, nodes).filter(({ content }) => content.includes('backup'))
  const [{ volumes, unread, hidden }, configured] = await Promise.all([
    readVolumes(services.volumes(cluster), backupStorages, { content: 'backup', vmid, signal }),
    proxmox.storageConfig({ signal }),
  ])

  // The cluster's resources leave a disabled storage out, so only the configuration tells of it.
  const disabled = configured.filter((config) => config.disabled && config.content.includes('backup'))
  for (const name of disabled.map(({ storage }) => storage).sort()) unread.set(name, undefined)

  // The backups of a guest usually have the same notes, and there may be tens of thousands.
  const distinctNotes = new Set(volumes.map(({ volume }) => volume.notes ?? ''))
  const shownNotes = new Map([...distinctNotes].map((notes) => [notes, redact(notes.slice(0, maxNotesLength))]))

  const backups = volumes.flatMap(({ storage, volume }): Backup[] => {
    const { volid, vmid, ctime: madeAt = 0, size: bytes, notes = '', verification } = volume
    if (vmid === undefined || bytes === unfinishedBytes) return []

    const kind = /:backup\/(?:vzdump-(?:lxc|openvz)-|ct\/)/.test(volid) ? 'lxc' : 'qemu'
    const isDamaged = verification?.state === 'failed'
    return [{ volid, vmid, kind, madeAt, bytes, notes: shownNotes.get(notes)!, isDamaged, storage }]
  })
  return { backups: backups.sort((a, b) => b.madeAt - a.madeAt), unread: [...unread.keys()], disabled, hidden }
}

/** The VMID that a person means. A deleted guest has no name any more, but may have backups. @throws UserError as `findGuest` */
export const vmidOf = ({ guests }: Resources, typedGuest: string, cluster: string): number =>
  /^\d{3,9}$/.test(typedGuest) ? Number(typedGuest) : findGuest(guests, typedGuest, cluster).vmid

/** What people type to choose a backup: the time in its name, such as `2026_12_17-07_26_12`. */
export const backupId = ({ volid }: Pick<Backup, 'volid'>): string =>
  /\d{4}[-_]\d\d[-_]\d\d[-T][\d_:]{8}/.exec(volid)?.[0] ?? volid

/** The configuration of the guest in a backup, if it can be read. */
export async function readBackupConfig(
  { services, cluster, signal }: Omit<BackupContext, 'proxmox'>,
  { storage, volid }: Backup,
): Promise<GuestConfig | undefined> {
  try {
    return parseConfigFile(await services.volumes(cluster).backupConfig(storage.node, volid, { signal }))
  } catch {
    signal.throwIfAborted()
    return undefined
  }
}

/** `17 Dec, 03:12, 4 GiB, NASAccess` */
export const describeBackup = ({ madeAt, bytes, storage }: Backup, locale: Locale): string =>
  `${timestampMarkup(madeAt * 1000, locale)}, ${formatSize(bytes)}, ${storageLabel(storage)}`

/** The given storage for backups; by default a Proxmox Backup Server, else a shared one. @throws UserError `no-storage-for` */
export function chooseBackupStorage(
  storages: readonly StorageOnNode[],
  node: string,
  typedStorage: string | undefined,
): StorageOnNode {
  const candidates = storagesFor(storages, node, 'backup')

  if (typedStorage === undefined) {
    const preferred = candidates.find(({ type }) => type === 'pbs') ?? candidates[0]
    if (!preferred) throw new UserError('no-storage-for', { node, content: 'backup' })
    return preferred
  }

  const chosen = findStorageOnNode(candidates, node, typedStorage)
  if (chosen) return chosen

  throw new UserError('not-for-backups', {
    given: typedStorage,
    node,
    storages: candidates.map(({ storage }) => storage).join(', ') || '-',
  })
}
