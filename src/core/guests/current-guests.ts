import { listUpNodes } from '../evidence/node-liveness.ts'
import type { ProxmoxPort } from '../ports.ts'
import { readFromNodes } from './find.ts'

type Resources = Awaited<ReturnType<ProxmoxPort['resources']>>
type Guest = Resources['guests'][number]
type Task = Awaited<ReturnType<ProxmoxPort['clusterTasks']>>[number]

const startingTask = /^(?:qm|vz)(?:start|reboot)$/
const stoppingTask = /^(?:qm|vz)(?:stop|shutdown|suspend|rollback)$/

/**
 * A client whose list has the current power state of guests. `/cluster/resources` shows a start or stop up to 10 s late, and
 * the task list at once. Where the two disagree, the guest's node is asked.
 */
export function withCurrentGuests<P extends ProxmoxPort>(proxmox: P): P {
  const resources: ProxmoxPort['resources'] = async (options) => {
    const [listed, tasks] = await Promise.all([
      proxmox.resources(options),
      proxmox.clusterTasks(options).catch(() => []),
    ])
    const doubtful = findDoubtfulGuests(listed, tasks)
    if (doubtful.length === 0) return listed

    const currentByVmid = await readFromNodes(proxmox, doubtful)
    const guests = listed.guests.map((guest) => {
      const current = currentByVmid.get(guest.vmid)
      // The list of a node calls a paused VM running, so it only tells whether a guest is stopped.
      if (!current || isStopped(current) === isStopped(guest)) return guest
      return { ...guest, status: current.status, uptime: current.uptime }
    })
    return { ...listed, guests }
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

const hasFailed = ({ exit }: Task): boolean => exit !== undefined && !/^(?:OK|WARNINGS)/.test(exit)
