/**
 * Parses the network cards in the configuration of a VM (`net0: virtio=BC:24:11:00:00:01,bridge=vmbr0`) or of a
 * container (`net0: name=eth0,hwaddr=BC:24:11:00:00:01,bridge=vmbr0`) into one form.
 */
import type { GuestConfig } from '../../../proxmox/port.ts'
import { entriesMatching, isOn, parseOptions } from './grammar.ts'

export interface Nic {
  /** `net0`. */
  key: string
  /** `virtio` or `e1000` in a VM, `veth` in a container. */
  model: string
  mac: string | undefined
  bridge: string | undefined
  vlan: number | undefined
  isConnected: boolean
  /** All options. `printOptions` makes the value from them again. */
  options: Readonly<Record<string, string>>
}

const macAddressPattern = /^(?:[\da-f]{2}:){5}[\da-f]{2}$/i

export const parseNics = (config: GuestConfig): Nic[] =>
  entriesMatching(config, /^net\d+$/).map(([key, value]) => parseNic(key, value))

function parseNic(key: string, value: string): Nic {
  const options = parseOptions(value)

  // Proxmox abbreviates `model=virtio,macaddr=MAC` to `virtio=MAC`.
  const [macKey, mac] = Object.entries(options).find(([, option]) => macAddressPattern.test(option)) ?? []
  const abbreviatedModel = macKey === 'hwaddr' || macKey === 'macaddr' ? undefined : macKey

  return {
    key,
    model: options.model ?? options[''] ?? abbreviatedModel ?? 'veth',
    mac,
    bridge: options.bridge,
    vlan: options.tag === undefined ? undefined : Number(options.tag),
    isConnected: !isOn(options.link_down),
    options,
  }
}

/** An address that a guest does not get by DHCP, and where its card is plugged in. */
export interface FixedAddress extends Pick<Nic, 'key' | 'bridge' | 'vlan'> {
  /** `10.0.0.5/24`. */
  cidr: string
  gateway: string | undefined
}

/** A container has its addresses in the card, and a VM in the key of cloud-init with the same number. */
export function parseFixedAddresses(config: GuestConfig): FixedAddress[] {
  return entriesMatching(config, /^(?:net|ipconfig)\d+$/).flatMap(([addressKey, value]) => {
    const key = addressKey.replace('ipconfig', 'net')
    const { bridge, vlan } = parseNic(key, config[key] ?? '')
    const { ip = '', gw, ip6 = '', gw6 } = parseOptions(value)
    const addresses = [
      { key, bridge, vlan, cidr: ip, gateway: gw },
      { key, bridge, vlan, cidr: ip6, gateway: gw6 },
    ]
    return addresses.filter(({ cidr }) => cidr.includes('/'))
  })
}
