/**
 * Sums up what the guests of each node use and may use, and how full the storages are.
 *
 * Proxmox lists a storage once for each node. The rows of a shared storage describe the same space, while those of a
 * local one, such as `local-lvm`, are separate disks with one name. So rows are never added up: a storage is as full as
 * it is on its fullest node.
 */
import type { Guest, Node, StorageOnNode } from '../../../proxmox/port.ts'
import { type CapacityFacts, hasKnownSize, holdsMemory } from './facts.ts'

export interface NodeLoad {
  node: Node
  /** The configured memory and cores of its running guests. */
  assignedBytes: number
  assignedCores: number
  /** What its running guests use now. */
  guestBytes: number
  /** What its running guests are allowed to use beyond what they use now. */
  growthBytes: number
  stoppedCount: number
  stoppedBytes: number
}

/** The usage of each node, in the order of the nodes. */
export function sumNodeUsages({ nodes, guests }: Pick<CapacityFacts, 'nodes' | 'guests'>): NodeLoad[] {
  const empty = {
    assignedBytes: 0,
    assignedCores: 0,
    guestBytes: 0,
    growthBytes: 0,
    stoppedCount: 0,
    stoppedBytes: 0,
  }
  const usages = new Map<string, NodeLoad>(nodes.map((node) => [node.name, { node, ...empty }]))

  for (const guest of guests) {
    const usage = usages.get(guest.node)
    if (!usage) continue

    if (holdsMemory(guest)) {
      usage.assignedBytes += guest.maxMemory
      usage.assignedCores += guest.cpus
      usage.guestBytes += getUsedBytes(guest)
      usage.growthBytes += Math.max(0, guest.maxMemory - getUsedBytes(guest))
    } else {
      usage.stoppedCount += 1
      usage.stoppedBytes += guest.maxMemory
    }
  }
  return [...usages.values()]
}

/** `memory` is the guest's own view if it has a balloon driver. Both figures can exceed `maxMemory`, by QEMU's own needs. */
const getUsedBytes = ({ hostMemory, memory }: Guest): number => hostMemory ?? memory ?? 0

/**
 * The nodes as they would be if ZFS gave back its whole cache, which Proxmox counts as used. A cache of unknown size may be all
 * that the node's guests do not use.
 */
export function releaseZfsCaches(facts: CapacityFacts): Node[] {
  return sumNodeUsages(facts).map(({ node, guestBytes }) => {
    const cache = facts.zfsCaches.get(node.name) ?? 0
    const remainingBytes = cache === 'unknown' ? Math.min(node.memory, guestBytes) : Math.max(0, node.memory - cache)
    return { ...node, memory: remainingBytes }
  })
}

/** A storage that holds disks of guests. */
export interface StorageUsage {
  storage: string
  shared: boolean
  /** On how many nodes its size is known. */
  nodeCount: number
  /** A local storage is one on each node, and free space on one node is of no use to another. Absent if no node can read it. */
  fullest?: { node: string; used: number; total: number }
}

const holdsDisks = ({ content }: StorageOnNode): boolean => content.includes('images') || content.includes('rootdir')

const getUsedFraction = ({ fullest }: Pick<StorageUsage, 'fullest'>): number =>
  fullest ? fullest.used / fullest.total : 0

/** Each storage once, the fullest first. */
export function listStorageUsages(storages: readonly StorageOnNode[]): StorageUsage[] {
  const usages = new Map<string, StorageUsage>()

  for (const entry of storages.filter(holdsDisks)) {
    const { storage, shared, node, used = 0, total = 0 } = entry
    // An iSCSI target is available and has no size.
    if (hasKnownSize(entry) && total === 0) continue

    const usage = usages.get(storage) ?? { storage, shared, nodeCount: 0 }
    usages.set(storage, usage)
    if (!hasKnownSize(entry)) continue

    usage.nodeCount += 1
    if (!usage.fullest || used / total > getUsedFraction(usage)) usage.fullest = { node, used, total }
  }

  return [...usages.values()].sort((a, b) => getUsedFraction(b) - getUsedFraction(a))
}
