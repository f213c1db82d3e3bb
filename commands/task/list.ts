/**
 * The `task list` command, which lists recent Proxmox tasks, including those started by the web interface, by schedules
 * and by HA. (`job list` only shows Quorum's own jobs.) The tasks behind `vm screen` are left out unless the user
 * filters by type.
 */
import { z } from 'zod'
import { listSpareFields, readSpareNodes, withoutSpares } from '../../src/cluster/hosts/spare-nodes.ts'
import { timeCells } from '../../src/core/cards/marks.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { describeHiddenEntries } from '../../src/core/evidence/hidden-lists.ts'
import { findNode, readResources } from '../../src/core/guests/find.ts'
import { optionalField, type Tone } from '../../src/core/message.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { tableOf } from '../../src/core/table.ts'
import { arg } from '../../src/core/values/args.ts'
import type { TaskFilter } from '../../src/proxmox/calls/task.ts'
import {
  findTaskVmid,
  readTasksWithoutScreenshots,
  shownTaskId,
  taskResult,
  taskTone,
  taskUser,
  toShortTaskId,
} from '../../src/proxmox/tasks/task-history.ts'
import { describeTask, guestsAtTimeOf } from '../../src/proxmox/tasks/task-titles.ts'

export default defineCommand({
  aliases: { es: ['listar'] },
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.guests, readPermissions.nodes],
  args: z.object({
    guest: arg.guest().optional(),
    node: arg.node().optional(),
    type: arg.word().optional(),
    failed: arg.boolean().prefault('false'),
    running: arg.boolean().prefault('false'),
    limit: arg.integer({ min: 1, max: 200 }).prefault('20'),
  }),
  positionals: ['guest'],
  text: {
    en: {
      summary: 'List the newest tasks of Proxmox',
      act: 'List tasks',
      args: {
        guest: 'Only those of this guest',
        node: 'Only those on this node',
        type: 'Only this type, such as vzdump; vncproxy also shows vm screen',
        failed: 'Only those with errors or warnings',
        running: 'Only those that are running',
        limit: 'How many to show',
      },
      strings: {
        title: '{count} recent tasks in {cluster}',
        failedCount: '{count} failed',
        warningCount: '{count} with warnings',
        runningCount: '{count} running',
        noneFailed: 'none failed',
        unreadCount: 'those of {count} nodes unknown',
        none: 'No task was found.',
        showLog: 'To read a log: `task log {id}`',
        unread: 'The tasks of {nodes} are unknown: no answer came.',
        started: 'Started',
        task: 'Task',
        user: 'User',
        result: 'Result',
      },
    },
    es: {
      summary: 'Listar las tareas más recientes de Proxmox',
      act: 'Ver las tareas',
      args: {
        guest: 'Solo las de este guest',
        node: 'Solo las de este nodo',
        type: 'Solo este tipo, como vzdump; vncproxy muestra también vm screen',
        failed: 'Solo las que tienen errores o advertencias',
        running: 'Solo las que están en curso',
        limit: 'Cuántas mostrar',
      },
      strings: {
        title: '{count} tareas recientes en {cluster}',
        failedCount: '{count} fallidas',
        warningCount: '{count} con advertencias',
        runningCount: '{count} en curso',
        noneFailed: 'sin fallas',
        unreadCount: 'faltan las de {count} nodos',
        none: 'No se encontró ninguna tarea.',
        showLog: 'Para leer un registro: `task log {id}`',
        unread: 'Se desconocen las tareas de {nodes}: no llegó respuesta.',
        started: 'Inicio',
        task: 'Tarea',
        user: 'Usuario',
        result: 'Resultado',
      },
    },
  },
  phrases: {
    en: [
      'tasks (|of {guest}|on {node})',
      '(logs|history) (|of {guest})',
      'history of {node}',
      'did ({guest}|{node})',
      'when was {guest} (migrated|rebooted|started|stopped)',
      ['(what failed|failed tasks|error logs)', 'failed:true'],
      'what is the cluster doing tasks',
    ],
    es: ['(tareas|historial)'],
  },
  examples: [
    { input: 'task list', answers: true },
    { input: 'task list web1', answers: true },
    { input: 'task list node:pve2 type:vzdump failed:true', answers: true },
    { input: 'task list node:pve9', refuses: 'unknown-node' },
  ],
  async plan({ args, proxmox, cluster, translate, strings, services, caller, signal }) {
    const [resources, spares] = await Promise.all([
      readResources(proxmox, signal),
      readSpareNodes({ proxmox, services, cluster, signal }),
    ])

    // The positional argument is normally a guest, but in `task list pve2` the user means the node.
    const nodeAsGuest = resources.nodes.find(({ name }) => name.toLowerCase() === args.guest?.toLowerCase())
    const nodeName = args.node ?? nodeAsGuest?.name
    const nodes =
      nodeName === undefined ? withoutSpares(resources.nodes, spares) : [findNode(resources.nodes, nodeName, cluster)]

    const filter: TaskFilter = { limit: args.limit }
    if (args.guest !== undefined && !nodeAsGuest) filter.vmid = findTaskVmid(resources, args.guest, cluster)
    if (args.type !== undefined) filter.typefilter = args.type.toLowerCase()
    // Proxmox's `errors` filter also matches running tasks, so limit the search to finished ones.
    if (args.failed) filter.source = 'archive'
    if (args.running) filter.source = 'active'

    const { tasks, unreadNodes } = await readTasksWithoutScreenshots(proxmox, nodes, { ...filter, errors: args.failed })
    const listed = tasks.slice(0, args.limit)

    // A node returns no tasks if our API token may not audit it. If a node has none, check for that and warn.
    const hasNodeWithoutTasks = nodes.some(({ name }) => tasks.every(({ node }) => node !== name))
    const hiddenFields = hasNodeWithoutTasks ? await describeHiddenEntries({ proxmox, caller, signal }, ['tasks']) : []

    const countTasks = (tone: Tone): number => listed.filter((task) => taskTone(task) === tone).length
    const counts = [
      ['failedCount', countTasks('bad')],
      ['warningCount', countTasks('warning')],
      ['runningCount', countTasks('busy')],
      ['unreadCount', unreadNodes.length],
    ] as const
    const summaryParts = counts.filter(([, count]) => count > 0).map(([key, count]) => translate(key, { count }))
    const isListComplete = hiddenFields.length === 0
    if (isListComplete && summaryParts.length === 0 && listed.length > 0) summaryParts.push(translate('noneFailed'))

    const heading = translate('title', { cluster, count: listed.length })
    const title = summaryParts.length === 0 ? heading : `${heading}: ${summaryParts.join(', ')}`

    const fields = optionalField(
      strings.common.warning,
      unreadNodes.length > 0 && translate('unread', { nodes: unreadNodes.join(', ') }),
    )
    fields.push(...hiddenFields)
    if (nodeName === undefined) fields.push(...listSpareFields(spares, strings))

    const [newest] = listed
    if (!newest && !isListComplete) return answer({ title, fields })
    if (!newest) return answer({ title, fields, text: translate('none') })

    const times = timeCells(
      listed.map(({ starttime }) => starttime * 1000),
      caller,
    )
    // `guestsAtTimeOf` avoids naming the wrong guest if the task's guest was deleted and its VMID has been reused.
    const rows = listed.map((task, index) => [
      describeTask(task, guestsAtTimeOf(task, tasks, resources.guests), strings),
      { text: taskResult(task, strings), tone: taskTone(task) },
      times[index]!,
      { text: toShortTaskId(task.upid), short: shownTaskId(task.upid) },
      taskUser(task),
    ])
    const columns = [translate('task'), translate('result'), translate('started'), 'ID', translate('user')]
    return answer({
      title,
      fields,
      text: translate('showLog', { id: shownTaskId(newest.upid) }),
      table: tableOf(columns, rows),
    })
  },
})
