/**
 * Simulates the errors that occur when a guest's network card is connected to a bridge. Proxmox accepts any bridge and
 * VLAN in a guest's configuration, and only checks them when it plugs the card in (see `tap_plug` in pve-network and
 * pve-common).
 */
import { fail } from '../../base/fault.ts'
import { parseProperties } from '../../base/properties.ts'
import type { GuestType } from '../../model/guests.ts'
import type { SimNode } from '../../model/model.ts'

/** Returns the error for connecting a card such as `virtio,bridge=vnet1,tag=20`, or `undefined` if it would work. */
export function findPlugError({ interfaces, vnets = [] }: SimNode, card: string): string | undefined {
  const { bridge, tag, trunks } = parseProperties(card)
  if (bridge === undefined) return undefined

  // A vnet is a virtual network from Proxmox's software-defined networking (SDN), which is used like a bridge.
  const vnet = vnets.find(({ name }) => name === bridge)
  if (vnet) return (tag || trunks) && !vnet.isVlanAware ? `vm vlans are not allowed on vnet ${bridge}` : undefined

  const device = interfaces.find(({ iface }) => iface === bridge)
  if (!device) return `bridge '${bridge}' does not exist`

  // A VLAN tag on a Linux bridge that isn't VLAN-aware only works if the bridge has a physical port.
  const needsPort = tag && device.type === 'bridge' && !device.bridge_vlan_aware
  return needsPort && !device.bridge_ports ? `no physical interface on bridge '${bridge}'` : undefined
}

const DEFAULT_MTU = 1500

/** Throws if the card's MTU exceeds that of its bridge. */
export function checkMtu({ interfaces }: SimNode, type: GuestType, key: string, card: string): void {
  const { bridge, mtu } = parseProperties(card)
  const bridgeMtu = interfaces.find(({ iface }) => iface === bridge)?.mtu ?? DEFAULT_MTU
  if (Number(mtu ?? 0) <= Number(bridgeMtu)) return

  if (type === 'lxc') throw fail(`${key}: MTU size '${mtu}' is bigger than bridge MTU '${bridgeMtu}'`)
  throw fail(`netdev ${key}: MTU '${mtu}' is bigger than the bridge MTU '${bridgeMtu}'`)
}
