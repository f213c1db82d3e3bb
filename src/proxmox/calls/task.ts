import { type Client, send } from '../api.ts'
import type { CallOptions, TaskFilter, Upid } from '../port.ts'
import { TaskLogReply, TaskReply, TasksReply } from '../replies/task.ts'
import { parseUpid } from '../tasks/upid.ts'

export const taskReads = ({ api, read }: Client) => ({
  tasks: (node: string, filter?: TaskFilter & { until?: number; errors?: boolean }, o?: CallOptions) =>
    read(
      TasksReply,
      api(o)
        .nodes.$(node)
        .tasks.$get({ ...filter }),
    ),
  /** The last tasks of the whole cluster, about 25 per node. */
  clusterTasks: (o?: CallOptions) => read(TasksReply, api(o).cluster.tasks.$get()),
  task: (upid: Upid, o?: CallOptions) => read(TaskReply, taskAt({ api }, upid, o).status.$get()),
  /** `start` counts from 0; `limit` 0 = all. */
  taskLog: (upid: Upid, page: { start: number; limit: number }, o?: CallOptions) =>
    read(TaskLogReply, taskAt({ api }, upid, o).log.$get(page), ({ data, total }) => ({ lines: data, total })),
})

export const taskWrites = ({ api }: Client) => ({
  stopTask: (upid: Upid, o?: CallOptions) => send(taskAt({ api }, upid, o).$delete()),
})

const taskAt = ({ api }: Pick<Client, 'api'>, upid: Upid, o: CallOptions | undefined) =>
  api(o).nodes.$(parseUpid(upid).node).tasks.$(upid)
