/**
 * Works out which entries in quorum.yaml belong to which cluster.
 *
 * The file lists hosts and power devices by node name, but two clusters can both have a `pve1`. A command for one
 * cluster must never reach the other cluster's machine. The rule itself is in cluster/nodes/ownership.ts. This file
 * supplies it with a "scope", which knows the node or guest names in the other clusters.
 */

import { sidOf } from '../cluster/guests/ha-state.ts'
import {
  type ClusterScope,
  createScope,
  findEntry,
  listOwnHosts,
  toAmbiguityError,
} from '../cluster/nodes/ownership.ts'
import type { Config } from '../config.ts'
import { observe } from '../core/observed.ts'
import type { Services } from '../core/services.ts'
import type { Clusters } from '../proxmox/port.ts'
import type { Runtime } from './runtime.ts'

type Settings = Pick<Runtime, 'config' | 'nodes'>

/**
 * Returns the cluster's name if there is exactly one. Otherwise returns `''`, so that services shared between clusters
 * can't reach any cluster's machines.
 */
export const nameOnlyCluster = ({ clusters }: Config): string => (clusters.length === 1 ? clusters[0]!.name : '')

/**
 * Returns the scope for entries that are keyed by node. It uses the last known node names rather than querying Proxmox,
 * because we also need it to power on a cluster whose nodes are all off.
 */
export function scopeOfNodes(
  { config, nodes }: { config: Pick<Config, 'clusters'>; nodes: Runtime['nodes'] },
  cluster: string,
): ClusterScope {
  const clusters = config.clusters.map(({ name }) => name)
  return createScope(cluster, clusters, (other) => nodes.get(other)?.names ?? 'unknown')
}

/** Returns the `hosts` entries of this cluster, and a check that throws if a host's cluster is ambiguous. */
export function limitHostsTo(cluster: string, settings: Settings): Pick<Services, 'hosts' | 'refuseAmbiguousHost'> {
  const { clusters, hosts } = settings.config
  const scope = scopeOfNodes(settings, cluster)
  const hasOwnPassword = clusters.some(({ name, root }) => name === cluster && root !== undefined)

  return {
    hosts: listOwnHosts(hosts, scope).map(({ name, endpoint }) => ({ name, endpoint })),
    refuseAmbiguousHost(name, use) {
      // An existing member doesn't need a `hosts` entry if the cluster has its own root password.
      if (use === 'member' && hasOwnPassword) return

      const lookup = findEntry('hosts', hosts, name, scope)
      if (lookup.kind === 'ambiguous') throw toAmbiguityError(lookup.ambiguity)
    },
  }
}

/**
 * Returns the scope for entries that are keyed by guest, such as probes, since two clusters can both have a `vm:100`.
 * This queries the other clusters for their guests.
 */
export async function readScopeOfGuests(clients: Clusters, cluster: string): Promise<ClusterScope> {
  const guestIdsByCluster = new Map<string, string[]>()
  const readGuestIds = async (other: string): Promise<void> => {
    const resources = await observe(clients.get(other).resources({ wait: 'probe' }))
    // Collect IDs such as `vm:100`. A cluster that doesn't respond gets no entry, and so counts as `unknown` below.
    if (resources.isKnown) guestIdsByCluster.set(other, resources.value.guests.map(sidOf))
  }

  await Promise.all(clients.names.filter((name) => name !== cluster).map(readGuestIds))
  return createScope(cluster, clients.names, (other) => guestIdsByCluster.get(other) ?? 'unknown')
}
