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
import { examples, phrases, text } from './list.text.ts'

export default defineCommand({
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
  text,
  phrases,
  examples,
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
