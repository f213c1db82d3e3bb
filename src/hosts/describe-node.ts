import { fill } from '../core/language.ts'
import type { Words } from '../core/ports.ts'
import type { Node } from '../proxmox/port.ts'
import type { DrainedNode } from './drains.ts'

/** `online`, or `online, drained`. */
export function describeNodeState({ name, status }: Node, drains: readonly DrainedNode[], words: Words): string {
  const state = words.nodeStates[status]
  return drains.some(({ node }) => node === name) ? fill(words.hosts.drainedState, { state }) : state
}

/** Whether the load of a node is current. An online node has none in its first seconds, or while its `pvestatd` hangs. */
export const hasStatistics = ({ status, maxMemory }: Node): boolean => status === 'online' && maxMemory > 0
