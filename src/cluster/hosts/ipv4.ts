/** Helpers for IPv4 addresses and networks in CIDR notation. */

/** Converts a dotted IPv4 address to a number. Returns `undefined` for anything else. */
function toNumber(address: string): number | undefined {
  const parts = address.split('.').map(Number)
  const isValid = parts.length === 4 && parts.every((part) => Number.isInteger(part) && part >= 0 && part <= 255)
  return isValid ? parts.reduce((sum, part) => sum * 256 + part, 0) : undefined
}

/**
 * Returns whether `address` is in the network of a CIDR like `172.16.1.103/24`, or `undefined` if either isn't IPv4.
 */
export function isInNetwork(address: string, cidr: string): boolean | undefined {
  const network = networkOf(cidr)
  if (network === undefined || toNumber(address) === undefined) return undefined
  return networkOf(`${address}/${cidr.split('/')[1]}`) === network
}

/** Returns a CIDR's network, such as `172.16.1.0/24` for `172.16.1.103/24`, or `undefined` if it isn't valid IPv4. */
export function networkOf(cidr: string): string | undefined {
  const [address = '', prefixLength = ''] = cidr.split('/')
  const addressNumber = toNumber(address)
  const isValidPrefix = /^\d+$/.test(prefixLength) && Number(prefixLength) <= 32
  if (addressNumber === undefined || !isValidPrefix) return undefined

  // Round the address down to a multiple of the network's size, which is 256 addresses for `/24`.
  const addressCount = 2 ** (32 - Number(prefixLength))
  const firstAddress = addressNumber - (addressNumber % addressCount)
  const octets = [24, 16, 8, 0].map((shift) => Math.floor(firstAddress / 2 ** shift) % 256)
  return `${octets.join('.')}/${prefixLength}`
}
