/**
 * Selects the node for a service, which is a guest under high availability (HA): by its rules, then by the nodes' load.
 *
 * The candidates are the online nodes with the highest priority. Those with a guest that the service must avoid are
 * dropped, and guests that it must stay with narrow the rest to one. The service stays where it is if that is among
 * them, and otherwise goes to the least used one.
 *
 * For example, with `pve1:2,pve2:1` a guest on pve2 moves as soon as pve1 is online, unless its `failback` is off. If
 * its start fails on pve1, HA has no node for it: a lower priority is only used while all higher ones are offline.
 */
import type { HaService } from '../model/ha.ts'
import type { NodeAffinity, Rules } from './rules.ts'

export type Services = Record<string, HaService>

/**
 * Why HA looks for a node. With `stay` it moves the service only if it has to, with `least-used` the present node has
 * no advantage, and with `try-next` it skips the nodes on which the start has failed.
 */
export type Preference = 'stay' | 'least-used' | 'try-next'

export interface Placement {
  services: Services
  rules: Rules
  /** The nodes that can take services, sorted. A node in maintenance is not among them. */
  online: string[]
  /** Returns the load of each online node. It is called only if there are nodes to compare. */
  measureLoad(): Map<string, number>
}

interface Choice {
  sid: string
  service: HaService
  preference: Preference
  /** Whether the service moves back when a node with a higher priority is online again. */
  failback: boolean
}

/** The priority of the nodes that a rule does not list, if the rule is not strict. */
const UNLISTED_PRIORITY = -1

/** Returns the node on which the service should run, or undefined if there is none. */
export function selectNode(placement: Placement, { sid, service, preference, failback }: Choice): string | undefined {
  const { services, rules, online } = placement
  const priorities = findAllowedNodes(rules.affinity(sid), online)
  const findNodesOf = (other: string) => findOccupiedNodes(services[other]).filter((node) => online.includes(node))
  const forbiddenNodes = rules.apart(sid).flatMap(findNodesOf)
  // A companion that moves counts only on its target, or the service would follow it back to the source.
  const companionNodes = rules.together(sid).flatMap((other) => findNodesOf(other).slice(-1))

  // Without failback a service neither returns to a better node nor follows its companions.
  const mustSeparate = forbiddenNodes.includes(service.node) && !companionNodes.includes(service.node)
  const mayStay = priorities.has(service.node) && !mustSeparate
  if (preference === 'stay' && !failback && mayStay) return service.node

  const topPriority = Math.max(...priorities.values())
  const triedNodes = preference === 'try-next' ? (service.failed_nodes ?? []) : []
  const usableNodes = online
    .filter((node) => priorities.get(node) === topPriority)
    .filter((node) => !triedNodes.includes(node) && !forbiddenNodes.includes(node))
  const candidates = narrowToCompanions(usableNodes, companionNodes)

  const fallback = service.maintenance_node
  if (fallback !== undefined && candidates.includes(fallback)) return fallback
  if (preference === 'stay' && candidates.includes(service.node)) return service.node
  if (candidates.length < 2) return candidates[0]

  const load = placement.measureLoad()
  return candidates.toSorted((a, b) => (load.get(a) ?? 0) - (load.get(b) ?? 0))[0]
}

/**
 * Counts the guests on each node, which is the load for the scheduler `basic`. `runningGuests` has the node of each
 * running guest by its sid, and adds those that are outside HA.
 */
export function countGuests(services: Services, runningGuests: Map<string, string>): Map<string, number> {
  const usedNodes = Object.values(services).flatMap(findOccupiedNodes)
  for (const [sid, node] of runningGuests) if (!services[sid]) usedNodes.push(node)

  const counts = new Map<string, number>()
  for (const node of usedNodes) counts.set(node, (counts.get(node) ?? 0) + 1)
  return counts
}

/**
 * Returns the nodes on which a service counts, both as load and for the rules of other services: while it moves, its
 * source and then its target. A stopped service counts nowhere. One that HA has just recovered does count until the
 * node confirms that it is stopped, because its state is `request_stop`.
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

/**
 * Keeps only the node with the most companions, the first by name in a tie. Keeps all nodes if none has a companion.
 */
function narrowToCompanions(nodes: string[], companionNodes: string[]): string[] {
  const countCompanions = (node: string) => companionNodes.filter((other) => other === node).length
  const sharedNodes = nodes.filter((node) => companionNodes.includes(node))
  if (sharedNodes.length === 0) return nodes
  return sharedNodes.toSorted((a, b) => countCompanions(b) - countCompanions(a)).slice(0, 1)
}
