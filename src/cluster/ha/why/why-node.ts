/**
 * Explains, for the `why` command, why high availability (HA) runs a guest on its current node or finds no node for it.
 *
 * Proxmox doesn't report its reasons, so we infer them from the rules and from where the other guests are. For example,
 * suppose a guest's rule prefers pve1, which is online, but the guest runs on pve2. Then either a guest that it must
 * stay apart from is on pve1, or its failback (the automatic return to a preferred node) is disabled. If nothing fits,
 * we give no reason instead of guessing.
 */
import { receivingNodes } from '../../guests/receiving-nodes.ts'
import {
  findAppliedAffinity,
  findNodeAffinity,
  lastResortPriority,
  listCompanions,
  listResourceAffinities,
  type NodeAffinity,
  preferredNodes,
  priorityOf,
} from '../affinity.ts'
import { hasNoTarget } from '../prediction/codes.ts'
import { reason, type WhyReason } from './reason.ts'
import { findHaEntry, type WhyFacts } from './why-facts.ts'

/** A guest that an apart rule forbids from sharing a node with the guest that we're explaining. */
interface SeparatedGuest {
  sid: string
  node: string
  rule: string
}

/** Returns the rule or event that brought a started HA guest to its node, or an empty list if none explains it. */
export function explainPlacement(facts: WhyFacts): WhyReason[] {
  const { sid, affinities, manager, prediction } = facts
  const entry = findHaEntry(facts)
  if (entry?.state !== 'started') return []
  const { node } = entry
  if (prediction?.code === 'rule-unknown') return [{ ...reason('placement-unknown'), prediction }]

  const maintenanceNode = manager?.services[sid]?.maintenanceNode
  if (maintenanceNode && maintenanceNode !== node) {
    return [reason('away-for-maintenance', { node, home: maintenanceNode })]
  }

  const maintenanceReasons = explainLeavingMaintenance(facts, node)
  if (maintenanceReasons.length > 0) return maintenanceReasons

  const affinity = findNodeAffinity(affinities, sid)
  return affinity ? explainByNodeAffinity(facts, node, affinity) : [explainWithoutNodeAffinity(facts, node)]
}

/**
 * Explains the node of a guest that has a node affinity. There are three cases: none of the rule's nodes is available,
 * the guest is on the best available one, or a better one is available.
 */
function explainByNodeAffinity(facts: WhyFacts, node: string, affinity: NodeAffinity): WhyReason[] {
  const { sid, affinities, resource, drainedNode } = facts
  const rule = affinity.name
  const ruleNodes = listRuleNodes(facts, affinity)

  const bestAvailable = preferredNodes(affinities, sid, listAvailableNodes(facts)).filter((name) =>
    ruleNodes.includes(name),
  )
  if (bestAvailable.length === 0) return [reason('favourite-away', { node, rule, away: ruleNodes.join(', ') })]

  if (bestAvailable.includes(node)) {
    const avoided = affinity.nodes.map((ranked) => ranked.node).join(', ')
    if (affinity.avoidsNodes) return [reason('not-avoided', { node, rule, avoided })]

    const topPriority = affinity.nodes[0]!.priority
    const topNodes = affinity.nodes.filter(({ priority }) => priority === topPriority).map((ranked) => ranked.node)
    if (topNodes.includes(node)) return [reason('on-favourite', { node, rule })]
    return [reason('favourite-away', { node, rule, away: topNodes.join(', ') })]
  }

  // A better node is available, so find what keeps the guest from moving there.
  const occupant = listSeparatedGuests(facts).find((other) => bestAvailable.includes(other.node))
  if (occupant) return [reason('kept-apart', { node, rule: occupant.rule, sids: occupant.sid, away: occupant.node })]
  if (drainedNode !== undefined) return [reason('failback-drained', { node, drained: drainedNode })]
  if (resource && !resource.failback) return [reason('failback-off', { node, rule, home: bestAvailable.join(', ') })]
  return []
}

function explainWithoutNodeAffinity({ affinities, sid, entries }: WhyFacts, node: string): WhyReason {
  const [togetherRule] = listResourceAffinities(affinities, 'together', sid)
  const isOnSameNode = (otherSid: string) => entries.some((entry) => entry.sid === otherSid && entry.node === node)
  const companionSids = listCompanions(affinities, sid).filter((otherSid) => otherSid !== sid && isOnSameNode(otherSid))

  if (!togetherRule || companionSids.length === 0) return reason('runs-as-wanted', { node })
  return reason('follows', { node, sids: companionSids.join(', '), rule: togetherRule.name })
}

/**
 * Lists the nodes that a rule wants its guests on: the listed nodes, or all others if it's a rule that avoids nodes.
 */
function listRuleNodes({ nodes }: WhyFacts, affinity: NodeAffinity): string[] {
  if (!affinity.avoidsNodes) return affinity.nodes.map((ranked) => ranked.node)
  return nodes.map(({ name }) => name).filter((name) => priorityOf(affinity, name) !== lastResortPriority)
}

/** Explains why HA finds no node for a guest whose own node has failed. */
export function explainNoTarget(facts: WhyFacts, node: string): WhyReason {
  const { sid, affinities, prediction } = facts
  const rule = prediction?.values.rule ?? ''

  if (prediction?.code === 'strict') {
    const nodes = listRuleNodes(facts, findAppliedAffinity(affinities, sid)!).join(', ')
    return reason('no-target-strict', { node, rule, nodes })
  }

  const separatedSids = listSeparatedGuests(facts).map((other) => other.sid)
  if (prediction?.code === 'apart' && separatedSids.length > 0)
    return reason('no-target-apart', { node, rule, sids: separatedSids.join(', ') })

  const noTarget = reason('no-target', { node })
  return prediction && hasNoTarget(prediction) ? { ...noTarget, prediction } : noTarget
}

/** Says whether HA can move the guest off a node in maintenance mode. Empty if the node isn't in that mode. */
export function explainLeavingMaintenance({ manager, prediction }: WhyFacts, node: string): WhyReason[] {
  if (manager?.nodes[node] !== 'maintenance') return []
  if (prediction && hasNoTarget(prediction)) return [{ ...reason('cannot-leave', { node }), prediction }]
  return [reason('leaving-maintenance', { node })]
}

/** Lists the nodes on which HA may start guests. */
function listAvailableNodes({ nodes, manager }: WhyFacts): string[] {
  return receivingNodes({
    nodes: nodes.map(({ name, online }) => ({ name, status: online ? 'online' : 'offline' })),
    manager,
  })
}

function listSeparatedGuests({ affinities, sid, entries }: WhyFacts): SeparatedGuest[] {
  const guests: SeparatedGuest[] = []
  for (const rule of listResourceAffinities(affinities, 'apart', sid)) {
    for (const entry of entries) {
      if (entry.sid === undefined || entry.sid === sid) continue
      if (rule.sids.includes(entry.sid)) guests.push({ sid: entry.sid, node: entry.node, rule: rule.name })
    }
  }
  return guests
}
