/**
 * Plans changes of a guest's network cards: the bridge (a virtual switch of the node), the VLAN and the IP address.
 *
 * A network card is one value of the configuration, such as `net0: virtio=BC:24:11:00:00:01,bridge=vmbr0,tag=20`.
 * Proxmox replaces that value as a whole, so the options that a person has not named are copied from the present one.
 */
import type { z } from 'zod'
import { UserError } from '../../core/errors.ts'
import type { Strings } from '../../core/ports.ts'
import { arg } from '../../core/values/args.ts'
import type { GuestConfig, GuestNetwork, Proxmox } from '../../proxmox/port.ts'
import { isInNetwork, networkOf } from '../hosts/ipv4.ts'
import { isOn, parseOptions, printOptions } from './config/grammar.ts'
import { parseConfig } from './config/parse.ts'
import type { ConfigChange } from './config-change.ts'
import { requireCloudInit } from './create/cloud-init.ts'
import type { GuestFacts } from './guest.ts'

/** The arguments that describe a network card. */
export const nicArgs = {
  bridge: arg.word().optional(),
  vlan: arg.integer({ min: 0, max: 4094 }).optional(),
  ip: arg.address().optional(),
  gateway: arg.ip().optional(),
}
export type NicArgs = z.output<z.ZodObject<typeof nicArgs>>

export const defaultBridge = 'vmbr0'

/** `net0`, `net1`, … */
export const nicsOf = (config: GuestConfig): string[] => parseConfig(config).nics.map(({ key }) => key)

/** The key of the named network card, or of the only one. @throws UserError `which-nic` */
export function findNic({ config, guest }: GuestFacts, typedKey: string | undefined): string {
  const [nic, other] = nicsOf(config).filter((key) => typedKey === undefined || key === typedKey)
  if (nic && !other) return nic
  throw new UserError('which-nic', { vmid: guest.vmid, nics: nicsOf(config).join(', ') || '-' })
}

/** Where a network card is plugged in. */
export interface Connection {
  bridge?: string | undefined
  vlan?: number | undefined
}

/** Proxmox accepts any bridge and VLAN for a stopped guest, which then cannot start. */
export function canConnect(networks: readonly GuestNetwork[], { bridge, vlan }: Connection): boolean {
  return bridge === undefined || networks.some(({ name, takesVlans }) => name === bridge && (takesVlans || !vlan))
}

/** @throws UserError `unknown-bridge`, `vlan-not-allowed` */
export function refuseUnfitBridge(networks: readonly GuestNetwork[], node: string, { bridge, vlan }: Connection): void {
  if (bridge === undefined || canConnect(networks, { bridge, vlan })) return

  const names = networks.map(({ name }) => name).sort()
  if (vlan && names.includes(bridge)) throw new UserError('vlan-not-allowed', { bridge, vlan, node })
  throw new UserError('unknown-bridge', { given: bridge, node, bridges: names.join(', ') || '-' })
}

/** Checks a card's new bridge or VLAN together with what it keeps. @throws UserError as `refuseUnfitBridge` */
export async function requireBridge(proxmox: Proxmox, node: string, typed: Connection, card?: string): Promise<void> {
  if (typed.bridge === undefined && !typed.vlan) return

  const networks = await proxmox.guestNetworks(node)
  const { bridge, tag } = parseOptions(card)
  // The token may not see the bridge that the card has.
  if (typed.bridge === undefined && !canConnect(networks, { bridge })) return
  refuseUnfitBridge(networks, node, { bridge: typed.bridge ?? bridge, vlan: typed.vlan ?? Number(tag) })
}

/** The bridge that a person has named, or else the usual one of those that take the VLAN. */
export function chooseConnection(
  networks: readonly GuestNetwork[],
  { bridge, vlan }: Connection,
): { bridge: string; vlan: number | undefined } {
  const fitting = networks.filter(({ takesVlans }) => takesVlans || !vlan)
  const names = (fitting.length > 0 ? fitting : networks).map(({ name }) => name)
  return { bridge: bridge ?? chooseBridge(names), vlan: vlan || undefined }
}

/**
 * The bridge of a new guest if nobody names one: the lowest `vmbrN`, else the first by name. Proxmox lists none to a token without
 * `SDN.Audit`; then it is the one that its installer creates.
 */
export function chooseBridge(bridges: readonly string[]): string {
  const sorted = bridges.toSorted((a, b) => a.localeCompare(b, 'en', { numeric: true }))
  return sorted.find((name) => /^vmbr\d+$/.test(name)) ?? sorted[0] ?? defaultBridge
}

/** The options `ip` and `gw`, with those that are set already. @throws UserError `gateway-without-address` */
export function addressOptions({ ip, gateway }: NicArgs, before: Record<string, string> = {}) {
  const address = ip ?? before.ip ?? 'dhcp'
  if (address === 'dhcp' && gateway !== undefined) throw new UserError('gateway-without-address')
  return { ip: address, gw: address === 'dhcp' ? undefined : (gateway ?? keepGateway(address, before)) }
}

/** A gateway does not follow the address into another network. Hosting providers route a /32 through one outside it. */
function keepGateway(address: string, { ip, gw }: Record<string, string>): string | undefined {
  if (gw === undefined || isInNetwork(gw, address)) return gw

  const staysInNetwork = networkOf(address) === networkOf(ip ?? '')
  return staysInNetwork || address.endsWith('/32') ? gw : undefined
}

/**
 * The changes that add a network card or change an existing one. Options that were not named stay, such as its MAC address.
 * @throws UserError `no-cloud-init`: only cloud-init can give an address to a VM
 */
export function nicChanges(
  facts: GuestFacts,
  key: string,
  args: NicArgs & { connected?: boolean | undefined },
  strings: Strings,
): ConfigChange[] {
  const { config, guest } = facts
  const index = key.slice('net'.length)
  const isVm = guest.kind === 'qemu'
  const setsAddress = args.ip !== undefined || args.gateway !== undefined

  const newCard = isVm ? 'virtio' : `name=eth${index},ip=dhcp`
  const before = parseOptions(config[key] ?? newCard)
  const after: NicOptions = { ...before, bridge: args.bridge ?? before.bridge ?? defaultBridge }
  if (args.vlan !== undefined) after.tag = args.vlan || undefined
  if (args.connected !== undefined) after.link_down = args.connected ? undefined : 1
  if (setsAddress && !isVm) Object.assign(after, addressOptions(args, before))

  const changes: ConfigChange[] = [
    { ...createChange(config, key, after, strings), isNewDevice: config[key] === undefined },
  ]

  // A container has its address in the card, and a VM in a key of cloud-init.
  if (setsAddress && isVm) {
    requireCloudInit(facts, 'network')
    const addressKey = `ipconfig${index}`
    const address = parseOptions(config[addressKey])
    changes.push(createChange(config, addressKey, { ...address, ...addressOptions(args, address) }, strings))
  }
  return changes
}

type NicOptions = Record<string, string | number | undefined>

function createChange(config: GuestConfig, key: string, options: NicOptions, strings: Strings): ConfigChange {
  const value = printOptions(options)
  return { key, value, label: key, before: describeNic(config[key], strings), after: describeNic(value, strings) }
}

/** `vmbr0, VLAN 20, 10.0.0.5/24` for the value of `netN` or `ipconfigN`. */
export function describeNic(value: string | undefined, { guests }: Strings): string {
  const { bridge, tag, ip, gw, link_down } = parseOptions(value)
  const parts = [bridge, tag && `VLAN ${tag}`, ip, gw && `gateway ${gw}`, isOn(link_down) && guests.disconnected]
  return parts.filter(Boolean).join(', ') || '-'
}

/** Before Proxmox VE 9 the guest agent needs `VM.Monitor`, which allows much more. Without it the addresses are unknown. */
export const guestAgentPermission = { path: '/vms/{vmid}', privileges: ['VM.GuestAgent.Audit'], since: 9 } as const
