/**
 * Simulates Proxmox tasks. An API call that starts a task immediately returns the task's ID, and the log and result
 * follow later. That ID, the UPID, encodes the node, process, start time, type, subject and user. A task ends with
 * `OK`, `WARNINGS: n` or an error message.
 *
 * Proxmox forks a process for each task, while here a task is an async function that sleeps on the simulated clock.
 * Stopping the task or cutting its node's power makes that sleep reject. `canCleanUp` tells the two apart, because only
 * a stopped task can still undo its work.
 *
 * The formats, and the keys of the various task lists, come from `task.jsonl.gz` and `tasks.jsonl.gz` in
 * `test/recordings`.
 */
import { logWorkerStart } from '../logs/guest-messages.ts'
import { daemonPid, writeLog } from '../logs/journal.ts'
import { emit, logToCluster, type SimCluster, type SimNode, takePid } from '../model/model.ts'
import type { TaskRecord, UpidParts } from '../model/task-record.ts'

interface TaskSpec extends Pick<UpidParts, 'type' | 'user' | 'tokenid'> {
  id?: string
  /** The daemon that starts the task, as shown in the logs. Defaults to `pvedaemon`. */
  tag?: string
}

/** Lets a function write log lines and wait, regardless of whether it runs in a task or directly in the API call. */
export interface Worker {
  log(line: string): void
  /** Waits for this many simulated seconds. */
  sleep(seconds: number): Promise<void>
}

/** A running task. Its `sleep` rejects when the task is stopped or its node loses power. */
export interface TaskHandle extends Worker {
  readonly upid: string
  readonly node: SimNode
  /** Logs a `WARN: ` line. The task will then end with `WARNINGS: n` instead of `OK`. */
  warn(text: string): void
  progress(percent: number): void
  /** Declares the node that the task puts its guest on. */
  setTargetNode(name: string | undefined): void
  readonly signal: AbortSignal
}

export type TaskRun = (task: TaskHandle) => Promise<void> | void

/** The reason with which a task's signal is aborted. */
class TaskStopped extends Error {}

/** How many finished tasks Proxmox keeps in a node's list. */
const KEPT_TASKS = 1000

/**
 * Starts a task on a node. `run` executes up to its first `await` before this function returns.
 *
 * An error thrown by `run` fails the task, but the API call still responds with status 200. For errors that Proxmox
 * reports immediately, throw before calling this.
 */
export function startTask(sim: SimCluster, node: SimNode, spec: TaskSpec, run: TaskRun): TaskRecord {
  const record = newRecord(sim, node, spec)
  node.tasks.push(record)
  trimActiveTasks(node.tasks)
  forgetOldTasks(node)

  logTask(sim, node, record, `starting task ${record.upid}`)
  logWorkerStart({ sim, node }, record)
  emit(sim, { kind: 'task', node, task: record })
  void execute(sim, node, record, run)
  return record
}

/** Returns the time on the node's own clock, which timestamps its tasks and may be wrong. */
const readNodeClock = (sim: SimCluster, node: SimNode): number => Math.floor(sim.clock.now() + (node.clockAhead ?? 0))

function newRecord(sim: SimCluster, node: SimNode, { type, id = '', user, tokenid, tag }: TaskSpec): TaskRecord {
  const now = sim.clock.now()
  const pid = takePid(node)
  const pstart = Math.floor((now - node.bootedAt) * 100)
  const starttime = readNodeClock(sim, node)
  const owner = taskOwner({ user, tokenid })

  return {
    upid: `UPID:${node.name}:${hex8(pid)}:${hex8(pstart)}:${hex8(starttime)}:${type}:${id}:${owner}:`,
    node: node.name,
    pid,
    pstart,
    starttime,
    type,
    id,
    user,
    tokenid,
    lines: [],
    warnings: 0,
    tag: tag ?? 'pvedaemon',
    stop: new AbortController(),
  }
}

async function execute(sim: SimCluster, node: SimNode, record: TaskRecord, run: TaskRun) {
  const { signal } = record.stop
  const handle: TaskHandle = {
    upid: record.upid,
    node,
    signal,
    log: (line) => void record.lines.push(...line.split('\n')),
    warn(text) {
      record.warnings += 1
      record.lines.push(`WARN: ${text}`)
    },
    progress: (percent) => {
      record.percent = percent
    },
    setTargetNode: (name) => {
      record.targetNode = name
    },
    sleep: (seconds) => sim.clock.sleep(seconds, signal),
  }

  try {
    await run(handle)
    finishTask(sim, node, record, record.warnings === 0 ? 'OK' : `WARNINGS: ${record.warnings}`)
  } catch (error) {
    finishTask(sim, node, record, error instanceof Error ? error.message : String(error))
  }
}

function finishTask(sim: SimCluster, node: SimNode, record: TaskRecord, exitStatus: string) {
  // `killTasks` has already ended the task if its node lost power.
  if (record.endtime !== undefined) return

  record.endtime = readNodeClock(sim, node)
  record.exitstatus = exitStatus.trimEnd().replaceAll('\n', ' ')
  record.lines.push(hasFailed(record) ? `TASK ERROR: ${record.exitstatus}` : `TASK ${record.exitstatus}`)

  // The syslog priority is 3 for an error and 6 for information.
  logTask(sim, node, record, `end task ${record.upid} ${record.exitstatus}`, hasFailed(record) ? 3 : 6)
  emit(sim, { kind: 'task', node, task: record })
}

/** Stops a task, like a DELETE request for it does. The task is aborted with `received interrupt`. */
export function stopTask(record: TaskRecord) {
  if (record.endtime === undefined) record.stop.abort(new TaskStopped('received interrupt'))
}

/** Ends the tasks of a node that has lost power. Their logs get no final line, so Proxmox shows `unexpected status`. */
export function killTasks(sim: SimCluster, node: SimNode) {
  for (const record of node.tasks) {
    if (record.endtime !== undefined) continue
    record.endtime = readNodeClock(sim, node)
    record.exitstatus = 'unexpected status'
    emit(sim, { kind: 'task', node, task: record })
    record.stop.abort(new TaskStopped('unexpected status'))
  }
}

/** Returns whether the task has finished with something other than `OK` or `WARNINGS: n`. */
export const hasFailed = (record: TaskRecord) =>
  record.exitstatus !== undefined && record.exitstatus !== 'OK' && !record.exitstatus.startsWith('WARNINGS: ')

/** Returns whether the task was stopped on request, as opposed to losing its node's power. */
export const isInterrupted = ({ signal }: TaskHandle) =>
  signal.aborted && (signal.reason as Error).message === 'received interrupt'

/** Returns whether a failing task can still remove what it has created. It can't if its node has lost power. */
export const canCleanUp = (task: TaskHandle) => !task.signal.aborted || isInterrupted(task)

export const isTaskRunning = (record: TaskRecord) => record.endtime === undefined

/** Limits on the number and total size of the tasks that a node sends to the others for the cluster-wide list. */
const BROADCAST_TASKS = 25
const BROADCAST_BYTES = 32 * 1024
/** The approximate size of a task's keys, times and punctuation in the JSON that a node sends. */
const TASK_OVERHEAD_BYTES = 150

/**
 * The tasks that have been trimmed from the active list. Proxmox writes the trimmed list back to its `active` file, so
 * these never return.
 */
const droppedTasks = new WeakSet<TaskRecord>()

/**
 * Trims the active list and returns it. It keeps all running tasks, and fills up to `BROADCAST_TASKS` with the most
 * recently started finished ones, like `active_workers` in `PVE/RESTEnvironment.pm`.
 */
function trimActiveTasks(tasks: readonly TaskRecord[]): TaskRecord[] {
  const active = tasks.filter((task) => !droppedTasks.has(task))
  const excess = Math.max(0, active.length - BROADCAST_TASKS)
  for (const task of active.filter((task) => !isTaskRunning(task)).slice(0, excess)) droppedTasks.add(task)
  return active.filter((task) => !droppedTasks.has(task))
}

/**
 * Returns the tasks that a node sends to the others, oldest first. Their total size is limited, as in
 * `broadcast_tasklist` in `PVE/Cluster.pm`. Running tasks have priority, followed by the newest finished ones.
 */
export function selectBroadcastTasks(tasks: readonly TaskRecord[]): TaskRecord[] {
  const active = trimActiveTasks(tasks)
  const byPriority = [...active.filter(isTaskRunning), ...active.filter((task) => !isTaskRunning(task)).reverse()]

  const sent = new Set<TaskRecord>()
  let bytes = 0
  for (const task of byPriority) {
    bytes += TASK_OVERHEAD_BYTES + task.upid.length + (task.exitstatus?.length ?? 0)
    if (bytes < BROADCAST_BYTES) sent.add(task)
  }
  return active.filter((task) => sent.has(task))
}

/** Returns the full ID of the task's owner, such as `root@pam`, or `root@pam!bot` for an API token. */
export const taskOwner = ({ user, tokenid }: Pick<UpidParts, 'user' | 'tokenid'>) =>
  tokenid === undefined ? user : `${user}!${tokenid}`

export function findTask(node: SimNode, upid: string): TaskRecord | undefined {
  return node.tasks.findLast((record) => record.upid === upid)
}

/** Matches a task ID such as `UPID:pve1:000004D2:0001E240:65A1B2C3:qmstart:100:root@pam:`. */
const UPID =
  /^UPID:([a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?):([0-9A-Fa-f]{8}):([0-9A-Fa-f]{8,9}):([0-9A-Fa-f]{8}):([^:\s]+):([^:\s]*):([^:\s]+):$/

export function parseUpid(upid: string): UpidParts | undefined {
  const [, node, pid, pstart, starttime, type, id, owner] = UPID.exec(upid) ?? []
  if (!node || !pid || !pstart || !starttime || !type || id === undefined || !owner) return undefined

  const [user = '', tokenid] = owner.split('!')
  return {
    node,
    pid: Number.parseInt(pid, 16),
    pstart: Number.parseInt(pstart, 16),
    starttime: Number.parseInt(starttime, 16),
    type,
    id,
    user,
    tokenid,
  }
}

const hex8 = (n: number) => n.toString(16).toUpperCase().padStart(8, '0')

function logTask(sim: SimCluster, node: SimNode, record: TaskRecord, msg: string, pri = 6) {
  const pid = daemonPid(record.tag) ?? record.pid
  writeLog({ sim, node }, [{ program: record.tag, pid, text: `<${taskOwner(record)}> ${msg}` }])
  // A node without quorum doesn't write to the cluster log.
  if (node.frozen) return

  const entry = { node: node.name, time: Math.floor(sim.clock.now()), pri, tag: record.tag, pid: record.pid }
  logToCluster(node.config, { ...entry, user: taskOwner(record), msg })
}

function forgetOldTasks(node: SimNode) {
  if (node.tasks.length <= KEPT_TASKS) return
  const oldest = node.tasks.findIndex((record) => !isTaskRunning(record))
  if (oldest !== -1) node.tasks.splice(oldest, 1)
}

/** Formats a duration like `00:01:05`. */
export const formatDuration = (seconds: number) => new Date(Math.round(seconds) * 1000).toISOString().slice(11, 19)
