/**
 * Gives each cluster its own entries of quorum.yaml.
 *
 * That file lists hosts and power devices by node name, and two clusters can both have a `pve1`. A plan for one cluster
 * must never reach the machine of the other. cluster/nodes/ownership.ts has the rule; this file supplies it with the
 * node names of each cluster.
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

/** Returns the name of the only cluster. With several it returns '', so that shared services reach no cluster's machines. */
export const nameOnlyCluster = ({ clusters }: Config): string => (clusters.length === 1 ? clusters[0]!.name : '')

/** It uses the node names that were last read, because a cluster is also powered on while none of them answers. */
export function scopeOfNodes(
  { config, nodes }: { config: Pick<Config, 'clusters'>; nodes: Runtime['nodes'] },
  cluster: string,
): ClusterScope {
  const clusters = config.clusters.map(({ name }) => name)
  return createScope(cluster, clusters, (other) => nodes.get(other)?.names ?? 'unknown')
}

export function limitHostsTo(cluster: string, settings: Settings): Pick<Services, 'hosts' | 'refuseAmbiguousHost'> {
  const { clusters, hosts } = settings.config
  const scope = scopeOfNodes(settings, cluster)
  const hasOwnPassword = clusters.some(({ name, root }) => name === cluster && root !== undefined)

  return {
    hosts: listOwnHosts(hosts, scope).map(({ name, endpoint }) => ({ name, endpoint })),
    refuseAmbiguousHost(name, use) {
      if (use === 'member' && hasOwnPassword) return

      const lookup = findEntry('hosts', hosts, name, scope)
      if (lookup.kind === 'ambiguous') throw toAmbiguityError(lookup.ambiguity)
    },
  }
}

/** Probes are listed by guest, and two clusters can both have a `vm:100`. */
export async function readScopeOfGuests(clients: Clusters, cluster: string): Promise<ClusterScope> {
  const sidsByCluster = new Map<string, string[]>()
  const readSids = async (other: string): Promise<void> => {
    const resources = await observe(clients.get(other).resources({ wait: 'probe' }))
    if (resources.isKnown) sidsByCluster.set(other, resources.value.guests.map(sidOf))
  }

  await Promise.all(clients.names.filter((name) => name !== cluster).map(readSids))
  return createScope(cluster, clients.names, (other) => sidsByCluster.get(other) ?? 'unknown')
}
