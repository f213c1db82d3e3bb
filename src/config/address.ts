/** Parses and classifies the network addresses in the configuration, without asking DNS. */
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

/** Whether only this machine can reach `host`, which has no brackets. Names other than `localhost` are not resolved. */
export const isLoopback = (host: string): boolean =>
  host === 'localhost' || host.endsWith('.localhost') || isListed(loopback, host)

/** Whether `host` is link-local or unspecified: no address that users of a guest connect to. */
export const isLinkLocal = (host: string): boolean => isListed(linkLocal, host) || host === '0.0.0.0' || host === '::'

/** Splits `10.0.0.50:3389`, `[::1]:8484` or `nas.lan:80`; undefined for anything else. */
export function hostAndPort(text: string): { host: string; port: number } | undefined {
  const [, name, digits] = /^(\[[\da-f:.]+\]|[^\s:/?#@[\]]+):(\d{1,5})$/i.exec(text) ?? []
  const port = Number(digits)
  // The URL parser normalizes addresses: 127.1 and 0x7f.1 are 127.0.0.1.
  if (!name || port > 65_535 || !URL.canParse(`http://${name}`)) return undefined
  return { host: hostOf(new URL(`http://${name}`)), port }
}

/** The host of a URL, without the brackets of IPv6. */
export const hostOf = (url: URL): string => url.hostname.replace(/^\[|\]$/g, '')
