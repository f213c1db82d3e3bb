/**
 * Adapts our advice about high availability (HA) to what the user's installation (the `Site`) can actually do.
 *
 * HA restarts a guest on another node, which needs the guest's disks: either on shared storage or as a ZFS replica. A
 * standalone host has no other node, and a small cluster often has ZFS but no shared storage. So "move the disk to
 * shared storage" is useless advice there, and we suggest a replication job instead where that is possible.
 *
 * The `word…` functions return values to add to a `UserError`. Their `textCode` selects the advice for this kind of
 * site. The error's code still says why the command was refused, which is the same on every site.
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

/**
 * Why `ha add` wouldn't protect a guest:
 *
 * - `only-node`: there is no other node.
 * - `no-replica`: its local disks only need to be replicated.
 * - `tied`: something that replication can't fix, such as a passed-through device, ties it to its node.
 * - `unknown`: we couldn't read the facts needed to tell.
 */
export type HaObstacle = 'only-node' | 'no-replica' | 'tied' | 'unknown'

/** Summarizes a guest's start blockers, ignoring temporary storage outages. Returns `undefined` if there are none. */
export function findHaObstacle(nodes: readonly unknown[], blockers: readonly StartBlocker[]): HaObstacle | undefined {
  if (!hasSecondNode(nodes)) return 'only-node'

  const permanentBlockers = blockers.filter(({ isOutage }) => !isOutage)
  if (permanentBlockers.length === 0) return undefined

  const confirmedBlockers = permanentBlockers.filter(({ code }) => code !== 'ha-start-unknown')
  if (confirmedBlockers.length === 0) return 'unknown'
  return confirmedBlockers.every(({ code, isReplicable }) => isReplicable || code === 'ha-no-replica')
    ? 'no-replica'
    : 'tied'
}

const holdsDisks = ({ content }: StorageOnNode): boolean => content.includes('images') || content.includes('rootdir')

export const hasSharedDisks = ({ storages }: Site): boolean =>
  storages.some((storage) => storage.shared && holdsDisks(storage))

/** Returns a ZFS storage that several nodes have, if there is no shared storage and so HA must rely on replication. */
export function findReplicationPool(site: Site): string | undefined {
  if (hasSharedDisks(site)) return undefined

  const pools = site.storages.filter((storage) => supportsReplication(storage) && holdsDisks(storage))
  return pools.find((pool) => pools.some(({ storage, node }) => storage === pool.storage && node !== pool.node))
    ?.storage
}

/** Returns error values that switch to the single-node message, for errors whose usual advice assumes a second node. */
export const wordForNodes = (nodes: readonly unknown[]): Values =>
  hasSecondNode(nodes) ? {} : { textCode: 'only-node' }

/**
 * Returns error values for a guest that HA doesn't manage, for sites where the usual advice (`ha add`) isn't enough.
 */
export const wordUnmanaged = (site: Site): Values =>
  findReplicationPool(site) === undefined ? wordForNodes(site.nodes) : { textCode: 'ha-needs-replica' }

/**
 * Returns error values for `ha add` rejecting a local disk. The usual advice, moving it to shared storage, is replaced
 * if there is no shared storage.
 */
export function wordBlocker({ code, isReplicable, values }: StartBlocker, site: Site): Values {
  if (code !== 'ha-local-disk') return {}

  const pool = findReplicationPool(site)
  if (pool === undefined) return hasSharedDisks(site) ? {} : { textCode: 'ha-nothing-shared' }

  if (isReplicable) return { textCode: 'ha-unreplicated' }
  // A disk that is already on the ZFS pool but can't be replicated has `replicate=0`.
  return { textCode: values.storage === pool ? 'ha-disk-skipped' : 'ha-disk-outside-pool', pool }
}

/** Warns that a new guest on local storage can't fail over, and suggests replication if the site can use it. */
export function warnOfLocalStorage(chosen: StorageOnNode, site: Site, { guests }: Strings): string[] {
  if (chosen.shared || !hasSecondNode(site.nodes)) return []

  const { storage } = chosen
  const pool = findReplicationPool(site)
  if (pool === undefined) return [interpolate(guests.notShared, { storage })]
  return [interpolate(supportsReplication(chosen) ? guests.needsReplica : guests.outsidePool, { storage, pool })]
}

/**
 * Reads the cluster's resources with a very short timeout, and returns `undefined` on failure. This is for replies that
 * need nothing else from Proxmox, and so should be instant even while it isn't responding.
 */
export const glanceAtSite = (proxmox: ProxmoxPort, signal: AbortSignal): Promise<Resources | undefined> =>
  bestEffort(proxmox.resources({ signal, wait: 'glance' }), 'the card gives its usual advice')

/** Returns the resources if there is only one node, and `undefined` if there are more or Proxmox doesn't respond. */
export async function findLoneHost(proxmox: ProxmoxPort, signal: AbortSignal): Promise<Resources | undefined> {
  const resources = await glanceAtSite(proxmox, signal)
  return resources && !hasSecondNode(resources.nodes) ? resources : undefined
}
