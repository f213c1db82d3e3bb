import type { Blueprint } from './schema.ts'

/** The blueprint with each node spelled as in `knownNames`, because Proxmox tells `PVE1` from `pve1` and people do not. */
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
  for (const one of storage) if (one.nodes) one.nodes = one.nodes.map(respell)
  for (const one of [...guests, ...validate]) one.node = respell(one.node)
  for (const [rule, priorities] of Object.entries(ha.prefer)) {
    ha.prefer[rule] = Object.fromEntries(
      Object.entries(priorities).map(([node, priority]) => [respell(node), priority]),
    )
  }
  for (const { expect } of validate) {
    for (const [vmid, node] of Object.entries(expect)) expect[vmid] = respell(node)
  }
  return blueprint
}
