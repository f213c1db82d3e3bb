/**
 * Chooses advice on high availability (HA) that the site can follow.
 *
 * HA restarts a guest on another node, which needs its disks there: on a shared storage, or as a replica on ZFS. A lone
 * host has no other node, and a small cluster often has ZFS and nothing shared. A refusal keeps its code on every site,
 * since programs read it, and only its `textCode` differs.
 */
import { hasSecondNode } from '../../core/evidence/second-node.ts'
import { interpolate } from '../../core/language.ts'
import { bestEffort } from '../../core/observed.ts'
import type { Values } from '../../core/placeholders.ts'
import type { ProxmoxPort, Strings } from '../../core/ports.ts'
import type { Resources, StorageOnNode } from '../../proxmox/port.ts'
import type { StartBlocker } from './start-blockers.ts'
import { supportsReplication } from './start-facts.ts'

interface Site {
  nodes: Readonly<Resources['nodes']>
  storages: readonly StorageOnNode[]
}

/** What keeps `ha add` from protecting a guest. */
export type HaObstacle = 'only-node' | 'no-replica' | 'tied' | 'unknown'

export function findHaObstacle(nodes: readonly unknown[], blockers: readonly StartBlocker[]): HaObstacle | undefined {
  if (!hasSecondNode(nodes)) return 'only-node'

  const lasting = blockers.filter(({ isOutage }) => !isOutage)
  if (lasting.length === 0) return undefined

  const certain = lasting.filter(({ code }) => code !== 'ha-start-unknown')
  if (certain.length === 0) return 'unknown'
  return certain.every(({ code, isReplicable }) => isReplicable || code === 'ha-no-replica') ? 'no-replica' : 'tied'
}

const holdsDisks = ({ content }: StorageOnNode): boolean => content.includes('images') || content.includes('rootdir')

export const hasSharedDisks = ({ storages }: Site): boolean =>
  storages.some((storage) => storage.shared && holdsDisks(storage))

/** The ZFS storage that several nodes have, if replication is this site's way to HA. */
export function findReplicationPool(site: Site): string | undefined {
  if (hasSharedDisks(site)) return undefined

  const pools = site.storages.filter((storage) => supportsReplication(storage) && holdsDisks(storage))
  return pools.find((pool) => pools.some(({ storage, node }) => storage === pool.storage && node !== pool.node))
    ?.storage
}

/** The values for a refusal whose usual text and next step assume a second node. */
export const wordForNodes = (nodes: readonly unknown[]): Values =>
  hasSecondNode(nodes) ? {} : { textCode: 'only-node' }

/** The values for the refusal of a guest that HA does not manage, whose usual next step is `ha add`. */
export const wordUnmanaged = (site: Site): Values =>
  findReplicationPool(site) === undefined ? wordForNodes(site.nodes) : { textCode: 'ha-needs-replica' }

/** The values for a refusal by `ha add`, whose usual next step for a local disk is a shared storage. */
export function wordBlocker({ code, isReplicable, values }: StartBlocker, site: Site): Values {
  if (code !== 'ha-local-disk') return {}

  const pool = findReplicationPool(site)
  if (pool === undefined) return hasSharedDisks(site) ? {} : { textCode: 'ha-nothing-shared' }

  if (isReplicable) return { textCode: 'ha-unreplicated' }
  return { textCode: values.storage === pool ? 'ha-disk-skipped' : 'ha-disk-outside-pool', pool }
}

/** Says what the storage of a new guest means for HA. */
export function warnOfLocalStorage(chosen: StorageOnNode, site: Site, { guests }: Strings): string[] {
  if (chosen.shared || !hasSecondNode(site.nodes)) return []

  const { storage } = chosen
  const pool = findReplicationPool(site)
  if (pool === undefined) return [interpolate(guests.notShared, { storage })]
  return [interpolate(supportsReplication(chosen) ? guests.needsReplica : guests.outsidePool, { storage, pool })]
}

/** For a card that reads nothing else from Proxmox, and so must come at once also while that does not answer. */
export const glanceAtSite = (proxmox: ProxmoxPort, signal: AbortSignal): Promise<Resources | undefined> =>
  bestEffort(proxmox.resources({ signal, wait: 'glance' }), 'the card gives its usual advice')

export async function findLoneHost(proxmox: ProxmoxPort, signal: AbortSignal): Promise<Resources | undefined> {
  const resources = await glanceAtSite(proxmox, signal)
  return resources && !hasSecondNode(resources.nodes) ? resources : undefined
}
