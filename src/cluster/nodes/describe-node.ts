import { percentOf, usageCell } from '../../core/cards/marks.ts'
import type { Answer } from '../../core/command.ts'
import { hasLeftCluster, hasStatistics, isUp } from '../../core/evidence/node-liveness.ts'
import { interpolate } from '../../core/language.ts'
import type { Tone } from '../../core/message.ts'
import type { Strings } from '../../core/ports.ts'
import type { Cell } from '../../core/table.ts'
import { formatDuration } from '../../core/time.ts'
import type { Node } from '../../proxmox/port.ts'
import type { DrainedNode } from './maintenance/drains.ts'

/** `online`, or `online, drained`. */
export function describeNodeState({ name, status }: Node, drains: readonly DrainedNode[], strings: Strings): string {
  const state = strings.nodeStates[status]
  return drains.some(({ node }) => node === name) ? interpolate(strings.hosts.drainedState, { state }) : state
}

const nodeTones: Record<Node['status'], Tone> = { online: 'good', offline: 'bad', unknown: 'unknown' }

function nodeCpuCell({ cpu, cpus }: Node, { labels }: Strings): Cell {
  const percent = percentOf(cpu, 1)
  return { text: interpolate(labels.cpuShare, { percent, cores: cpus }), short: `${percent} %`, percent }
}

/** What Quorum knows of the nodes beyond Proxmox's list. */
interface NodeNotes {
  drains: readonly DrainedNode[]
  spares: readonly string[]
  cutOffNodes: readonly string[]
}

/** Name, state, CPU, memory and uptime. The last values of an offline node are outdated, so they are shown as unknown. */
export function nodeRow(node: Node, { drains, spares, cutOffNodes }: NodeNotes, strings: Strings): (string | Cell)[] {
  const state: Cell = { text: describeNodeState(node, drains, strings), tone: nodeTones[node.status] }
  const isDrained = drains.some((drain) => drain.node === node.name)
  if (isDrained && isUp(node)) state.tone = 'warning'
  if (hasLeftCluster(node) && cutOffNodes.includes(node.name)) state.short = strings.hosts.cutOffState
  if (spares.includes(node.name)) {
    state.short = strings.hosts.spare.state
    state.tone = 'off'
  }

  if (!hasStatistics(node)) return [node.name, state, strings.common.unknown, strings.common.unknown, '']
  const memory = usageCell(node.memory, node.maxMemory)
  return [node.name, state, nodeCpuCell(node, strings), memory, formatDuration(node.uptime)]
}

/** The answer to any question about a node that is off on purpose. */
export const spareNodeCard = (node: string, { hosts }: Strings): Answer => ({
  title: interpolate(hosts.spare.title, { node }),
  state: 'info',
  text: hosts.spare.text,
})
