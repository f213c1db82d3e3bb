import { allowedNodes, companions, nodeAffinityOf, preferredNodes, resourceAffinitiesOf } from '../affinity.ts'
import { receivingNodes } from '../receiving-nodes.ts'
import { entryOf, type Reason, reason, type WhyFacts } from './why-facts.ts'

/** For a running guest: which rule or event brought it to its node. Empty: unknown. */
export function explainNode(facts: WhyFacts): Reason[] {
  const { sid, affinities, manager, resource } = facts
  const entry = entryOf(facts)
  if (entry?.state !== 'started') return []
  const { node } = entry
  const home = manager?.services[sid]?.maintenanceNode
  if (home && home !== node) return [reason('away-for-maintenance', { node, home })]
  const leaving = leavingMaintenance(facts, node)
  if (leaving.length > 0) return leaving
  const affinity = nodeAffinityOf(affinities, sid)
  if (!affinity) return [explainWithoutPreference(facts, node)]
  const { name: rule, nodes } = affinity
  const available = preferredNodes(affinities, sid, availableNodes(facts)).filter((name) =>
    nodes.some((one) => one.node === name),
  )
  if (available.includes(node)) {
    const best = nodes.filter(({ priority }) => priority === nodes[0]!.priority).map((one) => one.node)
    if (best.includes(node)) return [reason('on-favourite', { node, rule })]
    return [reason('favourite-away', { node, rule, away: best.join(', ') })]
  }
  if (available.length === 0) {
    return [reason('favourite-away', { node, rule, away: nodes.map((one) => one.node).join(', ') })]
  }
  const apart = separatedGuests(facts).find((one) => available.includes(one.node))
  if (apart) return [reason('kept-apart', { node, rule: apart.rule, sids: apart.sid, away: apart.node })]
  if (resource && !resource.failback) return [reason('failback-off', { node, rule, home: available.join(', ') })]
  return []
}

function explainWithoutPreference({ affinities, sid, entries }: WhyFacts, node: string): Reason {
  const [rule] = resourceAffinitiesOf(affinities, 'together', sid)
  const present = companions(affinities, sid).filter(
    (one) => one !== sid && entries.some((entry) => entry.sid === one && entry.node === node),
  )
  if (!rule || present.length === 0) return reason('runs-as-wanted', { node })
  return reason('follows', { node, sids: present.join(', '), rule: rule.name })
}

/** Why HA finds no node for a guest whose node failed. */
export function explainNoTarget(facts: WhyFacts, node: string): Reason {
  const { sid, affinities } = facts
  const affinity = nodeAffinityOf(affinities, sid)
  const allowed = allowedNodes(affinities, sid, availableNodes(facts))
  if (affinity?.strict && allowed.length === 0) {
    const nodes = affinity.nodes.map((one) => one.node).join(', ')
    return reason('no-target-strict', { node, rule: affinity.name, nodes })
  }
  const apart = separatedGuests(facts)
  const isOccupied = (name: string) => apart.some((other) => other.node === name)
  if (!apart[0] || allowed.length === 0 || !allowed.every(isOccupied)) return reason('no-target', { node })
  return reason('no-target-apart', { node, rule: apart[0].rule, sids: apart.map((one) => one.sid).join(', ') })
}

export const leavingMaintenance = ({ manager }: WhyFacts, node: string): Reason[] =>
  manager?.nodes[node] === 'maintenance' ? [reason('leaving-maintenance', { node })] : []

/** Nodes on which HA may start guests. */
const availableNodes = ({ nodes, manager }: WhyFacts): string[] =>
  receivingNodes({ nodes: nodes.map(({ name, online }) => ({ name, status: online ? 'online' : 'offline' })), manager })

/** The guests that must not be on the same node as this one, and their nodes. */
const separatedGuests = ({ affinities, sid, entries }: WhyFacts): { sid: string; node: string; rule: string }[] =>
  resourceAffinitiesOf(affinities, 'apart', sid).flatMap(({ name, sids }) =>
    entries.flatMap((entry) =>
      entry.sid !== undefined && entry.sid !== sid && sids.includes(entry.sid)
        ? [{ sid: entry.sid, node: entry.node, rule: name }]
        : [],
    ),
  )
