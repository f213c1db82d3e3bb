/**
 * Predicts which nodes Proxmox's HA manager will consider for a guest, by mirroring its `select_service_node`:
 *
 * 1. Start with the online nodes that have the highest priority for the guest.
 * 2. Remove the nodes on which its start has failed, and those with a guest that it must be kept apart from. If none
 *    remain, the guest gets no node, because the manager doesn't fall back to a lower priority.
 * 3. If guests that it must be kept together with ("companions") are on a remaining node, that node wins.
 *
 * The manager's scheduler then picks among the result by load. Because of step 2, two guests that must be apart and
 * both prefer `pve2,pve3` can't fail over, even if pve1 is empty.
 */
import {
  type Affinities,
  allowedNodes,
  findAppliedAffinity,
  listCompanions,
  listSeparatedSids,
  type NodeAffinity,
  preferredNodes,
} from './affinity.ts'

/**
 * Returns the nodes that a guest occupies as far as the rules are concerned: none if it is stopped, and both the source
 * and the target (in that order) while it is migrating.
 */
export type FindOccupiedNodes = (sid: string) => readonly string[]

export class NodeSelector {
  readonly #affinities: Affinities
  readonly #online: readonly string[]
  readonly #findOccupiedNodes: FindOccupiedNodes
  /** Caches the preferred nodes per node affinity, because thousands of guests can share one. */
  readonly #preferredNodes = new Map<NodeAffinity | undefined, string[]>()

  /** @param online the nodes that can receive guests */
  constructor(affinities: Affinities, online: readonly string[], findOccupiedNodes: FindOccupiedNodes) {
    this.#affinities = affinities
    this.#online = online.toSorted()
    this.#findOccupiedNodes = findOccupiedNodes
  }

  /** Returns the nodes that the rules prefer equally for a guest, sorted by name. */
  findBestNodes(sid: string, failedNodes: readonly string[] = []): readonly string[] {
    const excludedNodes = [...failedNodes, ...this.#listSeparatedNodes(sid)]
    let nodes = this.#listPreferredNodes(sid)
    if (excludedNodes.length > 0) nodes = nodes.filter((node) => !excludedNodes.includes(node))

    const companionNodes = this.#listCompanionNodes(sid).filter((node) => nodes.includes(node))
    if (companionNodes.length === 0) return nodes

    // Pick the node with the most companions. The sort is stable, so a tie goes to the first node by name.
    const countOn = (node: string): number => companionNodes.filter((other) => other === node).length
    return nodes.toSorted((a, b) => countOn(b) - countOn(a)).slice(0, 1)
  }

  /**
   * Returns whether HA would leave a guest without failback on this node. Priorities don't matter for such a guest, and
   * it doesn't follow its companions.
   */
  isAcceptable(sid: string, node: string): boolean {
    const isAllowed = this.#online.includes(node) && allowedNodes(this.#affinities, sid, [node]).length > 0
    if (!isAllowed) return false
    return this.#listCompanionNodes(sid).includes(node) || !this.#listSeparatedNodes(sid).includes(node)
  }

  #listPreferredNodes(sid: string): string[] {
    const affinity = findAppliedAffinity(this.#affinities, sid)
    const nodes = this.#preferredNodes.get(affinity) ?? preferredNodes(this.#affinities, sid, this.#online)
    this.#preferredNodes.set(affinity, nodes)
    return nodes
  }

  #listSeparatedNodes(sid: string): string[] {
    return listSeparatedSids(this.#affinities, sid).flatMap(this.#findOccupiedNodes)
  }

  /** Returns the node of each running companion, with duplicates. A migrating companion counts as on its target. */
  #listCompanionNodes(sid: string): string[] {
    const companions = listCompanions(this.#affinities, sid).filter((other) => other !== sid)
    return companions.flatMap((companion) => this.#findOccupiedNodes(companion).slice(-1))
  }
}
