/**
 * The `task log` command, which shows the end of any Proxmox task's log.
 *
 * The argument is a task's full ID (UPID), the short form that `task list` shows, or a guest, which selects its newest
 * task. If a guest's name looks like a task ID, the guest wins.
 */
import { z } from 'zod'
import { asDetail } from '../../src/core/cards/marks.ts'
import { answer, answerPrivately, defineCommand } from '../../src/core/command.ts'
import { findNode, findVmidsByName, readResources } from '../../src/core/guests/find.ts'
import { optionalField } from '../../src/core/message.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { redact } from '../../src/core/redact.ts'
import { formatDuration, timestampMarkup } from '../../src/core/time.ts'
import { arg } from '../../src/core/values/args.ts'
import { checkLogAccess } from '../../src/orders/job.ts'
import type { TaskFilter } from '../../src/proxmox/calls/task.ts'
import type { Proxmox, Resources, Task, TaskLog } from '../../src/proxmox/port.ts'
import {
  findTask,
  findTaskVmid,
  isTaskId,
  readTasksWithoutScreenshots,
  shownTaskId,
  taskError,
  taskResult,
  taskTone,
  taskUser,
  toShortTaskId,
} from '../../src/proxmox/tasks/task-history.ts'
import { describeTask } from '../../src/proxmox/tasks/task-titles.ts'
import { examples, phrases, text } from './log.text.ts'

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.guests, readPermissions.nodes],
  args: z.object({
    task: arg.text({ longest: 255 }).optional(),
    lines: arg.integer({ min: 1, max: 1000 }).prefault('50'),
  }),
  positionals: ['task'],
  text,
  phrases,
  examples,
  async plan({ args, proxmox, cluster, channel, translate, strings, caller, services, signal }) {
    const resources = await readResources(proxmox, signal)
    const task = await chooseTask(proxmox, resources, args.task)
    const { isPrivate } = await checkLogAccess(
      { services, caller, channel },
      { cluster, upids: [task.upid] },
      'task log',
    )
    const { lines, total } = await readLastLines(proxmox, task, args.lines, signal)

    // A task that handles many guests, such as `startall`, reports OK even if some of them failed. Check the log for
    // that.
    const hasFailedParts = task.exit === 'OK' && lines.some((line) => /\bfailed: |^ERROR: /.test(line))
    const hasProblem = hasFailedParts || (task.exit !== undefined && task.exit !== 'OK')
    const tone = hasFailedParts ? 'warning' : taskTone(task)

    const results = {
      good: translate('good'),
      warning: translate('warning'),
      bad: translate('bad'),
      busy: translate('busy'),
    }
    const reply = isPrivate ? answerPrivately : answer
    return reply({
      title: translate('title', {
        task: describeTask(task, resources.guests, strings),
        node: task.node,
        result: results[tone],
      }),
      state: hasProblem ? 'warning' : 'info',
      fields: [
        { name: translate('result'), value: taskResult(task, strings), tone },
        ...optionalField(strings.common.warning, hasFailedParts && translate('failedParts')),
        { name: translate('started'), value: timestampMarkup(task.starttime * 1000, caller, 'second') },
        ...optionalField(translate('duration'), task.endtime && formatDuration(task.endtime - task.starttime)),
        asDetail({ name: translate('user'), value: taskUser(task) }),
        asDetail({ name: 'ID', value: toShortTaskId(task.upid), short: shownTaskId(task.upid) }),
        ...optionalField(
          translate('lines'),
          total > lines.length && translate('lastLines', { count: lines.length, total }),
        ),
      ],
      log: lines.map((line) => redact(line)),
    })
  },
})

async function chooseTask(proxmox: Proxmox, resources: Resources, typed: string | undefined): Promise<Task> {
  const { cluster } = proxmox
  if (typed === undefined) return findNewestTask(proxmox, resources, {})

  const isGuestName = findVmidsByName(resources.guests, typed).length > 0
  if (isTaskId(typed) && !isGuestName) return findTask(proxmox, resources.nodes, typed)

  const vmid = findTaskVmid(resources, typed, cluster)
  const guest = resources.guests.find((candidate) => candidate.vmid === vmid)
  // Throw if the guest's node is offline, which `findNode` does for us. Otherwise we might present an older task from
  // another node as the newest.
  if (guest) findNode(resources.nodes, guest.node, cluster)
  return findNewestTask(proxmox, resources, { vmid })
}

async function findNewestTask(proxmox: Proxmox, { nodes }: Resources, filter: TaskFilter): Promise<Task> {
  const [newest] = (await readTasksWithoutScreenshots(proxmox, nodes, filter)).tasks
  if (!newest) throw taskError('no-tasks')
  return newest
}

/**
 * Returns the last `count` lines of a task's log. Proxmox only pages from the start, so we need the first page to learn
 * the total number of lines.
 */
async function readLastLines(proxmox: Proxmox, { upid }: Task, count: number, signal: AbortSignal): Promise<TaskLog> {
  const firstPage = await proxmox.taskLog(upid, { start: 0, limit: count }, { signal })
  if (firstPage.total <= count) return firstPage
  return proxmox.taskLog(upid, { start: firstPage.total - count, limit: count }, { signal })
}
