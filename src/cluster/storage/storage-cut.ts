/**
 * Works out which storages fail together, either in a real outage or when a drill deliberately disconnects a node from
 * one. For example, losing an iSCSI storage also takes down the LVM storages built on its disks (LUNs).
 */
import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import type { Resources, StorageConfig } from '../../proxmox/port.ts'
import { isUsable } from './lost-storages.ts'
import { isOnLunOf, listGroupsPerhapsOn } from './lun.ts'
import { listNamesWithSameData } from './storage-compare.ts'
import { isCephType } from './storage-types.ts'

/** A storage that a drill disconnects from a node, and its state beforehand. */
export interface StorageCut {
  storage: string
  /** All storages that become unavailable, starting with this one. */
  gone: string[]
  /** False if the storage is a local disk of the node. */
  shared: boolean
  /** The nodes that can currently use the storage. */
  reachedBy: string[]
}

/** Returns the storage, any others with the same data, and any that are or may be on one of their LUNs. */
export function listStoragesLostWith(sections: readonly StorageConfig[], storage: string): string[] {
  const withSameData = listNamesWithSameData(sections, storage)
  const onTheirLuns = sections.filter((section) => withSameData.some((name) => isOnLunOf(name, section)))
  onTheirLuns.push(...listGroupsPerhapsOn(storage, sections))
  return [
    ...new Set([...withSameData, ...onTheirLuns.flatMap((section) => listStoragesLostWith(sections, section.storage))]),
  ]
}

/** Returns the storage and all others that are or may be on the same NAS or array. */
export function listStoragesOfSameServer(sections: readonly StorageConfig[], storage: string): string[] {
  /** Returns keys that identify a storage's possible servers. Storages that share a key are grouped together. */
  function listServers({ storage: name, type, shared, options }: StorageConfig): string[] {
    if (isCephType({ type })) return [`monitors ${options.monhost}`]
    // 3260 is the default iSCSI port. A storage without a server gets a key of its own.
    if (type !== 'lvm') return [options.server ?? options.portal?.replace(/:3260$/, '') ?? `storage ${name}`]

    const arrays = sections.filter(
      (array) => array.type === 'iscsi' && listStoragesLostWith(sections, array.storage).includes(name),
    )
    // Proxmox doesn't say which LUN a shared volume group without a `base` is on, so group all of those together.
    const mayBeOnUnlistedArray = shared && options.base === undefined
    return [...arrays.flatMap(listServers), mayBeOnUnlistedArray ? 'unlisted array' : `storage ${name}`]
  }

  const servers = sections.filter((section) => section.storage === storage).flatMap(listServers)
  const neighbours = sections.filter((section) => listServers(section).some((server) => servers.includes(server)))
  return [...new Set([storage, ...neighbours.map((section) => section.storage)])]
}

export function planStorageCut(
  storage: string,
  sections: readonly StorageConfig[],
  { nodes, storages }: Pick<Resources, 'nodes' | 'storages'>,
): StorageCut {
  const section = sections.find((candidate) => candidate.storage === storage)
  const usableRows = storages.filter((row) => row.storage === storage && isUsable(row))
  return {
    storage,
    gone: listStoragesLostWith(sections, storage),
    shared: section?.shared ?? false,
    reachedBy: listUpNodes(nodes).filter((name) => usableRows.some(({ node }) => node === name)),
  }
}
