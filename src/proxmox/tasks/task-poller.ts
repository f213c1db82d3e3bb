/**
 * Polls Proxmox for the state of the tasks that jobs are waiting for.
 *
 * A long operation, such as a migration, runs as a task with an id (UPID), and Proxmox must be asked whether it has
 * ended. If each job asked for itself, a hundred jobs would send a hundred requests a second. Instead jobs put their
 * UPIDs on a shared `TaskBoard`, and one process, which holds a lease, polls for all of them and publishes the states.
 *
 * A round begins each second. It reads the board, the task list of each node with running tasks, then one task's own
 * status and two logs, taking turns. So Proxmox gets at most nodes + 3 requests a second, however many tasks there are.
 *
 * The poller only reads and keeps nothing durable. If its process dies, another one takes the lease within about 5 s
 * and rebuilds the states from the board and from Proxmox.
 */
import { maxHistoryTasks } from '../calls/recent-tasks.ts'
import { PveError } from '../errors/errors.ts'
import { Turns } from '../http/turns.ts'
import type { Proxmox, Upid } from '../port.ts'
import { isUpid } from '../replies/upid.ts'
import { FollowedTask, type TaskState } from './followed-task.ts'

export type { TaskState }

export interface TrackedTask {
  upid: Upid
  /** Its card shows log and progress, so these must be read. */
  wantsLog: boolean
}

/** The tasks that jobs in all processes wait for, and their states. One process at a time polls them for all. */
export interface TaskBoard {
  /** Acquires or renews the right to poll. False if another process has it. */
  acquireLease(ttlMs: number): Promise<boolean>
  tracked(): Promise<TrackedTask[]>
  /** Called after every change of a task, and every few seconds in case the stored state was lost. */
  publish(upid: Upid, state: TaskState): Promise<void>
  /** Calls back soon after any process added a task. Returns the function that unsubscribes. */
  onTracked(callback: () => void): () => void
}

export interface PollerClock {
  /** Milliseconds. */
  now(): number
  /** Resolves early, without an error, when the signal aborts. */
  wait(ms: number, signal: AbortSignal): Promise<void>
}

export interface TaskPollerOptions {
  /** Wraps each round, to report rounds that keep failing or hang. By default, failures are ignored. */
  supervise?(round: () => Promise<void>): Promise<unknown>
  proxmox: Pick<Proxmox, 'tasks' | 'task' | 'taskLog'>
  board: TaskBoard
  clock: PollerClock
  /** For tests on a fast simulator: rounds per second. Time limits stay. @default 1 */
  tempo?: number | undefined
  /** A further pause after a round without any task, set by a worker process that is alone. A new task ends it. @default 0 */
  restMs?: number | undefined
}

const roundMs = 1_000
const logsPerRound = 2
/** A node's list may show an ended task as running for some seconds. The task's own status is never stale. */
const statusesPerRound = 1
const logPageLines = 500
/** After a crash, another process starts to poll after this time. */
const leaseMs = 5 * roundMs
/** An unchanged state is published again only after this time. */
const republishAfterMs = 3_000
const noSuchTask = /no such task|unable to parse/
/** A node lists running tasks first, then the last ended ones. Tasks that nobody waits for are in the list too. */
const extraListRows = 50

export class TaskPoller {
  readonly #options: TaskPollerOptions
  readonly #tasks = new Map<Upid, FollowedTask>()
  readonly #published = new Map<Upid, { text: string; atMs: number }>()
  /** Nodes whose list has not arrived yet. They are skipped, so that requests do not pile up on a hung node. */
  readonly #busyNodes = new Set<string>()
  readonly #statusTurns = new Turns<FollowedTask>()
  readonly #logTurns = new Turns<FollowedTask>()
  #isReadingBoard = false
  #running: { stop: AbortController; ended: Promise<void> } | undefined

  constructor(options: TaskPollerOptions) {
    this.#options = options
  }

  start(): void {
    if (this.#running) return
    const stop = new AbortController()
    this.#running = { stop, ended: this.#runRounds(stop.signal) }
  }

  /** Begins no further round. Answers that are still under way are published. */
  async stop(): Promise<void> {
    const running = this.#running
    this.#running = undefined
    running?.stop.abort()
    await running?.ended
  }

  async #runRounds(stop: AbortSignal): Promise<void> {
    while (!stop.aborted) await this.#startRoundAndPause(stop)
  }

  /** Resolves when the next round is due, even if this one is unfinished: a slow node must not delay the others. */
  async #startRoundAndPause(stop: AbortSignal): Promise<void> {
    const { board, clock, tempo = 1, restMs = 0, supervise = (round) => round().catch(() => {}) } = this.#options
    const pause = new AbortController()
    const endPause = () => pause.abort()
    stop.addEventListener('abort', endPause)
    const newTask = new AbortController()
    const unsubscribers = [board.onTracked(() => newTask.abort())]

    const round = new Promise<'idle' | 'polled'>((resolve) => {
      void supervise(() => this.round(() => clock.wait(roundMs / tempo / 2, stop)).then(resolve))
    })
    const interval = clock.wait(roundMs / tempo, pause.signal)
    const outcome = await Promise.race([round, interval.then(() => 'unfinished' as const)])

    // After a round without requests, a new task can be polled at once without exceeding the rate limit.
    if (outcome === 'idle') unsubscribers.push(board.onTracked(endPause))
    await interval

    const hasNoTasks = this.#tasks.size === 0 && !newTask.signal.aborted
    if (outcome === 'idle' && hasNoTasks && restMs > 0) await clock.wait(restMs, pause.signal)

    stop.removeEventListener('abort', endPause)
    for (const unsubscribe of unsubscribers) unsubscribe()
  }

  /** Polls once and publishes the answers. `waitHalfRound` spreads the requests, so that they come in no burst. */
  async round(waitHalfRound = async (): Promise<void> => {}): Promise<'idle' | 'polled'> {
    // While Redis is down, rounds would pile up and then all send their requests at once.
    if (this.#isReadingBoard) return 'idle'
    await this.#readBoard()
    if (this.#tasks.size === 0) return 'idle'

    // An ended task is published again, since its job would wait forever if Redis had lost the state.
    const ended = this.#filterTasks((task) => !task.isRunning).map((task) => this.#publish(task))
    const lists = this.#readLists()
    const firstHalf = Promise.all([...ended, ...lists])
    firstHalf.catch(() => {}) // It is awaited below. Until then a failure would be an unhandled rejection.

    await waitHalfRound()
    const secondHalf = [...this.#readStatuses(), ...this.#readLogs()]
    await Promise.all([firstHalf, ...secondHalf])
    return lists.length + secondHalf.length === 0 ? 'idle' : 'polled'
  }

  /** Updates the tasks to follow: none if another process polls. */
  async #readBoard(): Promise<void> {
    const { board } = this.#options
    this.#isReadingBoard = true
    try {
      if (await board.acquireLease(leaseMs)) return this.#syncTracked(await board.tracked())
      this.#tasks.clear()
      this.#published.clear()
    } finally {
      this.#isReadingBoard = false
    }
  }

  #syncTracked(tracked: readonly TrackedTask[]): void {
    const trackedUpids = new Set(tracked.map(({ upid }) => upid))
    for (const [upid, task] of this.#tasks) {
      const awaitsFinalLog = !task.isRunning && task.hasUnreadLog
      if (trackedUpids.has(upid) || awaitsFinalLog) continue
      this.#tasks.delete(upid)
      this.#published.delete(upid)
    }
    for (const { upid, wantsLog } of tracked) {
      // A malformed id in Redis would throw below, and so stop the polling of all tasks.
      if (!isUpid(upid)) continue
      const task = this.#tasks.get(upid) ?? new FollowedTask(upid)
      task.wantsLog = wantsLog
      this.#tasks.set(upid, task)
    }
  }

  #readLists(): Promise<void>[] {
    const nodes = new Set(this.#filterTasks((task) => task.isRunning).map((task) => task.parsed.node))
    return [...nodes].filter((node) => !this.#busyNodes.has(node)).map((node) => this.#readList(node))
  }

  async #readList(node: string): Promise<void> {
    // Only the list has the end time of a task that was seen to end by its own status.
    const tasks = this.#filterTasks((task) => task.parsed.node === node && (task.isRunning || !task.hasEndtime))
    const since = Math.min(...tasks.map((task) => task.parsed.starttime))
    this.#busyNodes.add(node)
    try {
      // Many short tasks, such as consoles, can push an ended one off the first page.
      const limit = tasks.some((task) => task.isUnlisted) ? maxHistoryTasks : tasks.length + extraListRows
      const filter = { source: 'all', since, limit } as const
      const list = await this.#options.proxmox.tasks(node, filter, { wait: 'routine' })
      const tasksByUpid = new Map(list.map((task) => [task.upid, task]))
      for (const task of tasks) {
        const listedTask = tasksByUpid.get(task.state.upid)
        if (listedTask) task.update(listedTask)
        else task.isUnlisted = true
      }
    } catch {
      // The jobs go on waiting. Until the node's list answers again, their tasks get no turn for a status or a log.
      for (const task of tasks) task.markUnreachable(this.#options.clock.now())
    } finally {
      this.#busyNodes.delete(node)
    }
    await Promise.all(tasks.map((task) => this.#publish(task)))
  }

  #readStatuses(): Promise<void>[] {
    const running = this.#filterTasks((task) => task.isRunning && !task.isUnreachable)
    const hasProbablyEnded = (task: FollowedTask) => task.hasLastLine || task.isUnlisted
    const chosen = this.#statusTurns.pick(running, statusesPerRound, hasProbablyEnded)
    return chosen.map((task) => this.#statusTurns.take(task, () => this.#readStatus(task)))
  }

  async #readStatus(task: FollowedTask): Promise<void> {
    try {
      task.update(await this.#options.proxmox.task(task.state.upid, { wait: 'routine' }))
    } catch (error) {
      // A vanished task ends its job's wait with the error `task-vanished`. If it counted as unreachable, the wait would go on.
      if (error instanceof PveError && noSuchTask.test(error.fields.upid ?? '')) task.markVanished()
      else task.markUnreachable(this.#options.clock.now())
    }
    await this.#publish(task)
  }

  #readLogs(): Promise<void>[] {
    const unread = this.#filterTasks((task) => task.hasUnreadLog && !task.isUnreachable)
    const chosen = this.#logTurns.pick(unread, logsPerRound, (task) => !task.isRunning)
    return chosen.map((task) => this.#logTurns.take(task, () => this.#readLog(task)))
  }

  async #readLog(task: FollowedTask): Promise<void> {
    // The task may end during the request. The page then lacks the last lines, and the log must be read once more.
    const wasRunning = task.isRunning
    const start = task.nextLogStart
    try {
      const page = { start, limit: logPageLines }
      task.addLog(await this.#options.proxmox.taskLog(task.state.upid, page, { wait: 'routine' }), start, wasRunning)
    } catch {
      // A missing log fails no job. It is read again only while its task runs.
      task.skipLog()
    }
    await this.#publish(task)
  }

  async #publish(task: FollowedTask): Promise<void> {
    const { state } = task
    const text = JSON.stringify(state)
    const atMs = this.#options.clock.now()
    const last = this.#published.get(state.upid)
    // During the request, the job may have stopped waiting, or another process may have taken the lease.
    const isDropped = this.#tasks.get(state.upid) !== task
    const isDuplicate = last?.text === text && atMs - last.atMs < republishAfterMs
    if (isDropped || isDuplicate) return

    this.#published.set(state.upid, { text, atMs })
    try {
      await this.#options.board.publish(state.upid, state)
    } catch (error) {
      this.#published.delete(state.upid) // The next round must not skip this state as a duplicate.
      throw error
    }
  }

  #filterTasks(predicate: (task: FollowedTask) => boolean): FollowedTask[] {
    return [...this.#tasks.values()].filter(predicate)
  }
}
