/**
 * Finds HA rules that are invalid or contradict each other, and reports them with Proxmox's own messages. The simulator
 * rejects a new rule with such a fault, and ignores an existing one.
 *
 * Node affinity rules tie guests ("resources") to nodes. Resource affinity rules keep guests together (positive) or
 * apart (negative). For example, four guests can't be kept apart on three nodes, and two guests can't be both together
 * and apart. A contradiction is reported for each rule involved.
 */

import { splitList } from '../base/properties.ts'
import type { HaRule } from '../model/ha.ts'
import { findPreferredNodes, isOn, parseNodes } from './config.ts'

interface NodeRule {
  rule: string
  resources: Set<string>
  /** The priority of each node that the rule prefers. */
  nodes: Map<string, number>
}

interface ResourceRule {
  rule: string
  resources: Set<string>
  isPositive: boolean
}

/** The error messages by rule name, and then by the offending option. Valid and disabled rules have no entry. */
type RuleFaults = Map<string, Record<string, string[]>>

type AddFault = (rule: string, text: string, key?: 'resources' | 'nodes') => void

/** Checks all enabled rules and returns their faults. `clusterNodes` lists all nodes, whether online or not. */
export function ruleFaults(rules: Iterable<HaRule>, clusterNodes: string[]): RuleFaults {
  const enabled = [...rules].filter(({ keys }) => !isOn(keys.disable))
  const nodeRules = enabled
    .filter(({ type }) => type === 'node-affinity')
    .map(({ rule, keys }) => ({
      rule,
      resources: new Set(splitList(keys.resources)),
      nodes: findPreferredNodes(keys, clusterNodes),
    }))
  const resourceRules = enabled
    .filter(({ type }) => type === 'resource-affinity')
    .map(({ rule, keys }) => ({
      rule,
      resources: new Set(splitList(keys.resources)),
      isPositive: keys.affinity === 'positive',
    }))

  const faults: RuleFaults = new Map()
  const addFault: AddFault = (rule, text, key = 'resources') => {
    const textsByKey = faults.get(rule) ?? {}
    textsByKey[key] = [...(textsByKey[key] ?? []), text]
    faults.set(rule, textsByKey)
  }

  findResourcesInTwoNodeRules(nodeRules, addFault)
  findInvalidAvoidedNodes(enabled, clusterNodes, addFault)
  for (const { rule, resources } of resourceRules) {
    if (resources.size < 2) addFault(rule, 'rule is ineffective as there are less than two resources')
  }
  for (const { rule, resources, isPositive } of resourceRules) {
    const needsMoreNodes = !isPositive && resources.size > clusterNodes.length
    if (needsMoreNodes) addFault(rule, 'rule defines more resources than available nodes')
  }
  findOppositeRules(resourceRules, addFault)
  findMixedPriorities(resourceRules, nodeRules, addFault)
  findSeparatedResources(resourceRules, nodeRules, addFault)
  findTooFewNodes(resourceRules, nodeRules, addFault)
  return faults
}

const intersect = (a: Set<string>, b: Set<string>) => [...a].filter((sid) => b.has(sid))
const overlaps = (a: { resources: Set<string> }, b: { resources: Set<string> }) =>
  intersect(a.resources, b.resources).length > 0

function findResourcesInTwoNodeRules(nodeRules: NodeRule[], addFault: AddFault) {
  for (const nodeRule of nodeRules) {
    const others = nodeRules.filter((other) => other !== nodeRule)
    for (const sid of [...nodeRule.resources].sort()) {
      if (!others.some(({ resources }) => resources.has(sid))) continue
      addFault(nodeRule.rule, `resource '${sid}' is already used in another node affinity rule`)
    }
  }
}

/** Reports negative node rules (lists of nodes to avoid) that exclude every node or specify priorities. */
function findInvalidAvoidedNodes(rules: HaRule[], clusterNodes: string[], addFault: AddFault) {
  for (const { rule, type, keys } of rules) {
    if (type !== 'node-affinity' || keys.affinity !== 'negative') continue

    const avoidedNodes = parseNodes(keys.nodes)
    if (avoidedNodes.size >= clusterNodes.length) {
      addFault(rule, 'negative node affinity rule must not specify all cluster nodes', 'nodes')
    }
    const hasPriorities = [...avoidedNodes.values()].some((priority) => priority !== 0)
    if (hasPriorities) addFault(rule, 'negative node affinity rule must not specify node priorities', 'nodes')
  }
}

/**
 * Reports rules that keep the same guests both together and apart. Positive rules that share a guest are treated as
 * one: if A and B are together, and so are B and C, then A can't be kept apart from C.
 */
function findOppositeRules(resourceRules: ResourceRule[], addFault: AddFault) {
  for (const group of groupOverlappingRules(resourceRules.filter(({ isPositive }) => isPositive))) {
    const keptTogether = new Set(group.flatMap(({ resources }) => [...resources]))
    for (const negative of resourceRules.filter(({ isPositive }) => !isPositive)) {
      if (intersect(keptTogether, negative.resources).length < 2) continue
      for (const { rule } of group)
        addFault(rule, 'rule shares two or more resources with a negative resource affinity rule')
      addFault(negative.rule, 'rule shares two or more resources with a positive resource affinity rule')
    }
  }
}

/** Reports resource rules whose guests are also in a node rule that gives its nodes different priorities. */
function findMixedPriorities(resourceRules: ResourceRule[], nodeRules: NodeRule[], addFault: AddFault) {
  for (const resourceRule of resourceRules) {
    const relatedNodeRules = nodeRules.filter((other) => overlaps(resourceRule, other))
    if (!relatedNodeRules.some(({ nodes }) => new Set(nodes.values()).size > 1)) continue

    addFault(resourceRule.rule, 'resources are in node affinity rules with multiple priorities')
    const text =
      'resources are in a resource affinity rule and cannot be in a node affinity rule with multiple priorities'
    for (const { rule } of relatedNodeRules) addFault(rule, text)
  }
}

/** Reports guests that must stay together but are spread over several node rules. */
function findSeparatedResources(resourceRules: ResourceRule[], nodeRules: NodeRule[], addFault: AddFault) {
  for (const group of groupOverlappingRules(resourceRules.filter(({ isPositive }) => isPositive))) {
    const relatedNodeRules = nodeRules.filter((other) => group.some((resourceRule) => overlaps(resourceRule, other)))
    if (relatedNodeRules.length < 2) continue

    for (const { rule } of group) addFault(rule, 'resources are in multiple node affinity rules')
    const text =
      'at least one resource is in a positive resource affinity rule and there are other resources in at least one other node affinity rule already'
    for (const { rule } of relatedNodeRules) addFault(rule, text)
  }
}

/** Reports guests that must be kept apart, but whose node rules list fewer nodes than there are such guests. */
function findTooFewNodes(resourceRules: ResourceRule[], nodeRules: NodeRule[], addFault: AddFault) {
  for (const resourceRule of resourceRules.filter(({ isPositive }) => !isPositive)) {
    const relatedNodeRules = nodeRules.filter((other) => overlaps(resourceRule, other))
    const restrictedSids = new Set(
      relatedNodeRules.flatMap(({ resources }) => intersect(resourceRule.resources, resources)),
    )
    const nodes = new Set(relatedNodeRules.flatMap((other) => [...other.nodes.keys()]))
    if (nodes.size >= restrictedSids.size) continue

    addFault(resourceRule.rule, 'two or more resources are restricted to less nodes than available to the resources')
    const text =
      'at least one resource is in a negative resource affinity rule and this rule would restrict these to less nodes than available to the resources'
    for (const { rule } of relatedNodeRules) addFault(rule, text)
  }
}

/**
 * Groups the rules that have resources in common. Like Proxmox, it sorts the rules by their first resource and adds
 * each to the first group that it overlaps. So a rule that overlaps two groups doesn't merge them.
 */
export function groupOverlappingRules<Rule extends { resources: Set<string> }>(rules: Rule[]): Rule[][] {
  const firstSid = ({ resources }: Rule) => [...resources].sort()[0] ?? ''
  const groups: Rule[][] = []
  for (const rule of rules.toSorted((a, b) => firstSid(a).localeCompare(firstSid(b)))) {
    const group = groups.find((members) => members.some((other) => overlaps(other, rule)))
    if (group) group.push(rule)
    else groups.push([rule])
  }
  return groups
}
