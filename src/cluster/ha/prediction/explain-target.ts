/**
 * Explains the result of a simulated node failure for one guest: why HA restarts it on a particular node, or why HA
 * finds no node for it.
 *
 * The HA manager gives no reasons, so we infer them from the rules and from where the other guests ended up. Each
 * reason is a `code`, which selects a sentence, and the `values` for that sentence.
 */
import { findBlocker } from '../../guests/start-blockers.ts'
import {
  findAppliedAffinity,
  lastResortPriority,
  listApartRules,
  listResourceAffinities,
  preferredNodes,
  priorityOf,
} from '../affinity.ts'
import type { ClusterModel, ModelGuest } from '../cluster-model.ts'
import { NodeSelector } from '../selection.ts'
import { indexModel } from './model-index.ts'
import type { GuestResult, NodeFailure } from './node-failure.ts'

/** Returns the reason to show for a guest that HA restarts on one of `targets`. */
export function explainRecovery(
  model: ClusterModel,
  { sid, startBlockers }: ModelGuest,
  targets: readonly string[],
  failure: NodeFailure,
): Pick<GuestResult, 'code' | 'values'> {
  // HA picks a node without checking that the guest can start there, and only tries another after the start fails.
  const { firstChoices } = failure.afterLoss.get(sid)!
  const failsAtFirst = firstChoices.every((node) => findBlocker(startBlockers, node))
  if (failsAtFirst) return { code: 'after-failed-start', values: { first: firstChoices.join(', ') } }

  // If a rebooting node is back within 60 s, the guest starts there again and HA doesn't move it.
  if (failure.kind === 'reboot') return { code: 'restarts-if-quick' }
  if (targets.length > 1) return { code: 'recovered-by-load' }
  return explainTarget(model, sid, targets[0]!, failure)
}

/** Returns why HA picks the node `to`. Checks for a together rule first, then a node affinity, then the scheduler. */
function explainTarget(
  model: ClusterModel,
  sid: string,
  to: string,
  { afterLoss, scoring }: NodeFailure,
): Pick<GuestResult, 'code' | 'values'> {
  const { affinities } = model
  const isOnTarget = (otherSid: string): boolean => {
    const other = afterLoss.get(otherSid)
    return other?.node === to && other.state !== 'stopped'
  }

  // Among guests that must stay together, the first by ID (or one that was already on the node) decides, and the others
  // follow. So the together rule is only the reason if this guest follows another one.
  const isLeader = (otherSid: string): boolean =>
    otherSid < sid || indexModel(model).guestBySid.get(otherSid)?.node === to
  const together = listResourceAffinities(affinities, 'together', sid).find(({ sids }) =>
    sids.some((otherSid) => isOnTarget(otherSid) && isLeader(otherSid)),
  )
  if (together) return { code: 'recovered-with', values: { to, rule: together.name } }

  const affinity = findAppliedAffinity(affinities, sid)
  const priority = affinity && !affinity.avoidsNodes ? priorityOf(affinity, to) : lastResortPriority
  if (affinity && priority !== lastResortPriority)
    return { code: 'recovered-preferred', values: { to, rule: affinity.name, priority } }

  // We can't predict a load-based scheduler, so a single target means that no other node can take the guest.
  if (scoring === 'unpredictable') return { code: 'recovered-only' }
  if (affinity?.avoidsNodes && priorityOf(affinity, to) !== lastResortPriority)
    return { code: 'recovered-unavoided', values: { rule: affinity.name } }

  // Mention that the scheduler counts all guests only if some node has guests outside HA.
  const { haLoadByNode, totalLoadByNode } = indexModel(model)
  const hasOtherLoad = model.nodes.some(({ name }) => haLoadByNode.get(name) !== totalLoadByNode.get(name))
  return { code: scoring === 'all-guests' && hasOtherLoad ? 'recovered-by-count' : 'recovered' }
}

/** Explains why HA finds no node for the guest: maintenance mode, a strict node affinity, or an apart rule. */
export function predictWithoutTarget({ affinities }: ClusterModel, sid: string, failure: NodeFailure): GuestResult {
  const { online, maintenanceNodes, afterLoss } = failure

  const listOccupiedNodes = (otherSid: string): string[] => {
    const other = afterLoss.get(otherSid)
    return other && other.state !== 'stopped' ? [other.node] : []
  }
  // Check whether HA would pick a node that is in maintenance mode, if that node were available.
  const withoutMaintenance = new NodeSelector(affinities, [...online, ...maintenanceNodes], listOccupiedNodes)
  const [closed] = withoutMaintenance.findBestNodes(sid).filter((node) => maintenanceNodes.includes(node))
  if (closed !== undefined) return { outcome: 'waits', code: 'in-maintenance', values: { closed } }

  const affinity = findAppliedAffinity(affinities, sid)
  const bestNodes = preferredNodes(affinities, sid, online)
  if (bestNodes.length === 0) {
    if (!affinity?.strict) return { outcome: 'waits', code: 'no-node' }
    return { outcome: 'waits', code: 'strict', values: { rule: affinity.name } }
  }

  // The node affinity allows some nodes, so look for an apart rule whose other guests occupy them.
  const apartRules = listApartRules(affinities, sid)
  const occupiesBestNode = (otherSid: string) => listOccupiedNodes(otherSid).some((node) => bestNodes.includes(node))
  const apart = apartRules.find(({ sids }) => sids.some(occupiesBestNode)) ?? apartRules[0]
  if (!apart) return { outcome: 'waits', code: 'no-node' }
  // Also blame the node affinity if it narrowed the choice, since HA doesn't fall back to nodes of a lower priority.
  if (!affinity || bestNodes.length === online.length)
    return { outcome: 'waits', code: 'apart', values: { rule: apart.name } }

  const values = { rule: apart.name, preference: affinity.name, nodes: bestNodes.join(', ') }
  return { outcome: 'waits', code: 'apart-on-preferred', values }
}
