/**
 * Detects whether our API token can see all volumes on a storage. Proxmox silently omits those that it can't see, so an
 * empty list of backups doesn't prove that there are none.
 *
 * A token with `Datastore.Allocate` on the storage sees everything. Without it, disks and backups require privileges on
 * their guest, and snippets and LUNs are never listed (see `check_volume_access` in Storage.pm). This can affect even
 * the token that Quorum makes changes with: if its role is only granted on some storages, it has just read access to
 * the others.
 */
import type { StorageOnNode } from '../../proxmox/port.ts'
import { getPrivilegeCoverage, type TokenRights } from '../access/rights.ts'

/** The volumes that the caller is looking for. */
export interface VolumeSearch {
  /** The content type, such as `backup`. Defaults to all types that the storage is configured for. */
  content?: string | undefined
  /** The guest that owns the volumes. If omitted, includes all guests' volumes and those without an owner. */
  vmid?: number | undefined
}

/** Returns whether volumes of this type are visible to anyone who may list the storage. */
export const isOpenContent = (content: string): boolean => ['iso', 'vztmpl', 'import'].includes(content)

const privilegesByContent: Readonly<Record<string, { onGuest: string; onStorage: string }>> = {
  backup: { onGuest: 'VM.Backup', onStorage: 'Datastore.AllocateSpace' },
  images: { onGuest: 'VM.Config.Disk', onStorage: 'Datastore.Audit' },
  rootdir: { onGuest: 'VM.Config.Disk', onStorage: 'Datastore.Audit' },
}

/**
 * Returns a privilege that the token is missing to see all matching volumes, such as `VM.Backup (/vms)`, or `undefined`
 * if it can see them all.
 */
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
  // An iSCSI storage only lists LUNs, whatever its content types are.
  const types = storage.type.startsWith('iscsi') ? ['lun'] : searchedTypes
  for (const type of types.filter((type) => !isOpenContent(type))) {
    const needed = privilegesByContent[type]
    // Snippets and LUNs need `Datastore.Allocate`, but don't matter when we only want one guest's volumes.
    if (!needed && vmid === undefined) return `Datastore.Allocate (${storagePath})`
    if (!needed) continue

    if (!guestPaths.every((path) => has(path, needed.onGuest))) return `${needed.onGuest} (/vms)`
    if (!has(storagePath, needed.onStorage)) return `${needed.onStorage} (${storagePath})`
  }
  return undefined
}

/**
 * Returns the permission paths that cover all guests. A role on a single guest replaces the inherited roles, so each
 * such path has to be checked too.
 */
function listGuestPaths(permissions: TokenRights['permissions']): string[] {
  return ['/vms/{vmid}', ...Object.keys(permissions).filter((path) => path.startsWith('/vms/'))]
}
