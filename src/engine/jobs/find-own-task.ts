/**
 * Finds the Proxmox task that a job may have started before a crash, or whose answer was lost.
 *
 * The job then lacks the task's id (UPID), so it searches the node's task list. A task is its own if it began after the
 * order, was started by the same user and token, has the expected type and subject, and is not claimed by another job
 * or step.
 *
 * Tasks are dated by the clock of their node, and clocks differ. So the time of the order is converted to that node's
 * clock first.
 */
import { bestEffort } from '../../core/observed.ts'
import { noNode } from '../../core/order.ts'
import type { ProxmoxWriterPort } from '../../core/ports.ts'
import type { TaskEffect } from '../../core/worker.ts'
import type { RunOptions } from './run-options.ts'

const maxListedTasks = 500

/** How far the clocks of two nodes may seem to differ because they are read one after the other. */
const clockSlackSeconds = 2
/** How far the clocks of two hosts of Quorum may differ. Nothing keeps them in step. */
export const hostSlackSeconds = 30

/**
 * Searches the cluster for a task that an earlier run of this job has caused. The search begins at the time of the
 * order, which is part of the signed order, so that it also works when Redis has lost the intent.
 */
export async function findOwnTask(effect: TaskEffect, options: RunOptions): Promise<string | undefined> {
  const { ports, record, proxmox } = options
  const { by: client = proxmox() } = effect

  const sinceSeconds = await readOrderTime(effect.node, client, options)
  const tasks = await listTasks(client, effect, sinceSeconds)
  if (tasks.length === 0) return undefined

  // These belong to other steps, or to earlier iterations of this step.
  const knownUpids = await ports.runs.upids(record.id)
  const { user, tokenid } = client.identity

  for (const task of tasks) {
    const isOurToken = task.user === user && (tokenid === undefined || task.tokenid === tokenid)
    const isSameKind = effect.types.includes(task.type) && (effect.id === undefined || task.id === effect.id)
    if (!isOurToken || !isSameKind || knownUpids.includes(task.upid)) continue

    const candidate = { upid: task.upid, id: task.id, running: task.endtime === undefined }
    if (effect.isOurs && !(await effect.isOurs(candidate))) continue

    const isClaimed = await ports.runs.claimTask(record.cluster, task.upid, record.id)
    if (isClaimed) return task.upid
  }
  return undefined
}

/** When the job was ordered, in seconds on the clock of this node. */
async function readOrderTime(
  node: string,
  client: Pick<ProxmoxWriterPort, 'nodeTime'>,
  options: RunOptions,
): Promise<number> {
  const { ports, proxmox, record } = options
  // The order was dated by the clock of `record.node`.
  if (node === record.node) return record.since

  const readOrderNodeTime = async () => (record.node === noNode ? undefined : proxmox().nodeTime(record.node))
  const [orderNodeTime, nodeTime] = await Promise.all([
    bestEffort(readOrderNodeTime(), 'the clock of this host stands in'),
    client.nodeTime(node),
  ])
  if (orderNodeTime !== undefined) return record.since + nodeTime - orderNodeTime - clockSlackSeconds

  // That node is offline, or there is none, so the age of the order is taken from the clock of this host.
  const ageSeconds = (ports.now() - record.askedAt) / 1000
  return nodeTime - ageSeconds - hostSlackSeconds
}

async function listTasks(client: Pick<ProxmoxWriterPort, 'tasks'>, effect: TaskEffect, sinceSeconds: number) {
  // Proxmox filters by VMID only. The caller compares other ids, such as the name of a file.
  const isVmid = /^\d+$/.test(effect.id ?? '')

  const lists = effect.types.map((type) => {
    const filter = { source: 'all', since: Math.floor(sinceSeconds), typefilter: type, limit: maxListedTasks } as const
    return client.tasks(effect.node, isVmid ? { ...filter, vmid: Number(effect.id) } : filter)
  })
  return (await Promise.all(lists)).flat()
}
