/**
 * Finds the nodes that would reset instead of powering off during a cluster shutdown, and decides which of them can
 * shut down before the others.
 *
 * A node's HA service (the LRM, or local resource manager) only feeds its watchdog while the node has quorum. After a
 * minute without that, the watchdog resets the node. During a shutdown the LRM closes the watchdog, but only after the
 * guests outside HA have stopped. Without quorum, it only does so if it has no active HA guest ("service").
 *
 * The last nodes of a shutdown always lose quorum. So we call a node "exposed" if it has an active service or slow
 * guests, and try to shut it down while the others still provide quorum.
 */
import { findArming } from '../../../cluster/ha/arming.ts'
import { hasEachNodeMajority, type Voters } from '../../../cluster/hosts/quorum.ts'
import { hasActiveService, listArmedNodes } from '../../../cluster/nodes/guard/resets.ts'
import type { HaEntry } from '../../../proxmox/port.ts'

export interface Watchdogs {
  /** Nodes that will reset if they stay on without quorum. */
  armedNodes: string[]
  /** Nodes that may reset even after being told to shut down, unless quorum lasts until they have left. */
  exposedNodes: string[]
}

interface HaFacts {
  entries: readonly HaEntry[]
  /** The datacenter's `max_workers` option. */
  maxWorkers?: number | undefined
  /** The nodes that still have guests to stop, which can take minutes. */
  slowNodes: readonly string[]
}

const defaultMaxWorkers = 4
/** An LRM starts its workers once a second during eight seconds of each round. */
const startsPerWorkerAndRound = 8

export function judgeWatchdogs(nodes: readonly string[], facts: HaFacts): Watchdogs {
  const { entries, maxWorkers = defaultMaxWorkers, slowNodes } = facts
  const listStates = (node: string): string[] =>
    entries.filter((entry) => entry.node === node).flatMap(({ crmState }) => crmState ?? [])

  if (findArming(entries).state === 'disarmed') {
    // Even when HA is disarmed, an LRM with quorum and an active service reopens its watchdog during the shutdown and
    // stops each service again. That is a risk if it has too many services for one round.
    const isQuorate = entries.every(({ quorate }) => quorate !== false)
    const needsSecondRound = (node: string): boolean => listStates(node).length > maxWorkers * startsPerWorkerAndRound
    return {
      armedNodes: [],
      exposedNodes: nodes.filter((node) => isQuorate && hasActiveService(entries, node) && needsSecondRound(node)),
    }
  }

  const armedNodes = listArmedNodes(entries, nodes)
  const exposedNodes = armedNodes.filter((node) => hasActiveService(entries, node) || slowNodes.includes(node))
  return { armedNodes, exposedNodes }
}

/** Returns whether the remaining nodes still have quorum. Assumes one vote per node if the votes aren't known. */
export function keepsQuorumWithout(leaving: readonly string[], voters: Voters): boolean {
  const members = voters.members.filter(({ name }) => !leaving.includes(name))
  const votes = voters.votes.length > 0 ? voters.votes : voters.members.map(({ name }) => ({ name, votes: 1 }))
  return hasEachNodeMajority({ ...voters, members, votes })
}

/**
 * Chooses the exposed nodes that shut down first. In a cluster of three, two exposed nodes can go together, since
 * quorum only ends once the second has left. If all three are exposed, only one can go first.
 * @param neededNodes nodes that must stay on so that we can send commands to the others
 */
export function chooseFirstNodes(exposed: readonly string[], neededNodes: readonly string[], voters: Voters): string[] {
  const candidates = exposed.filter((node) => !neededNodes.includes(node))
  const listOthers = (node: string): string[] => exposed.filter((other) => other !== node)
  const canEachBeLast = exposed.every((node) => keepsQuorumWithout(listOthers(node), voters))
  if (candidates.length === exposed.length && canEachBeLast) return candidates

  const first: string[] = []
  for (const node of candidates) {
    if (keepsQuorumWithout([...first, node], voters)) first.push(node)
  }
  return first
}
