/**
 * The one figure for the free memory of a node.
 *
 * Proxmox counts the cache of ZFS as used, although ZFS gives it back when guests need it. A node can so report 63 of
 * 64 GiB used and have room for 48 more. Whatever places a guest therefore first takes the cache off the nodes' used
 * memory. Its size is reported from Proxmox VE 9; a cache of unknown size stays counted as used.
 */

import { markOfflineStorages } from '../../core/guests/find.ts'
import { observe } from '../../core/observed.ts'
import { requestEach } from '../../core/parallel.ts'
import type { Node, Proxmox, Resources } from '../../proxmox/port.ts'

/** The bytes of the cache on each node that has a ZFS storage. */
export type ZfsCaches = ReadonlyMap<string, number | 'unknown'>

type NodeMemory = Pick<Node, 'memory' | 'maxMemory'>

export const freeMemoryOf = ({ maxMemory, memory }: NodeMemory): number => maxMemory - memory

/** Sends one request to each node that has a ZFS storage. */
export async function readZfsCaches(proxmox: Proxmox, { nodes, storages }: Resources): Promise<ZfsCaches> {
  const pools = markOfflineStorages(storages, nodes).filter(
    ({ type, status }) => type === 'zfspool' && status === 'available',
  )
  const nodeNames = nodes.map(({ name }) => name).filter((name) => pools.some(({ node }) => node === name))
  if (nodeNames.length === 0) return new Map()

  // A slow node must not delay the answer. Its cache is then unknown.
  const signal = proxmox.pace.signal('glance')
  const caches = await requestEach(nodeNames, async (node): Promise<[string, number | 'unknown']> => {
    const samples = await observe(proxmox.nodeUsage(node, 'hour', { signal }))
    if (!samples.isKnown) return [node, 'unknown']

    // The newest minute is often still empty. An older one may be from before a reboot.
    return [node, samples.value.slice(-2).findLast(({ arcsize }) => arcsize !== undefined)?.arcsize ?? 'unknown']
  })
  return new Map(caches)
}

export function withoutZfsCaches(nodes: readonly Node[], caches: ZfsCaches): Node[] {
  return nodes.map((node) => {
    const cache = caches.get(node.name)
    return typeof cache === 'number' ? { ...node, memory: Math.max(0, node.memory - cache) } : node
  })
}

export const readNodesWithoutCaches = async (proxmox: Proxmox, resources: Resources): Promise<Node[]> =>
  withoutZfsCaches(resources.nodes, await readZfsCaches(proxmox, resources))
