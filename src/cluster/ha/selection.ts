import { type Affinities, companions, nodeAffinityOf, resourceAffinitiesOf } from './affinity.ts'

/** Where a guest is, and where it is being moved to. */
export interface Placement {
  node: string
  target?: string
  /** Not counted as load: it is stopped or not started yet. */
  idle: boolean
}

type Placements = Readonly<Record<string, Placement>>

interface Choice {
  sid: string
  affinities: Affinities
  places: Placements
  /** Nodes that may take it, in any order. */
  online: readonly string[]
  /** Nodes on which its start has already failed. */
  tried?: readonly string[]
}

/**
 * The node on which Proxmox's HA manager starts a guest that lost its own: rules first, then the node with the fewest
 * guests, then the first by name. Undefined: none is allowed. This is Proxmox's `basic` scheduler; the others use CPU and
 * memory.
 */
export const chooseNode = (choice: Choice): string | undefined => leastLoadedNode(choice, findBestNodes(choice))

/**
 * Every node that the HA manager may choose. Other schedulers than `basic` weigh CPU and memory at the moment of the failure,
 * so all nodes that the rules prefer equally are possible.
 */
export function findPossibleNodes(choice: Choice, scheduler = 'basic'): string[] {
  if (scheduler !== 'basic') return findBestNodes(choice)
  const node = chooseNode(choice)
  return node === undefined ? [] : [node]
}

/** The node to which HA moves a guest back when `online` has changed. Undefined: it stays where it is (`at`). */
export function findFailbackTarget(choice: Choice & { at: string }): string | undefined {
  const best = findBestNodes(choice)
  return best.includes(choice.at) ? undefined : leastLoadedNode(choice, best)
}

/** The most preferred nodes that rules allow, or the one of them with the guests that must be together with this one. */
function findBestNodes(choice: Choice): string[] {
  const avoided = nodesToAvoid(choice)
  const allowed = nodesByPriority(choice).map((nodes) =>
    nodes.filter((node) => !avoided.has(node) && !choice.tried?.includes(node)),
  )
  return nodeOfCompanions(choice, allowed.find((nodes) => nodes.length > 0) ?? [])
}

/** The most preferred first. Guests that must be together share one node affinity: the first that any of them has. */
function nodesByPriority({ sid, affinities, online }: Choice): string[][] {
  const sorted = online.toSorted()
  const [affinity] = [sid, ...companions(affinities, sid)].flatMap((one) => nodeAffinityOf(affinities, one) ?? [])
  const named = (affinity?.nodes ?? []).filter(({ node }) => sorted.includes(node))
  const priorities = [...new Set(named.map(({ priority }) => priority))].sort((a, b) => b - a)
  const groups = priorities.map((priority) =>
    sorted.filter((name) => named.some((one) => one.node === name && one.priority === priority)),
  )
  const others = sorted.filter((name) => !named.some(({ node }) => node === name))
  return affinity?.strict ? groups : [...groups, others]
}

/** Nodes of guests from which this one, or one that must be with it, has to be separate. */
function nodesToAvoid({ sid, affinities, places }: Choice): Set<string | undefined> {
  const group = companions(affinities, sid)
  const opponents = group
    .flatMap((one) => resourceAffinitiesOf(affinities, 'apart', one))
    .flatMap(({ sids }) => sids.filter((one) => !group.includes(one)))
    .flatMap((opponent) => companions(affinities, opponent))
  return new Set(opponents.flatMap((opponent) => [places[opponent]?.node, places[opponent]?.target]))
}

/** The node with most of the guests that must be together with this one; all nodes if none of them has any. */
function nodeOfCompanions({ sid, affinities, places }: Choice, nodes: string[]): string[] {
  const counts = new Map<string, number>()
  for (const other of companions(affinities, sid)) {
    const at = other === sid ? undefined : (places[other]?.target ?? places[other]?.node)
    if (at !== undefined && nodes.includes(at)) counts.set(at, (counts.get(at) ?? 0) + 1)
  }
  const [most] = [...counts].sort(([a, x], [b, y]) => y - x || (a < b ? -1 : 1))
  return most ? [most[0]] : nodes
}

function leastLoadedNode({ places }: Choice, nodes: string[]): string | undefined {
  const load = (node: string) =>
    Object.values(places).filter((one) => !one.idle && (one.node === node || one.target === node)).length
  return [...nodes].sort((a, b) => load(a) - load(b) || (a < b ? -1 : 1))[0]
}
