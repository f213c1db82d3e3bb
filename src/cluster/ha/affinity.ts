/**
 * Models the rules that tell Proxmox's high availability (HA) where a guest may run, in the same way for all Proxmox
 * versions. Guests are identified by their HA ID (`sid`), such as `vm:100`. There are two kinds of rule:
 *
 * - A node affinity ranks the nodes for some guests. With `pve1:2,pve2:1`, HA prefers pve1, then pve2, and then any
 *   other node unless the rule is strict. A rule can also list nodes to avoid, and then ranks all others equally.
 *   Proxmox VE 9 stores this as a rule, and older versions as a group that each guest refers to.
 * - A resource affinity, new in version 9, keeps guests `together` on one node or `apart` on different ones.
 */
import type { HaGroup, HaResource, HaRule, RankedNode } from '../../proxmox/port.ts'

/** A node affinity rule, or a group before PVE 9. */
export interface NodeAffinity {
  name: string
  /** The listed nodes, highest priority first. Use `priorityOf` to get a node's effective priority. */
  nodes: RankedNode[]
  /** Whether the rule is inverted, so that it selects all nodes except the listed ones. */
  avoidsNodes: boolean
  /** Whether HA may only use the nodes that the rule selects, even if all of them are offline. */
  strict: boolean
  sids: string[]
  disabled: boolean
  /** The rule's keys that Quorum doesn't recognize. If there are any, we can't predict what HA does with the guests. */
  unknownKeys: string[]
}

/** A resource affinity rule, which keeps guests on the same node or on different ones. */
export interface ResourceAffinity {
  name: string
  kind: 'together' | 'apart'
  sids: string[]
  disabled: boolean
  unknownKeys: string[]
}

export interface Affinities {
  nodeAffinities: NodeAffinity[]
  resourceAffinities: ResourceAffinity[]
}

type Rule = Omit<HaRule, 'errors'>
type Group = Pick<HaGroup, 'group' | 'nodes' | 'restricted'>

/** The parts of the HA configuration that affinities are built from. */
export interface HaConfiguration {
  rules?: readonly Rule[] | undefined
  groups?: readonly Group[] | undefined
  /** The guests that HA manages. Before PVE 9, each one specifies its group. */
  managed: readonly Pick<HaResource, 'sid' | 'group'>[]
}

export function toAffinities({ rules = [], groups = [], managed }: HaConfiguration): Affinities {
  const nodeRules = rules.filter(({ type }) => type === 'node-affinity')
  const resourceRules = rules.filter(({ type }) => type === 'resource-affinity')

  return {
    nodeAffinities: [...nodeRules.map(convertNodeRule), ...groups.map((group) => convertGroup(group, managed))],
    resourceAffinities: resourceRules.map(convertResourceRule),
  }
}

function convertNodeRule({ rule, nodes, affinity, strict, resources, disabled, unknownKeys }: Rule): NodeAffinity {
  const avoidsNodes = affinity === 'negative'
  const sids = resources.toSorted()
  return { name: rule, nodes: sortByPriority(nodes), avoidsNodes, strict, sids, disabled, unknownKeys }
}

function convertGroup({ group, nodes, restricted }: Group, managed: HaConfiguration['managed']): NodeAffinity {
  const sids = managed.filter((resource) => resource.group === group).map(({ sid }) => sid)
  return {
    name: group,
    nodes: sortByPriority(nodes),
    avoidsNodes: false,
    strict: restricted,
    sids: sids.sort(),
    disabled: false,
    unknownKeys: [],
  }
}

function convertResourceRule({ rule, affinity, resources, disabled, unknownKeys }: Rule): ResourceAffinity {
  const kind = affinity === 'negative' ? 'apart' : 'together'
  return { name: rule, kind, sids: resources.toSorted(), disabled, unknownKeys }
}

/** Returns the nodes sorted by descending priority, then by name. */
export const sortByPriority = (nodes: readonly RankedNode[]): RankedNode[] =>
  nodes.toSorted((a, b) => b.priority - a.priority || a.node.localeCompare(b.node, 'en', { numeric: true }))

/** Formats nodes in Proxmox's syntax, such as `pve1:3,pve2:2`. */
export const formatRankedNodes = (nodes: readonly RankedNode[], separator = ','): string =>
  sortByPriority(nodes)
    .map(({ node, priority }) => (priority === 0 ? node : `${node}:${priority}`))
    .join(separator)

const nodeWithPriority = /^([a-z0-9](?:[a-z0-9-]*[a-z0-9])?)(?::(\d{1,4}))?$/i
const maxPriority = 1000

/**
 * Parses user input such as `pve1:3 pve2:2` or `pve1,pve2`. Returns `undefined` if the text is malformed or has no
 * node, a duplicate node or an invalid priority.
 */
export function parseNodes(text: string): RankedNode[] | undefined {
  const nodes: RankedNode[] = []

  for (const part of text.split(/[\s,;]+/).filter(Boolean)) {
    const match = nodeWithPriority.exec(part)
    if (!match) return undefined

    const name = match[1]!
    const priority = Number(match[2] ?? 0)
    if (priority > maxPriority || nodes.some(({ node }) => node === name)) return undefined
    nodes.push({ node: name, priority })
  }

  return nodes.length === 0 ? undefined : sortByPriority(nodes)
}

/** An index by guest for each list of rules, because a prediction looks up the rules of thousands of guests. */
const rulesBySidCache = new WeakMap<object, ReadonlyMap<string, unknown[]>>()

/** Returns the enabled rules that contain the guest. `rules` is indexed on first use, so don't mutate it afterwards. */
function listRulesOf<T extends NodeAffinity | ResourceAffinity>(rules: readonly T[], sid: string): readonly T[] {
  if (!rulesBySidCache.has(rules)) {
    const rulesBySid = new Map<string, T[]>()
    for (const rule of rules.filter(({ disabled }) => !disabled)) {
      for (const member of rule.sids) rulesBySid.set(member, [...(rulesBySid.get(member) ?? []), rule])
    }
    rulesBySidCache.set(rules, rulesBySid)
  }
  return (rulesBySidCache.get(rules)!.get(sid) ?? []) as T[]
}

export const findNodeAffinity = ({ nodeAffinities }: Affinities, sid: string): NodeAffinity | undefined =>
  listRulesOf(nodeAffinities, sid)[0]

/** Returns the enabled `together` or `apart` rules that contain the guest. */
export const listResourceAffinities = (
  { resourceAffinities }: Affinities,
  kind: ResourceAffinity['kind'],
  sid: string,
): ResourceAffinity[] => listRulesOf(resourceAffinities, sid).filter((rule) => rule.kind === kind)

/** Returns the node affinity that HA applies to a guest: its own, or that of a guest that it must be together with. */
export function findAppliedAffinity(affinities: Affinities, sid: string): NodeAffinity | undefined {
  const ownAffinity = findNodeAffinity(affinities, sid)
  if (ownAffinity) return ownAffinity
  return listCompanions(affinities, sid).flatMap((member) => findNodeAffinity(affinities, member) ?? [])[0]
}

/** The priority of the nodes that a rule doesn't select. HA uses them last, and never if the rule is strict. */
export const lastResortPriority = -1

/** Returns whether a node affinity lists the node or, if it lists nodes to avoid, doesn't list it. */
export const selectsNode = (affinity: NodeAffinity, node: string): boolean =>
  priorityOf(affinity, node) !== lastResortPriority

/** Returns the priority that a node affinity gives to a node. */
export function priorityOf({ nodes, avoidsNodes }: NodeAffinity, node: string): number {
  const listed = nodes.find((ranked) => ranked.node === node)
  if (avoidsNodes) return listed ? lastResortPriority : 0
  return listed?.priority ?? lastResortPriority
}

/** Returns those of `nodes` that a node affinity allows, which is all of them unless it is strict. */
export function nodesAllowedBy(affinity: NodeAffinity | undefined, nodes: readonly string[]): string[] {
  if (!affinity?.strict) return [...nodes]
  return nodes.filter((node) => selectsNode(affinity, node))
}

/** Returns those of `nodes` that the guest may run on. */
export function allowedNodes(affinities: Affinities, sid: string, nodes: readonly string[]): string[] {
  return nodesAllowedBy(findAppliedAffinity(affinities, sid), nodes)
}

/** Returns a function that lists the nodes on which HA may run a given guest. */
export function allowedNodesIn(snapshot: HaConfiguration & { nodes: readonly { name: string }[] }) {
  const affinities = toAffinities(snapshot)
  const names = snapshot.nodes.map(({ name }) => name)
  return (sid: string): string[] => allowedNodes(affinities, sid, names)
}

/** Returns the allowed online nodes that have the highest priority for a guest. */
export function preferredNodes(affinities: Affinities, sid: string, online: readonly string[]): string[] {
  const affinity = findAppliedAffinity(affinities, sid)
  if (!affinity) return [...online]

  const allowed = allowedNodes(affinities, sid, online)
  const highestPriority = Math.max(...allowed.map((node) => priorityOf(affinity, node)))
  return allowed.filter((node) => priorityOf(affinity, node) === highestPriority)
}

/** Returns the guest's "companions": all guests that must be on the same node as it, including itself. */
export function listCompanions({ resourceAffinities }: Affinities, sid: string): string[] {
  const companions = listRulesOf(mergeTogetherRules(resourceAffinities), sid).flatMap(({ sids }) => sids)
  return [...new Set([sid, ...companions])].sort()
}

const mergedRulesCache = new WeakMap<readonly ResourceAffinity[], ResourceAffinity[]>()

/**
 * Merges `together` rules that share a guest, the same way as Proxmox: sort them by their lowest guest ID, then add
 * each rule to the first earlier one that it overlaps. A rule that overlaps two earlier ones therefore doesn't join
 * those two.
 */
function mergeTogetherRules(rules: readonly ResourceAffinity[]): ResourceAffinity[] {
  const cached = mergedRulesCache.get(rules)
  if (cached) return cached

  const sortKey = ({ sids, name }: ResourceAffinity): string => `${sids.toSorted()[0]} ${name}`
  const togetherRules = rules.filter(({ kind, disabled }) => kind === 'together' && !disabled)

  const merged: ResourceAffinity[] = []
  for (const rule of togetherRules.sort((a, b) => (sortKey(a) < sortKey(b) ? -1 : 1))) {
    const overlapping = merged.find(({ sids }) => sids.some((sid) => rule.sids.includes(sid)))
    if (overlapping) overlapping.sids = [...new Set([...overlapping.sids, ...rule.sids])]
    else merged.push({ ...rule })
  }

  mergedRulesCache.set(rules, merged)
  return merged
}

/**
 * Returns the guests that HA keeps away from this one. Proxmox extends an `apart` rule by one step to the companions of
 * either side: if A is together with B, and B is apart from C, then A is also apart from C.
 */
export function listSeparatedSids(affinities: Affinities, sid: string): string[] {
  if (listRulesOf(affinities.resourceAffinities, sid).length === 0) return []

  const listApartFrom = (member: string): string[] =>
    listResourceAffinities(affinities, 'apart', member).flatMap(({ sids }) => sids.filter((other) => other !== member))

  const apartFromCompanions = listCompanions(affinities, sid).flatMap(listApartFrom)
  const companionsOfOthers = listApartFrom(sid).flatMap((other) => listCompanions(affinities, other))
  return [...new Set([...apartFromCompanions, ...companionsOfOthers])]
}

/** Returns the `apart` rules that contain this guest or one of its companions. */
export const listApartRules = (affinities: Affinities, sid: string): ResourceAffinity[] =>
  listCompanions(affinities, sid).flatMap((member) => listResourceAffinities(affinities, 'apart', member))

/** Returns these guests plus all that are linked to them by `together` or `apart` rules, directly or indirectly. */
export function listLinkedSids({ resourceAffinities }: Affinities, sids: Iterable<string>): string[] {
  const linkedSids = new Set(sids)

  // The loop also visits the guests that are added while it runs.
  for (const sid of linkedSids) {
    for (const rule of listRulesOf(resourceAffinities, sid)) {
      for (const other of rule.sids) linkedSids.add(other)
    }
  }
  return [...linkedSids]
}

/** Finds a rule that can affect the guest and has a key that Quorum doesn't recognize. */
export function findUnfamiliarRule(affinities: Affinities, sid: string): NodeAffinity | ResourceAffinity | undefined {
  const rules = listLinkedSids(affinities, [sid]).flatMap((member) => [
    ...listRulesOf(affinities.nodeAffinities, member),
    ...listRulesOf(affinities.resourceAffinities, member),
  ])
  return rules.find(({ unknownKeys }) => unknownKeys.length > 0)
}

/** The consequences of moving one guest. */
export interface MoveEffects {
  /** The other guests that HA moves along with it. */
  along: string[]
  /** The guests on the target node that must be kept apart from one of the moved guests. */
  blocking: { sid: string; rule: string }[]
  /** The moved guests that a strict node affinity forbids on the target node. */
  barred: { sid: string; rule: string }[]
}

/**
 * Works out which guests would move along if `sid` moved to `target`, and which rules the move would violate.
 * @param nodeBySid each guest's current node, or its destination if it is being moved
 */
export function effectsOfMove(
  affinities: Affinities,
  sid: string,
  target: string,
  nodeBySid: Readonly<Record<string, string>>,
): MoveEffects {
  const movedSids = listCompanions(affinities, sid)
  const effects: MoveEffects = { along: movedSids.filter((movedSid) => movedSid !== sid), blocking: [], barred: [] }

  for (const movedSid of movedSids) {
    for (const rule of listResourceAffinities(affinities, 'apart', movedSid)) {
      const sidsOnTarget = rule.sids.filter(
        (otherSid) => !movedSids.includes(otherSid) && nodeBySid[otherSid] === target,
      )
      for (const otherSid of sidsOnTarget) effects.blocking.push({ sid: otherSid, rule: rule.name })
    }

    const affinity = findNodeAffinity(affinities, movedSid)
    const isBarred = affinity?.strict && priorityOf(affinity, target) === lastResortPriority
    if (isBarred) effects.barred.push({ sid: movedSid, rule: affinity.name })
  }

  return effects
}
