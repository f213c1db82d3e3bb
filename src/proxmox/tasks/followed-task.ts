/**
 * What is known about one Proxmox task (a background operation, identified by its UPID) while `TaskPoller` follows it.
 *
 * The knowledge comes from three sources that can disagree for some seconds: the node's list of tasks, the task's own
 * status, and its log. The log is read in pages. Its last 20 lines are kept, and the progress is parsed from each page.
 * Unless the task is killed, its log ends with a line such as `TASK OK`, which can be the first sign that the task is
 * over.
 */
import type { Task, TaskLog, Upid } from '../port.ts'
import { type ParsedUpid, parseUpid } from '../replies/upid.ts'
import { parseTaskPercent } from './progress.ts'

export interface TaskState {
  upid: Upid
  /** A task that does not run and has no `exit` has vanished from its node. */
  running: boolean
  /** `OK`, `WARNINGS: n`, or the error. */
  exit?: string
  /** Seconds on the clock of the node that runs it. */
  starttime: number
  endtime?: number
  /** 0 to 100, from its log; of the current disk or guest if there are several. */
  percent?: number
  /** The newest lines, oldest first. */
  logTail: string[]
  logTotal: number
  /** Milliseconds on the poller's clock: since then its node does not answer, and everything else may be out of date. */
  unknownSince?: number
}

const tailLines = 20

/** Computes the state of one task from the answers of Proxmox. Sends no requests. */
export class FollowedTask {
  readonly parsed: ParsedUpid
  wantsLog = false
  /** It is not in the task list of its node, so its own status must be read. */
  isUnlisted = false
  /** Its log has its last line, so it should have ended. */
  hasLastLine = false
  #state: TaskState
  /** The number of lines up to the end of `logTail`. */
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

  /** The task is running, or its log has not been read since it ended. */
  get hasUnreadLog(): boolean {
    return this.wantsLog && !this.#wasLogReadAfterEnd
  }

  /** Takes over what a task list or the task's own status says. */
  update(task: Task): void {
    const { unknownSince: _, ...previousState } = this.#state
    this.isUnlisted = false

    // A task that has ended stays so, because a list may be older than its own status.
    if (task.exit === undefined) {
      this.#state = previousState
      return
    }

    this.#state = { ...previousState, running: false, exit: task.exit }
    if (task.endtime !== undefined) this.#state.endtime = task.endtime
  }

  /** The node no longer has the task. */
  markVanished(): void {
    const { unknownSince: _, ...previousState } = this.#state
    this.#state = { ...previousState, running: false }
    this.#wasLogReadAfterEnd = true
  }

  markUnreachable(nowMs: number): void {
    this.#state = { ...this.#state, unknownSince: this.#state.unknownSince ?? nowMs }
  }

  /** The next line to read, counted from 0. The last line is read again: it may have been incomplete. */
  get nextLogStart(): number {
    return this.#nextLine
  }

  /** Adds a page of the log. `wasRunning`: when the page was requested. */
  addLog(page: TaskLog, start: number, wasRunning: boolean): void {
    const end = start + page.lines.length
    const hasReachedEnd = page.total <= end

    // A page that continues the tail begins with its last line again.
    const earlierLines = start === this.#tailEnd - 1 ? this.#state.logTail.slice(0, -1) : []
    const logTail = [...earlierLines, ...page.lines].slice(-tailLines)
    this.#tailEnd = end
    this.#state = { ...this.#state, logTail, logTotal: page.total }

    const percent = parseTaskPercent(this.parsed.type, page.lines)
    if (percent !== undefined) this.#state.percent = percent

    // Of a log that is much longer than a page, only the end is read.
    this.#nextLine = hasReachedEnd ? Math.max(0, page.total - 1) : Math.max(end, page.total - tailLines)
    this.hasLastLine = hasReachedEnd && (logTail.at(-1)?.startsWith('TASK ') ?? false)
    if (hasReachedEnd && !wasRunning) this.#wasLogReadAfterEnd = true
  }

  /** The log could not be read. If the task has ended, it is not tried again. */
  skipLog(): void {
    if (!this.#state.running) this.#wasLogReadAfterEnd = true
  }
}
