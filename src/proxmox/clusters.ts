/** Looks up the Proxmox client for a cluster by the cluster's name. */
import { UserError } from '../core/errors.ts'
import type { Clusters, Proxmox } from './port.ts'

/** Indexes the clients by cluster name, keeping their order. `get` throws a user error for an unknown name. */
export function createClusters<P extends Proxmox>(clients: readonly P[]): Clusters<P> {
  const byName = new Map(clients.map((client) => [client.cluster, client]))
  const names = [...byName.keys()]
  return {
    names,
    get(cluster) {
      const client = byName.get(cluster)
      if (!client)
        throw new UserError('unknown-cluster', { given: cluster, clusters: names.join(', '), first: names[0] ?? '' })
      return client
    },
  }
}
