/**
 * Validators for the network-related formats in Proxmox's API schema, such as `ipv4`, `CIDR` and `mac-addr`, with
 * Proxmox's own error messages. `formats.ts` adds the other named formats.
 */
import { isIPv4, isIPv6 } from 'node:net'

/** Returns Proxmox's error message without its trailing newline, or `undefined` if the value is valid. */
export type FormatCheck = (value: string) => string | undefined

type ErrorText = string | ((value: string) => string)

/** Builds a format check from a predicate and the error message for values that fail it. */
export const checkBy =
  (isValid: (value: string) => boolean, error: ErrorText): FormatCheck =>
  (value) => {
    if (isValid(value)) return undefined
    return typeof error === 'string' ? error : error(value)
  }

export const checkPattern = (pattern: RegExp, error: ErrorText) => checkBy((value) => pattern.test(value), error)

/** One part of a DNS name, such as `pve-1`. It can't start or end with a hyphen. */
const LABEL = /^[a-zA-Z0-9]([a-zA-Z0-9-]*[a-zA-Z0-9])?$/
const isLabel = (text: string) => LABEL.test(text)
const isDnsName = (text: string) => text.split('.').every(isLabel)
// Unlike Node's `isIPv6`, this rejects a zone suffix such as `%eth0`.
const isIpv6 = (text: string) => isIPv6(text) && !text.includes('%')
const isIp = (text: string) => isIPv4(text) || isIpv6(text)

/** Checks an address with a prefix length, such as `10.0.0.0/24`. Proxmox doesn't accept prefixes shorter than /8. */
function isCidr(text: string, isAddress: (address: string) => boolean, bits: number): boolean {
  const [, address = '', prefix] = /^(.+)\/(\d+)$/.exec(text) ?? []
  return isAddress(address) && Number(prefix) > 7 && Number(prefix) <= bits
}
const isCidr4 = (text: string) => isCidr(text, isIPv4, 32)
const isCidr6 = (text: string) => isCidr(text, isIpv6, 128)
const isIpOrCidr = (text: string) => isIp(text.replace(/\/\d+$/, ''))

/** Checks that the address is a run of 1 bits followed by 0 bits, such as `255.255.255.0`. */
const isNetmask = (text: string) => {
  const bits = text.split('.').map((part) => Number(part).toString(2).padStart(8, '0'))
  return isIPv4(text) && /^1*0*$/.test(bits.join(''))
}

const isHost = (text: string) => isIp(text) || isDnsName(text)
/** Checks an iSCSI portal, which is a host with an optional port, such as `nas:3260` or `[fd00::1]:3260`. */
const isPortal = (text: string) => /^\[.+\](:\d+)?$/.test(text) || isHost(text) || isHost(text.replace(/:\d+$/, ''))

const EMAIL = /^[\w+~-]+(\.[\w+~-]+)*@[a-zA-Z0-9-]+(\.[a-zA-Z0-9-]+)*$/
const EMAIL_USER = /^[\w+~-]+(\.[\w+~-]+)*$/

export const ADDRESS_FORMATS: Readonly<Record<string, FormatCheck>> = {
  'pve-node': checkBy(isLabel, 'value does not look like a valid node name'),
  'dns-name': checkBy(isDnsName, 'value does not look like a valid DNS name'),
  address: checkBy(isHost, (value) => `value does not look like a valid address: ${value}`),
  'pve-storage-server': checkBy(isHost, 'value does not look like a valid server name or IP address'),
  'pve-storage-portal-dns': checkBy(isPortal, 'value does not look like a valid portal address'),
  ip: checkBy(isIp, 'value does not look like a valid IP address'),
  ipv4: checkBy(isIPv4, 'value does not look like a valid IPv4 address'),
  ipv6: checkBy(isIpv6, 'value does not look like a valid IPv6 address'),
  ipv4mask: checkBy(isNetmask, 'value does not look like a valid IP netmask'),
  CIDR: checkBy((value) => isCidr4(value) || isCidr6(value), 'value does not look like a valid CIDR network'),
  CIDRv4: checkBy(isCidr4, 'value does not look like a valid IPv4 CIDR network'),
  CIDRv6: checkBy(isCidr6, 'value does not look like a valid IPv6 CIDR network'),
  IPorCIDR: checkBy(isIpOrCidr, 'value does not look like a valid IP address or CIDR network'),
  IPorCIDRorAlias: checkBy(
    (value) => /^[A-Za-z][A-Za-z0-9_-]+$/.test(value) || isIpOrCidr(value),
    'value does not look like a valid IP address or CIDR network',
  ),
  'pve-ipv4-config': checkBy(
    (value) => value === 'dhcp' || value === 'manual' || isCidr4(value),
    'value does not look like a valid ipv4 network configuration',
  ),
  'pve-ipv6-config': checkBy(
    (value) => value === 'auto' || value === 'dhcp' || value === 'manual' || isCidr6(value),
    'value does not look like a valid ipv6 network configuration',
  ),
  'mac-addr': checkPattern(
    // A unicast address has an even first byte.
    /^[a-f0-9][02468ace](:[a-f0-9]{2}){5}$/i,
    'value does not look like a valid unicast MAC address',
  ),
  'mac-prefix': checkPattern(
    /^[a-f0-9][02468ace](:[a-f0-9]{2}){0,2}:?$/i,
    'value is not a valid unicast MAC address prefix',
  ),
  'pve-iface': checkPattern(
    /^[a-z][a-z0-9_]{1,20}([:.]\d+)?$/i,
    (value) => `invalid network interface name '${value}'`,
  ),
  'pve-vlan-id-or-range': checkVlanRange,
  email: checkPattern(EMAIL, 'value does not look like a valid email address'),
  'email-or-username': checkBy(
    (value) => EMAIL.test(value) || EMAIL_USER.test(value),
    'value does not look like a valid email address or user name',
  ),
}

/** Checks a VLAN tag such as `10` or a range such as `10-20`. Tags go from 2 to 4094. */
function checkVlanRange(value: string): string | undefined {
  const [whole, from, to] = /^(\d+)(?:-(\d+))?$/.exec(value) ?? []
  if (whole === undefined) return `invalid VLAN configuration '${value}'`
  const invalidTag = [from, to].find((tag) => tag !== undefined && (Number(tag) < 2 || Number(tag) > 4094))
  if (invalidTag !== undefined) return `invalid VLAN tag '${invalidTag}'`
  if (to !== undefined && Number(from) >= Number(to)) return `VLAN range must go from lower to higher tag '${value}'`
  return undefined
}
