/**
 * Decides whether a host can join a cluster and with which addresses, and explains a join that has failed. It sends
 * nothing.
 *
 * A join replaces the host's whole Proxmox configuration with the cluster's. So the host may have no guests, and loses
 * its own users, tokens and storages. It also needs an address on each "link", one of the networks over which corosync
 * connects the nodes: if link0 of the cluster is 10.0.0.0/24, the host's address in that network is chosen.
 *
 * A join that fails halfway needs repairs by hand, which is why these checks come first.
 */
import { type SharedErrorCode, UserError } from '../../../core/errors.ts'
import type { Values } from '../../../core/placeholders.ts'
import { isInNetwork } from '../../hosts/ipv4.ts'
import type { Links } from './links.ts'

/** Facts about a host that may join, read as root. */
export interface JoiningHost {
  /** The name that the host itself reports. */
  name: string
  /** The cluster that it is already in. */
  cluster?: string
  version: string
  guests: number
  addresses: { address: string; cidr?: string }[]
  /** The text of `/etc/hosts`. */
  hosts: string
  users: { id: string; tokens: string[] }[]
  storages: string[]
}

/** Facts about the cluster, reported by one of its members. */
export interface TargetCluster {
  name: string
  member: string
  version: string
  quorate: boolean
  /** Links of the member, the lowest number first. Jobs of earlier releases have stored no `number`: it is the index then. */
  links: { address: string; cidr?: string; number?: number }[]
  /** The addresses of all members on all links. */
  usedAddresses?: { node: string; address: string }[]
  /** It has quorum only by `pvecm expected`, and would lose it when a join changes corosync.conf. */
  needsLoweredVotes?: boolean
  members: string[]
  users: { id: string; tokens: string[] }[]
  storages: string[]
}

/** With a larger difference Proxmox refuses tickets and corosync becomes unstable. */
export const maxClockDifferenceSeconds = 5

/** Finds an address in /etc/hosts that has the host's own name but is not its own. Corosync could not reach the host there. */
export function findWrongHostsEntry(host: Pick<JoiningHost, 'name' | 'hosts' | 'addresses'>): string | undefined {
  const hostAddresses = host.addresses.map(({ address }) => address)

  for (const line of host.hosts.split('\n')) {
    const [address, ...names] = line.replace(/#.*/, '').trim().split(/\s+/)
    const namesThisHost = names.some((name) => name === host.name || name.startsWith(`${host.name}.`))
    if (address && namesThisHost && !hostAddresses.includes(address)) return address
  }
  return undefined
}

/** Refuses a link whose address the host does not have. Proxmox checks this only for a join. */
export function refuseForeignLinks({ name, addresses }: Pick<JoiningHost, 'name' | 'addresses'>, links: Values): void {
  const hostAddresses = addresses.map(({ address }) => address)

  for (const [link, address] of Object.entries(links)) {
    if (address === undefined || hostAddresses.includes(String(address))) continue
    throw new UserError('join-link', { host: name, link, address, addresses: hostAddresses.join(', ') })
  }
}

/** @throws UserError `no-quorum`, `join-lowered-votes` */
export function refuseUnfitCluster({ name, quorate, needsLoweredVotes }: TargetCluster): void {
  if (!quorate) throw new UserError('no-quorum', { cluster: name })
  if (needsLoweredVotes) throw new UserError('join-lowered-votes', { cluster: name })
}

/** @throws UserError if Proxmox would refuse the host, or if the host would lose data and `lose` does not allow that */
export function refuseUnfitHost(
  host: JoiningHost,
  cluster: TargetCluster,
  request: { name: string; lose: boolean },
): void {
  const values = { host: request.name, cluster: cluster.name }
  if (host.name !== request.name) throw new UserError('join-other-host', { ...values, now: host.name })
  if (host.cluster !== undefined) throw new UserError('join-in-cluster', { ...values, other: host.cluster })
  if (cluster.members.includes(host.name)) throw new UserError('join-name-taken', values)

  refuseUnfitCluster(cluster)

  if (host.guests > 0) throw new UserError('join-guests', { ...values, count: host.guests })
  if (host.version !== cluster.version) {
    throw new UserError('join-version', { ...values, its: host.version, theirs: cluster.version })
  }

  const wrongAddress = findWrongHostsEntry(host)
  if (wrongAddress !== undefined) throw new UserError('join-hosts-file', { ...values, address: wrongAddress })

  const lostIds = listIdsLostOnJoin(host, cluster)
  if (lostIds.length > 0 && !request.lose)
    throw new UserError('join-would-lose', { ...values, lost: lostIds.join(', ') })
}

/** Lists the users, tokens and storages of the host that the cluster does not have. A join deletes them. */
export function listIdsLostOnJoin(host: JoiningHost, cluster: TargetCluster): string[] {
  const clusterIds = new Set(listIds(cluster))
  return listIds(host).filter((id) => !clusterIds.has(id))
}

function listIds({ users, storages }: JoiningHost | TargetCluster): string[] {
  const userAndTokenIds = users.flatMap(({ id, tokens }) => [id, ...tokens.map((token) => `${id}!${token}`)])
  return [...userAndTokenIds, ...storages]
}

const listLinkNumbers = ({ links }: TargetCluster): number[] => links.map(({ number }, index) => number ?? index)

/** Gives the addresses of `chooseLinks` the names of the cluster's links. */
export function nameLinks(cluster: TargetCluster, addresses: readonly (string | undefined)[]): Links {
  return Object.fromEntries(listLinkNumbers(cluster).map((number, index) => [`link${number}`, addresses[index]]))
}

/**
 * Compares the typed addresses with the links of the cluster. It needs no facts about the host.
 * @param typedLinks indexed by the number of the link
 * @throws UserError `join-no-such-link`, `join-range`, `join-address-taken`, `same-link-address`
 */
export function refuseUnfitLinks(
  host: string,
  cluster: TargetCluster,
  typedLinks: readonly (string | undefined)[],
): void {
  const linkNumbers = listLinkNumbers(cluster)

  for (const [number, address] of typedLinks.entries()) {
    if (address === undefined) continue
    const link = `link${number}`

    const clusterLink = cluster.links[linkNumbers.indexOf(number)]
    if (!clusterLink) {
      const links = linkNumbers.map((linkNumber) => `link${linkNumber}`).join(', ')
      throw new UserError('join-no-such-link', { arg: link, host, cluster: cluster.name, link, links })
    }

    const { cidr } = clusterLink
    if (cidr !== undefined && isInNetwork(address, cidr) === false) {
      throw new UserError('join-range', { host, link, addresses: address, range: cidr })
    }

    const owner = cluster.usedAddresses?.find((used) => used.address === address && used.node !== host)
    if (owner) throw new UserError('join-address-taken', { host, link, address, node: owner.node })

    const isTypedTwice = typedLinks.indexOf(address) < number
    if (isTypedTwice) throw new UserError('same-link-address', { host, address })
  }
}

/**
 * Chooses the host's address for each link of the cluster, in their order: the typed one, or else its address in the network
 * of the link.
 * @param typedLinks indexed by the number of the link
 */
export function chooseLinks(
  host: Pick<JoiningHost, 'name' | 'addresses'>,
  cluster: TargetCluster,
  typedLinks: readonly (string | undefined)[],
): string[] {
  refuseForeignLinks(host, Object.fromEntries(typedLinks.map((address, number) => [`link${number}`, address])))
  refuseUnfitLinks(host.name, cluster, typedLinks)

  const hostAddresses = host.addresses.map(({ address }) => address).sort()
  const takenAddresses = [...typedLinks]

  return listLinkNumbers(cluster).map((number, index) => {
    const { address: memberAddress, cidr } = cluster.links[index]!

    // Two links can be in one network, but not on one address.
    const freeAddresses = hostAddresses.filter((address) => !takenAddresses.includes(address))
    const address = typedLinks[number] ?? freeAddresses.find((free) => cidr !== undefined && isInNetwork(free, cidr))
    if (address === undefined) {
      const range = cidr ?? memberAddress
      throw new UserError('join-range', {
        host: host.name,
        link: `link${number}`,
        addresses: hostAddresses.join(', '),
        range,
      })
    }

    takenAddresses[number] = address
    return address
  })
}

/** Messages of a failed join, and the codes of our errors. The first match wins. */
const joinFailures: [RegExp, SharedErrorCode][] = [
  [/already contains virtual guests/, 'join-guests-found'],
  [/(?:(?<link>link\d): )?cannot use IP '(?<address>[^']+)', not found on local node/, 'join-link-found'],
  [/already exists|already running|already in a cluster/, 'join-in-cluster-found'],
  [/fingerprint '[^']*' not verified/, 'join-fingerprint'],
  [/TFA-enabled login/, 'root-second-factor'],
  [/^401|authentication failure/, 'root-password'],
  [/Can't connect to (?<address>\S+)/, 'join-unreachable'],
  [/link \d (?:specified for new node|exists in cluster config)/, 'join-links-differ'],
  [/address '(?<address>[^']+)' already used/, 'join-address-taken-found'],
  [/no quorum/, 'no-quorum'],
  [/can't add (?:existing )?node/, 'join-name-taken'],
  [/API version|version mismatch|unsupported cluster join/i, 'join-version-line'],
  [/config(?:uration)? lock|cfs-lock|got lock request timeout/i, 'join-busy'],
]

/** The lines of a join's log that say why it failed. The task's own error is only "Cluster join aborted!" or the like. */
export function findJoinReasons(log: readonly string[]): string[] {
  const lines = log.flatMap((text) => text.split('\n'))
  return lines.filter((line) => /^(?:[*!] |An error occurred on the cluster node)/.test(line))
}

/** Finds the error code for a failed join. `messages`: the error of the Proxmox task, and the reasons in its log. */
export function explainJoinFailure(messages: readonly string[]): { code: SharedErrorCode; values: Values } {
  for (const [pattern, code] of joinFailures) {
    const match = messages.map((message) => pattern.exec(message)).find((candidate) => candidate !== null)
    if (match) return { code, values: { address: match.groups?.address, link: match.groups?.link ?? 'link0' } }
  }
  return { code: 'join-failed', values: {} }
}
