/**
 * Selects the node on which a simulated HA guest ("service") should run, first by its rules and then by load:
 *
 * 1. Start with the online nodes that have the highest priority.
 * 2. Drop the nodes that have a guest from which the service must be kept apart.
 * 3. If some of the rest have "companions" (guests that it must stay with), keep only the node with the most.
 * 4. Stay on the current node if it is still a candidate, and otherwise pick the least used one.
 *
 * For example, with the priorities `pve1:2,pve2:1`, a guest on pve2 moves as soon as pve1 is online, unless its
 * `failback` is off. If it then fails to start on pve1, HA finds no other node, because a lower priority is only used
 * while all nodes with a higher one are offline.
 */
import type { HaService } from '../model/ha.ts'
import type { NodeAffinity, Rules } from './rules.ts'

export type Services = Record<string, HaService>

/**
 * How to choose among the allowed nodes:
 * - `stay`: move the service only if necessary.
 * - `least-used`: give the current node no advantage.
 * - `try-next`: skip the nodes on which the service has failed to start.
 */
export type Preference = 'stay' | 'least-used' | 'try-next'

export interface Placement {
  services: Services
  rules: Rules
  /** The nodes that can accept services, sorted. Excludes nodes in maintenance. */
  online: string[]
  /** Returns the load of each online node. Only called if there are several candidates to compare. */
  measureLoad(): Map<string, number>
}

interface Choice {
  sid: string
  service: HaService
  preference: Preference
  /** Whether the service moves back when a node with a higher priority is online again. */
  failback: boolean
}

/** The priority of the nodes that a non-strict rule doesn't list. It ranks them below all listed nodes. */
const UNLISTED_PRIORITY = -1

/** Returns the node on which the service should run, or undefined if there is none. */
export function selectNode(placement: Placement, { sid, service, preference, failback }: Choice): string | undefined {
  const { services, rules, online } = placement
  const priorities = findAllowedNodes(rules.affinity(sid), online)
  const findNodesOf = (other: string) => findOccupiedNodes(services[other]).filter((node) => online.includes(node))
  const forbiddenNodes = rules.apart(sid).flatMap(findNodesOf)
  // Count a moving companion only on its target, or the service would follow it back to its source node.
  const companionNodes = rules.together(sid).flatMap((other) => findNodesOf(other).slice(-1))

  // With failback off, a service neither returns to a higher-priority node nor follows its companions.
  const mustSeparate = forbiddenNodes.includes(service.node) && !companionNodes.includes(service.node)
  const mayStay = priorities.has(service.node) && !mustSeparate
  if (preference === 'stay' && !failback && mayStay) return service.node

  const topPriority = Math.max(...priorities.values())
  const triedNodes = preference === 'try-next' ? (service.failed_nodes ?? []) : []
  const usableNodes = online
    .filter((node) => priorities.get(node) === topPriority)
    .filter((node) => !triedNodes.includes(node) && !forbiddenNodes.includes(node))
  const candidates = narrowToCompanions(usableNodes, companionNodes)

  // If the service left a node because of maintenance, return to that node when possible.
  const originalNode = service.maintenance_node
  if (originalNode !== undefined && candidates.includes(originalNode)) return originalNode
  if (preference === 'stay' && candidates.includes(service.node)) return service.node
  if (candidates.length < 2) return candidates[0]

  const load = placement.measureLoad()
  return candidates.toSorted((a, b) => (load.get(a) ?? 0) - (load.get(b) ?? 0))[0]
}

/**
 * Counts the guests on each node, which is how the `basic` scheduler measures load. `runningGuests` maps the `sid` of
 * each running guest to its node, so that guests outside HA are counted too.
 */
export function countGuests(services: Services, runningGuests: Map<string, string>): Map<string, number> {
  const usedNodes = Object.values(services).flatMap(findOccupiedNodes)
  for (const [sid, node] of runningGuests) if (!services[sid]) usedNodes.push(node)

  const counts = new Map<string, number>()
  for (const node of usedNodes) counts.set(node, (counts.get(node) ?? 0) + 1)
  return counts
}

/**
 * Returns the nodes that a service occupies, both for measuring load and for the rules of other services. A moving
 * service occupies its source and its target, in that order, and a stopped service occupies no node.
 *
 * A stopped service that HA has just recovered is in the state `request_stop`, so it does occupy its new node until
 * that node confirms that it is stopped.
 */
function findOccupiedNodes(service: HaService | undefined): string[] {
  if (!service) return []

  const { state, node, target } = service
  if (state === 'stopped' || state === 'request_start') return []
  if (target === undefined) return [node]
  return state === 'request_start_balance' ? [target] : [node, target]
}

/** Returns the priority of each online node on which the service may run. */
function findAllowedNodes(affinity: NodeAffinity | undefined, online: string[]): Map<string, number> {
  const allowedNodes = affinity?.strict ? online.filter((node) => affinity.nodes.has(node)) : online
  return new Map(allowedNodes.map((node) => [node, affinity?.nodes.get(node) ?? UNLISTED_PRIORITY]))
}

/** Returns only the node with the most companions (the first by name in a tie), or all nodes if none has any. */
function narrowToCompanions(nodes: string[], companionNodes: string[]): string[] {
  const countCompanions = (node: string) => companionNodes.filter((other) => other === node).length
  const sharedNodes = nodes.filter((node) => companionNodes.includes(node))
  if (sharedNodes.length === 0) return nodes
  return sharedNodes.toSorted((a, b) => countCompanions(b) - countCompanions(a)).slice(0, 1)
}
