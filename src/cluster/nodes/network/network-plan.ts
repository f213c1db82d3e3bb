/**
 * Plans a change to a bridge, bond or VLAN on one node for `node network`, and rejects changes that could disconnect
 * the node.
 *
 * Once a node is unreachable, we can't undo the change from the chat. An interface that carries the node's management
 * address or a corosync link can therefore only be changed if someone is at the console. That includes the layers below
 * it: if vmbr0 has the address and runs on bond0, then bond0 and its network cards are protected too.
 *
 * We also reject a node that already has pending changes, because Proxmox would apply them together with ours.
 */
import { UserError } from '../../../core/errors.ts'
import type { ProxmoxPort } from '../../../core/ports.ts'
import { quoteForShell, shellOptions } from '../../../core/shell.ts'
import type { HostInterface } from '../../../proxmox/replies/network.ts'
import {
  affectsTraffic,
  describeInterface,
  type InterfaceChange,
  interfacesCarrying,
  isChangeApplied,
  isChangeable,
  noInterface,
  toApiParams,
  withChange,
} from './network.ts'

export type NodeNetwork = { node: string } & Awaited<ReturnType<ProxmoxPort['hostNetwork']>>

export interface InterfaceRequest {
  /** The desired settings. `ports` is also used for a bond's members, which Proxmox calls slaves. */
  settings: Omit<InterfaceChange, 'type' | 'slaves'>
  /** Only required for a new interface. */
  type?: InterfaceChange['type'] | undefined
  remove: boolean
  /** Whether the user has confirmed that someone is at the console and can revert the change. */
  isAtConsole: boolean
}

/**
 * Validates a change to one interface on one node, and describes the interface before and after it.
 * @param addresses The node's management address and its corosync link addresses.
 * @throws UserError if the change isn't possible on this node, or could disconnect it.
 */
export function planInterface(network: NodeNetwork, request: InterfaceRequest, addresses: readonly string[]) {
  const { node, interfaces } = network
  const { settings, remove, isAtConsole } = request
  const { iface, ports = [] } = settings
  const current = interfaces.find((entry) => entry.iface === iface)

  // `changes` is set if the node has network changes that haven't been applied yet.
  if (network.changes !== undefined) throw new UserError('network-pending', { node, iface })
  refuseUnknownInterfaces(network, request)
  const type = resolveType(node, request, current)

  const carryingInterfaces = interfacesCarrying(interfaces, addresses)
  const criticalNames = [iface, ...ports].filter((name) => carryingInterfaces.has(name))
  const isCritical = criticalNames.length > 0
  if (isCritical && !isAtConsole) {
    throw new UserError('network-carries', { node, iface, carries: criticalNames.join(', ') })
  }

  refuseTakenPorts(network, iface, ports)

  // Proxmox calls a bond's ports `slaves`.
  const change =
    type === 'bond' ? { ...settings, type, ports: undefined, slaves: settings.ports } : { ...settings, type }
  return {
    node,
    change,
    before: describeInterface(current),
    after: remove ? noInterface : describeInterface(withChange(current, change)),
    isNew: current === undefined,
    isDone: !remove && isChangeApplied(current, change),
    isCritical,
    canCutOffGuests: remove || affectsTraffic(current, change),
    shell: writeShellCommand(node, { current, change, remove }),
  }
}

function refuseUnknownInterfaces({ node, interfaces }: NodeNetwork, { settings, remove }: InterfaceRequest): void {
  const { iface, ports = [], rawDevice } = settings

  const neededNames = remove ? [iface, ...ports] : [...ports]
  if (rawDevice !== undefined) neededNames.push(rawDevice)

  const knownNames = interfaces.map((entry) => entry.iface)
  const unknownName = neededNames.find((name) => !knownNames.includes(name))
  if (unknownName !== undefined) {
    throw new UserError('network-no-port', { node, iface, port: unknownName, known: knownNames.join(', ') })
  }
}

function resolveType(
  node: string,
  request: InterfaceRequest,
  current: HostInterface | undefined,
): InterfaceChange['type'] {
  const values = { node, iface: request.settings.iface }
  const type = request.type ?? current?.type

  if (type === undefined) throw new UserError('network-type', values)
  if (current && current.type !== type) throw new UserError('network-other-type', { ...values, type: current.type })
  if (!isChangeable(type)) throw new UserError('network-other-type', { ...values, type })
  return type
}

function refuseTakenPorts({ node, interfaces }: NodeNetwork, iface: string, ports: readonly string[]): void {
  const otherInterfaces = interfaces.filter((entry) => entry.iface !== iface)

  for (const port of ports) {
    const owner = otherInterfaces.find((other) => other.ports.includes(port) || other.slaves.includes(port))
    if (owner) throw new UserError('network-port-taken', { node, iface, port, owner: owner.iface })
  }
}

function writeShellCommand(
  node: string,
  { current, change, remove }: { current: HostInterface | undefined; change: InterfaceChange; remove: boolean },
): string {
  const path = `/nodes/${node}/network`
  const quotedName = quoteForShell(change.iface)
  if (remove) return `pvesh delete ${path}/${quotedName}`

  const options = shellOptions(toApiParams(current, change))
  if (current) return `pvesh set ${path}/${quotedName} ${options}`
  return `pvesh create ${path} --iface ${quotedName} ${options}`
}

export const splitList = (text: string): string[] => text.split(/[\s,;]+/).filter(Boolean)

/** Returns the addresses that each node must not lose: its management address and its corosync links. */
export async function readAddresses(proxmox: ProxmoxPort, signal: AbortSignal): Promise<Map<string, string[]>> {
  const [{ members }, corosyncNodes] = await Promise.all([
    proxmox.clusterStatus({ signal }),
    proxmox.corosyncNodes({ signal }),
  ])

  const addressesByNode = new Map<string, string[]>()
  for (const { name, ip } of members) {
    const links = corosyncNodes.find((corosyncNode) => corosyncNode.name === name)?.links ?? []
    addressesByNode.set(name, ip === undefined ? links : [ip, ...links])
  }
  return addressesByNode
}
