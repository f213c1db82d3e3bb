/**
 * The Proxmox API calls for tasks. A task's ID, the UPID, contains the node that runs it. Only that node knows about
 * the task, so we build the request path from the UPID.
 */
import type { CallOptions } from '../http/call-options.ts'
import { TaskLogReply, TaskReply, TasksReply, type Upid } from '../replies/task.ts'
import { parseUpid } from '../replies/upid.ts'
import { type Client, send } from './api.ts'
import { maxHistoryTasks, type RecentTask, type RecentTaskOptions, RecentTasks } from './recent-tasks.ts'

export const taskReads = ({ api, read }: Client) => ({
  /**
   * Lists a node's tasks, newest first. `until` is a time like `since`, and `errors` selects only the tasks that
   * failed. Without a `limit` it lists all that match, whereas Proxmox would stop at 50.
   */
  tasks: (node: string, filter?: TaskFilter & { until?: number; errors?: boolean }, options?: CallOptions) =>
    read(
      TasksReply,
      api(options)
        .nodes.$(node)
        .tasks.$get({ limit: maxHistoryTasks, ...filter }),
    ),
  /** Lists the cluster's recent tasks, about 25 per node, without VNC consoles. See `recent-tasks.ts`. */
  clusterTasks: createRecentTaskReader({ api, read }),
  task: (upid: Upid, options?: CallOptions) => read(TaskReply, taskAt({ api }, upid, options).status.$get()),
  /** Returns a page of a task's log. `start` is zero-based, and a `limit` of 0 means all lines. */
  taskLog: (upid: Upid, page: { start: number; limit: number }, options?: CallOptions) =>
    read(TaskLogReply, taskAt({ api }, upid, options).log.$get(page), ({ data, total }) => ({ lines: data, total })),
})

function createRecentTaskReader({
  api,
  read,
}: Pick<Client, 'api' | 'read'>): (options?: RecentTaskOptions) => Promise<RecentTask[]> {
  const recentTasks = new RecentTasks({
    readList: (options) => read(TasksReply, api(options).cluster.tasks.$get()),
    readHistory: (node, since, options) =>
      read(TasksReply, api(options).nodes.$(node).tasks.$get({ since, limit: maxHistoryTasks })),
  })
  return (options) => recentTasks.read(options)
}

export const taskWrites = ({ api }: Client) => ({
  stopTask: (upid: Upid, options?: CallOptions) => send(taskAt({ api }, upid, options).$delete()),
})

const taskAt = ({ api }: Pick<Client, 'api'>, upid: Upid, options: CallOptions | undefined) =>
  api(options).nodes.$(parseUpid(upid).node).tasks.$(upid)

export interface TaskFilter {
  /** `archive` selects finished tasks, and `active` selects running ones. */
  source?: 'archive' | 'active' | 'all'
  /** Seconds since the epoch, on the node's clock. */
  since?: number
  vmid?: number
  /** One type of task, such as `qmstart`. */
  typefilter?: string
  limit?: number
  start?: number
}
