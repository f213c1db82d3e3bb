import { z } from 'zod'
import { asDetail } from '../../src/core/cards/marks.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { Refused } from '../../src/core/errors.ts'
import { findNode, guestsCalled, readResources } from '../../src/core/guests/find.ts'
import { optionalField } from '../../src/core/message.ts'
import { reads } from '../../src/core/needs.ts'
import { redact } from '../../src/core/redact.ts'
import { formatDuration, moment } from '../../src/core/time.ts'
import { arg } from '../../src/core/values/args.ts'
import type { TaskFilter } from '../../src/proxmox/calls/task.ts'
import type { Proxmox, Resources, Task, TaskLog } from '../../src/proxmox/port.ts'
import {
  findTask,
  findTaskVmid,
  isTaskId,
  readTasks,
  shortIdOf,
  shownTaskId,
  taskResult,
  taskTone,
  taskUser,
} from '../../src/proxmox/tasks/task-history.ts'
import { describeTask } from '../../src/proxmox/tasks/task-titles.ts'

/** Shows the end of the log of any Proxmox task. */
export default defineCommand({
  aliases: { es: ['registro'] },
  role: 'viewer',
  risk: 'reads',
  needs: [reads.guests, reads.nodes],
  args: z.object({
    task: arg.text({ longest: 255 }).optional(),
    lines: arg.integer({ min: 1, max: 1000 }).prefault('50'),
  }),
  positionals: ['task'],
  text: {
    en: {
      summary: 'Show the log of a Proxmox task',
      args: {
        task: 'ID from task list, UPID, or a guest for its newest task. Default: the newest task',
        lines: 'Number of lines, from the end',
      },
      words: {
        title: '{task} on {node}: {result}',
        good: 'done',
        warning: 'done, with warnings',
        bad: 'failed',
        busy: 'running',
        started: 'Started',
        duration: 'Duration',
        user: 'User',
        result: 'Result',
        lines: 'Lines',
        lastLines: 'the last {count} of {total}',
        failedParts: 'Proxmox ended the task with OK, but its log reports a failure.',
      },
      refusals: {
        'unknown-task': { says: 'There is no task "{given}".', hint: 'task list' },
        'no-tasks': { says: 'No such task was found on the nodes that answer.', hint: 'task list' },
      },
    },
    es: {
      summary: 'Mostrar el registro de una tarea de Proxmox',
      args: {
        task: 'ID de task list, UPID, o un guest para su última tarea. Por defecto: la más reciente',
        lines: 'Número de líneas, desde el final',
      },
      words: {
        title: '{task} en {node}: {result}',
        good: 'terminó bien',
        warning: 'terminó con advertencias',
        bad: 'falló',
        busy: 'en curso',
        started: 'Inicio',
        duration: 'Duración',
        user: 'Usuario',
        result: 'Resultado',
        lines: 'Líneas',
        lastLines: 'las últimas {count} de {total}',
        failedParts: 'Proxmox terminó la tarea con OK, pero su registro informa de una falla.',
      },
      refusals: {
        'unknown-task': { says: 'No existe la tarea «{given}».', hint: 'task list' },
        'no-tasks': { says: 'No se encontró ninguna tarea así en los nodos que responden.', hint: 'task list' },
      },
    },
  },
  phrases: {
    en: ['task (log|output)'],
    es: ['registro de la tarea'],
  },
  examples: [
    { say: 'task log web1', answers: true },
    { say: 'task log pve1-6b2e238d-107b', refuses: 'unknown-task' },
  ],
  async plan({ args, proxmox, say, services, asker, signal }) {
    const words = services.words[asker.language]
    const resources = await readResources(proxmox, signal)
    const task = await chooseTask(proxmox, resources, args.task)
    const { lines, total } = await readLastLines(proxmox, task, args.lines, signal)

    // A task about many guests, such as startall, ends with OK whatever happened to them.
    const hasFailedParts = task.exit === 'OK' && lines.some((line) => /\bfailed: |^ERROR: /.test(line))
    const hasProblem = hasFailedParts || (task.exit !== undefined && task.exit !== 'OK')
    const tone = hasFailedParts ? 'warning' : taskTone(task)

    const results = { good: say('good'), warning: say('warning'), bad: say('bad'), busy: say('busy') }
    return answer({
      title: say('title', {
        task: describeTask(task, resources.guests, words),
        node: task.node,
        result: results[tone],
      }),
      state: hasProblem ? 'warning' : 'info',
      fields: [
        { name: say('result'), value: taskResult(task, words), tone },
        ...optionalField(words.say.warning, hasFailedParts && say('failedParts')),
        { name: say('started'), value: moment(task.starttime * 1000, asker, 'second') },
        ...optionalField(say('duration'), task.endtime && formatDuration(task.endtime - task.starttime)),
        asDetail({ name: say('user'), value: taskUser(task) }),
        asDetail({ name: 'ID', value: shortIdOf(task.upid), short: shownTaskId(task.upid) }),
        ...optionalField(say('lines'), total > lines.length && say('lastLines', { count: lines.length, total })),
      ],
      log: lines.map((line) => redact(line)),
    })
  },
})

async function chooseTask(proxmox: Proxmox, resources: Resources, given: string | undefined): Promise<Task> {
  const { cluster } = proxmox
  if (given === undefined) return findNewestTask(proxmox, resources, {})

  const isGuestName = guestsCalled(resources.guests, given).length > 0
  if (isTaskId(given) && !isGuestName) return findTask(proxmox, resources.nodes, given)

  const vmid = findTaskVmid(resources, given, cluster)
  const guest = resources.guests.find((candidate) => candidate.vmid === vmid)
  // While its node is offline, an older task from another node would pass for the newest one.
  // `findNode` refuses an offline node.
  if (guest) findNode(resources.nodes, guest.node, cluster)
  return findNewestTask(proxmox, resources, { vmid })
}

async function findNewestTask(proxmox: Proxmox, { nodes }: Resources, filter: TaskFilter): Promise<Task> {
  const [newest] = (await readTasks(proxmox, nodes, filter)).tasks
  if (!newest) throw new Refused('no-tasks')
  return newest
}

/** Proxmox counts lines from the start, and tells their total with each page. */
async function readLastLines(proxmox: Proxmox, { upid }: Task, count: number, signal: AbortSignal): Promise<TaskLog> {
  const firstPage = await proxmox.taskLog(upid, { start: 0, limit: count }, { signal })
  if (firstPage.total <= count) return firstPage
  return proxmox.taskLog(upid, { start: firstPage.total - count, limit: count }, { signal })
}
