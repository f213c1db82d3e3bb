import type { DrillMeans, PowerDevice } from '../../cluster/nodes/power-device.ts'
import { openPowerWebhook, postCommand } from '../../cluster/nodes/power-webhook.ts'
import { RedfishDevice } from '../../cluster/nodes/redfish.ts'
import type { WakeAddresses } from '../../cluster/nodes/wake-addresses.ts'
import type { Config } from '../../config/assemble.ts'
import type { DrillServices } from './drills.ts'

/** See `Drills`. The simulator of the lab powers on every node. */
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
  const sourceOf = (node: string): Config['power'][string] | undefined =>
    Object.entries(sources).find(([name]) => name.toLowerCase() === node.toLowerCase())?.[1]
  const restoreBy = (node: string): DrillMeans['restore'] => {
    const source = sourceOf(node)
    if (!source) return isLab ? 'lab' : 'person'
    if (source.redfish) return 'redfish'
    // The bot does not hold the address of a webhook, but it sees the key.
    return 'webhook' in source || source.mac === undefined ? 'webhook' : 'wake'
  }
  const deviceOf = (node: string): PowerDevice => {
    const { redfish, webhook } = sourceOf(node) ?? {}
    if (redfish?.password) return new RedfishDevice({ ...redfish, password: redfish.password })
    return openPowerWebhook(webhook?.reveal() ?? `${labControl}/api/lab/nodes/${node}`)
  }
  return {
    means(node) {
      const restore = restoreBy(node)
      return { power: restore !== 'wake' && restore !== 'person', network: isLab, storage: isLab, restore }
    },
    power: (node, to) => deviceOf(node).switchTo(to),
    testPower: (node) => deviceOf(node).test(),
    readPower: (node) =>
      deviceOf(node)
        .readState()
        .catch(() => 'unknown'),
    network: (node, to, storage) =>
      storage === undefined
        ? postCommand(`${labControl}/api/lab/nodes/${node}`, { network: to })
        : postCommand(`${labControl}/api/lab/storages/${storage}`, { network: to, node }),
  }
}
