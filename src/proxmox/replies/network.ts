/**
 * Schemas for a node's network interfaces. Proxmox keeps changes pending until they are applied, but already includes
 * them when it lists the interfaces, so a listed setting may not be in effect yet.
 */
import { z } from 'zod'
import { Flag, ListText, Num, omitUndefined } from './parse.ts'

export type HostInterface = z.output<typeof HostInterface>
const HostInterface = z
  .object({
    iface: z.string(),
    /** The kind of interface, such as `eth`, `bridge`, `bond` or `vlan`. */
    type: z.string(),
    active: Flag,
    autostart: Flag,
    cidr: z.string().optional(),
    cidr6: z.string().optional(),
    gateway: z.string().optional(),
    method: z.string().optional(),
    method6: z.string().optional(),
    bridge_ports: ListText,
    bridge_vlan_aware: Flag,
    /** For a bond, its member interfaces. */
    slaves: ListText,
    bond_mode: z.string().optional(),
    'vlan-id': Num.optional(),
    'vlan-raw-device': z.string().optional(),
    mtu: Num.optional(),
    comments: z.string().optional(),
  })
  .transform(({ bridge_ports, bridge_vlan_aware, bond_mode, comments, method, method6, ...row }) => {
    const { 'vlan-id': vlanId, 'vlan-raw-device': rawDevice, ...others } = row
    return omitUndefined({
      ...others,
      usesDhcp: [method, method6].some((name) => name === 'dhcp' || name === 'auto') || undefined,
      ports: bridge_ports,
      vlanAware: bridge_vlan_aware,
      bondMode: bond_mode,
      vlanId,
      rawDevice,
      comments: comments?.trimEnd(),
    })
  })

/** A node's interfaces. If there are pending changes, `changes` is their diff against the active configuration. */
export const NetworkReply = z
  .object({ interfaces: z.array(HostInterface), changes: z.string().optional() })
  .transform(omitUndefined)

export interface NetworkAddress {
  /** The interface's name, such as `vmbr0`. */
  iface: string
  address: string
  /** The address with its prefix length, such as `172.16.1.103/24`. */
  cidr?: string
}

export const AddressesReply: z.ZodType<NetworkAddress[]> = z
  .array(
    z.object({
      iface: z.string(),
      address: z.string().optional(),
      cidr: z.string().optional(),
      address6: z.string().optional(),
      cidr6: z.string().optional(),
    }),
  )
  .transform((rows) => {
    const addresses: NetworkAddress[] = []
    for (const { iface, address, cidr, address6, cidr6 } of rows) {
      if (address) addresses.push(omitUndefined({ iface, address, cidr }))
      if (address6) addresses.push(omitUndefined({ iface, address: address6, cidr: cidr6 }))
    }
    return addresses
  })

/** A network that guests can connect to: a bridge or a software-defined virtual network (SDN vnet). */
export interface GuestNetwork {
  name: string
  /** Whether a guest whose network card has a VLAN tag can start on this network. */
  takesVlans: boolean
}

/**
 * A node's bridges and vnets. A Linux bridge that isn't VLAN-aware still accepts tags if it has a port, because Proxmox
 * then creates the VLAN on that port.
 */
export const GuestNetworksReply: z.ZodType<GuestNetwork[]> = z
  .array(
    z.object({
      iface: z.string(),
      type: z.string().optional(),
      vlanaware: Flag,
      bridge_vlan_aware: Flag,
      bridge_ports: ListText,
    }),
  )
  .transform((rows) =>
    rows.map(({ iface: name, type, vlanaware, bridge_vlan_aware, bridge_ports }) => {
      if (type === 'vnet') return { name, takesVlans: vlanaware }
      // The remaining type besides `bridge` is an Open vSwitch bridge, which always accepts tags.
      return { name, takesVlans: type !== 'bridge' || bridge_vlan_aware || bridge_ports.length > 0 }
    }),
  )

export const BridgesReply: z.ZodType<string[]> = GuestNetworksReply.transform((networks) =>
  networks.map(({ name }) => name).sort(),
)
