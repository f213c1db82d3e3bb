/** Formats a node's state and usage for node-table.ts and the `node status`, `status` and `why` commands. */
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

/** Returns the node's state as text, such as `online` or `online, drained`. */
export function describeNodeState({ name, status }: Node, drains: readonly DrainedNode[], strings: Strings): string {
  const state = strings.nodeStates[status]
  return drains.some(({ node }) => node === name) ? interpolate(strings.hosts.drainedState, { state }) : state
}

const nodeTones: Record<Node['status'], Tone> = { online: 'good', offline: 'bad', unknown: 'unknown' }

function nodeCpuCell({ cpu }: Node): Cell {
  const percent = percentOf(cpu, 1)
  return { text: `${percent} %`, percent }
}

/** What Quorum knows about the nodes beyond Proxmox's own list. */
interface NodeNotes {
  drains: readonly DrainedNode[]
  /** The nodes that are powered off on purpose. */
  spares: readonly string[]
  /** The nodes that are powered on but cut off from the cluster. */
  cutOffNodes: readonly string[]
}

/**
 * Builds a table row with the node's name, state, CPU, memory and uptime. The usage of a node without current
 * statistics, such as an offline node, is shown as unknown because its last values are outdated.
 */
export function nodeRow(node: Node, { drains, spares, cutOffNodes }: NodeNotes, strings: Strings): (string | Cell)[] {
  const state: Cell = { text: describeNodeState(node, drains, strings), tone: nodeTones[node.status] }
  const isDrained = drains.some((drain) => drain.node === node.name)
  if (isDrained && isUp(node)) state.tone = 'warning'
  if (hasLeftCluster(node) && cutOffNodes.includes(node.name)) state.text = strings.hosts.cutOffState
  if (spares.includes(node.name)) {
    state.text = strings.hosts.spare.state
    state.tone = 'off'
  }

  if (!hasStatistics(node)) return [node.name, state, strings.common.unknown, strings.common.unknown, '']
  const memory = usageCell(node.memory, node.maxMemory)
  return [node.name, state, nodeCpuCell(node), memory, formatDuration(node.uptime)]
}

/** Builds the reply to a question about a spare node (one that is powered off on purpose). */
export const spareNodeCard = (node: string, { hosts }: Strings): Answer => ({
  title: interpolate(hosts.spare.title, { node }),
  state: 'info',
  text: hosts.spare.text,
})
