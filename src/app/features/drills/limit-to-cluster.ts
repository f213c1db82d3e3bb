/**
 * Keeps a drill from switching or probing the machines of another cluster.
 *
 * quorum.yaml lists power devices and probes for all clusters together, and two clusters can both have a `pve1` or a `vm:100`.
 * cluster/nodes/ownership.ts decides whose entry it is, from the names of the nodes and the ids of the guests in each cluster.
 */
import { sidOf } from '../../../cluster/guests/ha-state.ts'
import { type ClusterScope, createScope } from '../../../cluster/nodes/ownership.ts'
import { observe } from '../../../core/observed.ts'
import { openDevices } from '../../../features/drills/devices.ts'
import type { DrillServices } from '../../../features/drills/drills.ts'
import { openProbes } from '../../../features/drills/probes.ts'
import type { Clusters } from '../../../proxmox/port.ts'
import { scopeOfNodes } from '../../cluster-entries.ts'
import type { Runtime } from '../../runtime.ts'

export async function readScopeOfGuests(clients: Clusters, cluster: string): Promise<ClusterScope> {
  const sidsByCluster = new Map<string, string[]>()
  const readSids = async (other: string): Promise<void> => {
    const resources = await observe(clients.get(other).resources({ wait: 'probe' }))
    if (resources.isKnown) sidsByCluster.set(other, resources.value.guests.map(sidOf))
  }

  await Promise.all(clients.names.filter((name) => name !== cluster).map(readSids))
  return createScope(cluster, clients.names, (other) => sidsByCluster.get(other) ?? 'unknown')
}

/** The services of drills with the power devices and probes of one cluster, for one plan or job. */
export function limitDrillsTo(
  cluster: string,
  drills: DrillServices,
  settings: Pick<Runtime, 'config' | 'nodes'>,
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
