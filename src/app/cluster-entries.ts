/** Gives each cluster its own hosts, power devices and probes from quorum.yaml, by the rule of cluster/nodes/ownership.ts. */
import {
  type ClusterScope,
  createScope,
  findEntry,
  listOwnHosts,
  toAmbiguityError,
} from '../cluster/nodes/ownership.ts'
import type { Config } from '../config.ts'
import type { Services } from '../core/services.ts'
import type { Runtime } from './runtime.ts'

type Settings = Pick<Runtime, 'config' | 'nodes'>

/** The cluster of services that are opened for all. With several it is none, so these reach no cluster's machines. */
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
