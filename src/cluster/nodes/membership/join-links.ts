/**
 * Chooses and validates a joining host's address on each corosync link. For example, if the cluster's link0 is
 * 10.0.0.0/24, we pick the host's address in that network. This file sends no requests.
 *
 * Proxmox only requires that the host has each address and that no member uses it. The nodes may reach each other
 * through a router, and a host's list of addresses omits those from DHCP or a routing daemon. So an address that the
 * user typed is never refused for its network or for being unlisted, and only gets a warning.
 */
import { BlockList, isIP } from 'node:net'
import { UserError } from '../../../core/errors.ts'
import type { JoiningHost, TargetCluster } from './join-rules.ts'
import type { Links } from './links.ts'

/** The addresses that the user typed, indexed by link number. */
type TypedLinks = readonly (string | undefined)[]
type HostAddresses = Pick<JoiningHost, 'name' | 'addresses' | 'nameAddress'>
type ClusterLink = TargetCluster['links'][number]

const listLinkNumbers = ({ links }: TargetCluster): number[] => links.map(({ number }, index) => number ?? index)

/** Maps the addresses returned by `chooseLinks` to the cluster's link names, as in `{ link0: '10.0.0.4' }`. */
export function nameLinks(cluster: TargetCluster, addresses: readonly (string | undefined)[]): Links {
  return Object.fromEntries(listLinkNumbers(cluster).map((number, index) => [`link${number}`, addresses[index]]))
}

/**
 * Validates the link addresses that the user typed against the cluster's links, without needing to contact the host.
 * @throws UserError `join-no-such-link`, `join-address-taken`, `same-link-address`
 */
export function refuseUnfitLinks(host: string, cluster: TargetCluster, typedLinks: TypedLinks): void {
  const linkNumbers = listLinkNumbers(cluster)

  for (const [number, address] of typedLinks.entries()) {
    if (address === undefined) continue
    const link = `link${number}`

    if (!linkNumbers.includes(number)) {
      const links = linkNumbers.map((linkNumber) => `link${linkNumber}`).join(', ')
      throw new UserError('join-no-such-link', { arg: link, host, cluster: cluster.name, link, links })
    }

    const owner = cluster.usedAddresses?.find((used) => used.address === address && used.node !== host)
    if (owner) throw new UserError('join-address-taken', { host, link, address, node: owner.node })

    const isTypedTwice = typedLinks.indexOf(address) < number
    if (isTypedTwice) throw new UserError('same-link-address', { host, address })
  }
}

/** Returns the typed addresses that are outside their link's network, and therefore only work with a route. */
export function listRoutedLinks(
  cluster: TargetCluster,
  typedLinks: TypedLinks,
): { link: string; address: string; range: string }[] {
  return listLinkNumbers(cluster).flatMap((number, index) => {
    const address = typedLinks[number]
    const { cidr } = cluster.links[index]!
    if (address === undefined || !isIP(address) || cidr === undefined || isSingleAddress(cidr)) return []
    return isInRange(address, cidr) ? [] : [{ link: `link${number}`, address, range: cidr }]
  })
}

/**
 * Returns the host's address for each of the cluster's links, in the same order: the one that the user typed, or else
 * the one that corresponds to the member's.
 * @throws UserError `join-range` if the user has to name an address, or any error of `refuseUnfitLinks`
 */
export function chooseLinks(host: HostAddresses, cluster: TargetCluster, typedLinks: TypedLinks): string[] {
  refuseUnfitLinks(host.name, cluster, typedLinks)

  // Try the address of the host's name first, because that is Proxmox's own default.
  const listed = host.addresses.map(({ address }) => address).sort()
  const hostAddresses = [...new Set([host.nameAddress ?? [], listed].flat())]
  const takenAddresses = [...typedLinks]

  return listLinkNumbers(cluster).map((number, index) => {
    const link = cluster.links[index]!
    // Two links can share a network, but not an address.
    const freeAddresses = hostAddresses.filter((address) => !takenAddresses.includes(address))
    const address = typedLinks[number] ?? findCounterpart(link, freeAddresses, host)
    if (address === undefined) {
      const range = link.cidr ?? link.address
      const addresses = hostAddresses.join(', ')
      throw new UserError('join-range', { host: host.name, link: `link${number}`, addresses, range })
    }

    takenAddresses[number] = address
    return address
  })
}

/** Returns the one of `candidates` that is to the host what `link` is to the member, if that is clear. */
function findCounterpart(link: ClusterLink, candidates: readonly string[], host: HostAddresses): string | undefined {
  const { cidr, isNameAddress } = link
  if (cidr !== undefined && !isSingleAddress(cidr)) return candidates.find((address) => isInRange(address, cidr))

  // The link has no network to go by, because the member's address comes from DHCP or is routed.
  if (isNameAddress) return candidates.find((address) => address === host.nameAddress)

  const routed = host.addresses.filter(
    (own) => own.cidr !== undefined && isSingleAddress(own.cidr) && isIP(own.address) === isIP(link.address),
  )
  return routed.length === 1 ? candidates.find((address) => address === routed[0]!.address) : undefined
}

const familyOf = (address: string) => (isIP(address) === 6 ? 'ipv6' : 'ipv4')

/** Returns whether the network has room for no other node, as on a routed mesh. */
const isSingleAddress = (cidr: string): boolean => cidr.endsWith(cidr.includes(':') ? '/128' : '/32')

function isInRange(address: string, cidr: string): boolean {
  const [member = '', prefixLength] = cidr.split('/')
  if (!isIP(member) || prefixLength === undefined) return false

  const network = new BlockList()
  network.addSubnet(member, Number(prefixLength), familyOf(member))
  return network.check(address, familyOf(address))
}
