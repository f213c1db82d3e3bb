/**
 * Checks a lesson's goals about the nodes of the student's simulated cluster (pve1 to pve3): which are online, their
 * cluster membership, their package repositories and their network bridges.
 *
 * Each check returns a finding (created by `missing`) for everything that is still to do, so an empty list means that
 * the goal is met. A finding also has the commands that would fix it, which only the last hint reveals. Where a lesson
 * has `any` instead of a name, the choice is left to the student.
 */
import { checkNodes } from '../../../cluster/nodes/node-check.ts'
import { readNodes } from '../../../cluster/nodes/node-facts.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { HostInterface } from '../../../proxmox/port.ts'
import type { LessonFacts } from '../lesson.ts'
import { nodeNames } from '../starting-steps.ts'
import { type GoalFinding, missing } from './finding.ts'
import { anyValue, type CheckOf } from './schema.ts'

export function checkOnline(nodes: readonly string[], { onlineNodes }: LessonFacts): GoalFinding[] {
  const offline = nodes.filter((node) => !onlineNodes.includes(node))
  if (offline.length === 0) return []
  return [missing('offline', { nodes: offline.join(', ') }, ...offline.map((node) => `learn restore ${node}`))]
}

/** Checks that the given node (or any node) is offline while the other two are online, and so keep quorum. */
export function checkOffline({ offline: node }: CheckOf<'offline'>, { onlineNodes }: LessonFacts): GoalFinding[] {
  if (onlineNodes.length < 2) return [missing('noQuorum', {}, 'learn restore')]
  if (node !== anyValue)
    return onlineNodes.includes(node) ? [missing('stillOnline', { node }, `learn cut ${node}`)] : []
  return onlineNodes.length === nodeNames.length ? [missing('allOnline', {}, 'learn cut pve3')] : []
}

/** Checks that the cluster exists under the required name, and has exactly the required nodes, all online. */
export async function checkCluster(
  { cluster: name, nodes }: CheckOf<'cluster'>,
  facts: LessonFacts,
): Promise<GoalFinding[]> {
  const { cluster, members } = await facts.proxmox.clusterStatus({ signal: facts.signal })
  if (!cluster) {
    const joins = nodes.filter((node) => node !== 'pve1').map((node) => `cluster join ${node}`)
    return [missing('noCluster', {}, `cluster create ${name === anyValue ? 'shop' : name}`, ...joins)]
  }

  const hasOtherName = name !== anyValue && cluster.name.toLowerCase() !== name.toLowerCase()
  if (hasOtherName) return [missing('otherCluster', { name, has: cluster.name }, 'learn reset')]

  const memberNames = members.map((member) => member.name)
  const unexpectedMembers = memberNames.filter((node) => !nodes.includes(node))
  if (unexpectedMembers.length > 0) return unexpectedMembers.map((node) => missing('joined', { node }, 'learn reset'))

  const outside = nodes.filter((node) => !memberNames.includes(node))
  if (outside.length > 0) return outside.map((node) => missing('notJoined', { node }, `cluster join ${node}`))
  return checkOnline(nodes, facts)
}

/** Checks that the nodes can get package updates, using the `updates` topic of the general node checks. */
export async function checkUpdates({ updates: nodes }: CheckOf<'updates'>, facts: LessonFacts): Promise<GoalFinding[]> {
  const offline = checkOnline(nodes, facts)
  if (offline.length > 0) return offline

  return checkNodes(await readNodes(facts.proxmox, undefined, facts.signal))
    .filter(({ topic, verdict, node }) => topic === 'updates' && verdict !== 'pass' && nodes.includes(node))
    .map(({ node }) => missing('noUpdates', { node }, `node set ${node} repository:no-subscription`))
}

/** Checks that each node has a bridge on the network card `card`, with the same name on all of them. */
export async function checkBridge(check: CheckOf<'bridge'>, facts: LessonFacts): Promise<GoalFinding[]> {
  const { card, nodes } = check
  const offline = checkOnline(nodes, facts)
  if (offline.length > 0) return offline

  const bridgesByNode = await requestEach(nodes, async (node) => ({
    node,
    names: await readBridges(node, card, facts),
  }))
  // If the student may choose the name, expect the one that most nodes already use.
  const bridge =
    check.bridge === anyValue ? findMostCommonName(bridgesByNode.flatMap(({ names }) => names)) : check.bridge

  return (
    bridgesByNode
      .filter(({ names }) => !names.includes(bridge))
      // `has` is the name of the bridge that the node has on this card instead, if any.
      .map(({ node, names: [has] }) => {
        const create = `node network ${node} ${bridge} type:bridge ports:${card}`
        if (has === undefined) return missing('noBridge', { node, card }, create)
        return missing(
          'otherBridgeName',
          { node, card, has, bridge },
          `node network ${node} ${has} remove:true`,
          create,
        )
      })
  )
}

/** Returns the most frequent bridge name. If there's no bridge yet, returns `vmbr1`, as Proxmox would suggest. */
function findMostCommonName(names: readonly string[]): string {
  const count = (name: string): number => names.filter((other) => other === name).length
  return names.toSorted((a, b) => count(b) - count(a))[0] ?? 'vmbr1'
}

/** Lists the node's active bridges that use the network card, except for the default bridge `vmbr0`. */
async function readBridges(node: string, card: string, { proxmox, signal }: LessonFacts): Promise<string[]> {
  const { interfaces } = await proxmox.hostNetwork(node, { signal })
  return interfaces
    .filter(({ iface, type, active }) => type === 'bridge' && active && iface !== 'vmbr0')
    .map(({ iface }) => iface)
    .filter((name) => usesCard(name, card, interfaces))
}

/** Returns whether the interface `name` uses the network card, directly or via a bond or a VLAN like `eno2.20`. */
function usesCard(name: string, card: string, interfaces: readonly HostInterface[]): boolean {
  if (name === card) return true
  const current = interfaces.find(({ iface }) => iface === name)
  if (!current) return false

  // Leave this interface out of the recursion, so that it ends even if interfaces refer to themselves.
  const others = interfaces.filter((candidate) => candidate !== current)
  // Follow a bridge's `ports`, a bond's `slaves`, and a VLAN's parent (`rawDevice`, or `eno2` for `eno2.20`).
  const underlying = [...current.ports, ...current.slaves, current.rawDevice ?? name.replace(/\.\d+$/, '')]
  return underlying.some((port) => usesCard(port, card, others))
}
