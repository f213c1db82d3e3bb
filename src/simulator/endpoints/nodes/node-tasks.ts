/**
 * Simulates the endpoints that list a node's tasks, report a task's status and log, and stop a task. Based on
 * `tasks.jsonl.gz` and `task.jsonl.gz` in `test/recordings`.
 *
 * A task is a long-running Proxmox operation, identified by a string called a UPID. The list only has finished tasks
 * unless the `source` parameter says otherwise.
 *
 * As in Proxmox, the `status` field has two meanings. In the list, it is the task's result. In the status endpoint, it
 * is `running` or `stopped`, and the result is in `exitstatus`.
 */
import { badParams, fail } from '../../base/fault.ts'
import { Reply } from '../../base/reply.ts'
import type { TaskRecord, UpidParts } from '../../model/task-record.ts'
import type { Context, Routes } from '../../requests/router.ts'
import { findTask, isTaskRunning, parseUpid, stopTask, taskOwner } from '../../system/tasks.ts'

export const routes: Routes = {
  'GET /nodes/{node}/tasks': listTasks,
  'GET /nodes/{node}/tasks/{upid}/status': showStatus,
  'GET /nodes/{node}/tasks/{upid}/log': readLog,
  'DELETE /nodes/{node}/tasks/{upid}': (ctx) => stopTask(requireTask(readTask(ctx, 'Sys.Modify'))),
}

const DEFAULT_LIMIT = 50

/** Returns whether the task is the caller's. A token owns only its own tasks, while a user also owns their tokens'. */
const isOwner = ({ auth }: Context, { user, tokenid }: Pick<UpidParts, 'user' | 'tokenid'>) =>
  user === auth.userid && (auth.tokenid === undefined || auth.tokenid === tokenid)

function listTasks(ctx: Context) {
  const found = ctx.node.tasks.filter(readFilter(ctx)).sort(newestFirst)
  const start = ctx.optNum('start') ?? 0
  const page = found.slice(start, start + (ctx.optNum('limit') ?? DEFAULT_LIMIT)).map(showTask)
  return new Reply(page, found.length === 0 ? {} : { total: found.length })
}

/** Sorts running tasks first, and the others by when they ended, newest first. */
function newestFirst(a: TaskRecord, b: TaskRecord) {
  const [endA, endB] = [a.endtime ?? Number.POSITIVE_INFINITY, b.endtime ?? Number.POSITIVE_INFINITY]
  if (endA !== endB) return endB - endA
  return b.starttime - a.starttime || b.pid - a.pid
}

/** Builds a filter from the request's parameters. We read them only once, since a node keeps about a thousand tasks. */
function readFilter(ctx: Context): (task: TaskRecord) => boolean {
  const source = ctx.optStr('source') ?? 'archive'
  const vmid = ctx.optNum('vmid')
  const type = ctx.optStr('typefilter')
  const states = ctx.list('statusfilter')
  const user = (ctx.optStr('userfilter') ?? '').toLowerCase()
  const wantsErrors = ctx.flag('errors')
  const since = ctx.optNum('since') ?? 0
  const until = ctx.optNum('until') ?? Number.POSITIVE_INFINITY
  const canSeeAll = ctx.can(`/nodes/${ctx.node.name}`, 'Sys.Audit')

  return (task) =>
    [
      // `source` is `active` for running tasks, `archive` for finished ones, or `all`.
      source === 'all' || (source === 'active') === isTaskRunning(task),
      canSeeAll || isOwner(ctx, task),
      vmid === undefined || task.id === String(vmid),
      type === undefined || task.type === type,
      taskOwner(task).toLowerCase().includes(user),
      states.length === 0 || states.includes(stateOf(task) ?? ''),
      !wantsErrors || (task.exitstatus !== undefined && task.exitstatus !== 'OK'),
      task.starttime >= since,
      task.starttime <= until,
    ].every(Boolean)
}

function stateOf({ exitstatus }: TaskRecord) {
  if (exitstatus === undefined) return undefined
  if (exitstatus === 'OK') return 'ok'
  if (exitstatus === 'unexpected status') return 'unknown'
  return /^WARNINGS: \d+$/.test(exitstatus) ? 'warning' : 'error'
}

function showTask(task: TaskRecord) {
  const { upid, node, pid, pstart, starttime, type, id, user, tokenid } = task
  const base = { upid, node, pid, pstart, starttime, type, id }
  if (isTaskRunning(task)) return { ...base, user: taskOwner(task), status: 'RUNNING', saved: '0' }
  return { ...base, user, tokenid, endtime: task.endtime, status: task.exitstatus }
}

/**
 * Returns the requested task, or `undefined` if it doesn't exist. Throws if the UPID is malformed, or if the caller
 * neither owns the task nor has `privilege` on the node.
 */
function readTask(ctx: Context, privilege = 'Sys.Audit'): TaskRecord | undefined {
  const upid = ctx.str('upid')
  const parts = parseUpid(upid)
  if (!parts) throw badParams({ upid: 'unable to parse worker upid' })
  if (!isOwner(ctx, parts)) ctx.check(`/nodes/${ctx.node.name}`, privilege)
  return findTask(ctx.node, upid)
}

function requireTask(task: TaskRecord | undefined): TaskRecord {
  if (!task) throw badParams({ upid: 'no such task' })
  return task
}

function showStatus(ctx: Context) {
  const task = requireTask(readTask(ctx))
  const { upid, node, pid, pstart, starttime, type, id, user, tokenid, exitstatus } = task
  const state = isTaskRunning(task) ? 'running' : 'stopped'
  return { upid, node, pid, pstart, starttime, type, id, user, tokenid, status: state, exitstatus }
}

function readLog(ctx: Context) {
  const task = readTask(ctx)
  if (ctx.flag('download')) return download(ctx, requireTask(task))
  if (!task) return new Reply([{ n: 1, t: 'unable to open file - No such file or directory' }], { total: 1 })
  if (task.lines.length === 0) return new Reply([{ n: 1, t: 'no content' }], { total: 1 })
  return readLines(ctx, task.lines)
}

function download({ params }: Context, { lines }: TaskRecord) {
  if (params.start !== undefined || params.limit !== undefined) {
    throw fail("'download' cannot be used together with 'start' or 'limit' parameters")
  }
  return new Reply(null, {}, lines.map((line) => `${line}\n`).join(''))
}

/** Returns the page of numbered lines selected by `start` and `limit`. A limit of 0 means no limit. */
function readLines(ctx: Context, lines: string[]) {
  const start = ctx.optNum('start') ?? 0
  const limit = ctx.optNum('limit') ?? DEFAULT_LIMIT
  const page = lines.slice(start, limit === 0 ? undefined : start + limit)
  return new Reply(
    // Proxmox returns each line as `{ n, t }`: its number and its text.
    page.map((t, i) => ({ n: start + i + 1, t })),
    { total: lines.length },
  )
}
