/**
 * Selects the node for a service: by its rules, then by the number of services on each node.
 *
 * A service is a guest under high availability. Nodes with a guest that it must avoid are dropped, and of the rest,
 * those with the highest priority remain. Guests that it must stay with narrow these to one. The service stays where it
 * is if that is among them, and otherwise goes to the least used one.
 *
 * For example, with `pve1:2,pve2:1` a guest on pve2 moves as soon as pve1 is online, unless its `failback` is off.
 */
import type { HaService } from '../model/ha.ts'
import type { NodeAffinity, Rules } from './rules.ts'

export type Services = Record<string, HaService>

/** The nodes that run a service; while it moves, the source and the target. */
function occupiedNodes({ state, node, target }: HaService): string[] {
  if (state === 'stopped' || state === 'request_start') return []
  if (state === 'migrate' || state === 'relocate') return target === undefined ? [node] : [node, target]
  if (state === 'request_start_balance') return target === undefined ? [node] : [target]
  return [node]
}

function countServices(services: Services, nodes: string[]): Map<string, number> {
  const counts = new Map(nodes.map((node) => [node, 0]))
  for (const service of Object.values(services)) {
    for (const node of occupiedNodes(service)) if (counts.has(node)) counts.set(node, (counts.get(node) ?? 0) + 1)
  }
  return counts
}

/** The allowed online nodes in groups of descending priority. If the rule is not strict, the last group has the other nodes. */
function nodesByPriority(affinity: NodeAffinity | undefined, online: string[]): string[][] {
  if (!affinity) return [online]
  const listedNodes = online.filter((node) => affinity.nodes.has(node))
  if (listedNodes.length === 0) return affinity.strict ? [] : [online]

  const priority = (node: string) => affinity.nodes.get(node) ?? 0
  const priorities = [...new Set(listedNodes.map(priority))].sort((a, b) => b - a)
  const groups = priorities.map((level) => listedNodes.filter((node) => priority(node) === level))

  const others = online.filter((node) => !affinity.nodes.has(node))
  return affinity.strict || others.length === 0 ? groups : [...groups, others]
}

/** How many of these services each online node will run when all moves are finished. */
function countPlanned(sids: string[], services: Services, online: string[]): Map<string, number> {
  const counts = new Map<string, number>()
  for (const sid of sids) {
    const node = services[sid]?.target ?? services[sid]?.node
    if (node !== undefined && online.includes(node)) counts.set(node, (counts.get(node) ?? 0) + 1)
  }
  return counts
}

const nodesAndTargets = (sids: string[], services: Services) =>
  new Set(sids.flatMap((sid) => (services[sid] ? [services[sid].node, services[sid].target] : [])))

export interface NodeSelection {
  sid: string
  services: Services
  rules: Rules
  /** Sorted. */
  online: string[]
  /** Move back when a node with a higher priority is online again. */
  failback: boolean
  /** Do not select one of `tried`. */
  tryNext?: boolean
  tried?: string[]
  /** The node on which it was before the maintenance of that node. */
  before?: string | undefined
  /** Select the node with the fewest services even if the current one is allowed. */
  rebalance?: boolean
  /** Default: the number of services on the node. */
  loadOf?: ((node: string) => number) | undefined
}

/** The node on which the service should run, if any is allowed. */
export function selectNode(choice: NodeSelection): string | undefined {
  const { sid, services, rules, online, before } = choice
  const current = services[sid]?.node ?? ''
  const prefersCurrent = !choice.tryNext && !choice.rebalance

  const forbiddenNodes = nodesAndTargets(rules.apart(sid), services)
  const groups = nodesByPriority(rules.affinity(sid), online).map((nodes) =>
    nodes.filter((node) => !forbiddenNodes.has(node)),
  )

  const ignoresPriorities = prefersCurrent && !choice.failback
  if (ignoresPriorities && withCompanions(choice, groups.flat()).includes(current)) return current

  const bestNodes = withCompanions(choice, groups.find((nodes) => nodes.length > 0) ?? [])
  if (!prefersCurrent) return leastUsed(choice, bestNodes)
  if (before !== undefined && bestNodes.includes(before)) return before
  return bestNodes.includes(current) ? current : leastUsed(choice, bestNodes)
}

/** The node where most services are that a rule keeps together with this one; all nodes if there is none. */
function withCompanions(choice: NodeSelection, nodes: string[]): string[] {
  const untriedNodes = nodes.filter((node) => !choice.tried?.includes(node))
  const preferred = majority(countPlanned(choice.rules.together(choice.sid), choice.services, untriedNodes))
  return preferred === undefined ? nodes : [preferred]
}

/** The node with the highest count; the first by name if there are several. */
const majority = (counts: Map<string, number>) =>
  [...counts].sort(([nodeA, countA], [nodeB, countB]) => countB - countA || (nodeA < nodeB ? -1 : 1))[0]?.[0]

function leastUsed(choice: NodeSelection, nodes: string[]): string | undefined {
  const counts = countServices(choice.services, choice.online)
  const { loadOf = (node) => counts.get(node) ?? 0 } = choice
  const byLoad = [...nodes].sort((a, b) => loadOf(a) - loadOf(b) || (a < b ? -1 : 1))
  if (!choice.tryNext) return byLoad[0]
  return byLoad.find((node) => !choice.tried?.includes(node))
}
