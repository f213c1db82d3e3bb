/**
 * Reads the current state of many guests after their node has booted or failed, using only a few requests per node.
 *
 * Proxmox's cluster-wide guest list is cheap, but it is wrong at exactly these moments: it lags behind, and keeps
 * showing the guests of a dead node as running. So we only use it to locate each guest, and take the state from that
 * node's own list.
 */
import { type GuestCondition, judgeGuest, markOpenStarts } from '../../core/evidence/guest-condition.ts'
import { listAbsentNodes } from '../../core/evidence/node-liveness.ts'
import { observe } from '../../core/observed.ts'
import { requestEach } from '../../core/parallel.ts'
import type { Guest, Proxmox, Task } from '../../proxmox/port.ts'

export const isStartTask = ({ type }: Task): boolean => /^(?:qm|vz)start$/.test(type)
export const isStopTask = ({ type }: Task): boolean => /^(?:qm|vz)(?:shutdown|stop)$/.test(type)

/** Returns whether the guest has a process. That doesn't mean that it works, which `readConditions` checks. */
export const hasProcess = (guest: Pick<Guest, 'status'> | undefined): boolean =>
  guest !== undefined && guest.status !== 'stopped' && guest.status !== 'unknown'

/**
 * Reads the guests from their nodes and returns them by VMID, omitting any that don't exist. A guest has the status
 * `unknown` if its node is offline or doesn't respond. The cluster-wide list can be 10 s late, and would show its last
 * state.
 */
export async function readGuests(proxmox: Proxmox, vmids: readonly number[]): Promise<Map<number, Guest>> {
  const wantedVmids = new Set(vmids)
  const { guests, nodes } = await proxmox.resources()
  const listed = guests.filter(({ vmid }) => wantedVmids.has(vmid))
  const offlineNodes = listAbsentNodes(nodes)

  const reachable = listed.filter(({ node }) => !offlineNodes.includes(node))
  // Make one request for each combination of node and guest kind.
  const listsToRead = new Map(reachable.map(({ node, kind }) => [`${node}/${kind}`, { node, kind }]))
  const responses = await requestEach([...listsToRead.values()], ({ node, kind }) =>
    // `nodeVmStates` also reports QEMU's own state, such as `paused`. `observe` keeps one failure from failing all.
    observe(kind === 'qemu' ? proxmox.nodeVmStates(node) : proxmox.nodeGuests(node, kind)),
  )
  const rows = responses.flatMap((answer) => (answer.isKnown ? answer.value : []))
  const currentByVmid = new Map(rows.map((guest) => [guest.vmid, guest]))

  const entries = listed.map((guest) => {
    const { status = 'unknown', uptime = 0, name } = currentByVmid.get(guest.vmid) ?? {}
    return [guest.vmid, { ...guest, status, uptime, name: name || guest.name }] as const
  })
  return new Map(entries)
}

export type JudgedGuest = Guest & { condition: GuestCondition }

/**
 * Like `readGuests`, but also assesses whether each guest works. Reads the tasks last, so that they include the start
 * task of every process that we saw.
 */
export async function readConditions(proxmox: Proxmox, vmids: readonly number[]): Promise<Map<number, JudgedGuest>> {
  const guests = [...(await readGuests(proxmox, vmids)).values()]
  // Flag the guests whose latest start task failed or is still running, since their process may not work.
  const guestsWithStarts = markOpenStarts(guests, await proxmox.clusterTasks())
  return new Map(guestsWithStarts.map((guest) => [guest.vmid, { ...guest, condition: judgeGuest(guest) }]))
}

/** Returns a node's tasks since `sinceSeconds` (by the node's own clock), oldest first. */
export async function readTasksSince(proxmox: Proxmox, node: string, sinceSeconds: number): Promise<Task[]> {
  const newestFirst = await proxmox.tasks(node, { source: 'all', since: Math.floor(sinceSeconds) })
  // Reverse before sorting, so that tasks that started in the same second also end up oldest first.
  return newestFirst.toReversed().sort((a, b) => a.starttime - b.starttime)
}
