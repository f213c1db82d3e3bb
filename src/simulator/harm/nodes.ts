/**
 * Detects the harm of taking a node down: tasks that are killed, and other nodes that lose quorum and are reset by
 * their watchdog. Both happen some time after the request, so we remember which request last switched each node.
 */
import type { Cause } from '../model/harm.ts'
import { isQuorate, type SimCluster, type SimNode } from '../model/model.ts'
import type { TaskRecord } from '../model/task-record.ts'
import { isTaskRunning } from '../system/tasks.ts'
import { recordHarm } from './record.ts'

const powerCauses = new WeakMap<SimNode, Cause | undefined>()
/** For each node without quorum, the node whose departure ended it, and the request that took that node down. */
const quorumLosses = new WeakMap<SimNode, { departed: string; cause: Cause | undefined }>()

/** Remembers the request that shuts the node down or switches its power. Pass `undefined` for an injected fault. */
export function notePowerChange(node: SimNode, cause: Cause | undefined): void {
  powerCauses.set(node, cause)
}

export const findPowerCause = (node: SimNode): Cause | undefined => powerCauses.get(node)

/** Consoles and a refresh of the package lists leave nothing half done. */
const HARMLESS_TASKS = new Set(['vncshell', 'vncproxy', 'aptupdate'])
/** These tasks only stop guests, which the node does anyway when it goes down. */
const STOPPING_TASKS = new Set(['stopall', 'qmshutdown', 'qmstop', 'vzshutdown', 'vzstop', 'hastop'])

/** Returns whether the task is still doing work that would be lost with its node. */
export function isBreakable(task: TaskRecord): boolean {
  if (!isTaskRunning(task) || task.stop.signal.aborted) return false

  const isPartOfBootOrShutdown = task.tag === 'pve-guests'
  return !isPartOfBootOrShutdown && !HARMLESS_TASKS.has(task.type) && !STOPPING_TASKS.has(task.type)
}

/** Records that these tasks end because `node` goes down. Call this before you stop them. */
export function noteKilledTasks(sim: SimCluster, node: SimNode, tasks: readonly TaskRecord[]): void {
  for (const { id, upid } of tasks.filter(isBreakable)) {
    const vmids = /^\d+$/.test(id) ? [Number(id)] : []
    recordHarm(sim, findPowerCause(node), { kind: 'task-killed', node: node.name, vmids, subject: upid })
  }
}

/** Returns the tasks on `node`, and those on other nodes that migrate or clone a guest to it. */
export const listDependentTasks = (sim: SimCluster, node: SimNode): TaskRecord[] =>
  sim.nodes.flatMap(({ tasks }) => tasks).filter((task) => task.node === node.name || task.targetNode === node.name)

/** Calls `change`, which changes the membership of `node`, and remembers which nodes lose quorum because of it. */
export function trackQuorum(sim: SimCluster, node: SimNode, change: () => void): void {
  const quorateBefore = sim.nodes.filter((other) => other !== node && isQuorate(sim, other))
  change()

  // A node that is only cut off from the network hasn't been taken down by its last power request.
  const cause = node.network === 'up' ? findPowerCause(node) : undefined
  quorumLosses.delete(node)
  for (const other of sim.nodes) {
    if (isQuorate(sim, other)) quorumLosses.delete(other)
    else if (quorateBefore.includes(other)) quorumLosses.set(other, { departed: node.name, cause })
  }
}

/** Records harm if the node's watchdog has expired because a request took another node down. */
export function noteWatchdogReset(sim: SimCluster, node: SimNode): void {
  const loss = quorumLosses.get(node)
  if (!loss) return

  const vmids = [...node.processes.keys()]
  recordHarm(sim, loss.cause, { kind: 'watchdog-reset', node: node.name, vmids, subject: loss.departed })
}
