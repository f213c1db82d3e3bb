/**
 * Tells whether Proxmox leaves volumes out of the list of a storage, which it does without an error.
 *
 * `Datastore.Allocate` on the storage shows everything. Without it, disks and backups need privileges on their guest, and
 * snippets and LUNs are never listed (`check_volume_access` in Storage.pm). Even the acting token is a mere auditor of
 * the other storages when its role is given on some only.
 */
import type { StorageOnNode } from '../../proxmox/port.ts'
import { getPrivilegeCoverage, type TokenRights } from '../access/rights.ts'

/** The volumes that a reader looks for. */
export interface VolumeSearch {
  /** By default, all types that the storage is configured for. */
  content?: string | undefined
  /** By default, those of all guests and of none. */
  vmid?: number | undefined
}

/** Whoever may list a storage sees these. */
export const isOpenContent = (content: string): boolean => ['iso', 'vztmpl', 'import'].includes(content)

const privilegesByContent: Readonly<Record<string, { onGuest: string; onStorage: string }>> = {
  backup: { onGuest: 'VM.Backup', onStorage: 'Datastore.AllocateSpace' },
  images: { onGuest: 'VM.Config.Disk', onStorage: 'Datastore.Audit' },
  rootdir: { onGuest: 'VM.Config.Disk', onStorage: 'Datastore.Audit' },
}

/** A privilege that the token lacks to see all those volumes, such as `VM.Backup (/vms)`, if there is one. */
export function findPrivilegeToSeeVolumes(
  permissions: TokenRights['permissions'],
  storage: Pick<StorageOnNode, 'storage' | 'type' | 'content'>,
  { content, vmid }: VolumeSearch = {},
): string | undefined {
  const has = (path: string, privilege: string): boolean =>
    getPrivilegeCoverage(permissions, path, privilege) === 'everywhere'

  const storagePath = `/storage/${storage.storage}`
  if (has(storagePath, 'Datastore.Allocate')) return undefined

  const guestPaths = vmid === undefined ? listGuestPaths(permissions) : [`/vms/${vmid}`]
  const searchedTypes = content === undefined ? storage.content : [content]
  const types = storage.type.startsWith('iscsi') ? ['lun'] : searchedTypes
  for (const type of types.filter((type) => !isOpenContent(type))) {
    const needed = privilegesByContent[type]
    if (!needed && vmid === undefined) return `Datastore.Allocate (${storagePath})`
    if (!needed) continue

    if (!guestPaths.every((path) => has(path, needed.onGuest))) return `${needed.onGuest} (/vms)`
    if (!has(storagePath, needed.onStorage)) return `${needed.onStorage} (${storagePath})`
  }
  return undefined
}

/** A role on a single guest replaces the inherited ones, so each such path counts as well. */
function listGuestPaths(permissions: TokenRights['permissions']): string[] {
  return ['/vms/{vmid}', ...Object.keys(permissions).filter((path) => path.startsWith('/vms/'))]
}
