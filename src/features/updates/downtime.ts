/**
 * Measures how long each guest was down during a node update, using Proxmox's task list. The time that the guest's
 * operating system takes to boot isn't included.
 *
 * A guest can be interrupted several times, on its way off the node and back, so we add up these periods:
 *
 * - A shutdown counts until the end of the next start.
 * - A container has to restart to migrate, so its whole migration counts.
 * - A VM migrates live, and the task log reports the pause, as in ` - downtime 45 ms`.
 */
import { vmidOfSid } from '../../cluster/guests/ha-state.ts'
import { requestEach } from '../../core/parallel.ts'
import { formatDuration } from '../../core/time.ts'
import type { Proxmox, Task } from '../../proxmox/port.ts'
import type { GuestLabel } from './update-job.ts'

export interface Downtime extends GuestLabel {
  downtimeMs: number | 'unknown'
}

export async function measureDowntimes(
  proxmox: Proxmox,
  guests: readonly GuestLabel[],
  nodes: readonly string[],
  sinceSeconds: number,
): Promise<Downtime[]> {
  const tasksByNode = await requestEach([...new Set(nodes)], (node) =>
    proxmox.tasks(node, { source: 'all', since: sinceSeconds }),
  )
  const tasks = tasksByNode.flat().sort((a, b) => a.starttime - b.starttime)

  return requestEach(guests, async ({ sid, name }): Promise<Downtime> => {
    const guestTasks = tasks.filter(({ id }) => id === String(vmidOfSid(sid)))
    const periodsMs = await readPeriodsMs(proxmox, guestTasks)
    const totalMs = periodsMs.reduce((sum, ms) => sum + ms, 0)
    return { sid, name, downtimeMs: periodsMs.length === 0 || Number.isNaN(totalMs) ? 'unknown' : totalMs }
  })
}

/** Returns the length of each interruption in one guest's tasks (oldest first), with NaN if a length is unknown. */
async function readPeriodsMs(proxmox: Proxmox, tasks: readonly Task[]): Promise<number[]> {
  const periodsMs: number[] = []
  let stopTask: Task | undefined
  let restartedAtSeconds = 0
  for (const task of tasks) {
    const { type, starttime, endtime = Number.NaN } = task
    // Skip the shutdown and start tasks that are part of a container migration we have already counted.
    if (starttime < restartedAtSeconds) continue

    if (/^(?:qm|vz)(?:shutdown|stop)$/.test(type)) {
      stopTask ??= task
    } else if (stopTask && /^(?:qm|vz)start$/.test(type)) {
      periodsMs.push((endtime - stopTask.starttime) * 1000)
      stopTask = undefined
    } else if (!stopTask && type === 'vzmigrate') {
      periodsMs.push((endtime - starttime) * 1000)
      restartedAtSeconds = endtime
    } else if (!stopTask && type === 'qmigrate') {
      // A `limit` of 0 fetches the whole log.
      const { lines } = await proxmox.taskLog(task.upid, { start: 0, limit: 0 })
      periodsMs.push(Number(/ - downtime (\d+) ms/.exec(lines.join('\n'))?.[1]))
    }
  }

  // A guest that was stopped and never started again has no measurable downtime.
  return stopTask ? [Number.NaN] : periodsMs
}

export const formatDowntimeMs = (ms: number): string => (ms < 1000 ? `${ms} ms` : formatDuration(ms / 1000))
