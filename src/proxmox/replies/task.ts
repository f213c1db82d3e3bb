/**
 * Schemas for Proxmox tasks, which are identified by an ID called a UPID.
 *
 * Proxmox describes a task in two ways. In a list, `status` is `RUNNING`, missing, or the result. For a single task, it
 * is `running` or `stopped`, and the result is in `exitstatus`. We convert both to a `Task`, whose `exit` is set once
 * the task has finished. The HTTP status is 200 even if the task failed.
 */
import { z } from 'zod'
import { softenStartError } from '../../core/evidence/task-exit.ts'
import { Num, omitUndefined, Text } from './parse.ts'
import { limitLength } from './reply.ts'
import { isUpid, parseUpid } from './upid.ts'

export type Upid = string

export const UpidReply: z.ZodType<Upid> = z.string().refine(isUpid, 'expected a UPID')

/** A Proxmox task. Times are in seconds since the epoch, on the clock of the node that ran it. */
export interface Task {
  upid: Upid
  node: string
  /** What the task does, such as `qmstart`. */
  type: string
  /** What the task acts on, usually a VMID. May be empty. */
  id: string
  /** `user@realm`, without the token's name. */
  user: string
  tokenid?: string
  starttime: number
  endtime?: number
  /** The result: `OK`, `WARNINGS: n` or an error message. Omitted while the task is running. */
  exit?: string
}

// Takes everything but the outcome from the UPID, because lists and single tasks format a running task's user
// differently.
function toTask(upid: Upid, end: { endtime?: number | undefined; exit?: string | undefined }): Task {
  const { pid: _, pstart: __, ...parsed } = parseUpid(upid)
  const exit = end.exit && softenStartError(parsed.type, end.exit)
  return omitUndefined({ upid, ...parsed, ...end, exit })
}

/** The result that Proxmox itself uses for a task that finished without a status. */
const noStatus = 'unknown'
const Line = Text.transform(limitLength)

export const TasksReply: z.ZodType<Task[]> = z.array(
  z
    .object({ upid: UpidReply, endtime: Num.optional(), status: Line.optional() })
    .transform(({ upid, endtime, status }) => toTask(upid, { endtime, exit: readExit(status, endtime) })),
)

/** Returns the result of a task from a list, or `undefined` if the task is still running. */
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

/** The placeholder line that Proxmox returns for a log that is still empty. */
const emptyLog = 'no content'

export const TaskLogReply: z.ZodType<TaskLog> = z
  .object({ lines: z.array(z.object({ t: Line.default('') })), total: Num.optional() })
  .transform(({ lines, total }) => {
    const texts = lines.map(({ t }) => t)
    const totalCount = total ?? texts.length

    const isEmpty = totalCount === 1 && texts.length === 1 && texts[0] === emptyLog
    return isEmpty ? { lines: [], total: 0 } : { lines: texts, total: totalCount }
  })
