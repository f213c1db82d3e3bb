/**
 * Finds the Proxmox task that a job may have started just before a crash, or with a request whose response was lost.
 *
 * In those cases the job doesn't have the task's ID (UPID), so we search the node's task list. A task belongs to the
 * job if it started after the job was ordered, was started by the same user and token, has the expected type and target
 * (such as a VMID), and hasn't been reserved by another job or step.
 *
 * Task times use the clock of their node, and clocks differ, so we first convert the time of the order to that node's
 * clock.
 */
import { bestEffort } from '../../../core/observed.ts'
import { noNode } from '../../../core/order.ts'
import type { ProxmoxWriterPort } from '../../../core/ports.ts'
import type { TaskRequest } from '../../../core/step-runner.ts'
import type { RunOptions } from '../run-options.ts'

/** Allowance for the error in comparing two nodes' clocks, which we can't read at exactly the same moment. */
const clockSlackSeconds = 2
/** Allowance for the clock difference between two hosts that run Quorum. Nothing keeps their clocks in sync. */
export const hostSlackSeconds = 30

/**
 * Finds and reserves the task that an earlier run of this job started for `request`. Returns its UPID, or `undefined`
 * if there is none.
 *
 * The search starts from the time of the order, which is part of the signed job. So it also works if Redis has lost the
 * journal entry.
 */
export async function findOwnTask(request: TaskRequest, options: RunOptions): Promise<string | undefined> {
  const { ports, record, proxmox } = options
  const { by: client = proxmox() } = request

  const sinceSeconds = await readOrderTime(request.node, client, options)
  const tasks = await listTasks(client, request, sinceSeconds)
  if (tasks.length === 0) return undefined

  // The job's known tasks belong to other steps, or to earlier iterations of this step.
  const knownUpids = await ports.jobStore.upids(record.id)
  const { user, tokenid } = client.identity

  for (const task of tasks) {
    const isOurToken = task.user === user && (tokenid === undefined || task.tokenid === tokenid)
    const isSameKind = request.types.includes(task.type) && (request.id === undefined || task.id === request.id)
    if (!isOurToken || !isSameKind || knownUpids.includes(task.upid)) continue

    const candidate = { upid: task.upid, id: task.id, running: task.endtime === undefined }
    if (request.isOurs && !(await request.isOurs(candidate))) continue

    const isReserved = await ports.jobStore.reserveTask(record.cluster, task.upid, record.id)
    if (isReserved) return task.upid
  }
  return undefined
}

/** Returns when the job was ordered, in seconds on the clock of `node`. */
async function readOrderTime(
  node: string,
  client: Pick<ProxmoxWriterPort, 'nodeTime'>,
  options: RunOptions,
): Promise<number> {
  const { ports, proxmox, record } = options
  // `record.since` uses the clock of `record.node`, so it only needs converting for other nodes.
  if (node === record.node) return record.since

  const readOrderNodeTime = async () => (record.node === noNode ? undefined : proxmox().nodeTime(record.node))
  const [orderNodeTime, nodeTime] = await Promise.all([
    bestEffort(readOrderNodeTime(), 'the clock of this host stands in'),
    client.nodeTime(node),
  ])
  // Shift the time by the difference between the two clocks. If `node` is 5 s ahead, an order at 100 was at 105 there.
  if (orderNodeTime !== undefined) return record.since + nodeTime - orderNodeTime - clockSlackSeconds

  // The job's node is offline or the job has none, so work out the order's age with this host's clock instead.
  const ageSeconds = (ports.now() - record.askedAt) / 1000
  return nodeTime - ageSeconds - hostSlackSeconds
}

async function listTasks(client: Pick<ProxmoxWriterPort, 'tasks'>, request: TaskRequest, sinceSeconds: number) {
  // Proxmox can only filter by VMID. The caller compares other kinds of ID, such as file names.
  const isVmid = /^\d+$/.test(request.id ?? '')

  const lists = request.types.map((type) => {
    const filter = { source: 'all', since: Math.floor(sinceSeconds), typefilter: type } as const
    return client.tasks(request.node, isVmid ? { ...filter, vmid: Number(request.id) } : filter)
  })
  return (await Promise.all(lists)).flat()
}
