/**
 * Checks a lesson's goals about the nodes of the student's simulated cluster, pve1 to pve3: which are online, their
 * cluster, their package repositories and their network bridges.
 *
 * Each function returns what is missing, so an empty list means that the goal is met. A finding also has the commands
 * that would supply it, which only the last hint shows. `any` in place of a name leaves the choice to the student.
 */
import { checkNodes } from '../../../cluster/nodes/node-check.ts'
import { readNodes } from '../../../cluster/nodes/node-facts.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { HostInterface } from '../../../proxmox/port.ts'
import type { LessonFacts } from '../lesson.ts'
import { nodeNames } from '../starting-steps.ts'
import { type GoalFinding, missing } from './finding.ts'
import { any, type CheckOf } from './schema.ts'

export function checkOnline(nodes: readonly string[], { onlineNodes }: LessonFacts): GoalFinding[] {
  const offline = nodes.filter((node) => !onlineNodes.includes(node))
  if (offline.length === 0) return []
  return [missing('offline', { nodes: offline.join(', ') }, ...offline.map((node) => `learn restore ${node}`))]
}

/** One node is offline, and the other two have quorum. */
export function checkOffline({ offline: node }: CheckOf<'offline'>, { onlineNodes }: LessonFacts): GoalFinding[] {
  if (onlineNodes.length < 2) return [missing('noQuorum', {}, 'learn restore')]
  if (node !== any) return onlineNodes.includes(node) ? [missing('stillOnline', { node }, `learn cut ${node}`)] : []
  return onlineNodes.length === nodeNames.length ? [missing('allOnline', {}, 'learn cut pve3')] : []
}

export async function checkCluster(
  { cluster: name, nodes }: CheckOf<'cluster'>,
  facts: LessonFacts,
): Promise<GoalFinding[]> {
  const { cluster, members } = await facts.proxmox.clusterStatus({ signal: facts.signal })
  if (!cluster) {
    const joins = nodes.filter((node) => node !== 'pve1').map((node) => `cluster join ${node}`)
    return [missing('noCluster', {}, `cluster create ${name === any ? 'shop' : name}`, ...joins)]
  }

  const hasOtherName = name !== any && cluster.name.toLowerCase() !== name.toLowerCase()
  if (hasOtherName) return [missing('otherCluster', { name, has: cluster.name }, 'learn reset')]

  const memberNames = members.map((member) => member.name)
  const unexpectedMembers = memberNames.filter((node) => !nodes.includes(node))
  if (unexpectedMembers.length > 0) return unexpectedMembers.map((node) => missing('joined', { node }, 'learn reset'))

  const outside = nodes.filter((node) => !memberNames.includes(node))
  if (outside.length > 0) return outside.map((node) => missing('notJoined', { node }, `cluster join ${node}`))
  return checkOnline(nodes, facts)
}

export async function checkUpdates({ updates: nodes }: CheckOf<'updates'>, facts: LessonFacts): Promise<GoalFinding[]> {
  const offline = checkOnline(nodes, facts)
  if (offline.length > 0) return offline

  return checkNodes(await readNodes(facts.proxmox, undefined, facts.signal))
    .filter(({ topic, verdict, node }) => topic === 'updates' && verdict !== 'pass' && nodes.includes(node))
    .map(({ node }) => missing('noUpdates', { node }, `node set ${node} repository:no-subscription`))
}

export async function checkBridge(check: CheckOf<'bridge'>, facts: LessonFacts): Promise<GoalFinding[]> {
  const { card, nodes } = check
  const offline = checkOnline(nodes, facts)
  if (offline.length > 0) return offline

  const present = await requestEach(nodes, async (node) => ({ node, names: await readBridges(node, card, facts) }))
  const bridge = check.bridge === any ? findMostCommonName(present.flatMap(({ names }) => names)) : check.bridge

  return present
    .filter(({ names }) => !names.includes(bridge))
    .map(({ node, names: [has] }) => {
      const create = `node network ${node} ${bridge} type:bridge ports:${card}`
      if (has === undefined) return missing('noBridge', { node, card }, create)
      return missing('otherBridgeName', { node, card, has, bridge }, `node network ${node} ${has} remove:true`, create)
    })
}

/** A student who has no bridge yet gets the name that Proxmox would suggest. */
function findMostCommonName(names: readonly string[]): string {
  const count = (name: string): number => names.filter((other) => other === name).length
  return names.toSorted((a, b) => count(b) - count(a))[0] ?? 'vmbr1'
}

async function readBridges(node: string, card: string, { proxmox, signal }: LessonFacts): Promise<string[]> {
  const { interfaces } = await proxmox.hostNetwork(node, { signal })
  return interfaces
    .filter(({ iface, type, active }) => type === 'bridge' && active && iface !== 'vmbr0')
    .map(({ iface }) => iface)
    .filter((name) => usesCard(name, card, interfaces))
}

/** Directly, or through a bond or a VLAN such as `eno2.20`. */
function usesCard(name: string, card: string, interfaces: readonly HostInterface[]): boolean {
  if (name === card) return true
  const current = interfaces.find(({ iface }) => iface === name)
  if (!current) return false

  const others = interfaces.filter((one) => one !== current)
  const underlying = [...current.ports, ...current.slaves, current.rawDevice ?? name.replace(/\.\d+$/, '')]
  return underlying.some((port) => usesCard(port, card, others))
}
