/**
 * Holds what we know about one Proxmox task while `TaskPoller` follows it.
 *
 * The information comes from three sources that can disagree for a few seconds: the node's task list, the task's own
 * status, and its log. We read the log in pages, keep its last 20 lines, and parse the progress from each page. Unless
 * the task is killed, its log ends with a line such as `TASK OK`, which can be the first sign that it has finished.
 */
import type { Task, TaskLog, Upid } from '../port.ts'
import { type ParsedUpid, parseUpid } from '../replies/upid.ts'
import { parseTaskPercent } from './progress.ts'

export interface TaskState {
  upid: Upid
  /** If this is false and there is no `exit`, the task has vanished from its node. */
  running: boolean
  /** The result: `OK`, `WARNINGS: n` or an error message. */
  exit?: string
  /** In seconds since the epoch, on the clock of the node that runs the task. */
  starttime: number
  endtime?: number
  /** The progress from the log, 0 to 100. With several disks or guests, it only refers to the current one. */
  percent?: number
  /** The most recent log lines, oldest first. */
  logTail: string[]
  logTotal: number
  /** Set while the node isn't responding: since when, in ms on the poller's clock. Other fields may be stale. */
  unknownSince?: number
}

const tailLines = 20

/** Derives a task's state from the responses that the poller passes in. Sends no requests itself. */
export class FollowedTask {
  readonly parsed: ParsedUpid
  /** Whether a job shows this task's log, in which case the poller fetches it. */
  wantsLog = false
  /** True if the task is missing from its node's task list, so its status must be fetched individually. */
  isUnlisted = false
  /** True if we have seen the final line of the log, so the task has probably finished. */
  hasLastLine = false
  #state: TaskState
  /** The index in the full log of the line after `logTail`. */
  #tailEnd = 0
  #nextLine = 0
  #wasLogReadAfterEnd = false

  constructor(upid: Upid) {
    this.parsed = parseUpid(upid)
    this.#state = { upid, running: true, starttime: this.parsed.starttime, logTail: [], logTotal: 0 }
  }

  get state(): TaskState {
    return this.#state
  }

  get isRunning(): boolean {
    return this.#state.running
  }

  get hasEndtime(): boolean {
    return this.#state.endtime !== undefined
  }

  get isUnreachable(): boolean {
    return this.#state.unknownSince !== undefined
  }

  /** Whether the log is wanted and may have more lines, because we haven't read it all since the task finished. */
  get hasUnreadLog(): boolean {
    return this.wantsLog && !this.#wasLogReadAfterEnd
  }

  /** Updates the state from a task list entry or from the task's own status. */
  update(task: Task): void {
    // The node has responded, so drop `unknownSince`.
    const { unknownSince: _, ...previousState } = this.#state
    this.isUnlisted = false

    // Never switch a finished task back to running, because a list may be older than the task's own status.
    if (task.exit === undefined) {
      this.#state = previousState
      return
    }

    this.#state = { ...previousState, running: false, exit: task.exit }
    if (task.endtime !== undefined) this.#state.endtime = task.endtime
  }

  /** Records that the node no longer knows the task. */
  markVanished(): void {
    const { unknownSince: _, ...previousState } = this.#state
    this.#state = { ...previousState, running: false }
    this.#wasLogReadAfterEnd = true
  }

  markUnreachable(nowMs: number): void {
    this.#state = { ...this.#state, unknownSince: this.#state.unknownSince ?? nowMs }
  }

  /** The zero-based line at which the next page starts. We reread the last line, which may have been incomplete. */
  get nextLogStart(): number {
    return this.#nextLine
  }

  /** Adds a log page that begins at line `start`. `wasRunning` is whether the task was running when we requested it. */
  addLog(page: TaskLog, start: number, wasRunning: boolean): void {
    const end = start + page.lines.length
    const hasReachedEnd = page.total <= end

    // A page that continues the tail repeats the tail's last line, so drop our copy of that line.
    const earlierLines = start === this.#tailEnd - 1 ? this.#state.logTail.slice(0, -1) : []
    const logTail = [...earlierLines, ...page.lines].slice(-tailLines)
    this.#tailEnd = end
    this.#state = { ...this.#state, logTail, logTotal: page.total }

    const percent = parseTaskPercent(this.parsed.type, page.lines)
    if (percent !== undefined) this.#state.percent = percent

    // If much of the log is still unread, skip ahead to its last lines.
    this.#nextLine = hasReachedEnd ? Math.max(0, page.total - 1) : Math.max(end, page.total - tailLines)
    this.hasLastLine = hasReachedEnd && (logTail.at(-1)?.startsWith('TASK ') ?? false)
    if (hasReachedEnd && !wasRunning) this.#wasLogReadAfterEnd = true
  }

  /** Records that the log couldn't be read. If the task has finished, we don't try again. */
  skipLog(): void {
    if (!this.#state.running) this.#wasLogReadAfterEnd = true
  }
}
