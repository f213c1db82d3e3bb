/** Parses and classifies the network addresses in the configuration, without any DNS lookups. */
import { BlockList, isIP } from 'node:net'

const loopback = new BlockList()
loopback.addSubnet('127.0.0.0', 8)
loopback.addAddress('::1', 'ipv6')

const linkLocal = new BlockList()
linkLocal.addSubnet('169.254.0.0', 16)
linkLocal.addSubnet('fe80::', 10, 'ipv6')

const isListed = (list: BlockList, host: string): boolean => {
  const family = isIP(host)
  return family !== 0 && list.check(host, family === 6 ? 'ipv6' : 'ipv4')
}

/**
 * Returns whether only this machine can reach `host`. An IPv6 address must be given without brackets. Names aren't
 * resolved, so only `localhost` and its subdomains count.
 */
export const isLoopback = (host: string): boolean =>
  host === 'localhost' || host.endsWith('.localhost') || isListed(loopback, host)

/** Returns whether `host` is a link-local or unspecified address, which a guest's users wouldn't connect to. */
export const isLinkLocal = (host: string): boolean => isListed(linkLocal, host) || host === '0.0.0.0' || host === '::'

/** Parses an address such as `10.0.0.50:3389`, `[::1]:8484` or `nas.lan:80`. Returns `undefined` for anything else. */
export function hostAndPort(text: string): { host: string; port: number } | undefined {
  const [, name, digits] = /^(\[[\da-f:.]+\]|[^\s:/?#@[\]]+):(\d{1,5})$/i.exec(text) ?? []
  const port = Number(digits)
  // Use the URL parser to normalize the host, so that `127.1` and `0x7f.1` both become `127.0.0.1`.
  if (!name || port > 65_535 || !URL.canParse(`http://${name}`)) return undefined
  return { host: hostOf(new URL(`http://${name}`)), port }
}

/** Returns a URL's host name, without the brackets around an IPv6 address. */
export const hostOf = (url: URL): string => url.hostname.replace(/^\[|\]$/g, '')
