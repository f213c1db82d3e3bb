/**
 * Checks that a host has the addresses with which it is about to create or join a cluster.
 *
 * Proxmox only lists the addresses that are written in `/etc/network/interfaces`, and not those from DHCP or a routing
 * daemon. For a join that doesn't matter, because Proxmox checks the real addresses before it changes anything. It
 * creates a cluster without any check, though, and a wrong address then leaves the host without quorum.
 */
import { isLoopback } from '../../../config/address.ts'
import { UserError } from '../../../core/errors.ts'
import type { ProxmoxPort } from '../../../core/ports.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import { type Links, listLinks } from './links.ts'

/**
 * Returns the address that `/etc/hosts` gives for the node's short name, or `undefined` if it has no such line. Like
 * Proxmox, skips a loopback address if there is another one.
 */
export function findHostsEntry(hostsFile: string, node: string): string | undefined {
  const addresses = hostsFile.split('\n').flatMap((line) => {
    const [address = '', ...names] = line.replace(/#.*/, '').trim().split(/\s+/)
    return names.some((name) => name.toLowerCase() === node.toLowerCase()) ? [address] : []
  })
  return addresses.find((address) => !isLoopback(address)) ?? addresses[0]
}

/**
 * Throws if a new cluster would use an address that its first node doesn't list. A node that uses DHCP may have any
 * address but a loopback one.
 * @param nameAddress the address that the node's name resolves to, if known
 * @throws UserError `join-link`, `join-hosts-file`
 */
export async function refuseForeignAddresses(
  proxmox: Pick<ProxmoxPort, 'addresses' | 'hostNetwork'>,
  { host, links, nameAddress }: { host: string; links: Links; nameAddress?: string | undefined },
  options?: CallOptions,
): Promise<void> {
  const listed = (await proxmox.addresses(host, options)).map(({ address }) => address)
  async function isForeign(address: string): Promise<boolean> {
    if (listed.includes(address)) return false

    const { interfaces } = await proxmox.hostNetwork(host, options)
    return isLoopback(address) || !interfaces.some(({ usesDhcp }) => usesDhcp)
  }

  for (const [link, address] of listLinks(links)) {
    if (await isForeign(address))
      throw new UserError('join-link', { host, link, address, addresses: listed.join(', ') })
  }
  if (nameAddress !== undefined && (await isForeign(nameAddress)))
    throw new UserError('join-hosts-file', { host, address: nameAddress })
}
