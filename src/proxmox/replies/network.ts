/**
 * Schemas for the network interfaces of a node. Proxmox saves a change as pending until it is applied, and lists the
 * interfaces with their pending changes, so a listed setting need not be in effect yet.
 */
import { z } from 'zod'
import { Flag, ListText, Num, omitUndefined } from './parse.ts'

export type HostInterface = z.output<typeof HostInterface>
const HostInterface = z
  .object({
    iface: z.string(),
    /** `eth`, `bridge`, `bond`, `vlan`, … */
    type: z.string(),
    active: Flag,
    autostart: Flag,
    cidr: z.string().optional(),
    cidr6: z.string().optional(),
    gateway: z.string().optional(),
    bridge_ports: ListText,
    bridge_vlan_aware: Flag,
    /** The interfaces that a bond joins. */
    slaves: ListText,
    bond_mode: z.string().optional(),
    'vlan-id': Num.optional(),
    'vlan-raw-device': z.string().optional(),
    mtu: Num.optional(),
    comments: z.string().optional(),
  })
  .transform(({ bridge_ports, bridge_vlan_aware, bond_mode, comments, ...row }) => {
    const { 'vlan-id': vlanId, 'vlan-raw-device': rawDevice, ...others } = row
    return omitUndefined({
      ...others,
      ports: bridge_ports,
      vlanAware: bridge_vlan_aware,
      bondMode: bond_mode,
      vlanId,
      rawDevice,
      comments: comments?.trimEnd(),
    })
  })

/** `changes` is the difference between the active configuration and changes that are not applied yet, if there are any. */
export const NetworkReply = z
  .object({ interfaces: z.array(HostInterface), changes: z.string().optional() })
  .transform(omitUndefined)

export interface NetworkAddress {
  /** The interface: `vmbr0`. */
  iface: string
  address: string
  /** `172.16.1.103/24`. */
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

/** A bridge or an SDN vnet. */
export interface GuestNetwork {
  name: string
  /** Whether a guest whose card has a VLAN tag can start on it. */
  takesVlans: boolean
}

/** A Linux bridge that is not VLAN aware takes a tag too if it has a port, on which Proxmox then creates that VLAN. */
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
      return { name, takesVlans: type !== 'bridge' || bridge_vlan_aware || bridge_ports.length > 0 }
    }),
  )

export const BridgesReply: z.ZodType<string[]> = GuestNetworksReply.transform((networks) =>
  networks.map(({ name }) => name).sort(),
)
