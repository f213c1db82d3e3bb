/**
 * Keeps new guests off "closed" nodes, which are online but should get none.
 *
 * Proxmox itself creates a guest on any online node. But one in maintenance mode, or one that high availability (HA)
 * has not yet seen come back, is used only if a person names it. A node that `node drain` has emptied is the last
 * choice. A booting node has the most free memory, but is passed over until its API answers.
 */
import { UserError } from '../../../core/errors.ts'
import { isUp, mayBeBooting } from '../../../core/evidence/node-liveness.ts'
import { interpolate } from '../../../core/language.ts'
import { bestEffort, observe } from '../../../core/observed.ts'
import type { Strings } from '../../../core/ports.ts'
import type { Services } from '../../../core/services.ts'
import type { Node, Proxmox } from '../../../proxmox/port.ts'
import { type IntakeFacts, judgeIntake } from '../receiving-nodes.ts'

/** The online nodes that are to get no guests, each with its reason. `drained`: `node drain` has emptied it. */
export type ClosedNodes = ReadonlyMap<string, 'maintenance' | 'not-ready' | 'drained'>

export function findClosedNodes(facts: IntakeFacts, drained: readonly string[]): ClosedNodes {
  const closed = new Map<string, 'maintenance' | 'not-ready' | 'drained'>()
  for (const { name } of facts.nodes) {
    const intake = judgeIntake(facts, name)
    if (intake === 'maintenance' || intake === 'not-ready') closed.set(name, intake)
    else if (drained.includes(name)) closed.set(name, 'drained')
  }
  return closed
}

interface ClusterContext {
  proxmox: Proxmox
  services: Services
  cluster: string
  signal: AbortSignal
}

/** Sends one request to Proxmox, or none if the cluster has a single node, and one to each node that has just booted. */
export async function readClosedNodes(
  { proxmox, services, cluster, signal }: ClusterContext,
  nodes: readonly Node[],
): Promise<ClosedNodes> {
  const [drains, manager, withoutApi] = await Promise.all([
    services.drains.list(cluster),
    nodes.length > 1
      ? bestEffort(proxmox.managerStatus({ signal }), 'the list of nodes has their HA state too')
      : undefined,
    nodes.length > 1 ? listNodesWithoutApi(proxmox, nodes, signal) : [],
  ])

  const drainedNodes = drains.map(({ node }) => node)
  const closed = new Map(findClosedNodes({ nodes, manager }, drainedNodes))
  for (const name of withoutApi) closed.set(name, 'not-ready')
  return closed
}

async function listNodesWithoutApi(proxmox: Proxmox, nodes: readonly Node[], signal: AbortSignal): Promise<string[]> {
  const justBooted = nodes.filter((node) => isUp(node) && mayBeBooting(node))
  const clocks = await Promise.all(justBooted.map(({ name }) => observe(proxmox.nodeTime(name, { signal }))))
  return justBooted.filter((_, i) => !clocks[i]!.isKnown).map(({ name }) => name)
}

/** Open nodes first, then drained ones, then those that HA has closed. Within each, the order stays. */
export function openFirst<T extends { name: string }>(nodes: readonly T[], closed: ClosedNodes): T[] {
  const ranks = { open: 0, drained: 1, 'not-ready': 2, maintenance: 2 }
  const getRank = ({ name }: T): number => ranks[closed.get(name) ?? 'open']
  return nodes.toSorted((a, b) => getRank(a) - getRank(b))
}

/** The names of the open nodes in their order, or else of those that `openFirst` puts first. */
export function listMostOpen(nodes: readonly { name: string }[], closed: ClosedNodes): string[] {
  const names = openFirst(nodes, closed).map(({ name }) => name)
  return [...new Set(names.filter((name) => closed.get(name) === closed.get(names[0]!)))]
}

/**
 * Checks a node that Quorum has chosen. Only a person can put a guest on a node that HA has closed, by naming it.
 * @throws UserError `only-closed-node`
 */
export function refuseClosedChoice(node: string, closed: ClosedNodes): void {
  const reason = closed.get(node)
  if (reason === 'maintenance' || reason === 'not-ready') throw new UserError('only-closed-node', { node })
}

export function warnOfClosedNode(node: string, closed: ClosedNodes, { hosts }: Strings): string[] {
  const reason = closed.get(node)
  if (reason === undefined) return []
  return [interpolate(reason === 'drained' ? hosts.drained : hosts.closed[reason], { node })]
}
