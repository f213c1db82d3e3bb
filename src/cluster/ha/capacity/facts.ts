/** Reads what `capacity` calculates with. The number of requests does not depend on the number of guests. */

import { hasLeftCluster } from '../../../core/evidence/node-liveness.ts'
import { seenNow } from '../../../core/guests/find.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { Guest, Node, Proxmox, StorageConfig, StorageOnNode } from '../../../proxmox/port.ts'
import { type ClosedNodes, findClosedNodes } from '../../guests/create/closed-nodes.ts'
import { readSite } from '../../guests/prediction.ts'
import { hasStatistics } from '../../nodes/describe-node.ts'
import { type ClusterModel, modelCluster } from '../cluster-model.ts'

export interface CapacityFacts {
  nodes: readonly Node[]
  /** Without templates, which never run. */
  guests: readonly Guest[]
  storages: readonly StorageOnNode[]
  storageConfigs: readonly StorageConfig[]
  closed: ClosedNodes
  /** What `impact` predicts with, but without the guests' configurations. */
  model: ClusterModel
  /** The bytes of ZFS's cache on each node that has a ZFS storage. Proxmox VE reports them from version 9. */
  zfsCaches: ReadonlyMap<string, number | 'unknown'>
}

/** The nodes that are online, but whose memory is unknown. */
export const listUnmeasuredNodes = (nodes: readonly Node[]): string[] =>
  nodes.filter((node) => !hasLeftCluster(node) && !hasStatistics(node)).map(({ name }) => name)

export const hasKnownSize = ({ status, used, total }: StorageOnNode): boolean =>
  status === 'available' && used !== undefined && total !== undefined

/** A paused or frozen guest keeps its memory. */
export const holdsMemory = ({ status }: Guest): boolean => status !== 'stopped'

export async function readCapacityFacts(
  proxmox: Proxmox,
  drainedNodes: readonly string[],
  signal: AbortSignal,
): Promise<CapacityFacts> {
  const site = await readSite(proxmox, () => false, signal)
  const { nodes, guests } = site.ha
  const storages = seenNow(site.ha.storages, nodes)

  return {
    nodes,
    guests: guests.filter(({ template }) => !template),
    storages,
    storageConfigs: site.storages,
    closed: findClosedNodes(site.ha, drainedNodes),
    model: modelCluster(site),
    zfsCaches: await readZfsCaches(proxmox, storages, signal),
  }
}

/** A slow node must not delay the answer. Its cache is then unknown. */
const cacheTimeoutMs = 800

async function readZfsCaches(
  proxmox: Proxmox,
  storages: readonly StorageOnNode[],
  signal: AbortSignal,
): Promise<CapacityFacts['zfsCaches']> {
  const zfsStorages = storages.filter(({ type, status }) => type === 'zfspool' && status === 'available')
  const nodeNames = [...new Set(zfsStorages.map(({ node }) => node))]
  const options = { signal: AbortSignal.any([signal, AbortSignal.timeout(cacheTimeoutMs)]) }

  const caches = await requestEach(nodeNames, async (node) => {
    const samples = await proxmox.nodeUsage(node, 'hour', options).catch(() => [])
    // The newest minute is often still empty. An older one may be from before a reboot.
    const bytes = samples.slice(-2).findLast(({ arcsize }) => arcsize !== undefined)?.arcsize
    return [node, bytes ?? 'unknown'] as const
  })
  return new Map<string, number | 'unknown'>(caches)
}
