import type { DrillMeans, PowerDevice } from '../../cluster/nodes/power-device.ts'
import { openPowerWebhook, postCommand } from '../../cluster/nodes/power-webhook.ts'
import { RedfishDevice } from '../../cluster/nodes/redfish.ts'
import type { WakeAddresses } from '../../cluster/nodes/wake-addresses.ts'
import type { Config } from '../../config/assemble.ts'
import type { DrillServices } from './drills.ts'

/** The nodes that only a person can power on: they have no wake-on-LAN address and no power device. The lab has none. */
export async function listManualPowerNodes(
  cluster: string,
  addresses: Pick<WakeAddresses, 'listMissing'>,
  { means }: Pick<DrillServices, 'means'>,
): Promise<string[]> {
  const nodes = await addresses.listMissing(cluster)
  return nodes.filter((node) => !means(node).power).sort()
}

/**
 * Switches the power and the network of nodes: by the power devices of the configuration, or by the simulator of the lab,
 * whose address is `labControl`.
 */
export function openDevices(
  sources: Config['power'],
  labControl: string | undefined,
): Pick<DrillServices, 'means' | 'power' | 'testPower' | 'readPower' | 'network'> {
  const isLab = labControl !== undefined

  const findSource = (node: string): Config['power'][string] | undefined =>
    Object.entries(sources).find(([name]) => name.toLowerCase() === node.toLowerCase())?.[1]

  const chooseRestoreMethod = (node: string): DrillMeans['restore'] => {
    const source = findSource(node)
    if (!source) return isLab ? 'lab' : 'person'
    if (source.redfish) return 'redfish'
    // The bot does not hold the address of a webhook, but it sees the key.
    return 'webhook' in source || source.mac === undefined ? 'webhook' : 'wake'
  }

  const openDevice = (node: string): PowerDevice => {
    const { redfish, webhook } = findSource(node) ?? {}
    if (redfish?.password) return new RedfishDevice({ ...redfish, password: redfish.password })
    return openPowerWebhook(webhook?.reveal() ?? `${labControl}/api/lab/nodes/${node}`)
  }

  return {
    means(node) {
      const restore = chooseRestoreMethod(node)
      return { power: restore !== 'wake' && restore !== 'person', network: isLab, storage: isLab, restore }
    },
    power: (node, to) => openDevice(node).switchTo(to),
    testPower: (node) => openDevice(node).test(),
    readPower: (node) =>
      openDevice(node)
        .readState()
        .catch(() => 'unknown'),
    network: (node, to, storage) =>
      storage === undefined
        ? postCommand(`${labControl}/api/lab/nodes/${node}`, { network: to })
        : postCommand(`${labControl}/api/lab/storages/${storage}`, { network: to, node }),
  }
}
