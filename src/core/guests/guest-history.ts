/**
 * Reconstructs which guest had a VMID at which time.
 *
 * Proxmox reuses free VMIDs, and a container has no other unique ID. So we distinguish guests by the tasks that
 * deleted, created and restored them. All times are in seconds, on the cluster's clock.
 */
import { hasLeftCluster, isUp } from '../evidence/node-liveness.ts'
import { hasSucceeded } from '../evidence/task-exit.ts'
import { bestEffort } from '../observed.ts'
import { requestEach } from '../parallel.ts'
import type { ProxmoxPort } from '../ports.ts'

export type Task = Awaited<ReturnType<ProxmoxPort['tasks']>>[number]
type Resources = Awaited<ReturnType<ProxmoxPort['resources']>>

/** A point in time at which a VMID was freed or assigned to a guest. */
export type VmidEvent =
  { kind: 'deleted' | 'created'; atSeconds: number } | { kind: 'restored'; atSeconds: number; backupAtSeconds: number }

const restoreLogLineCount = 100

/** Fetches the events of each VMID, oldest first. Makes one task list request per online node. */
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

/**
 * Fetches the successful tasks of all online nodes, oldest first. Proxmox can only filter by a single VMID, so the
 * result is unfiltered if there are several.
 */
async function readSucceededTasks(
  proxmox: ProxmoxPort,
  { nodes, guests }: Pick<Resources, 'nodes' | 'guests'>,
  vmids: readonly number[],
): Promise<Task[]> {
  const filter: Parameters<ProxmoxPort['tasks']>[1] = { source: 'all' }
  if (vmids.length === 1) filter.vmid = vmids[0]!

  const nodeOfGuest = guests.find(({ vmid }) => vmid === filter.vmid)?.node
  const online = nodes.filter((node) => !hasLeftCluster(node))
  const lists = await requestEach(online, ({ name, status }) => {
    // The guest's own node must respond. The other nodes' lists are optional.
    if (name === nodeOfGuest && isUp({ status })) return proxmox.tasks(name, filter)
    return bestEffort(
      // Use a short timeout. A node that has just failed is still listed as online and mustn't delay the user's click.
      proxmox.tasks(name, filter, { wait: 'probe' }),
      'as for an offline node, the creation time of the guest then decides',
      [],
    )
  })

  // Proxmox lists the newest task first. Reverse before sorting, so that tasks from the same second stay in order.
  const tasks = lists.flat().filter(hasSucceeded).reverse()
  return tasks.sort((a, b) => a.starttime - b.starttime)
}

/** Converts the tasks of one VMID, oldest first, to events. A restore only counts if it follows a deletion. */
async function toEvents(proxmox: ProxmoxPort, tasks: readonly Task[]): Promise<VmidEvent[]> {
  const events: VmidEvent[] = []
  let isVmidFree = false

  for (const task of tasks) {
    const action = /^(?:qm|vz)(\w+)$/.exec(task.type)?.[1]
    if (action === 'destroy') events.push({ kind: 'deleted', atSeconds: task.starttime })
    if (action === 'create') events.push({ kind: 'created', atSeconds: task.starttime })
    if (action === 'restore' && isVmidFree) events.push(await readRestore(proxmox, task))
    if (action !== undefined) isVmidFree = action === 'destroy'
  }
  return events
}

/**
 * Returns the event for a restore into a free VMID. Restoring a backup of the same VMID brings a deleted guest back,
 * while any other backup creates a new guest. Only the task log says which backup was used.
 */
async function readRestore(proxmox: ProxmoxPort, { upid, id, node, starttime: atSeconds }: Task): Promise<VmidEvent> {
  const log = (await proxmox.taskLog(upid, { start: 0, limit: restoreLogLineCount })).lines.join('\n')

  // Proxmox Backup Server names backups by their UTC time, as in `vm/100/2026-01-31T09:05:00Z`.
  const [, utcTime] = new RegExp(`\\b(?:vm|ct)/${id}/([\\d-]{10}T[\\d:]{8}Z)`).exec(log) ?? []
  if (utcTime) return { kind: 'restored', atSeconds, backupAtSeconds: Date.parse(utcTime) / 1000 }

  // A vzdump file name contains the node's local time, as in `vzdump-qemu-100-2026_01_31-09_05_00`.
  const [, date, time] = new RegExp(`vzdump-(?:qemu|lxc)-${id}-([\\d_]{10})-([\\d_]{8})`).exec(log) ?? []
  if (!date || !time) return { kind: 'created', atSeconds }

  const localSeconds = Date.parse(`${date.replaceAll('_', '-')}T${time.replaceAll('_', ':')}Z`) / 1000
  return { kind: 'restored', atSeconds, backupAtSeconds: localSeconds - (await proxmox.utcOffsetSeconds(node)) }
}

/**
 * Returns a number that identifies which of the VMID's successive guests existed at `atSeconds`. This is the number of
 * events up to that time: 1 after a creation, and 3 after a deletion and another creation. A restored guest gets the
 * same number as the guest that was backed up.
 */
function findGeneration(events: readonly VmidEvent[], atSeconds: number): number {
  // Shift deletions by one second: if a guest was seen in the same second as its deletion, it was seen first.
  const past = events.filter((event) => event.atSeconds + (event.kind === 'deleted' ? 1 : 0) <= atSeconds)
  const last = past.at(-1)
  return last?.kind === 'restored' ? findGeneration(past.slice(0, -1), last.backupAtSeconds) : past.length
}

/** Returns whether the guest that had the VMID at `atSeconds` is the same one that has it now. */
export const isSameGuestSince = (events: readonly VmidEvent[], atSeconds: number): boolean =>
  findGeneration(events, atSeconds) === findGeneration(events, Number.POSITIVE_INFINITY)
