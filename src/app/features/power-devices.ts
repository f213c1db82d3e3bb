/** Gives commands and jobs the power devices of quorum.yaml, and what is stored about the nodes' Wake-on-LAN addresses. */
import { WakeAddresses } from '../../cluster/nodes/wake-addresses.ts'
import { openDevices, type PowerDeviceServices, type PowerDevices } from '../../features/power-devices/power-devices.ts'
import { nameOnlyCluster, scopeOfNodes } from '../cluster-entries.ts'
import type { Runtime } from '../runtime.ts'
import type { Feature } from './types.ts'

declare module '../../core/services.ts' {
  interface Services {
    powerDevices: PowerDevices
  }
}

declare module '../../core/worker.ts' {
  interface RunServices {
    powerDevices: PowerDeviceServices
  }
}

export const powerDevicesFeature = {
  services: ({ runtime, environment }) => ({ powerDevices: openPowerDevices(runtime, environment) }),
  jobServices: ({ runtime, environment }) => ({ powerDevices: openPowerDevices(runtime, environment) }),
  limitToCluster: (cluster, _services, { runtime, environment }) => ({
    powerDevices: openPowerDevices(runtime, environment, cluster),
  }),
} satisfies Feature

/** Only the nodes of `ownCluster` can be switched, because another cluster may have nodes of the same names. */
export function openPowerDevices(
  runtime: Runtime,
  { labControl }: { labControl?: string | undefined },
  ownCluster = nameOnlyCluster(runtime.config),
): PowerDeviceServices {
  const addresses = new WakeAddresses(runtime.queueRedis, runtime.prefix)
  const openIn = (cluster: string) => openDevices(runtime.config.power, labControl, scopeOfNodes(runtime, cluster))
  const lacksDevice = (cluster: string, node: string) => !openIn(cluster).powerControl(node).canCutPower

  return {
    ...openIn(ownCluster),
    noteWakeAddress: (cluster, node, address) => addresses.note(cluster, node, address),
    async listManualPowerNodes(cluster) {
      const withoutAddress = await addresses.listMissing(cluster)
      return withoutAddress.filter((node) => lacksDevice(cluster, node)).sort()
    },
    async listUnwakeableNodes(cluster, nodes) {
      const withAddress = await addresses.listPresent(cluster)
      return nodes.filter((node) => !withAddress.includes(node) && lacksDevice(cluster, node)).sort()
    },
  }
}
