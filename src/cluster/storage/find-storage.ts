/**
 * Finds a storage in the cluster's configuration (storage.cfg), by a typed name or for a job.
 *
 * A job that adds or removes a storage asks `isStorageThere` before it sends anything, also after a crash. The name
 * alone is no proof, since somebody may have created another storage under it, so the type and settings are compared
 * too.
 */
import { closestMatches } from '../../core/closest-matches.ts'
import { UserError } from '../../core/errors.ts'
import type { Proxmox, StorageConfig } from '../../proxmox/port.ts'
import { hasSameData, listDifferences } from './storage-compare.ts'
import type { StorageParams } from './storage-params.ts'

/**
 * The storage with this name.
 * @throws UserError `no-storage`, `no-storage-near`
 */
export function findStorage<S extends { storage: string }>(
  storages: readonly S[],
  typedName: string,
  cluster: string,
): S {
  const match = storages.find(({ storage }) => storage.toLowerCase() === typedName.trim().toLowerCase())
  if (match) return match
  const names = [...new Set(storages.map(({ storage }) => storage))].sort()
  const similarNames = closestMatches(typedName, names)
  if (similarNames.length > 0)
    throw new UserError('no-storage-near', { given: typedName, cluster, near: similarNames.join(', ') })
  throw new UserError('no-storage', { given: typedName, cluster, storages: names.join(', ') })
}

type StorageReader = Pick<Proxmox, 'storageConfig'>

/**
 * What storage.cfg says about a storage now.
 * @throws UserError `storage-gone`
 */
export async function readStorage(proxmox: StorageReader, id: string): Promise<StorageConfig> {
  const match = (await proxmox.storageConfig()).find(({ storage }) => storage === id)
  if (!match) throw new UserError('storage-gone', { id })
  return match
}

/**
 * Whether a storage exists, for a job that adds or removes it.
 * @throws UserError `storage-other` if it is not as it was when the job was planned
 */
export async function isStorageThere(
  proxmox: StorageReader,
  { id, type, params }: { id: string; type: string; params: StorageParams },
): Promise<boolean> {
  const match = (await proxmox.storageConfig()).find(({ storage }) => storage === id)
  if (!match) return false
  if (hasSameData(match, { type, options: params }) && listDifferences(match, params).length === 0) return true
  throw new UserError('storage-other', { id, type: match.type })
}
