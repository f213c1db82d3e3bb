/**
 * Records what a drill (a rehearsed failure) takes away when it cuts a node off from a storage. More than one name can
 * be affected: losing an iSCSI storage also loses the LVM storages that are built on its disks (LUNs).
 */
import { isUp } from '../../core/evidence/node-liveness.ts'
import type { Node, Proxmox, StorageConfig } from '../../proxmox/port.ts'
import { isOnLunOf, listGroupsPerhapsOn } from './lun.ts'
import { listNamesWithSameData } from './storage-compare.ts'
import { readState } from './storage-reach.ts'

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

/** Asks each node that may use the storage whether it can. */
export async function readStorageCut(
  proxmox: Pick<Proxmox, 'storageState'>,
  storage: string,
  { sections, nodes }: { sections: readonly StorageConfig[]; nodes: readonly Pick<Node, 'name' | 'status'>[] },
): Promise<StorageCut> {
  const section = sections.find((candidate) => candidate.storage === storage)
  const isAllowed = (node: string) => section && !section.disabled && (section.nodes?.includes(node) ?? true)
  const allowedNodes = nodes.filter((member) => isUp(member) && isAllowed(member.name))
  const answers = await Promise.all(
    allowedNodes.map(async ({ name }) => ((await readState(proxmox, name, storage)).active ? [name] : [])),
  )
  return {
    storage,
    gone: listStoragesLostWith(sections, storage),
    shared: section?.shared ?? false,
    reachedBy: answers.flat(),
  }
}
