/**
 * Makes a job wait until no running task would break if some nodes went down, and shows on the job's card what it waits
 * for. The wait only reads, so it is safe to repeat after a crash.
 *
 * It waits for Proxmox's tasks and never for Quorum's jobs. A task ends without any of Quorum's locks, so the waiting
 * job can keep its own without a deadlock.
 */
import { Cancelled } from '../../../core/errors.ts'
import { interpolate } from '../../../core/language.ts'
import { describeReason, type Observed, observe } from '../../../core/observed.ts'
import type { RunContext, WorkerStrings } from '../../../core/worker.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import {
  type BreakableTask,
  describeTaskWait,
  isFreeOfTasks,
  nameTask,
  nameTasks,
  readBreakableTasks,
} from './running-tasks.ts'
import { nodeGuardError, nodeGuardTexts } from './texts.ts'

export type TaskWaitContext = Pick<
  RunContext<unknown, WorkerStrings>,
  'proxmox' | 'job' | 'work' | 'pollUntil' | 'addCardFields' | 'readStopRequest'
>

export interface TaskWait {
  nodes: readonly string[]
  /** Returns whether the job can't wait any longer, as on battery. Called before each pause. */
  mustStopWaiting(): Promise<boolean>
  /** How long to wait at most. The default is no limit. */
  timeoutMs?: number
  options?: CallOptions
}

export interface TaskWaitEnd {
  /** The last reading. The nodes may only go down if `isFreeOfTasks` holds for it, or with an `Urgency`. */
  tasks: Observed<BreakableTask[]>
  hasWaited: boolean
}

const intervalMs = 2000
/** How many reads in a row may fail before the wait gives up, which takes at least a minute. */
const maxFailedReads = 30

/**
 * Waits until the nodes are free of breakable tasks, or until `wait` says to stop or the tasks stay unreadable.
 * @throws Cancelled if someone asks the job to stop meanwhile
 */
export async function waitForTasks(context: TaskWaitContext, wait: TaskWait): Promise<TaskWaitEnd> {
  const { proxmox, job, work, pollUntil, addCardFields } = context
  const { nodes, mustStopWaiting, timeoutMs = Number.POSITIVE_INFINITY, options = {} } = wait
  const read = (): Promise<Observed<BreakableTask[]>> => observe(readBreakableTasks(proxmox, nodes, options))

  let tasks = await read()
  if (isFreeOfTasks(tasks) || (await mustStopWaiting())) return { tasks, hasWaited: false }

  const seenTasks = new Map<string, BreakableTask>()
  let failedReadCount = 0
  const check = async (): Promise<'over' | undefined> => {
    await throwIfAskedToStop(context)

    // Require two free readings in a row, because a job that consists of several tasks has short gaps between them.
    const wasFree = isFreeOfTasks(tasks)
    if (!wasFree) await addCardFields([await describeTaskWait(tasks, { ...job, work })])
    if (tasks.isKnown) for (const task of tasks.value) seenTasks.set(nameTask(task), task)

    tasks = await read()
    failedReadCount = tasks.isKnown ? 0 : failedReadCount + 1
    const isOver = (wasFree && isFreeOfTasks(tasks)) || failedReadCount >= maxFailedReads
    return isOver || (await mustStopWaiting()) ? 'over' : undefined
  }
  await pollUntil(check, { intervalMs, timeoutMs })

  const { strings } = nodeGuardTexts[job.language]
  const ended = interpolate(strings.ended, { tasks: nameTasks([...seenTasks.values()], job.language) })
  if (isFreeOfTasks(tasks)) await addCardFields([{ name: strings.tasks, value: seenTasks.size ? ended : strings.none }])
  return { tasks, hasWaited: true }
}

/**
 * Throws `Cancelled` if someone has asked the job to stop. A wait has to check this itself, because a cancel doesn't
 * interrupt a job that has already sent a change or must restore one.
 */
export async function throwIfAskedToStop({
  job,
  readStopRequest,
}: Pick<TaskWaitContext, 'job' | 'readStopRequest'>): Promise<void> {
  if (await readStopRequest()) throw new Cancelled(job.id)
}

/** @throws UserError `node-busy` or `node-tasks-unread` unless the reading shows that nothing would break */
export function requireFreeOfTasks(
  { job: { language } }: Pick<TaskWaitContext, 'job'>,
  nodes: readonly string[],
  tasks: Observed<readonly BreakableTask[]>,
): void {
  const node = nodes.join(', ')
  if (!tasks.isKnown)
    throw nodeGuardError('node-tasks-unread', { node, reason: describeReason(tasks.reason, language) })
  if (tasks.value.length > 0) throw nodeGuardError('node-busy', { node, tasks: nameTasks(tasks.value, language) })
}

/** Why a job can't wait: the battery runs down, or a node without quorum would soon reset, which ends its tasks too. */
export type Urgency = 'onBattery' | 'withoutQuorum'

/** Says on the card that the job goes on despite the reading, and returns that sentence as a warning. */
export async function reportCutOffTasks(
  { job: { language }, addCardFields }: TaskWaitContext,
  tasks: Observed<readonly BreakableTask[]>,
  urgency: Urgency,
): Promise<string> {
  const { strings } = nodeGuardTexts[language]
  const why = strings[urgency]
  const value = tasks.isKnown
    ? interpolate(strings.cutOff, { why, tasks: nameTasks(tasks.value, language) })
    : interpolate(strings.cutOffUnread, { why })
  await addCardFields([{ name: strings.tasks, value, tone: 'bad' }])
  return value
}
