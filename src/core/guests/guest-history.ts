/**
 * Which guest had a VMID at which time. Proxmox gives a free VMID to the next guest, and a container has no id of its own, so
 * guests are told apart by the tasks that deleted, created and restored them. All times are seconds on the cluster's clock.
 */
import { hasLeftCluster, isUp } from '../evidence/node-liveness.ts'
import { hasSucceeded } from '../evidence/task-exit.ts'
import { bestEffort } from '../observed.ts'
import { requestEach } from '../parallel.ts'
import type { ProxmoxPort } from '../ports.ts'

type Task = Awaited<ReturnType<ProxmoxPort['tasks']>>[number]
type Resources = Awaited<ReturnType<ProxmoxPort['resources']>>

/** A moment at which a VMID was freed or given to a guest. */
export type VmidEvent =
  | { kind: 'deleted' | 'created'; atSeconds: number }
  | { kind: 'restored'; atSeconds: number; backupAtSeconds: number }

/** More than the task index of a node holds. */
const taskLimit = 10_000
const restoreLogLineCount = 100

/** The events of each of these VMIDs, oldest first, with one request per online node. */
export async function readVmidEvents(
  proxmox: ProxmoxPort,
  resources: Pick<Resources, 'nodes' | 'guests'>,
  vmids: readonly number[],
): Promise<Map<number, VmidEvent[]>> {
  if (vmids.length === 0) return new Map()

  const tasksByVmid = new Map(vmids.map((vmid): [number, Task[]] => [vmid, []]))
  for (const task of await readSucceededTasks(proxmox, resources, vmids)) tasksByVmid.get(Number(task.id))?.push(task)

  const entries = await requestEach(
    [...tasksByVmid],
    async ([vmid, tasks]) => [vmid, await toEvents(proxmox, tasks)] as const,
  )
  return new Map(entries)
}

/** Reads the tasks of all online nodes, oldest first. Proxmox can filter them for one VMID, but not for several. */
async function readSucceededTasks(
  proxmox: ProxmoxPort,
  { nodes, guests }: Pick<Resources, 'nodes' | 'guests'>,
  vmids: readonly number[],
): Promise<Task[]> {
  const filter: Parameters<ProxmoxPort['tasks']>[1] = { source: 'all', limit: taskLimit }
  if (vmids.length === 1) filter.vmid = vmids[0]!

  const nodeOfGuest = guests.find(({ vmid }) => vmid === filter.vmid)?.node
  const online = nodes.filter((node) => !hasLeftCluster(node))
  const lists = await requestEach(online, ({ name, status }) => {
    if (name === nodeOfGuest && isUp({ status })) return proxmox.tasks(name, filter)
    return bestEffort(
      // A node that has just failed is still listed as online, and must not hold up a click.
      proxmox.tasks(name, filter, { wait: 'probe' }),
      'as for an offline node, the creation time of the guest then decides',
      [],
    )
  })

  // Lists begin with the newest task. Reversing them keeps the order of tasks that began in the same second.
  const tasks = lists.flat().filter(hasSucceeded).reverse()
  return tasks.sort((a, b) => a.starttime - b.starttime)
}

async function toEvents(proxmox: ProxmoxPort, tasks: readonly Task[]): Promise<VmidEvent[]> {
  const events: VmidEvent[] = []
  let isFree = false

  for (const task of tasks) {
    const action = /^(?:qm|vz)(\w+)$/.exec(task.type)?.[1]
    if (action === 'destroy') events.push({ kind: 'deleted', atSeconds: task.starttime })
    if (action === 'create') events.push({ kind: 'created', atSeconds: task.starttime })
    if (action === 'restore' && isFree) events.push(await readRestore(proxmox, task))
    if (action !== undefined) isFree = action === 'destroy'
  }
  return events
}

/** A restore into a free VMID brings a deleted guest back if the backup is of that VMID. Only the log names the backup. */
async function readRestore(proxmox: ProxmoxPort, { upid, id, node, starttime: atSeconds }: Task): Promise<VmidEvent> {
  const log = (await proxmox.taskLog(upid, { start: 0, limit: restoreLogLineCount })).lines.join('\n')

  // Proxmox Backup Server names a backup by its time in UTC.
  const [, utcTime] = new RegExp(`\\b(?:vm|ct)/${id}/([\\d-]{10}T[\\d:]{8}Z)`).exec(log) ?? []
  if (utcTime) return { kind: 'restored', atSeconds, backupAtSeconds: Date.parse(utcTime) / 1000 }

  // The name of a vzdump file has the local time of the node.
  const [, date, time] = new RegExp(`vzdump-(?:qemu|lxc)-${id}-([\\d_]{10})-([\\d_]{8})`).exec(log) ?? []
  if (!date || !time) return { kind: 'created', atSeconds }

  const localSeconds = Date.parse(`${date.replaceAll('_', '-')}T${time.replaceAll('_', ':')}Z`) / 1000
  return { kind: 'restored', atSeconds, backupAtSeconds: localSeconds - (await proxmox.utcOffsetSeconds(node)) }
}

/** Numbers the guests that have had a VMID. A restored guest has the number of the one that was backed up. */
function findGeneration(events: readonly VmidEvent[], atSeconds: number): number {
  // A guest that is seen in the second of its deletion was seen before it.
  const past = events.filter((event) => event.atSeconds + (event.kind === 'deleted' ? 1 : 0) <= atSeconds)
  const last = past.at(-1)
  return last?.kind === 'restored' ? findGeneration(past.slice(0, -1), last.backupAtSeconds) : past.length
}

/** Whether the guest that had the VMID at this time is the one that has it now. */
export const isSameGuestSince = (events: readonly VmidEvent[], atSeconds: number): boolean =>
  findGeneration(events, atSeconds) === findGeneration(events, Number.POSITIVE_INFINITY)
