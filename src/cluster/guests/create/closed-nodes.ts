/**
 * Keeps new guests off "closed" nodes, meaning nodes that are online but shouldn't receive guests right now. Proxmox
 * itself would create a guest on any online node.
 *
 * A node that is in maintenance mode, or that high availability (HA) hasn't yet seen come back online, is used only if
 * the user specifies it. A node that `node drain` has emptied is a last resort. A node that is still booting would look
 * best because it has the most free memory, so we skip it until its API responds.
 */
import { UserError } from '../../../core/errors.ts'
import { isUp, mayBeBooting } from '../../../core/evidence/node-liveness.ts'
import { interpolate } from '../../../core/language.ts'
import { bestEffort, observe } from '../../../core/observed.ts'
import type { Strings } from '../../../core/ports.ts'
import type { Services } from '../../../core/services.ts'
import type { Node, Proxmox } from '../../../proxmox/port.ts'
import { type IntakeFacts, judgeIntake } from '../receiving-nodes.ts'

/** Maps the name of each closed node to the reason why it is closed. */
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

/**
 * Fetches the closed nodes. This costs one request for the HA status, plus one to each node that has just booted. A
 * single-node cluster needs no requests to Proxmox.
 */
export async function readClosedNodes(
  { proxmox, services, cluster, signal }: ClusterContext,
  nodes: readonly Node[],
): Promise<ClosedNodes> {
  const [drains, manager, withoutApi] = await Promise.all([
    services.drains.list(cluster),
    nodes.length > 1
      ? // If the manager's status can't be read, `judgeIntake` falls back to the HA state in the node list.
        bestEffort(proxmox.managerStatus({ signal }), 'the list of nodes has their HA state too')
      : undefined,
    nodes.length > 1 ? listNodesWithoutApi(proxmox, nodes, signal) : [],
  ])

  const drainedNodes = drains.map(({ node }) => node)
  const closed = new Map(findClosedNodes({ nodes, manager }, drainedNodes))
  for (const name of withoutApi) closed.set(name, 'not-ready')
  return closed
}

/** Returns the recently booted nodes whose API doesn't respond yet. We probe them by asking for the time. */
async function listNodesWithoutApi(proxmox: Proxmox, nodes: readonly Node[], signal: AbortSignal): Promise<string[]> {
  const justBooted = nodes.filter((node) => isUp(node) && mayBeBooting(node))
  const clocks = await Promise.all(justBooted.map(({ name }) => observe(proxmox.nodeTime(name, { signal }))))
  return justBooted.filter((_, i) => !clocks[i]!.isKnown).map(({ name }) => name)
}

/** Returns the nodes sorted by preference: open, then drained, then not ready or in maintenance. The sort is stable. */
export function openFirst<T extends { name: string }>(nodes: readonly T[], closed: ClosedNodes): T[] {
  const ranks = { open: 0, drained: 1, 'not-ready': 2, maintenance: 2 }
  const getRank = ({ name }: T): number => ranks[closed.get(name) ?? 'open']
  return nodes.toSorted((a, b) => getRank(a) - getRank(b))
}

/**
 * Returns the names of the best available group of nodes: the open ones or, if there are none, those that are closed
 * for the same reason as the first node of `openFirst`.
 */
export function listMostOpen(nodes: readonly { name: string }[], closed: ClosedNodes): string[] {
  const names = openFirst(nodes, closed).map(({ name }) => name)
  return [...new Set(names.filter((name) => closed.get(name) === closed.get(names[0]!)))]
}

/**
 * Throws if a node that Quorum chose is in maintenance mode or not ready. Only the user may pick such a node.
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
