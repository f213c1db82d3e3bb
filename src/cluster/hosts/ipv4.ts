/** Helpers for IPv4 addresses and networks in CIDR notation. */
import { BlockList, isIPv4 } from 'node:net'

/** Splits a CIDR like `172.16.1.103/24`. Returns `undefined` if it isn't valid IPv4. */
function parseCidr(cidr: string): { address: string; prefixLength: number } | undefined {
  const [address = '', prefix = ''] = cidr.split('/')
  const isValid = isIPv4(address) && /^\d+$/.test(prefix) && Number(prefix) <= 32
  return isValid ? { address, prefixLength: Number(prefix) } : undefined
}

/**
 * Returns whether `address` is in the network of a CIDR like `172.16.1.103/24`, or `undefined` if either isn't IPv4.
 */
export function isInNetwork(address: string, cidr: string): boolean | undefined {
  const subnet = parseCidr(cidr)
  if (!subnet || !isIPv4(address)) return undefined

  const network = new BlockList()
  network.addSubnet(subnet.address, subnet.prefixLength)
  return network.check(address)
}

/** Returns a CIDR's network, such as `172.16.1.0/24` for `172.16.1.103/24`, or `undefined` if it isn't valid IPv4. */
export function networkOf(cidr: string): string | undefined {
  const subnet = parseCidr(cidr)
  if (!subnet) return undefined

  // Round the address down to a multiple of the network's size, which is 256 addresses for `/24`.
  const addressNumber = subnet.address.split('.').reduce((sum, octet) => sum * 256 + Number(octet), 0)
  const firstAddress = addressNumber - (addressNumber % 2 ** (32 - subnet.prefixLength))
  const octets = [24, 16, 8, 0].map((shift) => (firstAddress >>> shift) % 256)
  return `${octets.join('.')}/${subnet.prefixLength}`
}
