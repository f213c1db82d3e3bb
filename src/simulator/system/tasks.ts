/**
 * Tasks of Proxmox: the call returns a UPID at once; log and result follow. Formats, and the keys of the different
 * lists: test/recordings/task.jsonl.gz and tasks.jsonl.gz.
 *
 * A UPID is the task's id, and spells out its node, process, start time, type, subject and user. A task ends with `OK`,
 * `WARNINGS: n` or the text of its error.
 *
 * Proxmox forks a process for each task; here it is an async function that sleeps on the simulated clock. Stopping the
 * task, or cutting its node's power, makes that sleep reject. `canCleanUp` tells the two apart, because only a stopped
 * task can still undo its work.
 */
import { logWorkerStart } from '../logs/guest-messages.ts'
import { daemonPid, writeLog } from '../logs/journal.ts'
import { emit, logToCluster, type SimCluster, type SimNode, takePid } from '../model/model.ts'
import type { TaskRecord, UpidParts } from '../model/task-record.ts'

interface TaskSpec extends Pick<UpidParts, 'type' | 'user' | 'tokenid'> {
  id?: string
  /** The daemon that starts it, for the cluster log. @default pvedaemon */
  tag?: string
}

/** Lets a function log and take time, whether it runs in a task or in the call itself. */
export interface Worker {
  log(line: string): void
  /** Simulated seconds. */
  sleep(seconds: number): Promise<void>
}

/** A running task. Its `sleep` rejects when the task is stopped or its node loses power. */
export interface TaskHandle extends Worker {
  readonly upid: string
  readonly node: SimNode
  /** A `WARN: ` line; the task then ends with `WARNINGS: n`. */
  warn(text: string): void
  progress(percent: number): void
  readonly signal: AbortSignal
}

export type TaskRun = (task: TaskHandle) => Promise<void> | void

/** The reason with which a task's signal is aborted. */
class TaskStopped extends Error {}

/** Proxmox keeps this many finished tasks in the list of a node. */
const KEPT_TASKS = 1000

/**
 * Starts a task on a node. `run` begins before this returns, up to its first await. An error in it ends the task, and the
 * caller still gets status 200. Errors that Proxmox reports at once are thrown before calling this.
 */
export function startTask(sim: SimCluster, node: SimNode, spec: TaskSpec, run: TaskRun): TaskRecord {
  const record = newRecord(sim, node, spec)
  node.tasks.push(record)
  cutActiveTasks(node.tasks)
  forgetOldTasks(node)

  logTask(sim, node, record, `starting task ${record.upid}`)
  logWorkerStart({ sim, node }, record)
  emit(sim, { kind: 'task', node, task: record })
  void execute(sim, node, record, run)
  return record
}

function newRecord(sim: SimCluster, node: SimNode, { type, id = '', user, tokenid, tag }: TaskSpec): TaskRecord {
  const now = sim.clock.now()
  const pid = takePid(node)
  const pstart = Math.floor((now - node.bootedAt) * 100)
  const starttime = Math.floor(now)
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
    sleep: (seconds) => sim.clock.sleep(seconds, signal),
  }

  try {
    await run(handle)
    finishTask(sim, node, record, record.warnings === 0 ? 'OK' : `WARNINGS: ${record.warnings}`)
  } catch (error) {
    finishTask(sim, node, record, error instanceof Error ? error.message : String(error))
  }
}

function finishTask(sim: SimCluster, node: SimNode, record: TaskRecord, exit: string) {
  if (record.endtime !== undefined) return

  record.endtime = Math.floor(sim.clock.now())
  record.exitstatus = exit.trimEnd().replaceAll('\n', ' ')
  record.lines.push(hasFailed(record) ? `TASK ERROR: ${record.exitstatus}` : `TASK ${record.exitstatus}`)

  logTask(sim, node, record, `end task ${record.upid} ${record.exitstatus}`, hasFailed(record) ? 3 : 6)
  emit(sim, { kind: 'task', node, task: record })
}

/** What DELETE on a task does: it ends with `received interrupt`. */
export function stopTask(record: TaskRecord) {
  if (record.endtime === undefined) record.stop.abort(new TaskStopped('received interrupt'))
}

/** Ends the tasks of a node that lost power. Their logs have no last line, and Proxmox shows `unexpected status`. */
export function killTasks(sim: SimCluster, node: SimNode) {
  for (const record of node.tasks) {
    if (record.endtime !== undefined) continue
    record.endtime = Math.floor(sim.clock.now())
    record.exitstatus = 'unexpected status'
    emit(sim, { kind: 'task', node, task: record })
    record.stop.abort(new TaskStopped('unexpected status'))
  }
}

/** Neither `OK` nor `WARNINGS: n`; false while it runs. */
export const hasFailed = (record: TaskRecord) =>
  record.exitstatus !== undefined && record.exitstatus !== 'OK' && !record.exitstatus.startsWith('WARNINGS: ')

/** Somebody stopped the task. It then removes what it has made; a task that ended with its node's power does not. */
export const isInterrupted = ({ signal }: TaskHandle) =>
  signal.aborted && (signal.reason as Error).message === 'received interrupt'

export const canCleanUp = (task: TaskHandle) => !task.signal.aborted || isInterrupted(task)

export const isTaskRunning = (record: TaskRecord) => record.endtime === undefined

const BROADCAST_TASKS = 25
const BROADCAST_BYTES = 32 * 1024
/** The keys, times and punctuation of a task in the JSON that a node sends. */
const TASK_OVERHEAD_BYTES = 150

/** Proxmox writes the cut list back to its file `active`, so a task that has left the list never returns. */
const droppedTasks = new WeakSet<TaskRecord>()

/** All tasks that run, filled up with the ended ones that started last: `active_workers` in PVE/RESTEnvironment.pm. */
function cutActiveTasks(tasks: readonly TaskRecord[]): TaskRecord[] {
  const active = tasks.filter((task) => !droppedTasks.has(task))
  const excess = Math.max(0, active.length - BROADCAST_TASKS)
  for (const task of active.filter((task) => !isTaskRunning(task)).slice(0, excess)) droppedTasks.add(task)
  return active.filter((task) => !droppedTasks.has(task))
}

/** The tasks that a node sends to the others, oldest first. `broadcast_tasklist` in PVE/Cluster.pm limits their size. */
export function selectBroadcastTasks(tasks: readonly TaskRecord[]): TaskRecord[] {
  const active = cutActiveTasks(tasks)
  const byPriority = [...active.filter(isTaskRunning), ...active.filter((task) => !isTaskRunning(task)).reverse()]

  const sent = new Set<TaskRecord>()
  let bytes = 0
  for (const task of byPriority) {
    bytes += TASK_OVERHEAD_BYTES + task.upid.length + (task.exitstatus?.length ?? 0)
    if (bytes < BROADCAST_BYTES) sent.add(task)
  }
  return active.filter((task) => sent.has(task))
}

/** `root@pam` or `root@pam!bot`. */
export const taskOwner = ({ user, tokenid }: Pick<UpidParts, 'user' | 'tokenid'>) =>
  tokenid === undefined ? user : `${user}!${tokenid}`

export function findTask(node: SimNode, upid: string): TaskRecord | undefined {
  return node.tasks.findLast((record) => record.upid === upid)
}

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
  if (node.frozen) return

  const entry = { node: node.name, time: Math.floor(sim.clock.now()), pri, tag: record.tag, pid: record.pid }
  logToCluster(node.config, { ...entry, user: taskOwner(record), msg })
}

function forgetOldTasks(node: SimNode) {
  if (node.tasks.length <= KEPT_TASKS) return
  const oldest = node.tasks.findIndex((record) => !isTaskRunning(record))
  if (oldest !== -1) node.tasks.splice(oldest, 1)
}

/** `00:01:05` */
export const formatDuration = (seconds: number) => new Date(Math.round(seconds) * 1000).toISOString().slice(11, 19)
