/**
 * Reads the present state of many guests whose node has just booted or failed, with a few requests for each node.
 *
 * Proxmox's list of the whole cluster is cheap, but wrong at just these moments: it lags, and goes on calling the
 * guests of a dead node running. So it only tells where each guest is, and the state comes from that node's own list.
 */
import { type GuestCondition, judgeGuest, markOpenStarts } from '../../core/evidence/guest-condition.ts'
import { listAbsentNodes } from '../../core/evidence/node-liveness.ts'
import { observe } from '../../core/observed.ts'
import { requestEach } from '../../core/parallel.ts'
import type { Guest, Proxmox, Task } from '../../proxmox/port.ts'

/** More than the task index of a node holds. */
const maxTaskCount = 10_000

export const isStartTask = ({ type }: Task): boolean => /^(?:qm|vz)start$/.test(type)
export const isStopTask = ({ type }: Task): boolean => /^(?:qm|vz)(?:shutdown|stop)$/.test(type)

/** A guest with a process need not work. See `readConditions`. */
export const hasProcess = (guest: Pick<Guest, 'status'> | undefined): boolean =>
  guest !== undefined && guest.status !== 'stopped' && guest.status !== 'unknown'

/**
 * Those of these guests that exist, by VMID. Their nodes are asked, because the cluster's list is up to 10 s late, and keeps the last
 * state of guests whose node is off. Such guests are `unknown`, as are those of a node that does not answer.
 */
export async function readGuests(proxmox: Proxmox, vmids: readonly number[]): Promise<Map<number, Guest>> {
  const wantedVmids = new Set(vmids)
  const { guests, nodes } = await proxmox.resources()
  const listed = guests.filter(({ vmid }) => wantedVmids.has(vmid))
  const offlineNodes = listAbsentNodes(nodes)

  const reachable = listed.filter(({ node }) => !offlineNodes.includes(node))
  const lists = new Map(reachable.map(({ node, kind }) => [`${node}/${kind}`, { node, kind }]))
  const answers = await requestEach([...lists.values()], ({ node, kind }) =>
    observe(kind === 'qemu' ? proxmox.nodeVmStates(node) : proxmox.nodeGuests(node, kind)),
  )
  const rows = answers.flatMap((answer) => (answer.isKnown ? answer.value : []))
  const currentByVmid = new Map(rows.map((guest) => [guest.vmid, guest]))

  const entries = listed.map((guest) => {
    const { status = 'unknown', uptime = 0, name } = currentByVmid.get(guest.vmid) ?? {}
    return [guest.vmid, { ...guest, status, uptime, name: name || guest.name }] as const
  })
  return new Map(entries)
}

export type JudgedGuest = Guest & { condition: GuestCondition }

/** Like `readGuests`, and says whether each works. The tasks are read last, so that they include the start of every process. */
export async function readConditions(proxmox: Proxmox, vmids: readonly number[]): Promise<Map<number, JudgedGuest>> {
  const guests = [...(await readGuests(proxmox, vmids)).values()]
  const guestsWithStarts = markOpenStarts(guests, await proxmox.clusterTasks())
  return new Map(guestsWithStarts.map((guest) => [guest.vmid, { ...guest, condition: judgeGuest(guest) }]))
}

/** The tasks of a node since a time on its clock, oldest first. */
export async function readTasksSince(proxmox: Proxmox, node: string, sinceSeconds: number): Promise<Task[]> {
  const newestFirst = await proxmox.tasks(node, { source: 'all', since: Math.floor(sinceSeconds), limit: maxTaskCount })
  return newestFirst.toReversed().sort((a, b) => a.starttime - b.starttime)
}
