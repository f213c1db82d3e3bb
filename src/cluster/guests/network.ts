/**
 * Plans changes to a guest's network cards: the bridge, the VLAN and the IP address.
 *
 * A network card is a single configuration value, such as `net0: virtio=BC:24:11:00:00:01,bridge=vmbr0,tag=20`. Proxmox
 * replaces the value as a whole, so we copy the options that the user didn't specify from the current one.
 */
import type { z } from 'zod'
import { UserError } from '../../core/errors.ts'
import type { Strings } from '../../core/ports.ts'
import { arg } from '../../core/values/args.ts'
import type { GuestConfig, GuestNetwork, GuestRef, Proxmox } from '../../proxmox/port.ts'
import { isInNetwork, networkOf } from '../hosts/ipv4.ts'
import { isOn, parseOptions, printOptions } from './config/grammar.ts'
import { parseConfig } from './config/parse.ts'
import type { ConfigChange } from './config-change.ts'
import { requireCloudInit } from './create/cloud-init.ts'
import type { GuestFacts } from './guest.ts'

/** The command arguments that describe a network card. A `vlan` of 0 means no VLAN. */
export const nicArgs = {
  bridge: arg.word().optional(),
  vlan: arg.integer({ min: 0, max: 4094 }).optional(),
  ip: arg.address().optional(),
  gateway: arg.ip().optional(),
}
export type NicArgs = z.output<z.ZodObject<typeof nicArgs>>

export const defaultBridge = 'vmbr0'

/** Returns the keys of the guest's network cards, such as `net0` and `net1`. */
export const nicsOf = (config: GuestConfig): string[] => parseConfig(config).nics.map(({ key }) => key)

/** Returns the key of the card that the user named, or else of the guest's only card. Otherwise throws `which-nic`. */
export function findNic({ config, guest }: GuestFacts, typedKey: string | undefined): string {
  const [nic, other] = nicsOf(config).filter((key) => typedKey === undefined || key === typedKey)
  if (nic && !other) return nic
  throw new UserError('which-nic', { vmid: guest.vmid, nics: nicsOf(config).join(', ') || '-' })
}

/** The bridge and VLAN that a network card is connected to. */
export interface Connection {
  bridge?: string | undefined
  vlan?: number | undefined
}

/**
 * Returns whether the bridge exists and, if a VLAN is given, supports VLANs. Proxmox doesn't check this for a stopped
 * guest, which then fails to start.
 */
export function canConnect(networks: readonly GuestNetwork[], { bridge, vlan }: Connection): boolean {
  return bridge === undefined || networks.some(({ name, takesVlans }) => name === bridge && (takesVlans || !vlan))
}

/** Throws the user error `unknown-bridge` or `vlan-not-allowed` unless `canConnect` accepts the connection. */
export function refuseUnfitBridge(networks: readonly GuestNetwork[], node: string, { bridge, vlan }: Connection): void {
  if (bridge === undefined || canConnect(networks, { bridge, vlan })) return

  const names = networks.map(({ name }) => name).sort()
  if (vlan && names.includes(bridge)) throw new UserError('vlan-not-allowed', { bridge, vlan, node })
  throw new UserError('unknown-bridge', { given: bridge, node, bridges: names.join(', ') || '-' })
}

/**
 * Validates the bridge or VLAN that the user typed, taking the other from `card`, the card's current value.
 * @throws UserError the same errors as `refuseUnfitBridge`
 */
export async function requireBridge(proxmox: Proxmox, node: string, typed: Connection, card?: string): Promise<void> {
  if (typed.bridge === undefined && !typed.vlan) return

  const networks = await proxmox.guestNetworks(node)
  const { bridge, tag } = parseOptions(card)
  // Skip the check if the card keeps its bridge and that bridge isn't listed. Our token may not be allowed to see it.
  if (typed.bridge === undefined && !canConnect(networks, { bridge })) return
  refuseUnfitBridge(networks, node, { bridge: typed.bridge ?? bridge, vlan: typed.vlan ?? Number(tag) })
}

/** Returns the bridge that the user named, or else the default one, preferring bridges that support the VLAN. */
export function chooseConnection(
  networks: readonly GuestNetwork[],
  { bridge, vlan }: Connection,
): { bridge: string; vlan: number | undefined } {
  const fitting = networks.filter(({ takesVlans }) => takesVlans || !vlan)
  const names = (fitting.length > 0 ? fitting : networks).map(({ name }) => name)
  return { bridge: bridge ?? chooseBridge(names), vlan: vlan || undefined }
}

/**
 * Chooses the default bridge for a new guest: the lowest `vmbrN`, or else the first by name. A token without
 * `SDN.Audit` sees no bridges, so we then assume `vmbr0`, which the Proxmox installer creates.
 */
export function chooseBridge(bridges: readonly string[]): string {
  const sorted = bridges.toSorted((a, b) => a.localeCompare(b, 'en', { numeric: true }))
  return sorted.find((name) => /^vmbr\d+$/.test(name)) ?? sorted[0] ?? defaultBridge
}

/**
 * Returns the `ip` and `gw` options, falling back to the current ones in `before` and then to DHCP.
 * @throws UserError `gateway-without-address` if the user gave a gateway but the address is DHCP
 */
export function addressOptions({ ip, gateway }: NicArgs, before: Record<string, string> = {}) {
  const address = ip ?? before.ip ?? 'dhcp'
  if (address === 'dhcp' && gateway !== undefined) throw new UserError('gateway-without-address')
  return { ip: address, gw: address === 'dhcp' ? undefined : (gateway ?? keepGateway(address, before)) }
}

/**
 * Returns the current gateway if it still suits the new address, or `undefined` if the address moves to another
 * network. A /32 always keeps its gateway, because hosting providers route those through one outside the network.
 */
function keepGateway(address: string, { ip, gw }: Record<string, string>): string | undefined {
  if (gw === undefined || isInNetwork(gw, address)) return gw

  const staysInNetwork = networkOf(address) === networkOf(ip ?? '')
  return staysInNetwork || address.endsWith('/32') ? gw : undefined
}

/**
 * Returns the `firewall` option for a new card of the guest with this configuration. Traffic on a card without it
 * bypasses the guest's firewall rules, so the card follows the guest's first card, and a first card always gets it.
 */
export function chooseFirewall(config: GuestConfig = {}): 1 | undefined {
  const [first] = parseConfig(config).nics
  return !first || isOn(first.options.firewall) ? 1 : undefined
}

/** Returns the value that a new card starts from. Proxmox generates its MAC address. */
export function printNewNic(kind: GuestRef['kind'], key: string, config: GuestConfig): string {
  const firewall = chooseFirewall(config)
  if (kind === 'qemu') return printOptions({ '': 'virtio', firewall })
  return printOptions({ name: key.replace('net', 'eth'), ip: 'dhcp', firewall })
}

/**
 * Builds the configuration changes that add or edit a network card. Options that the user didn't specify, such as the
 * MAC address, are kept.
 * @throws UserError `no-cloud-init`, because a VM's address can only be set through cloud-init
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

  const before = parseOptions(config[key] ?? printNewNic(guest.kind, key, config))
  const after: NicOptions = { ...before, bridge: args.bridge ?? before.bridge ?? defaultBridge }
  // An option that is set to `undefined` is left out of the new value, which removes it.
  if (args.vlan !== undefined) after.tag = args.vlan || undefined
  if (args.connected !== undefined) after.link_down = args.connected ? undefined : 1
  if (setsAddress && !isVm) Object.assign(after, addressOptions(args, before))

  const changes: ConfigChange[] = [
    { ...createChange(config, key, after, strings), isNewDevice: config[key] === undefined },
  ]

  // A container's address is part of the card's value (set above), while a VM's goes in a separate cloud-init key.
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

/** Summarizes a `netN` or `ipconfigN` value, for example as `vmbr0, VLAN 20, 10.0.0.5/24`. */
export function describeNic(value: string | undefined, { guests }: Strings): string {
  const { bridge, tag, ip, gw, link_down } = parseOptions(value)
  const parts = [bridge, tag && `VLAN ${tag}`, ip, gw && `gateway ${gw}`, isOn(link_down) && guests.disconnected]
  return parts.filter(Boolean).join(', ') || '-'
}

/**
 * The privilege needed to ask the guest agent for IP addresses. Before Proxmox VE 9 this took `VM.Monitor`, which
 * allows much more, so we don't require it there. Without it, the addresses are unknown.
 */
export const guestAgentPermission = { path: '/vms/{vmid}', privileges: ['VM.GuestAgent.Audit'], since: 9 } as const
