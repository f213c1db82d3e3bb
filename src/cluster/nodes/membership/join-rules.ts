import { Refused } from '../../../core/errors.ts'
import type { Values } from '../../../core/language.ts'
import { isInNetwork } from '../network/ipv4.ts'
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

/** The address in /etc/hosts for the host's own name, if it is wrong: corosync could not reach the host. */
export function wrongHostsEntry(host: Pick<JoiningHost, 'name' | 'hosts' | 'addresses'>): string | undefined {
  const own = host.addresses.map(({ address }) => address)
  for (const line of host.hosts.split('\n')) {
    const [address, ...names] = line.replace(/#.*/, '').trim().split(/\s+/)
    const isItself = names.some((name) => name === host.name || name.startsWith(`${host.name}.`))
    if (address && isItself && !own.includes(address)) return address
  }
  return undefined
}

/** Refuses a link whose address the host does not have. Proxmox checks this only for a join. */
export function refuseForeignLinks({ name, addresses }: Pick<JoiningHost, 'name' | 'addresses'>, links: Values): void {
  const own = addresses.map(({ address }) => address)
  for (const [link, address] of Object.entries(links)) {
    if (address === undefined || own.includes(String(address))) continue
    throw new Refused('join-link', { host: name, link, address, addresses: own.join(', ') })
  }
}

/** @throws Refused `no-quorum`, `join-lowered-votes` */
export function refuseUnfitCluster({ name, quorate, needsLoweredVotes }: TargetCluster): void {
  if (!quorate) throw new Refused('no-quorum', { cluster: name })
  if (needsLoweredVotes) throw new Refused('join-lowered-votes', { cluster: name })
}

/** Refuses a host that Proxmox would refuse, or that would lose data, before anything is changed. Throws `Refused`. */
export function refuseUnfitHost(
  host: JoiningHost,
  cluster: TargetCluster,
  asked: { name: string; lose: boolean },
): void {
  const values = { host: asked.name, cluster: cluster.name }
  if (host.name !== asked.name) throw new Refused('join-other-host', { ...values, now: host.name })
  if (host.cluster !== undefined) throw new Refused('join-in-cluster', { ...values, other: host.cluster })
  if (cluster.members.includes(host.name)) throw new Refused('join-name-taken', values)
  refuseUnfitCluster(cluster)
  if (host.guests > 0) throw new Refused('join-guests', { ...values, count: host.guests })
  if (host.version !== cluster.version) {
    throw new Refused('join-version', { ...values, its: host.version, theirs: cluster.version })
  }
  const elsewhere = wrongHostsEntry(host)
  if (elsewhere !== undefined) throw new Refused('join-hosts-file', { ...values, address: elsewhere })
  const lost = lostOnJoin(host, cluster)
  if (lost.length > 0 && !asked.lose) throw new Refused('join-would-lose', { ...values, lost: lost.join(', ') })
}

/** Users, tokens and storages of the host that the cluster does not have. A join deletes them. */
export function lostOnJoin(host: JoiningHost, cluster: TargetCluster): string[] {
  const tokens = (users: JoiningHost['users']) =>
    users.flatMap((user) => [user.id, ...user.tokens.map((t) => `${user.id}!${t}`)])
  const there = new Set([...tokens(cluster.users), ...cluster.storages])
  return [...tokens(host.users), ...host.storages].filter((one) => !there.has(one))
}

const linkNumbersOf = ({ links }: TargetCluster): number[] => links.map(({ number }, index) => number ?? index)

/** Gives the addresses of `chooseLinks` the names of the cluster's links. */
export function nameLinks(cluster: TargetCluster, addresses: readonly (string | undefined)[]): Links {
  return Object.fromEntries(linkNumbersOf(cluster).map((number, index) => [`link${number}`, addresses[index]]))
}

/**
 * Compares the given addresses with the links of the cluster. It needs no facts about the host.
 * @param given by the number of the link
 * @throws Refused `join-no-such-link`, `join-range`, `join-address-taken`
 */
export function refuseUnfitLinks(host: string, cluster: TargetCluster, given: readonly (string | undefined)[]): void {
  const numbers = linkNumbersOf(cluster)
  for (const [number, address] of given.entries()) {
    if (address === undefined) continue
    const link = `link${number}`
    const own = cluster.links[numbers.indexOf(number)]
    if (!own) {
      const links = numbers.map((one) => `link${one}`).join(', ')
      throw new Refused('join-no-such-link', { host, cluster: cluster.name, link, links })
    }
    if (own.cidr !== undefined && isInNetwork(address, own.cidr) === false) {
      throw new Refused('join-range', { host, link, addresses: address, range: own.cidr })
    }

    const user = cluster.usedAddresses?.find((one) => one.address === address && one.node !== host)
    if (user) throw new Refused('join-address-taken', { host, link, address, node: user.node })
    if (given.indexOf(address) < number) throw new Refused('same-link-address', { host, address })
  }
}

/**
 * The host's address for each link of the cluster, in their order: the given one, or its address in the network of the link.
 * @param given by the number of the link
 */
export function chooseLinks(
  host: Pick<JoiningHost, 'name' | 'addresses'>,
  cluster: TargetCluster,
  given: readonly (string | undefined)[],
): string[] {
  refuseForeignLinks(host, Object.fromEntries(given.map((address, number) => [`link${number}`, address])))
  refuseUnfitLinks(host.name, cluster, given)

  const own = host.addresses.map(({ address }) => address).sort()
  const chosen = [...given]
  return linkNumbersOf(cluster).map((number, index) => {
    const { address, cidr } = cluster.links[index]!
    // Two links can be in one network, but not on one address.
    const isFree = (one: string): boolean => !chosen.includes(one)
    const wanted = given[number] ?? own.find((one) => cidr !== undefined && isInNetwork(one, cidr) && isFree(one))
    if (wanted === undefined) {
      const values = { host: host.name, link: `link${number}`, addresses: own.join(', '), range: cidr ?? address }
      throw new Refused('join-range', values)
    }
    chosen[number] = wanted
    return wanted
  })
}

/** Messages of a failed join, and the codes of our errors. The first match wins. */
const joinFailures: [RegExp, string][] = [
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
export function explainJoinFailure(messages: readonly string[]): { code: string; values: Values } {
  for (const [pattern, code] of joinFailures) {
    const match = messages.map((message) => pattern.exec(message)).find((found) => found !== null)
    if (match) return { code, values: { address: match.groups?.address, link: match.groups?.link ?? 'link0' } }
  }
  return { code: 'join-failed', values: {} }
}
