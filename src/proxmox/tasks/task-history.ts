/**
 * Lists and finds the tasks that Proxmox's nodes have run, mainly for the `task` commands.
 *
 * A user can refer to a task in three ways: by Proxmox's long ID (the UPID), by a short ID such as
 * `pve1-6b2e238d-107b`, or by the hash that Quorum shows, such as `t-4f2a9c`. The first two contain the node and the
 * start time, so one request finds the task. For a hash, we have to search the history of every node.
 */

import { createHash } from 'node:crypto'
import { createErrorFactory, UserError } from '../../core/errors.ts'
import { isUp } from '../../core/evidence/node-liveness.ts'
import { findGuest, findNode } from '../../core/guests/find.ts'
import { defineTexts } from '../../core/language.ts'
import { observe } from '../../core/observed.ts'
import { requestEach } from '../../core/parallel.ts'
import type { Strings } from '../../core/ports.ts'
import { redact } from '../../core/redact.ts'
import { isVncProxy, maxHistoryTasks } from '../calls/recent-tasks.ts'
import type { Node, Proxmox, Resources, Task } from '../port.ts'
import { isUpid, parseUpid } from '../replies/upid.ts'

type Filter = NonNullable<Parameters<Proxmox['tasks']>[1]>

/** How many tasks we ask each node for at first, if the caller only wants the newest. */
const defaultPageLength = 50
const shownIdPattern = /^t-[\da-f]{6}$/i
const shortIdPattern = /^(.+)-([\da-f]{8})-([\da-f]{1,8})$/i

/**
 * Builds a short ID from the node, start time and process ID, such as `pve1-6b2e238d-107b`. A UPID is too long for a
 * table, and chat platforms would turn the `:100:` in it into an emoji.
 */
export function toShortTaskId(upid: string): string {
  const { node, starttime, pid } = parseUpid(upid)
  return `${node}-${starttime.toString(16).padStart(8, '0')}-${pid.toString(16)}`
}

/** Returns the short hash that users see as a task's ID, such as `t-4f2a9c`. */
export const shownTaskId = (upid: string): string => `t-${createHash('sha256').update(upid).digest('hex').slice(0, 6)}`

/** Returns the tone (color) in which a chat card shows the task's state. */
export function taskTone({ exit }: Task): 'busy' | 'good' | 'warning' | 'bad' {
  if (exit === undefined) return 'busy'
  if (exit === 'OK') return 'good'
  return exit.startsWith('WARNINGS') ? 'warning' : 'bad'
}

/** Returns the task's type and ID, such as `qmstart 100`. */
export const taskTitle = ({ type, id }: Task): string => `${type} ${id}`.trim()

export const taskUser = ({ user, tokenid }: Task): string => (tokenid === undefined ? user : `${user}!${tokenid}`)

/** Returns the task's result in Proxmox's own words, or the translation of "running" if it hasn't finished. */
export const taskResult = ({ exit }: Task, strings: Strings): string =>
  exit === undefined ? strings.jobStates.running : redact(exit)

/**
 * Resolves a VMID or guest name. A VMID doesn't have to exist, because a deleted guest's tasks are still listed.
 * @throws UserError like `findGuest`
 */
export const findTaskVmid = ({ guests }: Resources, input: string, cluster: string): number =>
  /^[1-9]\d{2,8}$/.test(input) ? Number(input) : findGuest(guests, input, cluster).vmid

/** Fetches the nodes' tasks, newest first. `unreadNodes` lists the nodes that are offline or whose request failed. */
export async function readTasks(
  proxmox: Proxmox,
  nodes: readonly Node[],
  filter: Filter,
): Promise<{ tasks: Task[]; unreadNodes: string[] }> {
  const lists = await requestEach(nodes, async ({ name, status }) => {
    if (!isUp({ status })) return 'unread'
    const tasks = await observe(proxmox.tasks(name, { source: 'all', ...filter }, { wait: 'probe' }))
    return tasks.isKnown ? tasks.value : 'unread'
  })

  const tasks = lists.filter((list) => list !== 'unread').flat()
  return {
    tasks: tasks.sort((a, b) => b.starttime - a.starttime),
    unreadNodes: nodes.filter((_, i) => lists[i] === 'unread').map(({ name }) => name),
  }
}

/** Returns whether the task is a screenshot: a console opened with an API token. Real users log in instead. */
const isScreenshot = (task: Task): boolean => isVncProxy(task) && task.tokenid !== undefined

/**
 * Like `readTasks`, but omits screenshots unless the filter selects a task type. Proxmox can't exclude a type, so if a
 * node returns a full page that contains screenshots, we query it again for its whole history.
 */
export async function readTasksWithoutScreenshots(
  proxmox: Proxmox,
  nodes: readonly Node[],
  filter: Filter,
): ReturnType<typeof readTasks> {
  const { limit = defaultPageLength } = filter
  const firstPages = await readTasks(proxmox, nodes, { ...filter, limit })
  if (filter.typefilter !== undefined) return firstPages

  const crowdedNodes = nodes.filter(({ name }) => {
    const page = firstPages.tasks.filter(({ node }) => node === name)
    return page.length >= limit && page.some(isScreenshot)
  })
  const fullHistories = await readTasks(proxmox, crowdedNodes, { ...filter, limit: maxHistoryTasks })

  const tasksByUpid = new Map([...firstPages.tasks, ...fullHistories.tasks].map((task) => [task.upid, task]))
  return {
    tasks: [...tasksByUpid.values()].filter((task) => !isScreenshot(task)).sort((a, b) => b.starttime - a.starttime),
    unreadNodes: [...firstPages.unreadNodes, ...fullHistories.unreadNodes],
  }
}

/** Error texts that every command that calls `findTask` adds to its `errors`. */
export const taskErrors = defineTexts({
  en: {
    'unknown-task': { says: 'There is no task "{given}".', hint: 'task list' },
    'no-tasks': { says: 'No such task was found on the nodes that answer.', hint: 'task list' },
  },
  es: {
    'unknown-task': 'No existe la tarea «{given}».',
    'no-tasks': 'No se encontró ninguna tarea así en los nodos que responden.',
  },
})

export const taskError = createErrorFactory(taskErrors.en)

export const isTaskId = (input: string): boolean =>
  /^UPID:/i.test(input) || shortIdPattern.test(input) || shownIdPattern.test(input)

/**
 * Finds a task by its UPID, short ID or hash.
 * @throws UserError `unknown-task`, `no-tasks`, `ambiguous-id`, or an error from `findNode`
 */
export async function findTask(proxmox: Proxmox, nodes: readonly Node[], input: string): Promise<Task> {
  if (shownIdPattern.test(input)) return findByShownId(proxmox, nodes, input)

  const shortId = (isUpid(input) ? toShortTaskId(input) : input).toLowerCase()
  // A short ID contains the node and the start time, so we only need that node's tasks from that one second.
  const [, nodeName, hexTime] = shortIdPattern.exec(shortId) ?? []
  if (nodeName === undefined || hexTime === undefined) throw taskError('unknown-task', { given: input })

  const startSeconds = Number.parseInt(hexTime, 16)
  const node = findNode(nodes, nodeName, proxmox.cluster).name
  const tasks = await proxmox.tasks(node, { source: 'all', since: startSeconds, until: startSeconds })

  const task = tasks.find(({ upid }) => toShortTaskId(upid).toLowerCase() === shortId)
  if (!task) throw taskError('unknown-task', { given: input })
  return task
}

async function findByShownId(proxmox: Proxmox, nodes: readonly Node[], input: string): Promise<Task> {
  const { tasks, unreadNodes } = await readTasks(proxmox, nodes, {})
  const matches = tasks.filter(({ upid }) => shownTaskId(upid) === input.toLowerCase())

  const [task] = matches
  if (!task && unreadNodes.length > 0) throw taskError('no-tasks')
  if (!task) throw taskError('unknown-task', { given: input })
  if (matches.length === 1) return task

  const ids = matches.map(({ upid }) => toShortTaskId(upid)).join(', ')
  throw new UserError('ambiguous-id', { given: input, ids, list: 'task list' })
}
