/**
 * Schemas for tasks, the background operations of Proxmox, each of which has an id called UPID.
 *
 * Proxmox describes a task in two ways. In a list, `status` is `RUNNING`, absent, or the result. For a single task it
 * is `running` or `stopped`, with the result in `exitstatus`. Both become a `Task` whose `exit` is set once it has
 * ended. A failed task still has HTTP status 200.
 */
import { z } from 'zod'
import { Num, omitUndefined, Text } from './parse.ts'
import { limitLength } from './reply.ts'
import { isUpid, parseUpid } from './upid.ts'

export type Upid = string

export const UpidReply: z.ZodType<Upid> = z.string().refine(isUpid, 'expected a UPID')

/** A line of a task list. Times are seconds on the clock of the node that ran the task. */
export interface Task {
  upid: Upid
  node: string
  type: string
  id: string
  /** `user@realm`, without the token's name. */
  user: string
  tokenid?: string
  starttime: number
  endtime?: number
  /** Once the task has ended, this is `OK`, `WARNINGS: n`, or the error. */
  exit?: string
}

// Everything but the end is taken from the UPID: lists and single tasks write the user of a running task differently.
function toTask(upid: Upid, end: { endtime?: number | undefined; exit?: string | undefined }): Task {
  const { pid: _, pstart: __, ...parsed } = parseUpid(upid)
  return omitUndefined({ upid, ...parsed, ...end })
}

/** Proxmox's own word for the end of a task without a status. */
const noStatus = 'unknown'
const Line = Text.transform(limitLength)

export const TasksReply: z.ZodType<Task[]> = z.array(
  z
    .object({ upid: UpidReply, endtime: Num.optional(), status: Line.optional() })
    .transform(({ upid, endtime, status }) => toTask(upid, { endtime, exit: readExit(status, endtime) })),
)

function readExit(status: string | undefined, endtime: number | undefined): string | undefined {
  if (status === 'RUNNING') return undefined
  if (status !== undefined) return status
  return endtime === undefined ? undefined : noStatus
}

export const TaskReply: z.ZodType<Task> = z
  .object({ upid: UpidReply, status: z.enum(['running', 'stopped']), exitstatus: Line.default(noStatus) })
  .transform(({ upid, status, exitstatus }) => toTask(upid, { exit: status === 'running' ? undefined : exitstatus }))

export interface TaskLog {
  lines: string[]
  /** How many lines the log has so far. */
  total: number
}

/** The only line of a log that is still empty. */
const emptyLog = 'no content'

export const TaskLogReply: z.ZodType<TaskLog> = z
  .object({ lines: z.array(z.object({ t: Line.default('') })), total: Num.optional() })
  .transform(({ lines, total }) => {
    const texts = lines.map(({ t }) => t)
    const totalCount = total ?? texts.length

    const isEmpty = totalCount === 1 && texts.length === 1 && texts[0] === emptyLog
    return isEmpty ? { lines: [], total: 0 } : { lines: texts, total: totalCount }
  })
