/**
 * Finds the nodes among which Proxmox's HA manager chooses for a guest, by taking the same steps as its
 * `select_service_node`. The manager's scheduler then picks one of them by load.
 *
 * The manager begins with the online nodes of the highest priority. From those it drops the nodes on which the start
 * has failed, and the nodes of guests that must be apart from this one. If none is left, it does not try a lower
 * priority, and the guest gets no node. If guests that must be together with it ("companions") are on one of the
 * remaining nodes, that node wins.
 *
 * For example, two guests that must be apart and both prefer `pve2,pve3` cannot fail over, even if pve1 is empty.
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
 * Returns the nodes that a guest occupies for the rules: none if it is stopped, and both ends of a migration, with the
 * target last.
 */
export type FindOccupiedNodes = (sid: string) => readonly string[]

export class NodeSelector {
  readonly #affinities: Affinities
  readonly #online: readonly string[]
  readonly #findOccupiedNodes: FindOccupiedNodes
  /** Thousands of guests can share one node affinity, so its nodes are ranked only once. */
  readonly #preferredNodes = new Map<NodeAffinity | undefined, string[]>()

  /** @param online the nodes that may receive guests */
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

    // The sort is stable, so the first name wins among nodes with equally many companions.
    const countOn = (node: string): number => companionNodes.filter((other) => other === node).length
    return nodes.toSorted((a, b) => countOn(b) - countOn(a)).slice(0, 1)
  }

  /**
   * Returns whether HA leaves a guest without failback on this node. Such a guest ignores priorities and companions.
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

  /** Lists one node for each companion that runs. A companion that is migrating counts on its target. */
  #listCompanionNodes(sid: string): string[] {
    const companions = listCompanions(this.#affinities, sid).filter((other) => other !== sid)
    return companions.flatMap((companion) => this.#findOccupiedNodes(companion).slice(-1))
  }
}
