/**
 * Checks a set of high availability (HA) affinity rules for contradictions before we send any of them to Proxmox. For
 * example, three guests can't be kept apart if a strict rule limits them all to pve1 and pve2. Proxmox's HA manager
 * ignores rules that it can't satisfy, so the guests would run without the placement that the admin expects.
 *
 * There are two kinds of rule. A node affinity lists the nodes that some guests prefer or, if it is strict, are limited
 * to. A resource affinity keeps guests `together` on one node or `apart`. Guests are identified by their HA ID (`sid`),
 * such as `vm:100`.
 */

import { interpolateUnchecked } from '../../core/language.ts'
import type { Placeholders } from '../../core/placeholders.ts'
import type { Strings } from '../../core/ports.ts'
import { vmidOfSid } from '../guests/ha-state.ts'
import {
  type Affinities,
  allowedNodes,
  formatRankedNodes,
  listCompanions,
  listResourceAffinities,
  type NodeAffinity,
  type ResourceAffinity,
  selectsNode,
} from './affinity.ts'

/** A problem with a rule. `code` selects the error message, and `values` fills in its placeholders. */
export interface Conflict {
  code:
    | 'ha-no-nodes'
    | 'ha-unknown-node'
    | 'ha-avoids-all'
    | 'ha-no-guests'
    | 'ha-not-managed'
    | 'ha-needs-two'
    // The codes above concern one rule on its own. Most of those below involve a second rule, named in `values.other`.
    | 'ha-two-preferences'
    | 'ha-together-and-apart'
    | 'ha-apart-too-many'
    | 'ha-apart-no-room'
    | 'ha-several-priorities'
    | 'ha-no-common-node'
    | 'ha-together-two-rules'
  rule: string
  values: Record<string, string | number>
}

interface RuleContext {
  /** All nodes of the cluster, online or not. */
  nodes: readonly string[]
  /** The HA IDs of the guests that HA manages. */
  managed: readonly string[]
  /** Whether a node affinity may have no guests. Proxmox allows that for groups, but not for rules. */
  mayBeEmpty: boolean
  /** Whether the cluster still uses HA groups instead of rules, in which case messages say "group". */
  hasNativeGroups?: boolean
}

/**
 * Finds rules that Proxmox would reject, or accept and then ignore. Disabled rules aren't compared with other rules.
 */
export function findConflicts(affinities: Affinities, context: RuleContext): Conflict[] {
  const { nodeAffinities, resourceAffinities } = affinities

  const enabled = {
    nodeAffinities: nodeAffinities.filter(({ disabled }) => !disabled),
    resourceAffinities: resourceAffinities.filter(({ disabled }) => !disabled),
  }
  const togetherRules = enabled.resourceAffinities.filter(({ kind }) => kind === 'together')
  const apartRules = enabled.resourceAffinities.filter(({ kind }) => kind === 'apart')

  // The order matters, because a command reports only the first conflict.
  return [
    ...nodeAffinities.flatMap((rule) => checkNodeAffinity(rule, context)),
    ...resourceAffinities.flatMap((rule) => checkResourceAffinity(rule, context)),
    ...checkOneNodeAffinityPerGuest(enabled),
    ...apartRules.flatMap((rule) => checkEnoughNodes(rule, enabled, context)),
    ...togetherRules.flatMap((rule) => checkCommonRule(rule, enabled, context)),
    ...apartRules.flatMap((rule) => checkNotAlsoTogether(rule, enabled)),
    ...enabled.resourceAffinities.flatMap((rule) => checkSinglePriority(rule, enabled)),
  ]
}

/** Returns the conflicts in which the named rule is involved, on either side. */
export function conflictsWith(conflicts: readonly Conflict[], ruleName: string): Conflict[] {
  return conflicts.filter(({ rule, values }) => rule === ruleName || values.other === ruleName)
}

/** Formats a conflict's message. `createConflict` has already type-checked the values against the placeholders. */
export const describeConflict = ({ code, values }: Conflict, { errors }: Strings): string =>
  interpolateUnchecked(errors[(values.textCode as Conflict['code'] | undefined) ?? code].says, values)

/** The placeholders in the message and hint for `Code`, except `rule`, which `createConflict` fills in itself. */
type ValueName<Code extends Conflict['code']> = Exclude<Placeholders<Strings['errors'][Code]['says' | 'hint']>, 'rule'>

function createConflict<Code extends Conflict['code']>(
  code: Code,
  rule: string,
  values: Record<ValueName<Code>, string | number> & Conflict['values'],
): Conflict {
  return { code, rule, values: { rule, ...values } }
}

function checkNodeAffinity(rule: NodeAffinity, context: RuleContext): Conflict[] {
  const conflicts: Conflict[] = []
  if (rule.nodes.length === 0) conflicts.push(createConflict('ha-no-nodes', rule.name, {}))
  if (rule.sids.length === 0 && !context.mayBeEmpty) conflicts.push(createConflict('ha-no-guests', rule.name, {}))

  const avoidsAllNodes = rule.avoidsNodes && context.nodes.every((node) => !selectsNode(rule, node))
  if (avoidsAllNodes) conflicts.push(createConflict('ha-avoids-all', rule.name, {}))

  return [...conflicts, ...checkNodesExist(rule, context), ...checkGuestsAreManaged(rule, context)]
}

/**
 * Reports each listed node that doesn't exist. The suggested fix drops those but keeps the priorities and strictness.
 */
function checkNodesExist(rule: NodeAffinity, context: RuleContext): Conflict[] {
  const knownNodes = rule.nodes.filter(({ node }) => context.nodes.includes(node))
  const unknownNodes = rule.nodes.filter((ranked) => !knownNodes.includes(ranked))

  // If no node remains, suggest all nodes, except for a strict rule: there the user must replace the `NODES`
  // placeholder.
  const replacement = rule.strict ? 'NODES' : context.nodes.join(', ')
  const ranking = knownNodes.length > 0 ? formatRankedNodes(knownNodes, ' ') : replacement
  const repair = rule.strict ? `${ranking} restricted:true` : ranking

  return unknownNodes.map(({ node }) => {
    const conflict = createConflict('ha-unknown-node', rule.name, { node, nodes: context.nodes.join(', '), repair })
    // `textCode` selects another wording of the message, while the code stays the same.
    if (rule.avoidsNodes) conflict.values.textCode = 'ha-avoids-unknown-node'
    else if (context.hasNativeGroups) conflict.values.textCode = 'ha-group-unknown-node'
    return conflict
  })
}

function checkResourceAffinity(rule: ResourceAffinity, context: RuleContext): Conflict[] {
  const conflicts = checkGuestsAreManaged(rule, context)
  if (new Set(rule.sids).size < 2)
    conflicts.unshift(createConflict('ha-needs-two', rule.name, { command: `ha ${rule.kind}` }))
  return conflicts
}

function checkGuestsAreManaged({ name, sids }: NodeAffinity | ResourceAffinity, { managed }: RuleContext): Conflict[] {
  const unmanagedSids = sids.filter((sid) => !managed.includes(sid))
  return unmanagedSids.map((sid) => createConflict('ha-not-managed', name, { sid, guest: vmidOfSid(sid) }))
}

function checkOneNodeAffinityPerGuest({ nodeAffinities }: Affinities): Conflict[] {
  const conflicts: Conflict[] = []
  for (const [first, second] of listPairs(nodeAffinities)) {
    const sharedSids = first.sids.filter((sid) => second.sids.includes(sid))
    for (const sid of sharedSids) {
      conflicts.push(
        createConflict('ha-two-preferences', second.name, { other: first.name, sid, guest: vmidOfSid(sid) }),
      )
    }
  }
  return conflicts
}

/** Checks that no two guests of an `apart` rule must also be together, possibly through a chain of rules. */
function checkNotAlsoTogether({ name, sids }: ResourceAffinity, enabled: Affinities): Conflict[] {
  const conflicts: Conflict[] = []
  for (const [first, second] of listPairs(sids)) {
    if (!listCompanions(enabled, first).includes(second)) continue

    const togetherRule = listResourceAffinities(enabled, 'together', first)[0]?.name ?? ''
    conflicts.push(createConflict('ha-together-and-apart', name, { other: togetherRule, sids: `${first}, ${second}` }))
  }
  return conflicts
}

/**
 * Checks that each guest of an `apart` rule can get its own node. Strict rules make this a bipartite matching problem.
 */
function checkEnoughNodes(rule: ResourceAffinity, enabled: Affinities, { nodes }: RuleContext): Conflict[] {
  const { name, sids } = rule
  if (sids.length > nodes.length) {
    return [createConflict('ha-apart-too-many', name, { count: sids.length, nodes: nodes.length })]
  }

  const guestByNode = new Map<string, string>()

  /**
   * Assigns the guest to a free node, or to an occupied one whose guest can be reassigned. Returns whether that worked.
   */
  function tryToPlace(sid: string, triedNodes: Set<string>): boolean {
    for (const node of allowedNodes(enabled, sid, nodes)) {
      if (triedNodes.has(node)) continue
      triedNodes.add(node)

      const occupant = guestByNode.get(node)
      if (occupant === undefined || tryToPlace(occupant, triedNodes)) {
        guestByNode.set(node, sid)
        return true
      }
    }
    return false
  }

  const unplacedSids = sids.filter((sid) => !tryToPlace(sid, new Set()))
  if (unplacedSids.length === 0) return checkEnoughSelectedNodes(rule, enabled, nodes)

  // Name a strict rule too, so that a change of it is refused. `applyChanges` puts a changed rule last.
  const strictRule = enabled.nodeAffinities.findLast(
    (other) => other.strict && other.sids.some((sid) => sids.includes(sid)),
  )
  return [createConflict('ha-apart-no-room', name, { sids: unplacedSids.join(', '), other: strictRule?.name ?? '' })]
}

/**
 * Checks that the node affinities of an `apart` rule's guests select at least as many nodes as they have such guests.
 * Proxmox requires this even if they aren't strict (`check_negative_resource_affinity_node_affinity_consistency`).
 */
function checkEnoughSelectedNodes(
  { name, sids }: ResourceAffinity,
  { nodeAffinities }: Affinities,
  nodes: readonly string[],
): Conflict[] {
  const memberRules = nodeAffinities.filter((rule) => rule.sids.some((sid) => sids.includes(sid)))
  const boundSids = sids.filter((sid) => memberRules.some((rule) => rule.sids.includes(sid)))
  const selectedNodes = nodes.filter((node) => memberRules.some((rule) => selectsNode(rule, node)))
  if (selectedNodes.length >= boundSids.length) return []

  return [createConflict('ha-apart-no-room', name, { sids: boundSids.join(', '), other: memberRules.at(-1)!.name })]
}

/**
 * Checks that the guests of a `together` rule are in at most one node affinity. Proxmox rejects several even if they
 * have a node in common (`check_single_node_affinity_per_positive_resource_affinity_rule`).
 */
function checkCommonRule({ name, sids }: ResourceAffinity, enabled: Affinities, { nodes }: RuleContext): Conflict[] {
  const members = listCompanions(enabled, sids[0] ?? '')
  const memberRules = enabled.nodeAffinities.filter((rule) => rule.sids.some((sid) => members.includes(sid)))

  const hasCommonNode = nodes.some((node) => memberRules.every((rule) => selectsNode(rule, node)))
  if (memberRules.length === 0 || (memberRules.length === 1 && hasCommonNode)) return []

  const ruleNames = memberRules.map((rule) => rule.name)
  const code = hasCommonNode ? 'ha-together-two-rules' : 'ha-no-common-node'
  return [createConflict(code, name, { preferences: ruleNames.join(', '), other: ruleNames.at(-1)! })]
}

/**
 * Checks that no guest has a node affinity with several priorities, which makes Proxmox ignore its resource affinity.
 */
function checkSinglePriority({ name, sids }: ResourceAffinity, { nodeAffinities }: Affinities): Conflict[] {
  return nodeAffinities.flatMap((affinity) => {
    const priorities = new Set(affinity.nodes.map(({ priority }) => priority))
    const sharedSids = affinity.sids.filter((sid) => sids.includes(sid))
    if (priorities.size < 2 || sharedSids.length === 0) return []

    return [createConflict('ha-several-priorities', name, { other: affinity.name, sids: sharedSids.join(', ') })]
  })
}

function listPairs<T>(items: readonly T[]): [T, T][] {
  return items.flatMap((first, index) => items.slice(index + 1).map((second): [T, T] => [first, second]))
}
