/**
 * Parses a guest's network interfaces (NICs) and their static IP addresses. VMs
 * (`net0: virtio=BC:24:11:00:00:01,bridge=vmbr0`) and containers
 * (`net0: name=eth0,hwaddr=BC:24:11:00:00:01,bridge=vmbr0`) use different formats, and both are converted to the same
 * `Nic` type.
 */
import type { GuestConfig } from '../../../proxmox/port.ts'
import { entriesMatching, isOn, parseOptions } from './grammar.ts'

export interface Nic {
  /** The configuration key, such as `net0`. */
  key: string
  /** The emulated hardware of a VM, such as `virtio` or `e1000`. Always `veth` for a container. */
  model: string
  mac: string | undefined
  bridge: string | undefined
  vlan: number | undefined
  isConnected: boolean
  /** All options, unchanged. Pass them to `printOptions` to rebuild the configuration value. */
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
    // `options['']` is a model without a MAC address, as in `virtio,bridge=vmbr0`.
    model: options.model ?? options[''] ?? abbreviatedModel ?? 'veth',
    mac,
    bridge: options.bridge,
    vlan: options.tag === undefined ? undefined : Number(options.tag),
    isConnected: !isOn(options.link_down),
    options,
  }
}

/** A static (non-DHCP) IP address of a guest, with the bridge and VLAN that its NIC is connected to. */
export interface FixedAddress extends Pick<Nic, 'key' | 'bridge' | 'vlan'> {
  /** The address with its prefix length, such as `10.0.0.5/24`. */
  cidr: string
  gateway: string | undefined
}

/**
 * Returns the guest's static IPv4 and IPv6 addresses. A container has them in the NIC's own options (`net0`), while a
 * VM has them in the cloud-init key with the same number (`ipconfig0`).
 */
export function parseFixedAddresses(config: GuestConfig): FixedAddress[] {
  return entriesMatching(config, /^(?:net|ipconfig)\d+$/).flatMap(([addressKey, value]) => {
    const key = addressKey.replace('ipconfig', 'net')
    const { bridge, vlan } = parseNic(key, config[key] ?? '')
    const { ip = '', gw, ip6 = '', gw6 } = parseOptions(value)
    const addresses = [
      { key, bridge, vlan, cidr: ip, gateway: gw },
      { key, bridge, vlan, cidr: ip6, gateway: gw6 },
    ]
    // Only a static address has a prefix length. This drops `dhcp`, `auto` and `manual`.
    return addresses.filter(({ cidr }) => cidr.includes('/'))
  })
}
