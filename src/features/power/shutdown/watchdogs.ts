/**
 * Finds the nodes that would reset themselves during a cluster shutdown, and decides which of them can go before the
 * others.
 *
 * The HA service of a node (its LRM, local resource manager) feeds a watchdog only while the node has quorum, the
 * majority of the cluster's votes. After a minute without that, the watchdog resets the node. At a shutdown the LRM
 * closes the watchdog, but only after the guests outside HA have stopped, and without quorum only if it has no active
 * service (HA guest).
 *
 * The last nodes of a shutdown always lose quorum. So a node with an active service, or with slow guests, is "exposed":
 * it should leave while the others still provide quorum.
 */
import { findArming } from '../../../cluster/ha/arming.ts'
import { hasEachNodeMajority, type Voters } from '../../../cluster/hosts/quorum.ts'
import type { HaEntry } from '../../../proxmox/port.ts'

export interface Watchdogs {
  /** These reset if they stay on without quorum. */
  armedNodes: string[]
  /** These may reset although they have their command, unless quorum lasts until they have left. */
  exposedNodes: string[]
}

interface HaFacts {
  entries: readonly HaEntry[]
  /** `max_workers` of the datacenter. */
  maxWorkers?: number | undefined
  /** The nodes that have guests left to stop, which can take minutes. */
  slowNodes: readonly string[]
}

const inactiveStates = ['stopped', 'freeze', 'error']
const defaultMaxWorkers = 4
/** An LRM starts its workers once a second, for eight seconds of each round. */
const startsPerWorkerAndRound = 8

export function judgeWatchdogs(nodes: readonly string[], facts: HaFacts): Watchdogs {
  const { entries, maxWorkers = defaultMaxWorkers, slowNodes } = facts
  const listStates = (node: string): string[] =>
    entries.filter((entry) => entry.node === node).flatMap(({ crmState }) => crmState ?? [])
  const hasActiveService = (node: string): boolean => listStates(node).some((state) => !inactiveStates.includes(state))

  if (findArming(entries).state === 'disarmed') {
    // With quorum and an active service, the LRM opens its watchdog again at the shutdown, and stops each service once more.
    const isQuorate = entries.every(({ quorate }) => quorate !== false)
    const needsSecondRound = (node: string): boolean => listStates(node).length > maxWorkers * startsPerWorkerAndRound
    return {
      armedNodes: [],
      exposedNodes: nodes.filter((node) => isQuorate && hasActiveService(node) && needsSecondRound(node)),
    }
  }

  // An LRM keeps its watchdog for ten minutes after its last service.
  const busyLrms = entries.filter(({ type, status }) => type === 'lrm' && !status?.includes('(idle'))
  const armedNodes = nodes.filter((node) => hasActiveService(node) || busyLrms.some((lrm) => lrm.node === node))
  return { armedNodes, exposedNodes: armedNodes.filter((node) => hasActiveService(node) || slowNodes.includes(node)) }
}

export function keepsQuorumWithout(leaving: readonly string[], voters: Voters): boolean {
  const members = voters.members.filter(({ name }) => !leaving.includes(name))
  const votes = voters.votes.length > 0 ? voters.votes : voters.members.map(({ name }) => ({ name, votes: 1 }))
  return hasEachNodeMajority({ ...voters, members, votes })
}

/**
 * The exposed nodes that go first. Of three nodes two can, since quorum ends only when the second has left. If all three are exposed,
 * only one can.
 * @param neededNodes these must stay, to command the others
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
