/**
 * Corrects the power states in Proxmox's guest list, which lags behind reality.
 *
 * Each node reports its guests to `/cluster/resources` every 10 seconds, whereas tasks are listed immediately. So right
 * after `vm stop web1`, the list still says `running` although the stop task has finished. When the list and the tasks
 * disagree, we query the guest's node. Usually the only extra cost is one request for the task list.
 */
import { findFailedStarts } from '../evidence/failed-start.ts'
import { markBackups, markOpenStarts } from '../evidence/guest-condition.ts'
import { listUpNodes } from '../evidence/node-liveness.ts'
import { hasFailed } from '../evidence/task-exit.ts'
import { observe } from '../observed.ts'
import type { ProxmoxPort } from '../ports.ts'
import { type Guest, type Resources, readFromNodes } from './find.ts'

type Task = Awaited<ReturnType<ProxmoxPort['clusterTasks']>>[number]

const startTaskPattern = /^(?:qm|vz)(?:start|reboot)$/
const stopTaskPattern = /^(?:qm|vz)(?:stop|shutdown|suspend|rollback)$/

/**
 * The maximum number of VMs whose pause state we query. A new pause only shows up in a request for the individual VM,
 * so any further VMs keep their listed state until the list catches up.
 */
const maxPauseReads = 5

/**
 * Wraps a client so that `resources()` returns up-to-date power states. It also sets `openStart` (a start that is still
 * running or has failed) and `backup` (a running backup) on the affected guests.
 */
export function withCurrentGuests<P extends ProxmoxPort>(proxmox: P): P {
  const resources: ProxmoxPort['resources'] = async (options) => {
    const [listed, tasks] = await Promise.all([proxmox.resources(options), observe(proxmox.clusterTasks(options))])
    // Fall back to the uncorrected list. The `status`, `down` and `why` commands also fetch the tasks and report a
    // failure themselves.
    if (!tasks.isKnown) return listed

    const [currentByVmid, qemuStatusByVmid] = await Promise.all([
      readFromNodes(proxmox, findStalePowerStates(listed, tasks.value)),
      readQemuStatuses(proxmox, findStalePauseStates(listed, tasks.value)),
    ])
    const corrected = markBackups(listed.guests, tasks.value).map((guest) => {
      const qemuStatus = qemuStatusByVmid.get(guest.vmid)
      if (qemuStatus !== undefined) return { ...guest, status: qemuStatus }

      const current = currentByVmid.get(guest.vmid)
      // A node's guest list shows a paused VM as running, so only use it to decide whether the guest is stopped.
      if (!current || isStopped(current) === isStopped(guest)) return guest
      // Backing up a stopped VM starts a QEMU process, which the node's list also shows as running.
      if (guest.backup && guest.kind === 'qemu' && isStopped(guest)) return guest
      return { ...guest, status: current.status, uptime: current.uptime }
    })
    const guests = markOpenStarts(corrected, tasks.value)

    // Return the original object if nothing changed. Plans that get the same object can share follow-up responses.
    const isUnchanged = guests.every((guest, index) => guest === listed.guests[index])
    return isUnchanged ? listed : { ...listed, guests }
  }
  return new Proxy(proxmox, { get: (client, name) => (name === 'resources' ? resources : Reflect.get(client, name)) })
}

const isStopped = ({ status }: Pick<Guest, 'status'>): boolean => status === 'stopped'

/** Returns the guests on online nodes whose listed state contradicts their latest start or stop task. */
function findStalePowerStates({ guests, nodes }: Resources, tasks: readonly Task[]): Guest[] {
  const lastTaskByVmid = new Map<number, Task>()
  for (const task of tasks) {
    if (!startTaskPattern.test(task.type) && !stopTaskPattern.test(task.type)) continue
    if (hasFailed(task)) continue
    const last = lastTaskByVmid.get(Number(task.id))
    if (!last || task.starttime > last.starttime) lastTaskByVmid.set(Number(task.id), task)
  }

  const failedStarts = findFailedStarts(tasks)
  const online = new Set(listUpNodes(nodes))
  return guests.filter((guest) => {
    // A guest that is listed as running after a failed start may have the statistics of an earlier process.
    if (failedStarts.has(guest.vmid) && !isStopped(guest)) return online.has(guest.node)

    const task = lastTaskByVmid.get(guest.vmid)
    // The listed state is stale if the guest runs after a stop task, or is stopped after a start task.
    return task !== undefined && online.has(guest.node) && isStopped(guest) !== stopTaskPattern.test(task.type)
  })
}

/** Returns the VMs on online nodes whose listed state contradicts their latest pause or resume task. */
function findStalePauseStates({ guests, nodes }: Resources, tasks: readonly Task[]): Guest[] {
  const getLatestTimesByVmid = (type: RegExp) => {
    const matching = tasks.filter((task) => type.test(task.type) && !hasFailed(task))
    return new Map(
      matching.sort((a, b) => a.starttime - b.starttime).map(({ id, starttime }) => [Number(id), starttime]),
    )
  }
  const pauses = getLatestTimesByVmid(/^qm(?:pause|suspend)$/)
  const resumes = getLatestTimesByVmid(/^qm(?:resume|start)$/)

  const online = new Set(listUpNodes(nodes))
  return guests.filter(({ vmid, node, status }) => {
    const pausedAt = pauses.get(vmid)
    if (pausedAt === undefined || !online.has(node)) return false

    const resumedAt = resumes.get(vmid) ?? 0
    // Task times are in whole seconds, so a pause and a resume in the same second count as stale either way.
    return (status === 'running' && pausedAt >= resumedAt) || (status === 'paused' && resumedAt >= pausedAt)
  })
}

/** Fetches the status of up to `maxPauseReads` VMs, keyed by VMID. A failed request results in `unknown`. */
async function readQemuStatuses(proxmox: ProxmoxPort, guests: readonly Guest[]): Promise<Map<number, Guest['status']>> {
  const statuses = guests.slice(0, maxPauseReads).map(async (guest): Promise<[number, Guest['status']]> => {
    const state = await observe(proxmox.guestState(guest, { wait: 'urgent' }))
    return [guest.vmid, state.isKnown ? state.value.status : 'unknown']
  })
  return new Map(await Promise.all(statuses))
}
