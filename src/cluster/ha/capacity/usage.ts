/**
 * Calculates memory and core usage per node, and how full each storage is, for the `capacity` command.
 *
 * Proxmox lists a storage once per node. For a shared storage, these entries all describe the same space. For a local
 * storage such as `local-lvm`, they are separate disks with the same name. So we never add entries up, and instead
 * report each storage's usage on the node where it is fullest.
 */
import type { Guest, Node, StorageOnNode } from '../../../proxmox/port.ts'
import { type CapacityFacts, hasKnownSize, holdsMemory } from './facts.ts'

/** A node with the totals of its guests. Paused guests count as running, because they keep their memory. */
export interface NodeLoad {
  node: Node
  /** The total configured memory of the running guests. `assignedCores` is the same for their cores. */
  assignedBytes: number
  assignedCores: number
  /** The memory that the running guests currently use. */
  guestBytes: number
  /** How much more memory the running guests may use before they reach their configured size. */
  growthBytes: number
  stoppedCount: number
  /** The total configured memory of the stopped guests. */
  stoppedBytes: number
}

/** Returns the guest totals for each node, in the same order as `nodes`. */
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

/**
 * Returns the memory that a guest uses. Prefers `hostMemory`, because `memory` is the guest's own view if it has a
 * balloon driver. Both values can exceed `maxMemory` because of QEMU's overhead.
 */
const getUsedBytes = ({ hostMemory, memory }: Guest): number => hostMemory ?? memory ?? 0

/**
 * Returns copies of the nodes with the ZFS cache subtracted from their used memory. If the size of a node's cache is
 * unknown, we assume that all used memory that doesn't belong to its guests is cache.
 */
export function releaseZfsCaches(facts: CapacityFacts): Node[] {
  return sumNodeUsages(facts).map(({ node, guestBytes }) => {
    const cache = facts.zfsCaches.get(node.name) ?? 0
    const remainingBytes = cache === 'unknown' ? Math.min(node.memory, guestBytes) : Math.max(0, node.memory - cache)
    return { ...node, memory: remainingBytes }
  })
}

/** The usage of a storage that holds guest disks. */
export interface StorageUsage {
  storage: string
  shared: boolean
  /** The number of nodes on which the storage's size is known. */
  nodeCount: number
  /**
   * The usage in bytes on the node where the storage is fullest, or undefined if no node reports its size. We don't
   * show a total, because free space on one node's local storage is of no use to another node.
   */
  fullest?: { node: string; used: number; total: number }
}

const holdsDisks = ({ content }: StorageOnNode): boolean => content.includes('images') || content.includes('rootdir')

const getUsedFraction = ({ fullest }: Pick<StorageUsage, 'fullest'>): number =>
  fullest ? fullest.used / fullest.total : 0

/** Returns one entry per storage that holds guest disks, sorted with the fullest first. */
export function listStorageUsages(storages: readonly StorageOnNode[]): StorageUsage[] {
  const usages = new Map<string, StorageUsage>()

  for (const entry of storages.filter(holdsDisks)) {
    const { storage, shared, node, used = 0, total = 0 } = entry
    // Skip storages that are available but have no size, such as iSCSI targets.
    if (hasKnownSize(entry) && total === 0) continue

    const usage = usages.get(storage) ?? { storage, shared, nodeCount: 0 }
    usages.set(storage, usage)
    if (!hasKnownSize(entry)) continue

    usage.nodeCount += 1
    if (!usage.fullest || used / total > getUsedFraction(usage)) usage.fullest = { node, used, total }
  }

  return [...usages.values()].sort((a, b) => getUsedFraction(b) - getUsedFraction(a))
}
