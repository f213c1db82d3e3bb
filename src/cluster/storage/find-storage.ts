import { closestMatches } from '../../core/closest-matches.ts'
import { UserError } from '../../core/errors.ts'
import type { Proxmox, StorageConfig } from '../../proxmox/port.ts'
import { hasSameData, listDifferences } from './storage-compare.ts'
import type { StorageParams } from './storage-params.ts'

/**
 * The storage with this name.
 * @throws UserError `no-storage`, `no-storage-near`
 */
export function findStorage<S extends { storage: string }>(storages: readonly S[], given: string, cluster: string): S {
  const found = storages.find(({ storage }) => storage.toLowerCase() === given.trim().toLowerCase())
  if (found) return found
  const names = [...new Set(storages.map(({ storage }) => storage))].sort()
  const close = closestMatches(given, names)
  if (close.length > 0) throw new UserError('no-storage-near', { given, cluster, near: close.join(', ') })
  throw new UserError('no-storage', { given, cluster, storages: names.join(', ') })
}

type Reads = Pick<Proxmox, 'storageConfig'>

/**
 * What storage.cfg says about a storage now.
 * @throws UserError `storage-gone`
 */
export async function readStorage(proxmox: Reads, id: string): Promise<StorageConfig> {
  const found = (await proxmox.storageConfig()).find(({ storage }) => storage === id)
  if (!found) throw new UserError('storage-gone', { id })
  return found
}

/**
 * Whether a storage exists, for a job that adds or removes it.
 * @throws UserError `storage-other` if it is not as it was when the job was planned
 */
export async function isStorageThere(
  proxmox: Reads,
  { id, type, params }: { id: string; type: string; params: StorageParams },
): Promise<boolean> {
  const found = (await proxmox.storageConfig()).find(({ storage }) => storage === id)
  if (!found) return false
  if (hasSameData(found, { type, options: params }) && listDifferences(found, params).length === 0) return true
  throw new UserError('storage-other', { id, type: found.type })
}
