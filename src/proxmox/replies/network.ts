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

export const BridgesReply: z.ZodType<string[]> = z
  .array(z.object({ iface: z.string() }))
  .transform((rows) => rows.map(({ iface }) => iface).sort())
