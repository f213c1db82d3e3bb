/**
 * Works out which placement rules apply to each HA guest ("service") in the simulator. They come from `rules.cfg`, or
 * before Proxmox VE 9.0 from `groups.cfg`, whose groups are treated as node affinity rules.
 *
 * A node affinity lists a guest's preferred nodes with priorities, or the nodes to avoid if it is negative. If it is
 * strict, only the preferred nodes are allowed. A resource affinity keeps guests together (positive) or apart
 * (negative).
 *
 * Rules imply further rules. If A must be with B, and B must be apart from C, then A is also kept apart from C, and A
 * shares B's node affinity. Proxmox infers only this one step: if C must be with D, nothing keeps A and D apart.
 */

import { splitList } from '../base/properties.ts'
import type { ConfigKeys } from '../model/guests.ts'
import type { HaConfig, HaRule } from '../model/ha.ts'
import { findPreferredNodes, isOn, parseNodes } from './config.ts'
import { groupOverlappingRules, ruleFaults } from './feasibility.ts'

export interface NodeAffinity {
  /** The priority of each preferred node, which defaults to 0. */
  nodes: Map<string, number>
  strict: boolean
}

export interface Rules {
  /** Returns the service's node affinity, or `undefined` if it may run on any node. */
  affinity(sid: string): NodeAffinity | undefined
  /** Returns the services that must be on the same node as this one. */
  together(sid: string): string[]
  /** Returns the services that must not be on the same node as this one. */
  apart(sid: string): string[]
}

interface ResourceAffinity {
  resources: Set<string>
}

/** Returns the effective rules. Skips disabled and contradictory rules, and adds those that the others imply. */
export function readRules(config: HaConfig): Rules {
  const clusterNodes = Object.keys(config.manager.node_status)
  const faults = ruleFaults(config.rules.values(), clusterNodes)
  const rules = [...config.rules.values()].filter(({ rule, keys }) => !isOn(keys.disable) && !faults.has(rule))

  // Collect each service's node affinity. A rule overrides a group.
  const affinities = new Map<string, NodeAffinity>()
  for (const [group, keys] of config.groups) addGroup(affinities, config, group, keys)
  for (const { type, keys } of rules) {
    if (type !== 'node-affinity') continue
    for (const sid of splitList(keys.resources)) {
      affinities.set(sid, { nodes: findPreferredNodes(keys, clusterNodes), strict: isOn(keys.strict) })
    }
  }

  // Merge the positive rules that share a service, and derive what they imply for the other rules.
  const positive = groupOverlappingRules(resourceRules(rules, 'positive')).map(mergeRules)
  const negative = resourceRules(rules, 'negative')
  for (const { resources } of positive) shareAffinity(affinities, resources)
  const apart = [...negative, ...positive.flatMap((rule) => findImpliedSeparations(rule, negative))]

  return {
    affinity: (sid) => affinities.get(sid),
    together: (sid) => findPartners(positive, sid),
    apart: (sid) => findPartners(apart, sid),
  }
}

/**
 * Returns the separations that a positive rule implies. If one of its services must be apart from another service, so
 * must all of them. Each result is a pair of services.
 */
function findImpliedSeparations({ resources }: ResourceAffinity, negative: ResourceAffinity[]): ResourceAffinity[] {
  const companions = [...resources]
  const avoided = companions.flatMap((sid) => findPartners(negative, sid))
  return companions.flatMap((sid) => avoided.map((other) => ({ resources: new Set([sid, other]) })))
}

function addGroup(affinities: Map<string, NodeAffinity>, config: HaConfig, group: string, keys: ConfigKeys) {
  for (const resource of config.resources.values()) {
    if (resource.keys.group !== group) continue
    affinities.set(resource.sid, { nodes: parseNodes(keys.nodes), strict: isOn(keys.restricted) })
  }
}

const resourceRules = (rules: HaRule[], affinity: 'positive' | 'negative'): ResourceAffinity[] =>
  rules
    .filter(({ type, keys }) => type === 'resource-affinity' && keys.affinity === affinity)
    .map(({ keys }) => ({ resources: new Set(splitList(keys.resources)) }))

const mergeRules = (group: ResourceAffinity[]): ResourceAffinity => ({
  resources: new Set(group.flatMap(({ resources }) => [...resources])),
})

/** Gives all services that must stay together the same node affinity: that of the first one that has any. */
function shareAffinity(affinities: Map<string, NodeAffinity>, resources: Set<string>) {
  const affinity = [...resources].flatMap((sid) => affinities.get(sid) ?? [])[0]
  if (affinity) for (const sid of resources) affinities.set(sid, affinity)
}

/** Returns the other services that appear together with `sid` in any of the rules, sorted. */
function findPartners(rules: ResourceAffinity[], sid: string): string[] {
  const members = rules.filter(({ resources }) => resources.has(sid)).flatMap(({ resources }) => [...resources])
  return [...new Set(members)].filter((other) => other !== sid).sort()
}
