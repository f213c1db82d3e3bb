/**
 * Polls Proxmox for the state of the tasks that jobs are waiting for.
 *
 * The only way to learn that a task such as a migration has finished is to poll. If each job did that itself, a hundred
 * jobs would send a hundred requests per second. Instead, jobs add their task IDs (UPIDs) to a shared `TrackedTasks`,
 * and the one process that holds the lease polls for all of them and publishes the states.
 *
 * A polling round starts every second. It reads the shared list and the task list of each node with running tasks, then
 * the status of one task and the logs of two, rotating through the tasks. So Proxmox gets at most (nodes + 3) requests
 * per second, however many tasks there are. `{ wait: 'routine' }` selects their timeout (see ../http/time-limits.ts).
 *
 * The poller only reads from Proxmox and keeps no durable state of its own. If its process dies, another process
 * acquires the lease within about 5 s and rebuilds the states from the shared list and from Proxmox.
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
  /** Whether to fetch the task's log, because the job's card shows its log and progress. */
  wantsLog: boolean
}

/** The tasks that jobs in any process are waiting for, with their states. One process at a time polls them all. */
export interface TrackedTasks {
  /** Acquires or renews the exclusive right to poll. Returns `false` if another process holds it. */
  acquireLease(ttlMs: number): Promise<boolean>
  tracked(): Promise<TrackedTask[]>
  /**
   * Publishes a task's state. Called after every change, and again every few seconds in case the stored state was lost.
   */
  publish(upid: Upid, state: TaskState): Promise<void>
  /** Registers a callback that runs shortly after any process adds a task. Returns a function that unsubscribes. */
  onTracked(callback: () => void): () => void
}

export interface PollerClock {
  /** Returns the current time in milliseconds. */
  now(): number
  /** Waits for `ms`. If the signal aborts, resolves early instead of throwing. */
  wait(ms: number, signal: AbortSignal): Promise<void>
}

export interface TaskPollerOptions {
  /** Wraps each round, so that rounds that keep failing or hang can be reported. By default, failures are ignored. */
  supervise?(round: () => Promise<void>): Promise<unknown>
  proxmox: Pick<Proxmox, 'tasks' | 'task' | 'taskLog'>
  trackedTasks: TrackedTasks
  clock: PollerClock
  /** Rounds per second, for tests against a fast simulator. Doesn't affect timeouts. Defaults to 1. */
  tempo?: number | undefined
  /**
   * An extra pause after a round with no tasks, set if this is the only worker process. A new task ends the pause
   * early. Defaults to 0.
   */
  restMs?: number | undefined
}

/** `idle` means that the round sent no request to Proxmox. */
type RoundResult = 'idle' | 'polled'

const roundMs = 1_000
const logsPerRound = 2
/**
 * How many tasks have their status fetched individually in each round. A node's task list can show a finished task as
 * running for several seconds, whereas the individual status is never stale.
 */
const statusesPerRound = 1
const logPageLines = 500
/** How long the lease lasts without renewal. After a crash, another process takes over after this time. */
const leaseMs = 5 * roundMs
/** How long to wait before publishing an unchanged state again. */
const republishAfterMs = 3_000
/** Matches Proxmox's errors for a UPID that the node doesn't know or can't parse. */
const noSuchTask = /no such task|unable to parse/
/**
 * How many rows to request beyond the number of our tasks. A node lists running tasks first, then the most recently
 * finished ones, and includes tasks that no job is waiting for.
 */
const extraListRows = 50

/** Runs a polling round if the caller has passed no `supervise`. A failed round ends no task, and the next follows. */
const ignoreFailure = (round: () => Promise<void>): Promise<void> => round().catch(() => {})

export class TaskPoller {
  readonly #options: TaskPollerOptions
  readonly #tasks = new Map<Upid, FollowedTask>()
  /** The last published state of each task as JSON, and when it was published. */
  readonly #published = new Map<Upid, { text: string; atMs: number }>()
  /** Nodes with a task list request in flight. We skip them so that requests don't pile up on a hung node. */
  readonly #busyNodes = new Set<string>()
  readonly #statusTurns = new Turns<FollowedTask>()
  readonly #logTurns = new Turns<FollowedTask>()
  #isReadingTrackedTasks = false
  #running: { stop: AbortController; ended: Promise<void> } | undefined

  constructor(options: TaskPollerOptions) {
    this.#options = options
  }

  start(): void {
    if (this.#running) return
    const stop = new AbortController()
    this.#running = { stop, ended: this.#runRounds(stop.signal) }
  }

  /** Stops starting new rounds. Responses to requests that are still in flight are still published. */
  async stop(): Promise<void> {
    const running = this.#running
    this.#running = undefined
    running?.stop.abort()
    await running?.ended
  }

  async #runRounds(stop: AbortSignal): Promise<void> {
    while (!stop.aborted) await this.#startRoundAndPause(stop)
  }

  /**
   * Starts a round and resolves when the next one is due. It doesn't wait for the round to finish, because a slow node
   * must not delay polling the others.
   */
  async #startRoundAndPause(stop: AbortSignal): Promise<void> {
    const { restMs = 0 } = this.#options
    const pause = new Pause(this.#options, stop)
    try {
      const round = this.#startRound(stop)
      const interval = pause.wait(this.#intervalMs)
      const isIdle = (await Promise.race([round, interval])) === 'idle'

      // If the round sent no requests, we can poll a new task immediately without exceeding the rate limit.
      if (isIdle) pause.endOnNextTask()
      await interval

      const hasNothingToPoll = isIdle && this.#tasks.size === 0 && !pause.wasTaskAdded
      if (hasNothingToPoll && restMs > 0) await pause.wait(restMs)
    } finally {
      pause.close()
    }
  }

  /** Starts a round and resolves to its result. If it fails, `supervise` gets the error and this never settles. */
  #startRound(stop: AbortSignal): Promise<RoundResult> {
    const { clock, supervise = ignoreFailure } = this.#options
    const waitHalfRound = () => clock.wait(this.#intervalMs / 2, stop)

    const { promise, resolve } = Promise.withResolvers<RoundResult>()
    void supervise(() => this.round(waitHalfRound).then(resolve))
    return promise
  }

  get #intervalMs(): number {
    return roundMs / (this.#options.tempo ?? 1)
  }

  /**
   * Polls once and publishes the results.
   * @param waitHalfRound awaited between the two halves of the round, so that the requests don't all go out in one
   *   burst
   */
  async round(waitHalfRound = async (): Promise<void> => {}): Promise<RoundResult> {
    // Skip the round if an earlier one is still waiting for Redis. During an outage, rounds would otherwise pile up and
    // then all send their requests at the same time.
    if (this.#isReadingTrackedTasks) return 'idle'
    await this.#readTrackedTasks()
    if (this.#tasks.size === 0) return 'idle'

    // Republish finished tasks, because a job would wait forever if Redis had lost its task's final state.
    const republished = this.#filterTasks((task) => !task.isRunning).map((task) => this.#publish(task))
    // First half: request each node's task list. Second half: request individual statuses and logs.
    const listReads = this.#readLists()
    const firstHalf = Promise.all([...republished, ...listReads])
    firstHalf.catch(() => {}) // Prevents an unhandled rejection until this is awaited below.

    await waitHalfRound()
    const secondHalf = [...this.#readStatuses(), ...this.#readLogs()]
    await Promise.all([firstHalf, ...secondHalf])
    return listReads.length + secondHalf.length === 0 ? 'idle' : 'polled'
  }

  /**
   * Acquires or renews the lease and syncs our tasks with the shared list. Clears them if another process holds the
   * lease.
   */
  async #readTrackedTasks(): Promise<void> {
    const { trackedTasks } = this.#options
    this.#isReadingTrackedTasks = true
    try {
      const hasLease = await trackedTasks.acquireLease(leaseMs)
      if (hasLease) {
        this.#syncTracked(await trackedTasks.tracked())
      } else {
        this.#tasks.clear()
        this.#published.clear()
      }
    } finally {
      this.#isReadingTrackedTasks = false
    }
  }

  /** Adds the shared list's new tasks and drops those it no longer lists, unless their final log is still unread. */
  #syncTracked(tracked: readonly TrackedTask[]): void {
    const trackedUpids = new Set(tracked.map(({ upid }) => upid))
    for (const [upid, task] of this.#tasks) {
      const awaitsFinalLog = !task.isRunning && task.hasUnreadLog
      if (trackedUpids.has(upid) || awaitsFinalLog) continue
      this.#tasks.delete(upid)
      this.#published.delete(upid)
    }
    for (const { upid, wantsLog } of tracked) {
      // Skip malformed IDs from Redis. They would throw below and stop the polling of all tasks.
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
    // Include finished tasks that have no end time yet. The individual status doesn't have it, only the task list does.
    const tasks = this.#filterTasks((task) => task.parsed.node === node && (task.isRunning || !task.hasEndtime))
    const since = Math.min(...tasks.map((task) => task.parsed.starttime))
    this.#busyNodes.add(node)
    try {
      // Request a longer list if a task was missing last time. Many short tasks, such as consoles, can push a finished
      // task off the first page.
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
      // The jobs keep waiting. We skip the status and log requests for these tasks until the node's list responds
      // again.
      for (const task of tasks) task.markUnreachable(this.#options.clock.now())
    } finally {
      this.#busyNodes.delete(node)
    }
    await Promise.all(tasks.map((task) => this.#publish(task)))
  }

  #readStatuses(): Promise<void>[] {
    const running = this.#filterTasks((task) => task.isRunning && !task.isUnreachable)
    const hasProbablyEnded = (task: FollowedTask) => task.hasLastLine || task.isUnlisted
    // Tasks take turns, but those that have probably finished go first.
    const chosen = this.#statusTurns.pick(running, statusesPerRound, hasProbablyEnded)
    return chosen.map((task) => this.#statusTurns.take(task, () => this.#readStatus(task)))
  }

  async #readStatus(task: FollowedTask): Promise<void> {
    try {
      task.update(await this.#options.proxmox.task(task.state.upid, { wait: 'routine' }))
    } catch (error) {
      // If the node doesn't know the task, mark it as vanished, which fails the job's wait with `task-vanished`.
      // Marking it as unreachable would leave the job waiting.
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
    // Remember whether the task was running before the request. If it finishes in the meantime, the page may be missing
    // the last lines, and we have to fetch the log once more.
    const wasRunning = task.isRunning
    const start = task.nextLogStart
    try {
      const range = { start, limit: logPageLines }
      const page = await this.#options.proxmox.taskLog(task.state.upid, range, { wait: 'routine' })
      task.addLog(page, start, wasRunning)
    } catch {
      // Don't fail the job over an unreadable log. We only try again while the task is running.
      task.skipLog()
    }
    await this.#publish(task)
  }

  /** Publishes the task's state, unless we no longer follow the task or published the same state recently. */
  async #publish(task: FollowedTask): Promise<void> {
    const { state } = task
    const text = JSON.stringify(state)
    const atMs = this.#options.clock.now()
    const last = this.#published.get(state.upid)
    // While our request was in flight, the job may have stopped waiting or another process may have acquired the lease.
    const isDropped = this.#tasks.get(state.upid) !== task
    const isDuplicate = last?.text === text && atMs - last.atMs < republishAfterMs
    if (isDropped || isDuplicate) return

    this.#published.set(state.upid, { text, atMs })
    try {
      await this.#options.trackedTasks.publish(state.upid, state)
    } catch (error) {
      this.#published.delete(state.upid) // So that the next round doesn't skip this state as a duplicate.
      throw error
    }
  }

  #filterTasks(predicate: (task: FollowedTask) => boolean): FollowedTask[] {
    return [...this.#tasks.values()].filter(predicate)
  }
}

/** The time until the next round. It always ends when the poller stops, and on request also when a task is added. */
class Pause {
  /** Whether any process has added a task since this pause was created. */
  wasTaskAdded = false
  readonly #clock: PollerClock
  readonly #stop: AbortSignal
  readonly #unsubscribe: () => void
  readonly #ended = new AbortController()
  readonly #end = () => this.#ended.abort()
  #endsOnNextTask = false

  constructor({ clock, trackedTasks }: TaskPollerOptions, stop: AbortSignal) {
    this.#clock = clock
    this.#stop = stop
    stop.addEventListener('abort', this.#end)
    this.#unsubscribe = trackedTasks.onTracked(() => this.#noteNewTask())
  }

  /** Waits for `ms`, or until the pause ends. */
  wait(ms: number): Promise<void> {
    return this.#clock.wait(ms, this.#ended.signal)
  }

  endOnNextTask(): void {
    this.#endsOnNextTask = true
  }

  /** Removes the listeners. */
  close(): void {
    this.#stop.removeEventListener('abort', this.#end)
    this.#unsubscribe()
  }

  #noteNewTask(): void {
    this.wasTaskAdded = true
    if (this.#endsOnNextTask) this.#end()
  }
}
