/** Gives each cluster its own hosts, power devices and probes from quorum.yaml, by the rule of cluster/nodes/ownership.ts. */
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
import { openDevices } from '../features/drills/devices.ts'
import type { DrillServices } from '../features/drills/drills.ts'
import { openProbes } from '../features/drills/probes.ts'
import type { Clusters } from '../proxmox/port.ts'
import type { Runtime } from './runtime.ts'

type Settings = Pick<Runtime, 'config' | 'nodes'>

const otherClusterTimeoutMs = 3000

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

async function readScopeOfGuests(clients: Clusters, cluster: string): Promise<ClusterScope> {
  const sidsByCluster = new Map<string, string[]>()
  const readSids = async (other: string): Promise<void> => {
    const resources = await observe(clients.get(other).resources({ timeoutMs: otherClusterTimeoutMs }))
    if (resources.isKnown) sidsByCluster.set(other, resources.value.guests.map(sidOf))
  }

  await Promise.all(clients.names.filter((name) => name !== cluster).map(readSids))
  return createScope(cluster, clients.names, (other) => sidsByCluster.get(other) ?? 'unknown')
}

/** The services of drills with the power devices and probes of one cluster, for one plan or job. */
export function limitDrillsTo(
  cluster: string,
  drills: DrillServices,
  settings: Settings,
  { clients, labControl }: { clients: Clusters; labControl: string | undefined },
): DrillServices {
  const { clusters, power, probes } = settings.config
  if (clusters.length <= 1) return drills

  return {
    ...drills,
    ...openDevices(power, labControl, scopeOfNodes(settings, cluster)),
    ...openProbes(probes, labControl, { cluster, read: () => readScopeOfGuests(clients, cluster) }),
  }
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
