/**
 * Corrects the power states in Proxmox's list of guests, which lags behind.
 *
 * Each node reports its guests to `/cluster/resources` every 10 s, but tasks are listed at once. So right after
 * `vm stop web1`, the list still says `running` although a stop task has ended. Where the two disagree, the guest's
 * node is asked. That usually costs one more request, for the tasks.
 */
import { markBackups, markOpenStarts } from '../evidence/guest-condition.ts'
import { listUpNodes } from '../evidence/node-liveness.ts'
import { hasFailed } from '../evidence/task-exit.ts'
import { observe } from '../observed.ts'
import type { ProxmoxPort } from '../ports.ts'
import { type Guest, type Resources, readFromNodes } from './find.ts'

type Task = Awaited<ReturnType<ProxmoxPort['clusterTasks']>>[number]

const startingTask = /^(?:qm|vz)(?:start|reboot)$/
const stoppingTask = /^(?:qm|vz)(?:stop|shutdown|suspend|rollback)$/

/** Only a request for the single VM shows a pause at once. The list catches up with any further ones. */
const maxPauseReads = 5

/** Wraps a client so that `resources` has current states. The tasks also give guests their `openStart` and `backup`. */
export function withCurrentGuests<P extends ProxmoxPort>(proxmox: P): P {
  const resources: ProxmoxPort['resources'] = async (options) => {
    const [listed, tasks] = await Promise.all([proxmox.resources(options), observe(proxmox.clusterTasks(options))])
    // `status`, `down` and `why` read the tasks too, and say so if that fails.
    if (!tasks.isKnown) return listed

    const [currentByVmid, qemuStatusByVmid] = await Promise.all([
      readFromNodes(proxmox, findDoubtfulGuests(listed, tasks.value)),
      readQemuStatuses(proxmox, findDoubtfulPauses(listed, tasks.value)),
    ])
    const guests = markOpenStarts(markBackups(listed.guests, tasks.value), tasks.value).map((guest) => {
      const qemuStatus = qemuStatusByVmid.get(guest.vmid)
      if (qemuStatus !== undefined) return { ...guest, status: qemuStatus }

      const current = currentByVmid.get(guest.vmid)
      // The list of a node calls a paused VM running, so it only tells whether a guest is stopped.
      if (!current || isStopped(current) === isStopped(guest)) return guest
      // That list also calls the process running which a backup starts for a VM that is off.
      if (guest.backup && guest.kind === 'qemu' && isStopped(guest)) return guest
      return { ...guest, status: current.status, uptime: current.uptime }
    })

    // Plans that get the same list share further answers.
    const isUnchanged = guests.every((guest, index) => guest === listed.guests[index])
    return isUnchanged ? listed : { ...listed, guests }
  }
  return new Proxy(proxmox, { get: (client, name) => (name === 'resources' ? resources : Reflect.get(client, name)) })
}

const isStopped = ({ status }: Pick<Guest, 'status'>): boolean => status === 'stopped'

/** The guests on online nodes whose listed state is not what their last power task leads to. */
function findDoubtfulGuests({ guests, nodes }: Resources, tasks: readonly Task[]): Guest[] {
  const lastTaskByVmid = new Map<number, Task>()
  for (const task of tasks) {
    if (!startingTask.test(task.type) && !stoppingTask.test(task.type)) continue
    if (hasFailed(task)) continue
    const last = lastTaskByVmid.get(Number(task.id))
    if (!last || task.starttime > last.starttime) lastTaskByVmid.set(Number(task.id), task)
  }

  const online = new Set(listUpNodes(nodes))
  return guests.filter((guest) => {
    const task = lastTaskByVmid.get(guest.vmid)
    return task !== undefined && online.has(guest.node) && isStopped(guest) !== stoppingTask.test(task.type)
  })
}

/** The VMs on online nodes whose listed state is not what their last pause or resume leads to. */
function findDoubtfulPauses({ guests, nodes }: Resources, tasks: readonly Task[]): Guest[] {
  const findLastTimes = (type: RegExp) => {
    const matching = tasks.filter((task) => type.test(task.type) && !hasFailed(task))
    return new Map(
      matching.sort((a, b) => a.starttime - b.starttime).map(({ id, starttime }) => [Number(id), starttime]),
    )
  }
  const pauses = findLastTimes(/^qm(?:pause|suspend)$/)
  const resumes = findLastTimes(/^qm(?:resume|start)$/)

  const online = new Set(listUpNodes(nodes))
  return guests.filter(({ vmid, node, status }) => {
    const pausedAt = pauses.get(vmid)
    if (pausedAt === undefined || !online.has(node)) return false

    const resumedAt = resumes.get(vmid) ?? 0
    return (status === 'running' && pausedAt >= resumedAt) || (status === 'paused' && resumedAt >= pausedAt)
  })
}

async function readQemuStatuses(proxmox: ProxmoxPort, guests: readonly Guest[]): Promise<Map<number, Guest['status']>> {
  const statuses = guests.slice(0, maxPauseReads).map(async (guest): Promise<[number, Guest['status']]> => {
    const state = await observe(proxmox.guestState(guest, { wait: 'urgent' }))
    return [guest.vmid, state.isKnown ? state.value.status : 'unknown']
  })
  return new Map(await Promise.all(statuses))
}
