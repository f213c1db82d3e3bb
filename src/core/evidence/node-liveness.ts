/**
 * Decides whether a node is up.
 *
 * Proxmox calls a node `offline` when it has left corosync, the cluster's membership service.
 * Such a node may still run its guests behind a broken cable, so only
 * a power device can show that it is off. A node is `unknown` while it sends no statistics, which is neither up nor gone:
 * `!isUp(node)` and `hasLeftCluster(node)` are different questions.
 */
import { bootLimitMs } from './node-boot.ts'

export type Liveness = 'up' | 'no-api' | 'not-in-cluster' | 'powered-off' | 'unknown'

/** What has been read about a node. A row of `/cluster/resources` or of `/cluster/status` fits as it is. */
export interface LivenessFacts {
  /** Its status in `/cluster/resources`: `online`, `offline` or `unknown`. */
  status?: string | undefined
  /** Whether `/cluster/status` has it as a member of corosync. This is newer than `status`. */
  online?: boolean | undefined
  /** What came of a request to the node itself. An error status is an answer, and only a running machine refuses a connection. */
  api?: 'answers' | 'refuses' | 'silent' | undefined
  /** What its power device reports. */
  power?: 'on' | 'off' | 'unknown' | undefined
}

export function judgeLiveness({ status, online, api, power }: LivenessFacts): Liveness {
  const showsLife = api === 'answers' || api === 'refuses'
  if (power === 'off' && !showsLife) return 'powered-off'

  const hasLeft = online === undefined ? status === 'offline' : !online
  if (hasLeft) return 'not-in-cluster'
  if (api === 'answers') return 'up'
  if (api === 'refuses') return 'no-api'

  const isMember = online ?? status === 'online'
  if (!isMember) return 'unknown'
  return api === 'silent' ? 'no-api' : 'up'
}

export const isUp = (node: LivenessFacts): boolean => judgeLiveness(node) === 'up'

/** Whether the node is certainly on: corosync counts it, or it has reacted to a request. */
export const isAlive = (liveness: Liveness): boolean => liveness === 'up' || liveness === 'no-api'

export function hasLeftCluster(node: LivenessFacts): boolean {
  const liveness = judgeLiveness(node)
  return liveness === 'not-in-cluster' || liveness === 'powered-off'
}

type NamedNode = LivenessFacts & { name: string; uptime?: number | undefined }

export const listUpNodes = (nodes: readonly NamedNode[]): string[] => nodes.filter(isUp).map(({ name }) => name)

/** The names of the nodes that have left the cluster. */
export const listAbsentNodes = (nodes: readonly NamedNode[]): string[] =>
  nodes.filter(hasLeftCluster).map(({ name }) => name)

/** The names of the nodes that are worth asking: those that are up, and those whose state is unknown. */
export const listRemainingNodes = (nodes: readonly NamedNode[]): string[] =>
  nodes.filter((node) => !hasLeftCluster(node)).map(({ name }) => name)

/** Whether the load of a node is current. An online node has none in its first seconds, or while its `pvestatd` hangs. */
export const hasStatistics = (node: LivenessFacts & { maxMemory: number }): boolean => isUp(node) && node.maxMemory > 0

/** For the answer of `/cluster/status`. A node that is in no cluster needs no votes, and counts as quorate. */
export const hasQuorum = ({ cluster }: { cluster?: { quorate: boolean } | undefined }): boolean =>
  cluster?.quorate ?? true

export const mayBeBooting = ({ uptime = 0 }: Pick<NamedNode, 'uptime'>): boolean => uptime * 1000 <= bootLimitMs

/** An online node for a request that any can serve. One that has just booted comes last, since it votes before its API answers. */
export function pickOnlineNode(nodes: readonly NamedNode[]): string | undefined {
  const online = nodes.filter(isUp)
  const longRunning = online.find((node) => !mayBeBooting(node))
  return (longRunning ?? online[0])?.name
}

/** Any online node: its clock dates a job that runs on no node in particular. */
export const pickClockNode = ({ nodes }: { nodes: readonly NamedNode[] }): string =>
  pickOnlineNode(nodes) ?? nodes[0]?.name ?? ''
