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
import type { PowerControl, PowerDevice, PowerReader } from '../../cluster/nodes/power-device.ts'
import { openPowerWebhook, postCommand } from '../../cluster/nodes/power-webhook.ts'
import { RedfishDevice } from '../../cluster/nodes/redfish.ts'
import type { Config } from '../../config/assemble.ts'
import { listEntries } from '../../config/entry-keys.ts'
import { observe } from '../../core/observed.ts'

/** What commands can ask about power devices. */
export interface PowerDevices {
  powerControl(node: string): PowerControl

  /** The nodes that only a person can power on: they have no power device, and were last seen without a Wake-on-LAN address. */
  listManualPowerNodes(cluster: string): Promise<string[]>

  /** Those of these nodes for which no card offers `node wake`: only a person can power them on, or that is unknown. */
  listUnwakeableNodes(cluster: string, nodes: readonly string[]): Promise<string[]>

  /** The node names under `power` in quorum.yaml. `powerControl` says which of them have a device in this cluster. */
  listPowerEntries(): string[]
}

/** What jobs can do with them. */
export interface PowerDeviceServices extends PowerDevices, PowerReader {
  noteWakeAddress(cluster: string, node: string, address: string): Promise<void>

  /** @throws if the power device returns an error, or does not answer in time */
  switchPower(node: string, to: 'on' | 'off'): Promise<void>

  /** Tests the power device of a running node, which keeps running. @throws PowerDeviceError */
  testPower(node: string): Promise<void>

  /** Cuts the network of a node, or only its way to one storage, or connects it again. Only the lab can do that. */
  switchNetwork(node: string, to: 'cut' | 'up', storage?: string): Promise<void>
}

type Source = Config['power'][string]

/**
 * Switches the power and the network of one cluster's nodes: by the power devices of the configuration, or by the simulator
 * of the lab, whose address is `labControl`.
 */
export function openDevices(
  sources: Config['power'],
  labControl: string | undefined,
  scope: ClusterScope = onlyCluster,
): Omit<PowerDeviceServices, 'listManualPowerNodes' | 'listUnwakeableNodes' | 'noteWakeAddress'> {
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
        return { canCutPower: false, canCutNetwork: false, canCutStorage: false, restore: 'person', ambiguity }
      }

      const restore = chooseRestoreMethod(findSource(node))
      const canCutPower = restore !== 'wake' && restore !== 'person'
      return { canCutPower, canCutNetwork: isLab, canCutStorage: isLab, restore }
    },
    listPowerEntries: () => [...new Set(entries.map(({ name }) => name))].sort(),
    switchPower: async (node, to) => openDevice(node).switchTo(to),
    testPower: async (node) => openDevice(node).test(),
    async readPower(node) {
      if (findEntry('power', entries, node, scope).kind === 'ambiguous') return 'unknown'

      const state = await observe(openDevice(node).readState())
      return state.isKnown ? state.value : 'unknown'
    },
    switchNetwork: (node, to, storage) =>
      storage === undefined
        ? postCommand(`${labControl}/api/lab/nodes/${node}`, { network: to })
        : postCommand(`${labControl}/api/lab/storages/${storage}`, { network: to, node }),
  }
}
