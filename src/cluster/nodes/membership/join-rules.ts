/**
 * Decides whether a host can join a cluster, and diagnoses failed joins. This file sends no requests. We check up front
 * because a join that fails halfway has to be repaired by hand. join-links.ts chooses the host's addresses.
 *
 * Joining replaces the host's entire Proxmox configuration with the cluster's. The host therefore can't have any
 * guests, and it loses its own users, tokens and storages.
 */
import { isLoopback } from '../../../config/address.ts'
import { type SharedErrorCode, UserError } from '../../../core/errors.ts'
import type { Values } from '../../../core/placeholders.ts'
import { unresolvedName } from '../../../proxmox/known-create-errors.ts'
import { findHostsEntry } from './own-addresses.ts'

/** Facts about the host that wants to join, read as root. */
export interface JoiningHost {
  /** The name that the host itself reports. */
  name: string
  /** The cluster that the host already belongs to, if any. */
  cluster?: string
  version: string
  guests: number
  /** The addresses in `/etc/network/interfaces`. The host may have others, such as one from DHCP. */
  addresses: { address: string; cidr?: string }[]
  /** The address that the host's name resolves to. */
  nameAddress?: string | undefined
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
  links: {
    address: string
    cidr?: string
    number?: number
    /** Whether this is the address that the member's name resolves to. */
    isNameAddress?: boolean
  }[]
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

/** The largest clock skew that gets no warning. */
export const maxClockDifferenceSeconds = 5
/** The largest clock skew that we accept. A node rejects a login ticket that is dated further in its future. */
export const maxTicketSkewSeconds = 300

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
  // Proxmox compares no versions. But a node of an earlier major release can't read what a later one configures, such
  // as HA rules. Any other difference is normal during an upgrade, and only gets a warning.
  if (Number.parseInt(host.version, 10) < Number.parseInt(cluster.version, 10)) {
    throw new UserError('join-version', { ...values, its: host.version, theirs: cluster.version })
  }

  // An address that the host doesn't list may come from DHCP, unless it is a loopback address.
  const address = findHostsEntry(host.hosts, host.name)
  const isListed = host.addresses.some((own) => own.address === address)
  if (address !== undefined && !isListed && isLoopback(address))
    throw new UserError('join-hosts-file', { ...values, address })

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

/**
 * Maps Proxmox's messages about a failed join to our error codes. The first match wins. Named groups provide the values
 * for the error's text.
 */
const joinFailures: [RegExp, SharedErrorCode][] = [
  [/already contains virtual guests/, 'join-guests-found'],
  [/local node address: cannot use IP '(?<address>[^']+)'/, 'join-hosts-file'],
  [/(?<link>link\d): cannot use '(?<address>[^']+)'/, 'join-link-found'],
  [unresolvedName, 'join-name-unresolved'],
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
  [/invalid corosync\.conf/, 'join-invalid-config'],
  [/config(?:uration)? lock|cfs-lock|got lock request timeout|can't lock file/i, 'join-busy'],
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
