/**
 * Decides whether a host can join a cluster and with which addresses, and diagnoses failed joins. This file sends no
 * requests. We check up front because a join that fails halfway has to be repaired by hand.
 *
 * Joining replaces the host's entire Proxmox configuration with the cluster's. The host therefore can't have any
 * guests, and it loses its own users, tokens and storages. It also needs an address on each corosync link (a network
 * that connects the nodes). For example, if the cluster's link0 is 10.0.0.0/24, we pick the host's address in that
 * network.
 */
import { type SharedErrorCode, UserError } from '../../../core/errors.ts'
import type { Values } from '../../../core/placeholders.ts'
import { isInNetwork } from '../../hosts/ipv4.ts'
import type { Links } from './links.ts'

/** Facts about the host that wants to join, read as root. */
export interface JoiningHost {
  /** The name that the host itself reports. */
  name: string
  /** The cluster that the host already belongs to, if any. */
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
  /** The member's links, sorted by number. Jobs stored by earlier releases have no `number`, so use the index there. */
  links: { address: string; cidr?: string; number?: number }[]
  /** The addresses of all members on all links. */
  usedAddresses?: { node: string; address: string }[]
  /**
   * Whether the cluster only has quorum thanks to `pvecm expected`, and would lose it when a join changes
   * corosync.conf.
   */
  needsLoweredVotes?: boolean
  members: string[]
  users: { id: string; tokens: string[] }[]
  storages: string[]
}

/** The largest clock skew that we accept. Beyond it, Proxmox rejects login tickets and corosync becomes unstable. */
export const maxClockDifferenceSeconds = 5

/**
 * Returns an address that /etc/hosts gives for the host's own name but that the host doesn't have, if there is one.
 * Corosync wouldn't be able to reach the host at that address.
 */
export function findWrongHostsEntry(host: Pick<JoiningHost, 'name' | 'hosts' | 'addresses'>): string | undefined {
  const hostAddresses = host.addresses.map(({ address }) => address)

  for (const line of host.hosts.split('\n')) {
    const [address, ...names] = line.replace(/#.*/, '').trim().split(/\s+/)
    const isForThisHost = names.some((name) => name === host.name || name.startsWith(`${host.name}.`))
    if (address && isForThisHost && !hostAddresses.includes(address)) return address
  }
  return undefined
}

/** Throws if a link specifies an address that the host doesn't have. Proxmox itself only checks this for a join. */
export function refuseForeignLinks({ name, addresses }: Pick<JoiningHost, 'name' | 'addresses'>, links: Values): void {
  const hostAddresses = addresses.map(({ address }) => address)

  for (const [link, address] of Object.entries(links)) {
    if (address === undefined || hostAddresses.includes(String(address))) continue
    throw new UserError('join-link', { host: name, link, address, addresses: hostAddresses.join(', ') })
  }
}

/**
 * Throws if the cluster has no quorum, or would lose it through the join.
 * @throws UserError `no-quorum`, `join-lowered-votes`
 */
export function refuseUnfitCluster({ name, quorate, needsLoweredVotes }: TargetCluster): void {
  if (!quorate) throw new UserError('no-quorum', { cluster: name })
  if (needsLoweredVotes) throw new UserError('join-lowered-votes', { cluster: name })
}

/**
 * Throws a `UserError` if Proxmox would reject the host, or if the host would lose users, tokens or storages and the
 * user hasn't accepted that with `lose`.
 */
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

/**
 * Lists the host's users, tokens and storages that the cluster doesn't have, and that a join would therefore delete.
 */
export function listIdsLostOnJoin(host: JoiningHost, cluster: TargetCluster): string[] {
  const clusterIds = new Set(listIds(cluster))
  return listIds(host).filter((id) => !clusterIds.has(id))
}

function listIds({ users, storages }: JoiningHost | TargetCluster): string[] {
  const userAndTokenIds = users.flatMap(({ id, tokens }) => [id, ...tokens.map((token) => `${id}!${token}`)])
  return [...userAndTokenIds, ...storages]
}

const listLinkNumbers = ({ links }: TargetCluster): number[] => links.map(({ number }, index) => number ?? index)

/** Maps the addresses returned by `chooseLinks` to the cluster's link names, as in `{ link0: '10.0.0.4' }`. */
export function nameLinks(cluster: TargetCluster, addresses: readonly (string | undefined)[]): Links {
  return Object.fromEntries(listLinkNumbers(cluster).map((number, index) => [`link${number}`, addresses[index]]))
}

/**
 * Validates the link addresses that the user typed against the cluster's links, without needing to contact the host.
 * @param typedLinks The addresses, indexed by link number.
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
 * Returns the host's address for each of the cluster's links, in the same order. That is the address that the user
 * typed, or otherwise one of the host's addresses in the link's network.
 * @param typedLinks The addresses that the user typed, indexed by link number.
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

    // Two links can share a network, but not an address.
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

/**
 * Maps Proxmox's messages about a failed join to our error codes. The first match wins. Named groups provide the values
 * for the error's text.
 */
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

/**
 * Returns the log lines that explain a failed join, since the task's own error is something like "Cluster join
 * aborted!". They start with `* `, `! ` or "An error occurred on the cluster node".
 */
export function findJoinReasons(log: readonly string[]): string[] {
  const lines = log.flatMap((text) => text.split('\n'))
  return lines.filter((line) => /^(?:[*!] |An error occurred on the cluster node)/.test(line))
}

/** Returns our error code for a failed join, given the task's error and the reasons from its log. */
export function explainJoinFailure(messages: readonly string[]): { code: SharedErrorCode; values: Values } {
  for (const [pattern, code] of joinFailures) {
    const match = messages.map((message) => pattern.exec(message)).find((candidate) => candidate !== null)
    if (match) return { code, values: { address: match.groups?.address, link: match.groups?.link ?? 'link0' } }
  }
  return { code: 'join-failed', values: {} }
}
