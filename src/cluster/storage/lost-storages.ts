/**
 * Corrects the cluster's list of storages by what their nodes have said.
 *
 * A node reports nothing about a storage that it cannot reach, and `/cluster/resources` calls that storage available
 * until its last report has expired. The correction makes the list read as it will then.
 */
import type { Resources, StorageOnNode } from '../../proxmox/port.ts'

/** For this long Proxmox keeps the last report of a storage. */
export const staleStorageMs = 300_000

export const getStorageKey = ({ storage, node }: Pick<StorageOnNode, 'storage' | 'node'>): string =>
  `${storage}/${node}`

/** @param lostKeys as `getStorageKey` makes them */
export function markLostStorages<R extends Pick<Resources, 'storages'>>(resources: R, lostKeys: readonly string[]): R {
  if (lostKeys.length === 0) return resources

  const storages = resources.storages.map((row): StorageOnNode => {
    if (!lostKeys.includes(getStorageKey(row))) return row
    const { used: _used, total: _total, ...withoutFigures } = row
    return { ...withoutFigures, status: 'unknown' }
  })
  return { ...resources, storages }
}
