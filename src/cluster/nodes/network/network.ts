/**
 * Describes, compares and converts the settings of a node's network interface, for the `node network` command and its
 * worker.
 *
 * Each setting has three names: ours (`ports`), the Proxmox API's (`bridge_ports`) and the one in
 * /etc/network/interfaces (`bridge-ports`). We compare interfaces by their description, such as
 * `bridge, bridge-ports eno1, mtu 9000`, so the job verifies exactly the text that the user confirmed.
 */
import { z } from 'zod'
import type { HostInterface } from '../../../proxmox/replies/network.ts'
import { omitUndefined } from '../../../proxmox/replies/parse.ts'

const changeableTypes = ['bridge', 'bond', 'vlan'] as const

/** The desired settings of an interface, named as in `HostInterface`. Omitted settings are left unchanged. */
export const interfaceChange = z.strictObject({
  iface: z.string(),
  type: z.enum(changeableTypes),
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

export function isChangeable(type: string): type is InterfaceChange['type'] {
  return changeableTypes.some((changeableType) => changeableType === type)
}

/** Maps each setting to its Proxmox API parameter and its option in /etc/network/interfaces. */
const settingNames = [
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

/** Formats an interface's settings as one line, which we both display and compare. */
export function describeInterface(current: HostInterface | undefined): string {
  if (!current) return noInterface

  const parts: string[] = [current.type]
  for (const { key, option } of settingNames) {
    const text = formatValue(current[key])
    if (text !== '') parts.push(`${option} ${text}`)
  }
  return parts.join(', ')
}

function formatValue(value: string[] | string | number | boolean | undefined): string {
  if (Array.isArray(value)) return value.toSorted().join(' ')
  if (value === true) return 'yes'
  return value ? String(value) : ''
}

export function withChange(current: HostInterface | undefined, change: InterfaceChange): HostInterface {
  const defaults = { active: false, autostart: true, ports: [], slaves: [], vlanAware: false }
  return { ...defaults, ...current, ...omitUndefined(change) }
}

export function isChangeApplied(current: HostInterface | undefined, change: InterfaceChange): boolean {
  return describeInterface(current) === describeInterface(withChange(current, change))
}

/**
 * Returns whether the change can interrupt traffic through the interface. Changing a comment or adding a first address
 * can't.
 */
export function affectsTraffic(current: HostInterface | undefined, change: InterfaceChange): boolean {
  if (!current) return false

  // The address only matters on a bridge without ports, where it serves as the guests' gateway.
  const isGateway = current.type === 'bridge' && current.ports.length === 0 && current.cidr !== undefined
  const cidr = isGateway ? change.cidr : undefined
  return !isChangeApplied(current, { ...change, cidr, gateway: undefined, comments: undefined })
}

/** Builds the Proxmox API parameters that create or update the interface. */
export function toApiParams(current: HostInterface | undefined, change: InterfaceChange) {
  // Resend the current addresses. An update keeps all other omitted settings, but removes omitted addresses.
  const addresses = omitUndefined({ cidr: current?.cidr, cidr6: current?.cidr6 })
  const values: Partial<HostInterface> = { ...addresses, ...omitUndefined(change) }

  const params: { type: InterfaceChange['type'] } & Record<string, string | number | boolean> = { type: change.type }
  for (const { key, parameter } of settingNames) {
    const value = values[key]
    if (value !== undefined) params[parameter] = Array.isArray(value) ? value.join(' ') : value
  }
  if (!current) params.autostart = true

  return params
}

/** Returns the names of all interfaces that these addresses depend on, down to the network cards. */
export function interfacesCarrying(interfaces: readonly HostInterface[], addresses: readonly string[]): Set<string> {
  const owners = interfaces.filter(({ cidr, cidr6 }) =>
    addresses.some((address) => cidr?.startsWith(`${address}/`) || cidr6?.startsWith(`${address}/`)),
  )
  const ownerNames = owners.map(({ iface }) => iface)
  return withLowerInterfaces(interfaces, ownerNames)
}

/** Returns the given interface names plus everything below them, such as `vmbr0`, `bond0`, `eno1` and `eno2`. */
export function withLowerInterfaces(interfaces: readonly HostInterface[], upperNames: readonly string[]): Set<string> {
  const names = new Set<string>()

  function addWithLowerInterfaces(name: string): void {
    if (names.has(name)) return
    names.add(name)

    const entry = interfaces.find(({ iface }) => iface === name)
    for (const port of entry?.ports ?? []) addWithLowerInterfaces(port)
    for (const slave of entry?.slaves ?? []) addWithLowerInterfaces(slave)

    // A VLAN specifies its parent either in a setting or in its own name, as in `eno1.50`.
    if (entry?.rawDevice !== undefined) addWithLowerInterfaces(entry.rawDevice)
    else if (name.includes('.')) addWithLowerInterfaces(name.slice(0, name.lastIndexOf('.')))
  }

  for (const name of upperNames) addWithLowerInterfaces(name)
  return names
}
