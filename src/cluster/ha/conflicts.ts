import { numberOf } from '../guests/ha-state.ts'
import {
  type Affinities,
  allowedNodes,
  companions,
  type NodeAffinity,
  type ResourceAffinity,
  resourceAffinitiesOf,
} from './affinity.ts'

/** A problem of a rule: the code of its text, the rule, and the values for the text. */
export interface Conflict {
  code:
    | 'ha-no-nodes'
    | 'ha-unknown-node'
    | 'ha-no-guests'
    | 'ha-not-managed'
    | 'ha-needs-two'
    | 'ha-two-preferences'
    | 'ha-together-and-apart'
    | 'ha-apart-too-many'
    | 'ha-apart-no-room'
    | 'ha-several-priorities'
    | 'ha-no-common-node'
  rule: string
  values: Record<string, string | number>
}

interface RuleContext {
  /** All nodes of the cluster, online or not. */
  nodes: readonly string[]
  /** Guests that are under HA. */
  managed: readonly string[]
  /** Groups may be empty; rules may not. */
  mayBeEmpty: boolean
}

/** Finds rules that Proxmox would refuse, or accept and then ignore. Disabled rules are only checked for themselves. */
export function conflictsOf(affinities: Affinities, context: RuleContext): Conflict[] {
  const { nodeAffinities, resourceAffinities } = affinities
  const enabled = {
    nodeAffinities: nodeAffinities.filter(({ disabled }) => !disabled),
    resourceAffinities: resourceAffinities.filter(({ disabled }) => !disabled),
  }
  const together = enabled.resourceAffinities.filter(({ kind }) => kind === 'together')
  const apart = enabled.resourceAffinities.filter(({ kind }) => kind === 'apart')
  return [
    ...nodeAffinities.flatMap((one) => [...invalidNodes(one, context), ...unmanagedGuests(one, context)]),
    ...resourceAffinities.flatMap((one) => [...tooFewGuests(one), ...unmanagedGuests(one, context)]),
    ...guestsInTwoRules(enabled),
    ...apart.flatMap((one) => tooFewNodes(one, enabled, context)),
    ...together.flatMap((one) => noCommonNode(one, enabled)),
    ...apart.flatMap((one) => togetherAndApart(one, enabled)),
    ...enabled.resourceAffinities.flatMap((one) => severalPriorities(one, enabled)),
  ]
}

/** The conflicts that involve a rule. */
export const conflictsWith = (conflicts: readonly Conflict[], rule: string): Conflict[] =>
  conflicts.filter((one) => one.rule === rule || one.values.other === rule)

const conflict = (code: Conflict['code'], rule: string, values: Conflict['values'] = {}): Conflict => ({
  code,
  rule,
  values: { rule, ...values },
})

const invalidNodes = ({ name, nodes, sids }: NodeAffinity, context: RuleContext): Conflict[] => [
  ...(nodes.length === 0 ? [conflict('ha-no-nodes', name)] : []),
  ...(sids.length === 0 && !context.mayBeEmpty ? [conflict('ha-no-guests', name)] : []),
  ...nodes
    .filter(({ node }) => !context.nodes.includes(node))
    .map(({ node }) => conflict('ha-unknown-node', name, { node, nodes: context.nodes.join(', ') })),
]

const tooFewGuests = ({ name, sids }: ResourceAffinity): Conflict[] =>
  new Set(sids).size < 2 ? [conflict('ha-needs-two', name)] : []

const unmanagedGuests = ({ name, sids }: NodeAffinity | ResourceAffinity, { managed }: RuleContext): Conflict[] =>
  sids
    .filter((sid) => !managed.includes(sid))
    .map((sid) => conflict('ha-not-managed', name, { sid, guest: numberOf(sid) }))

/** A guest may be in one node affinity only. */
const guestsInTwoRules = ({ nodeAffinities }: Affinities): Conflict[] =>
  nodeAffinities.flatMap((one, i) =>
    nodeAffinities
      .slice(i + 1)
      .flatMap((other) =>
        one.sids
          .filter((sid) => other.sids.includes(sid))
          .map((sid) => conflict('ha-two-preferences', other.name, { other: one.name, sid, guest: numberOf(sid) })),
      ),
  )

/** Guests that must be both together and separate, possibly because of several rules. */
const togetherAndApart = ({ name, sids }: ResourceAffinity, enabled: Affinities): Conflict[] =>
  sids.flatMap((sid, i) => {
    const group = companions(enabled, sid)
    const other = resourceAffinitiesOf(enabled, 'together', sid)[0]?.name ?? ''
    return sids
      .slice(i + 1)
      .filter((one) => group.includes(one))
      .map((one) => conflict('ha-together-and-apart', name, { other, sids: `${sid}, ${one}` }))
  })

/** Separate guests need a node each. Tries to assign them (bipartite matching), since strict rules may limit the choice. */
function tooFewNodes({ name, sids }: ResourceAffinity, enabled: Affinities, { nodes }: RuleContext): Conflict[] {
  if (sids.length > nodes.length) {
    return [conflict('ha-apart-too-many', name, { count: sids.length, nodes: nodes.length })]
  }
  const guestOn = new Map<string, string>()
  const assign = (sid: string, tried: Set<string>): boolean =>
    allowedNodes(enabled, sid, nodes).some((node) => {
      if (tried.has(node)) return false
      tried.add(node)
      const present = guestOn.get(node)
      if (present !== undefined && !assign(present, tried)) return false
      guestOn.set(node, sid)
      return true
    })
  const left = sids.filter((sid) => !assign(sid, new Set()))
  return left.length === 0 ? [] : [conflict('ha-apart-no-room', name, { sids: left.join(', ') })]
}

/** Guests that must be together need a node that all of their node affinities contain. */
function noCommonNode({ name, sids }: ResourceAffinity, enabled: Affinities): Conflict[] {
  const members = companions(enabled, sids[0] ?? '')
  const theirs = enabled.nodeAffinities.filter((affinity) => affinity.sids.some((sid) => members.includes(sid)))
  const [first, ...others] = theirs.map(({ nodes }) => nodes.map(({ node }) => node))
  if (!first || first.some((node) => others.every((nodes) => nodes.includes(node)))) return []
  const names = theirs.map((one) => one.name)
  return [conflict('ha-no-common-node', name, { preferences: names.join(', '), other: names.at(-1)! })]
}

/** Proxmox ignores a resource affinity of guests whose node affinity has several priorities. */
const severalPriorities = ({ name, sids }: ResourceAffinity, { nodeAffinities }: Affinities): Conflict[] =>
  nodeAffinities.flatMap((affinity) => {
    const priorities = new Set(affinity.nodes.map(({ priority }) => priority))
    const shared = affinity.sids.filter((sid) => sids.includes(sid))
    if (priorities.size < 2 || shared.length === 0) return []
    return [conflict('ha-several-priorities', name, { other: affinity.name, sids: shared.join(', ') })]
  })
