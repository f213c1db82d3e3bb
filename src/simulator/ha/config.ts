/**
 * Helpers for the simulated HA configuration in `/etc/pve/ha`: computing each file's digest (the checksum used to
 * detect concurrent changes), parsing option values, and removing a guest from `rules.cfg`.
 */

import { splitList } from '../base/properties.ts'
import { sha1Hex } from '../base/random.ts'
import type { ConfigKeys } from '../model/guests.ts'
import type { HaConfig } from '../model/ha.ts'

const digestOf = (sections: Iterable<unknown>) => {
  const all = [...sections]
  return sha1Hex(all.length === 0 ? '' : JSON.stringify(all))
}

interface HasHa {
  ha: HaConfig
}

export const resourcesDigest = ({ ha }: HasHa) => digestOf(ha.resources.values())
export const rulesDigest = ({ ha }: HasHa) => digestOf(ha.rules.values())
export const groupsDigest = ({ ha }: HasHa) => digestOf(ha.groups)

/** Removes a resource, such as `vm:100`, from all rules. Deletes any rule that has no resources left. */
export function dropFromRules(ha: HaConfig, sid: string) {
  for (const [rule, { keys }] of ha.rules) {
    const remainingSids = splitList(keys.resources).filter((other) => other !== sid)
    if (remainingSids.length === 0) ha.rules.delete(rule)
    else keys.resources = remainingSids.join(',')
  }
}

/** Returns whether a boolean option such as `strict` is set. The API's schema only allows 0 and 1. */
export const isOn = (value: unknown) => value !== undefined && value !== null && Number(value) !== 0

/** Parses a node list such as `pve1:3,pve2` into a map from node name to priority, which defaults to 0. */
export function parseNodes(value: unknown): Map<string, number> {
  return new Map(
    splitList(value).map((entry) => {
      const [node = '', priority] = entry.split(':')
      return [node, Number(priority ?? 0)] as const
    }),
  )
}

/**
 * Returns the nodes that a node affinity rule prefers, with their priorities. A negative rule lists the nodes to avoid,
 * so it prefers all other nodes of the cluster equally.
 */
export function findPreferredNodes(keys: ConfigKeys, clusterNodes: string[]): Map<string, number> {
  const listedNodes = parseNodes(keys.nodes)
  if (keys.affinity !== 'negative') return listedNodes

  const otherNodes = clusterNodes.filter((node) => !listedNodes.has(node))
  return new Map(otherNodes.map((node) => [node, 0]))
}
