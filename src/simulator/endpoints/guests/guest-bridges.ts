/** Proxmox stores any bridge and VLAN for a guest, and checks them only when it plugs the card in (`tap_plug` in pve-network and pve-common). */
import { parseProperties } from '../../base/properties.ts'
import type { SimNode } from '../../model/model.ts'

/** Why the node cannot connect a card such as `virtio,bridge=vnet1,tag=20`, if it cannot. */
export function findPlugError({ interfaces, vnets = [] }: SimNode, card: string): string | undefined {
  const { bridge, tag, trunks } = parseProperties(card)
  if (bridge === undefined) return undefined

  const vnet = vnets.find(({ name }) => name === bridge)
  if (vnet) return (tag || trunks) && !vnet.isVlanAware ? `vm vlans are not allowed on vnet ${bridge}` : undefined

  const device = interfaces.find(({ iface }) => iface === bridge)
  if (!device) return `bridge '${bridge}' does not exist`

  const needsPort = tag && device.type === 'bridge' && !device.bridge_vlan_aware
  return needsPort && !device.bridge_ports ? `no physical interface on bridge '${bridge}'` : undefined
}
