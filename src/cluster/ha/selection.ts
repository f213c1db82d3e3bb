/**
 * Predicts the node that Proxmox's high availability (HA) manager selects for a guest, by taking the same steps.
 *
 * The manager drops the nodes on which the start has failed, and those of guests that must be apart from this one. Of
 * the rest it takes those with the highest priority in the guest's node affinity. If guests that must be together with
 * it ("companions") are on one of them, that node wins. Otherwise the scheduler decides by load.
 *
 * For example, with the affinity `pve1:2,pve2:1,pve3:1` and pve1 offline, the default scheduler picks whichever of pve2
 * and pve3 runs fewer HA guests.
 */
import { type Affinities, findNodeAffinity, listCompanions, listResourceAffinities } from './affinity.ts'

/** Where a guest is, and where it is being moved to. */
export interface Placement {
  node: string
  target?: string
  /** A guest that is stopped or not started yet does not count as load. */
  idle: boolean
}

type Placements = Readonly<Record<string, Placement>>

interface Choice {
  sid: string
  affinities: Affinities
  places: Placements
  /** The nodes that may take the guest, in any order. */
  online: readonly string[]
  /** Nodes on which its start has already failed. */
  tried?: readonly string[]
  /** `countActiveGuests` of `places`. A caller that places many guests keeps it, so that they are not counted for each. */
  guestCounts?: ReadonlyMap<string, number> | undefined
}

/**
 * Finds the node on which the HA manager starts a guest that lost its own: rules first, then the node with the fewest guests,
 * then the first by name. This is Proxmox's `basic` scheduler; the others use CPU and memory.
 */
export function chooseRecoveryNode(choice: Choice): string | undefined {
  return findLeastLoadedNode(choice, findBestNodes(choice))
}

/**
 * Every node that the HA manager may choose. Other schedulers than `basic` weigh CPU and memory at the moment of the failure,
 * so all nodes that the rules prefer equally are possible.
 */
export function findPossibleNodes(choice: Choice, scheduler = 'basic'): string[] {
  if (scheduler !== 'basic') return findBestNodes(choice)

  const node = chooseRecoveryNode(choice)
  return node === undefined ? [] : [node]
}

/** Finds the node to which HA moves a guest back after `online` has changed, unless it stays on its present node `at`. */
export function findFailbackTarget(choice: Choice & { at: string }): string | undefined {
  const bestNodes = findBestNodes(choice)
  return bestNodes.includes(choice.at) ? undefined : findLeastLoadedNode(choice, bestNodes)
}

/** Finds the most preferred nodes that the rules allow. */
export function findBestNodes(choice: Choice): string[] {
  const avoidedNodes = findNodesToAvoid(choice)
  const isAllowed = (node: string) => !avoidedNodes.has(node) && !choice.tried?.includes(node)

  const tiers = groupNodesByPriority(choice).map((nodes) => nodes.filter(isAllowed))
  const bestTier = tiers.find((nodes) => nodes.length > 0) ?? []
  return narrowToCompanions(choice, bestTier)
}

/** Groups the online nodes into tiers of equal priority, the highest first. */
function groupNodesByPriority({ sid, affinities, online }: Choice): string[][] {
  // Guests that must be together share one node affinity: the first that any of them has.
  const [affinity] = [sid, ...listCompanions(affinities, sid)].flatMap(
    (member) => findNodeAffinity(affinities, member) ?? [],
  )

  const onlineNodes = online.toSorted()
  const ruleNodes = (affinity?.nodes ?? []).filter(({ node }) => onlineNodes.includes(node))
  const priorities = [...new Set(ruleNodes.map(({ priority }) => priority))].sort((a, b) => b - a)

  const tiers = priorities.map((priority) =>
    onlineNodes.filter((name) => ruleNodes.some((ranked) => ranked.node === name && ranked.priority === priority)),
  )
  if (affinity?.strict) return tiers

  const unlistedNodes = onlineNodes.filter((name) => !ruleNodes.some(({ node }) => node === name))
  return [...tiers, unlistedNodes]
}

/** Finds the nodes of guests from which this one, or one that must be with it, has to be apart. */
function findNodesToAvoid({ sid, affinities, places }: Choice): Set<string | undefined> {
  const members = listCompanions(affinities, sid)
  const apartRules = members.flatMap((member) => listResourceAffinities(affinities, 'apart', member))

  const separatedSids = apartRules
    .flatMap(({ sids }) => sids.filter((otherSid) => !members.includes(otherSid)))
    .flatMap((otherSid) => listCompanions(affinities, otherSid))
  return new Set(separatedSids.flatMap((otherSid) => [places[otherSid]?.node, places[otherSid]?.target]))
}

/** Keeps only the node with most of the guests that must be together with this one, if any of the nodes has such a guest. */
function narrowToCompanions({ sid, affinities, places }: Choice, nodes: string[]): string[] {
  const countByNode = new Map<string, number>()
  for (const companion of listCompanions(affinities, sid)) {
    if (companion === sid) continue

    const node = places[companion]?.target ?? places[companion]?.node
    if (node !== undefined && nodes.includes(node)) countByNode.set(node, (countByNode.get(node) ?? 0) + 1)
  }

  const [fullestNode] = [...countByNode.keys()].sort(
    (a, b) => countByNode.get(b)! - countByNode.get(a)! || compareNames(a, b),
  )
  return fullestNode === undefined ? nodes : [fullestNode]
}

/** The load of each node for the `basic` scheduler. A guest that is being moved counts on both of its nodes. */
export function countActiveGuests(places: Placements): Map<string, number> {
  const counts = new Map<string, number>()
  const countOn = (name: string) => counts.set(name, (counts.get(name) ?? 0) + 1)

  for (const { node, target, idle } of Object.values(places)) {
    if (idle) continue
    countOn(node)
    if (target !== undefined && target !== node) countOn(target)
  }
  return counts
}

function findLeastLoadedNode({ places, guestCounts }: Choice, nodes: string[]): string | undefined {
  const counts = guestCounts ?? countActiveGuests(places)
  return nodes.toSorted((a, b) => (counts.get(a) ?? 0) - (counts.get(b) ?? 0) || compareNames(a, b))[0]
}

const compareNames = (a: string, b: string): number => (a < b ? -1 : 1)
