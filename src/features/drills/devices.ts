/**
 * Switches the power and the network of nodes, for drills, `node wake` and `cluster start`.
 *
 * Proxmox can shut a node down, but cannot cut its power. That needs a power device from quorum.yaml: a BMC (management
 * controller) that speaks Redfish, or a webhook. A node without one is powered on by Wake-on-LAN or by a person. Only
 * the lab, Quorum's simulated cluster, can cut a network or a storage.
 *
 * Two clusters can have nodes of the same name. An entry that could belong to either is never used, because it might
 * switch off the wrong machine.
 */
import { type ClusterScope, findEntry, onlyCluster, toAmbiguityError } from '../../cluster/nodes/ownership.ts'
import type { PowerControl, PowerDevice } from '../../cluster/nodes/power-device.ts'
import { openPowerWebhook, postCommand } from '../../cluster/nodes/power-webhook.ts'
import { RedfishDevice } from '../../cluster/nodes/redfish.ts'
import type { WakeAddresses } from '../../cluster/nodes/wake-addresses.ts'
import type { Config } from '../../config/assemble.ts'
import { listEntries } from '../../config/entry-keys.ts'
import { observe } from '../../core/observed.ts'
import type { DrillServices } from './drills.ts'

type Source = Config['power'][string]

/** The nodes that only a person can power on: they have no wake-on-LAN address and no power device. The lab has none. */
export async function listManualPowerNodes(
  cluster: string,
  addresses: Pick<WakeAddresses, 'listMissing'>,
  { powerControl }: Pick<DrillServices, 'powerControl'>,
): Promise<string[]> {
  const nodes = await addresses.listMissing(cluster)
  return nodes.filter((node) => !powerControl(node).power).sort()
}

/** Those of these nodes for which no way to power them on is known. An address that was never read is no such way. */
export async function listUnwakeableNodes(
  cluster: string,
  nodes: readonly string[],
  addresses: Pick<WakeAddresses, 'listPresent'>,
  { powerControl }: Pick<DrillServices, 'powerControl'>,
): Promise<string[]> {
  const withAddress = await addresses.listPresent(cluster)
  return nodes.filter((node) => !withAddress.includes(node) && !powerControl(node).power).sort()
}

/**
 * Switches the power and the network of one cluster's nodes: by the power devices of the configuration, or by the simulator
 * of the lab, whose address is `labControl`.
 */
export function openDevices(
  sources: Config['power'],
  labControl: string | undefined,
  scope: ClusterScope = onlyCluster,
): Pick<DrillServices, 'powerControl' | 'listPowerEntries' | 'power' | 'testPower' | 'readPower' | 'network'> {
  const isLab = labControl !== undefined

  const entries = listEntries(sources)

  const findSource = (node: string): Source | undefined => {
    const lookup = findEntry('power', entries, node, scope)
    if (lookup.kind === 'ambiguous') throw toAmbiguityError(lookup.ambiguity)
    return lookup.kind === 'own' ? lookup.entry.value : undefined
  }

  const chooseRestoreMethod = (source: Source | undefined): PowerControl['restore'] => {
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
    powerControl(node) {
      const lookup = findEntry('power', entries, node, scope)
      if (lookup.kind === 'ambiguous') {
        const ambiguity = { ...lookup.ambiguity, restore: chooseRestoreMethod(lookup.entry.value) }
        return { power: false, network: false, storage: false, restore: 'person', ambiguity }
      }

      const restore = chooseRestoreMethod(findSource(node))
      return { power: restore !== 'wake' && restore !== 'person', network: isLab, storage: isLab, restore }
    },
    listPowerEntries: () => [...new Set(entries.map(({ name }) => name))].sort(),
    power: async (node, to) => openDevice(node).switchTo(to),
    testPower: async (node) => openDevice(node).test(),
    async readPower(node) {
      if (findEntry('power', entries, node, scope).kind === 'ambiguous') return 'unknown'

      const state = await observe(openDevice(node).readState())
      return state.isKnown ? state.value : 'unknown'
    },
    network: (node, to, storage) =>
      storage === undefined
        ? postCommand(`${labControl}/api/lab/nodes/${node}`, { network: to })
        : postCommand(`${labControl}/api/lab/storages/${storage}`, { network: to, node }),
  }
}
