import { z } from 'zod'
import type { HostInterface } from '../../../proxmox/replies/network.ts'
import { present } from '../../../proxmox/replies/parse.ts'

const types = ['bridge', 'bond', 'vlan'] as const

/** Wanted settings of a network interface, named as in `HostInterface`. Those that are absent stay as they are. */
export const interfaceChange = z.strictObject({
  iface: z.string(),
  type: z.enum(types),
  ports: z.array(z.string()).optional(),
  slaves: z.array(z.string()).optional(),
  bondMode: z.string().optional(),
  vlanId: z.int().optional(),
  rawDevice: z.string().optional(),
  vlanAware: z.boolean().optional(),
  cidr: z.string().optional(),
  gateway: z.string().optional(),
  mtu: z.int().optional(),
  comments: z.string().optional(),
})
export type InterfaceChange = z.output<typeof interfaceChange>

export const isChangeable = (type: string): type is InterfaceChange['type'] => types.some((one) => one === type)

/** Each setting with its parameter in the Proxmox API and its option in /etc/network/interfaces. */
const settings = [
  { key: 'ports', parameter: 'bridge_ports', option: 'bridge-ports' },
  { key: 'slaves', parameter: 'slaves', option: 'bond-slaves' },
  { key: 'bondMode', parameter: 'bond_mode', option: 'bond-mode' },
  { key: 'vlanId', parameter: 'vlan-id', option: 'vlan-id' },
  { key: 'rawDevice', parameter: 'vlan-raw-device', option: 'vlan-raw-device' },
  { key: 'vlanAware', parameter: 'bridge_vlan_aware', option: 'bridge-vlan-aware' },
  { key: 'cidr', parameter: 'cidr', option: 'address' },
  { key: 'cidr6', parameter: 'cidr6', option: 'address' },
  { key: 'gateway', parameter: 'gateway', option: 'gateway' },
  { key: 'mtu', parameter: 'mtu', option: 'mtu' },
  { key: 'comments', parameter: 'comments', option: 'comment' },
] as const satisfies { key: keyof HostInterface; parameter: string; option: string }[]

/** The description of an interface that does not exist. */
export const noInterface = '–'

/** One line with all settings of an interface, to compare before and after. */
export function describeInterface(found: HostInterface | undefined): string {
  if (!found) return noInterface
  const options = settings.flatMap(({ key, option }) => {
    const value = found[key]
    const text = Array.isArray(value) ? value.toSorted().join(' ') : value === true ? 'yes' : value || ''
    return text === '' ? [] : [`${option} ${text}`]
  })
  return [found.type, ...options].join(', ')
}

/** The interface as it is after the change. */
export const withChange = (found: HostInterface | undefined, change: InterfaceChange): HostInterface => ({
  ...{ active: false, autostart: true, ports: [], slaves: [], vlanAware: false },
  ...found,
  ...present(change),
})

export const hasChange = (found: HostInterface | undefined, change: InterfaceChange): boolean =>
  describeInterface(found) === describeInterface(withChange(found, change))

/**
 * The parameters with which the Proxmox API creates or updates the interface. An update keeps all settings that it does
 * not name, but removes the addresses unless it repeats them.
 */
export function toApiParams(found: HostInterface | undefined, change: InterfaceChange) {
  const wanted: Partial<HostInterface> = { ...present({ cidr: found?.cidr, cidr6: found?.cidr6 }), ...present(change) }
  const params = settings.flatMap(({ key, parameter }) => {
    const value = wanted[key]
    return value === undefined ? [] : [[parameter, Array.isArray(value) ? value.join(' ') : value]]
  })
  return { type: change.type, ...Object.fromEntries(params), ...(found ? {} : { autostart: true }) }
}

/** All interfaces that these addresses depend on, down to the network cards. */
export function interfacesCarrying(interfaces: readonly HostInterface[], addresses: readonly string[]): Set<string> {
  const found = new Set<string>()
  const add = (name: string | undefined): void => {
    if (name === undefined || found.has(name)) return
    found.add(name)
    const one = interfaces.find(({ iface }) => iface === name)
    const parent = one?.rawDevice ?? (name.includes('.') ? name.slice(0, name.lastIndexOf('.')) : undefined)
    for (const below of [...(one?.ports ?? []), ...(one?.slaves ?? []), parent]) add(below)
  }
  for (const { iface, cidr, cidr6 } of interfaces) {
    if (addresses.some((address) => cidr?.startsWith(`${address}/`) || cidr6?.startsWith(`${address}/`))) add(iface)
  }
  return found
}
