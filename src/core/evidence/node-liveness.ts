/**
 * Determines whether a node is up.
 *
 * Proxmox reports a node as `offline` when it has left corosync, the cluster's membership service. An offline node may
 * just have a broken cable and still be running its guests, so only a power device can prove that it is off.
 *
 * Proxmox reports a node as `unknown` while it sends no statistics. In that state the node is neither up nor gone, so
 * `!isUp(node)` is not the same as `hasLeftCluster(node)`.
 */
import { bootLimitMs } from './node-boot.ts'

/**
 * A node's state. `no-api` means that it is running but its API isn't responding, and `not-in-cluster` that it has left
 * corosync.
 */
export type Liveness = 'up' | 'no-api' | 'not-in-cluster' | 'powered-off' | 'unknown'

/** What we know about a node. A row from `/cluster/resources` or `/cluster/status` can be passed in directly. */
export interface LivenessFacts {
  /** The node's status in `/cluster/resources`: `online`, `offline` or `unknown`. */
  status?: string | undefined
  /** Whether `/cluster/status` lists the node as a corosync member. This is more up to date than `status`. */
  online?: boolean | undefined
  /**
   * The outcome of a request to the node itself. An HTTP error also counts as `answers`. `refuses` means that the
   * connection was refused, which shows that the machine is running. `silent` means that there was no response.
   */
  api?: 'answers' | 'refuses' | 'silent' | undefined
  /** The state reported by the node's power device. */
  power?: 'on' | 'off' | 'unknown' | undefined
}

/**
 * Combines the available facts into one state. A power reading of `off` is ignored if the node reacted to a request.
 */
export function judgeLiveness({ status, online, api, power }: LivenessFacts): Liveness {
  const showsLife = api === 'answers' || api === 'refuses'
  if (power === 'off' && !showsLife) return 'powered-off'

  const hasLeft = online === undefined ? status === 'offline' : !online
  if (hasLeft) return 'not-in-cluster'
  if (api === 'answers') return 'up'
  if (api === 'refuses') return 'no-api'

  // The node didn't respond, or we didn't ask it, so go by its cluster membership.
  const isMember = online ?? status === 'online'
  if (!isMember) return 'unknown'
  return api === 'silent' ? 'no-api' : 'up'
}

export const isUp = (node: LivenessFacts): boolean => judgeLiveness(node) === 'up'

/** Returns whether the node is definitely running: it is a corosync member, or it reacted to a request. */
export const isAlive = (liveness: Liveness): boolean => liveness === 'up' || liveness === 'no-api'

export function hasLeftCluster(node: LivenessFacts): boolean {
  const liveness = judgeLiveness(node)
  return liveness === 'not-in-cluster' || liveness === 'powered-off'
}

type NamedNode = LivenessFacts & { name: string; uptime?: number | undefined }

export const listUpNodes = (nodes: readonly NamedNode[]): string[] => nodes.filter(isUp).map(({ name }) => name)

/** Returns the names of the nodes that have left the cluster. */
export const listAbsentNodes = (nodes: readonly NamedNode[]): string[] =>
  nodes.filter(hasLeftCluster).map(({ name }) => name)

/**
 * Returns the names of the nodes that haven't left the cluster and so are worth querying, even if their state is
 * unknown.
 */
export const listRemainingNodes = (nodes: readonly NamedNode[]): string[] =>
  nodes.filter((node) => !hasLeftCluster(node)).map(({ name }) => name)

/**
 * Returns whether the node's load statistics are current. An online node has none during its first few seconds, or
 * while its `pvestatd` is hung.
 */
export const hasStatistics = (node: LivenessFacts & { maxMemory: number }): boolean => isUp(node) && node.maxMemory > 0

/** Returns whether a `/cluster/status` response shows quorum. A standalone node needs no votes, so it is quorate. */
export const hasQuorum = ({ cluster }: { cluster?: { quorate: boolean } | undefined }): boolean =>
  cluster?.quorate ?? true

export const mayBeBooting = ({ uptime = 0 }: Pick<NamedNode, 'uptime'>): boolean => uptime * 1000 <= bootLimitMs

/**
 * Picks an online node for a request that any node can handle. Prefers one that didn't boot recently, because a booting
 * node is listed as online before its API responds.
 */
export function pickOnlineNode(nodes: readonly NamedNode[]): string | undefined {
  const online = nodes.filter(isUp)
  const longRunning = online.find((node) => !mayBeBooting(node))
  return (longRunning ?? online[0])?.name
}

/**
 * Picks the node whose clock is used to timestamp a job that doesn't run on a particular node. Falls back to the first
 * node if none is online, and to an empty string if the list is empty.
 */
export const pickClockNode = ({ nodes }: { nodes: readonly NamedNode[] }): string =>
  pickOnlineNode(nodes) ?? nodes[0]?.name ?? ''
