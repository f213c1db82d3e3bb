/**
 * Tells which storages fail together, in an outage or when a drill cuts a node off from one. More than one name can
 * be affected: losing an iSCSI storage also loses the LVM storages that are built on its disks (LUNs).
 */
import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import type { Resources, StorageConfig } from '../../proxmox/port.ts'
import { isUsable } from './lost-storages.ts'
import { isOnLunOf, listGroupsPerhapsOn } from './lun.ts'
import { listNamesWithSameData } from './storage-compare.ts'
import { isCephType } from './storage-types.ts'

/** A storage that a node loses in a drill, with its state before. */
export interface StorageCut {
  storage: string
  /** All storages that become unavailable, this one first. */
  gone: string[]
  /** False for a local disk of the node. */
  shared: boolean
  /** Nodes that can use it now. */
  reachedBy: string[]
}

/** A storage, others with the same data, and those that are or may be on a LUN of one of them. */
export function listStoragesLostWith(sections: readonly StorageConfig[], storage: string): string[] {
  const withSameData = listNamesWithSameData(sections, storage)
  const onTheirLuns = sections.filter((section) => withSameData.some((name) => isOnLunOf(name, section)))
  onTheirLuns.push(...listGroupsPerhapsOn(storage, sections))
  return [
    ...new Set([...withSameData, ...onTheirLuns.flatMap((section) => listStoragesLostWith(sections, section.storage))]),
  ]
}

/** A storage, and all others that are or may be on the same NAS or array. */
export function listStoragesOfSameServer(sections: readonly StorageConfig[], storage: string): string[] {
  function listServers({ storage: name, type, shared, options }: StorageConfig): string[] {
    if (isCephType({ type })) return [`monitors ${options.monhost}`]
    if (type !== 'lvm') return [options.server ?? options.portal?.replace(/:3260$/, '') ?? `storage ${name}`]

    const arrays = sections.filter(
      (array) => array.type === 'iscsi' && listStoragesLostWith(sections, array.storage).includes(name),
    )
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
