/**
 * The rules that tell Proxmox's high availability (HA) on which nodes a guest may run, in one model for all versions.
 *
 * A node affinity ranks nodes for some guests. With `pve1:2,pve2:1`, HA prefers pve1, then pve2, and then any other
 * node unless the rule is strict. Proxmox VE 9 stores that as a rule; older versions store a group, which each guest
 * names. A rule can also avoid its nodes, and then ranks all the others equally. A resource affinity, which only
 * version 9 has, keeps guests on one node or on different ones.
 */
import type { HaGroup, HaResource, HaRule, RankedNode } from '../../proxmox/port.ts'

/** A node affinity rule, or a group before PVE 9. */
export interface NodeAffinity {
  name: string
  /**
   * The nodes as the rule lists them, the highest priority first. Use `priorityOf` to learn what that means for a node.
   */
  nodes: RankedNode[]
  /** The rule means all nodes except the listed ones. */
  avoidsNodes: boolean
  /** HA uses no other node than those that the rule means, even if all of them are offline. */
  strict: boolean
  sids: string[]
  disabled: boolean
  /** Keys of the rule that Quorum does not know. If there are any, it cannot tell what HA does with the guests. */
  unknownKeys: string[]
}

/** A resource affinity rule: guests that must be on one node, or on different ones. */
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

/** The HA configuration as far as affinities depend on it. */
export interface HaConfiguration {
  rules?: readonly Rule[] | undefined
  groups?: readonly Group[] | undefined
  /** Guests managed by HA. Before PVE 9 they name their group. */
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

/** Sorts nodes by falling priority, then by name. */
export const sortByPriority = (nodes: readonly RankedNode[]): RankedNode[] =>
  nodes.toSorted((a, b) => b.priority - a.priority || a.node.localeCompare(b.node, 'en', { numeric: true }))

/** Writes nodes as Proxmox does: `pve1:3,pve2:2`. */
export const formatRankedNodes = (nodes: readonly RankedNode[], separator = ','): string =>
  sortByPriority(nodes)
    .map(({ node, priority }) => (priority === 0 ? node : `${node}:${priority}`))
    .join(separator)

const nodeWithPriority = /^([a-z0-9](?:[a-z0-9-]*[a-z0-9])?)(?::(\d{1,4}))?$/i
const maxPriority = 1000

/**
 * Reads nodes with priorities as people type them: `pve1:3 pve2:2`, `pve1,pve2`. There is no result if the text names no node,
 * a node twice, or an invalid priority.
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

/** A prediction asks for the rules of each of thousands of guests, so every list of rules is indexed once. */
const rulesBySidCache = new WeakMap<object, ReadonlyMap<string, unknown[]>>()

/** Returns the enabled rules of a list that contain the guest. The list must not be changed afterwards. */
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

/** The enabled rules of one kind that contain the guest. */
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

/** The priority of the nodes that a rule does not mean. HA uses them last, and never if the rule is strict. */
export const lastResortPriority = -1

/** Returns the priority that a node affinity gives to a node. */
export function priorityOf({ nodes, avoidsNodes }: NodeAffinity, node: string): number {
  const listed = nodes.find((ranked) => ranked.node === node)
  if (avoidsNodes) return listed ? lastResortPriority : 0
  return listed?.priority ?? lastResortPriority
}

/** The nodes that a strict node affinity allows; without one, all. */
export function allowedNodes(affinities: Affinities, sid: string, nodes: readonly string[]): string[] {
  const affinity = findAppliedAffinity(affinities, sid)
  if (!affinity?.strict) return [...nodes]
  return nodes.filter((node) => priorityOf(affinity, node) !== lastResortPriority)
}

/** Returns a function that tells the nodes on which HA may run a guest. */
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

/** All guests that must be on the same node as this one, itself included. */
export function listCompanions({ resourceAffinities }: Affinities, sid: string): string[] {
  const companions = listRulesOf(mergeTogetherRules(resourceAffinities), sid).flatMap(({ sids }) => sids)
  return [...new Set([sid, ...companions])].sort()
}

const mergedRulesCache = new WeakMap<readonly ResourceAffinity[], ResourceAffinity[]>()

/**
 * Merges together rules that share a guest, as Proxmox does. It takes them in the order of their lowest guest, and adds
 * each to the first earlier one that overlaps. So a rule that bridges two earlier ones does not unite them.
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
 * Returns the guests from which HA keeps this one apart. Proxmox extends an apart rule by one step to the companions of
 * either side: if A is together with B, and B apart from C, then A is apart from C too.
 */
export function listSeparatedSids(affinities: Affinities, sid: string): string[] {
  if (listRulesOf(affinities.resourceAffinities, sid).length === 0) return []

  const listApartFrom = (member: string): string[] =>
    listResourceAffinities(affinities, 'apart', member).flatMap(({ sids }) => sids.filter((other) => other !== member))

  const ofCompanions = listCompanions(affinities, sid).flatMap(listApartFrom)
  const companionsOfOthers = listApartFrom(sid).flatMap((other) => listCompanions(affinities, other))
  return [...new Set([...ofCompanions, ...companionsOfOthers])]
}

/** Returns the apart rules that name this guest, or a guest that it must be together with. */
export const listApartRules = (affinities: Affinities, sid: string): ResourceAffinity[] =>
  listCompanions(affinities, sid).flatMap((member) => listResourceAffinities(affinities, 'apart', member))

/** Returns these guests and all that together or apart rules link to them, directly or through other guests. */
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

/** Finds a rule that can affect the guest and has a key that Quorum does not know. */
export function findUnfamiliarRule(affinities: Affinities, sid: string): NodeAffinity | ResourceAffinity | undefined {
  const rules = listLinkedSids(affinities, [sid]).flatMap((member) => [
    ...listRulesOf(affinities.nodeAffinities, member),
    ...listRulesOf(affinities.resourceAffinities, member),
  ])
  return rules.find(({ unknownKeys }) => unknownKeys.length > 0)
}

/** The consequences of moving one guest. */
export interface MoveEffects {
  /** Guests that HA moves with it. */
  along: string[]
  /** Guests on the target node that must be separate from one of the moved guests. */
  blocking: { sid: string; rule: string }[]
  /** The moved guests that a strict node affinity forbids on the target node. */
  barred: { sid: string; rule: string }[]
}

/** @param nodeBySid the node of each guest, or the one that it is being moved to */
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

const exampleNodeCount = 3

/** Ranks the first nodes of the cluster for a suggested line: `pve1:2 pve2:1`. */
export function suggestRanking(nodes: readonly { name: string }[]): string {
  const names = nodes
    .map(({ name }) => name)
    .sort()
    .slice(0, exampleNodeCount)
  return names.map((name, index) => `${name}:${names.length - index}`).join(' ')
}
