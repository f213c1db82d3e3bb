/** Helpers for the node names in a blueprint (a YAML file that describes a cluster). */
import type { Blueprint } from './schema.ts'

/** Returns the nodes in the blueprint's `cluster` section, or an empty list if it has no such section. */
export function listClusterNodes({ cluster }: Blueprint): string[] {
  return cluster ? [cluster.first, ...cluster.join] : []
}

/**
 * Returns a copy of the blueprint in which each node name has the same letter case as in `knownNames`. Node names are
 * case-sensitive in Proxmox, but users may write `PVE1` for `pve1`. Unknown names are left unchanged.
 */
export function respellNodes(original: Blueprint, knownNames: readonly string[]): Blueprint {
  function respell(name: string): string {
    if (knownNames.includes(name)) return name
    return knownNames.find((known) => known.toLowerCase() === name.toLowerCase()) ?? name
  }

  const blueprint = structuredClone(original)
  const { cluster, storage, guests, ha, validate } = blueprint

  if (cluster) {
    cluster.first = respell(cluster.first)
    cluster.join = cluster.join.map(respell)
  }
  for (const section of storage) {
    if (section.nodes) section.nodes = section.nodes.map(respell)
  }
  for (const guest of guests) guest.node = respell(guest.node)
  for (const [rule, priorities] of Object.entries(ha.prefer)) {
    ha.prefer[rule] = Object.fromEntries(
      Object.entries(priorities).map(([node, priority]) => [respell(node), priority]),
    )
  }
  for (const drill of validate) {
    drill.node = respell(drill.node)
    for (const [vmid, node] of Object.entries(drill.expect)) drill.expect[vmid] = respell(node)
  }

  return blueprint
}
