/**
 * Polls Proxmox for the state of the tasks that jobs are waiting for.
 *
 * A long operation, such as a migration, runs as a task with an id (UPID), and Proxmox must be asked whether it has
 * ended. If each job asked for itself, a hundred jobs would send a hundred requests a second. Instead jobs put their
 * UPIDs on a shared `TaskBoard`, and one process, which holds a lease, polls for all of them and publishes the states.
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
  lead(ttlMs: number): Promise<boolean>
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
  /** Runs each round, and reports them if they keep failing or hang. */
  supervise?(round: () => Promise<void>): Promise<unknown>
  proxmox: Pick<Proxmox, 'tasks' | 'task' | 'taskLog'>
  board: TaskBoard
  clock: PollerClock
  /** For tests on a fast simulator: rounds per second. Time limits stay. @default 1 */
  tempo?: number | undefined
  /** A further pause after a round without any task. A new task ends it. @default 0 */
  restMs?: number | undefined
}

const roundMs = 1_000
/** In each round, for all tasks together. */
const logsPerRound = 2
/** A task's own status shows its end earlier than the list of the node. */
const statusesPerRound = 1
const logPageLines = 500
/** After a crash, another process starts to poll after this time. */
const leaseMs = 5 * roundMs
/** An unchanged state is published again only after this time. */
const republishAfterMs = 3_000
const noSuchTask = /no such task|unable to parse/
/** A node lists running tasks first, then the last ended ones. Tasks that nobody waits for are in the list too. */
const extraListRows = 50

/**
 * Follows all tasks of a cluster for all processes. Each round asks each node with unfinished tasks once, whatever their
 * number, reads a few logs in turn, and asks a few tasks for their own status: at most nodes + 3 requests a second.
 * Proxmox's list may show an ended task as running for some seconds; its own status, asked in turn, does not.
 */
export class TaskPoller {
  readonly #options: TaskPollerOptions
  readonly #tasks = new Map<Upid, FollowedTask>()
  readonly #published = new Map<Upid, { text: string; atMs: number }>()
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

  /** One round; resolves when its answers are published, with the number of requests it made. */
  async round(): Promise<number> {
    return this.#runRound(async () => {})
  }

  /** Sends half of the requests after `waitHalfRound`, so that no second has more requests than a round. */
  async #runRound(waitHalfRound: () => Promise<void>): Promise<number> {
    // While Redis is down, rounds would pile up and then all send their requests at once.
    if (this.#isReadingBoard) return 0
    await this.#readBoard()
    if (this.#tasks.size === 0) return 0
    const ended = this.#filterTasks((task) => !task.isRunning).map((task) => this.#publish(task))
    const lists = this.#readLists()
    const firstHalf = Promise.all([...ended, ...lists])
    firstHalf.catch(() => {}) // It is awaited below. Until then a failure would be an unhandled rejection.
    await waitHalfRound()
    const secondHalf = [...this.#readStatuses(), ...this.#readLogs()]
    await Promise.all([firstHalf, ...secondHalf])
    return lists.length + secondHalf.length
  }

  async #runRounds(stop: AbortSignal): Promise<void> {
    let isIdle = false
    let hasNewTask = false
    const { board, clock, tempo = 1, restMs = 0 } = this.#options
    const { supervise = (round) => round().catch(() => {}) } = this.#options
    let pause = new AbortController()
    stop.addEventListener('abort', () => pause.abort(), { once: true })
    const unsubscribe = board.onTracked(() => {
      hasNewTask = true
      if (isIdle) pause.abort()
    })
    while (!stop.aborted) {
      pause = new AbortController()
      isIdle = false
      hasNewTask = false
      // Not awaited: a node that answers slowly must not delay the tasks of the others.
      void supervise(async () => {
        const requests = await this.#runRound(() => clock.wait(roundMs / tempo / 2, stop))
        isIdle = requests === 0
      })
      await clock.wait(roundMs / tempo, pause.signal)

      const mayRest = restMs > 0 && isIdle && !hasNewTask && this.#tasks.size === 0
      if (mayRest) await clock.wait(restMs, pause.signal)
    }
    unsubscribe()
  }

  /** Updates the tasks to follow: none if another process polls. */
  async #readBoard(): Promise<void> {
    const { board } = this.#options
    this.#isReadingBoard = true
    try {
      if (await board.lead(leaseMs)) return this.#syncTracked(await board.tracked())
      this.#tasks.clear()
      this.#published.clear()
    } finally {
      this.#isReadingBoard = false
    }
  }

  #syncTracked(tracked: readonly TrackedTask[]): void {
    const trackedUpids = new Set(tracked.map(({ upid }) => upid))
    for (const [upid, task] of this.#tasks) {
      if (trackedUpids.has(upid) || (!task.isRunning && task.hasUnreadLog)) continue
      this.#tasks.delete(upid)
      this.#published.delete(upid)
    }
    for (const { upid, wantsLog } of tracked) {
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
      for (const task of tasks) task.markUnreachable(this.#options.clock.now())
    } finally {
      this.#busyNodes.delete(node)
    }
    await Promise.all(tasks.map((task) => this.#publish(task)))
  }

  #readStatuses(): Promise<void>[] {
    const running = this.#filterTasks((task) => task.isRunning && !task.isUnknown)
    const hasProbablyEnded = (task: FollowedTask) => task.hasLastLine || task.isUnlisted
    const chosen = this.#statusTurns.pick(running, statusesPerRound, hasProbablyEnded)
    return chosen.map((task) => this.#statusTurns.take(task, () => this.#readStatus(task)))
  }

  async #readStatus(task: FollowedTask): Promise<void> {
    try {
      task.update(await this.#options.proxmox.task(task.state.upid, { wait: 'routine' }))
    } catch (error) {
      if (error instanceof PveError && noSuchTask.test(error.fields.upid ?? '')) task.markVanished()
      else task.markUnreachable(this.#options.clock.now())
    }
    await this.#publish(task)
  }

  #readLogs(): Promise<void>[] {
    const unread = this.#filterTasks((task) => task.hasUnreadLog && !task.isUnknown)
    const chosen = this.#logTurns.pick(unread, logsPerRound, (task) => !task.isRunning)
    return chosen.map((task) => this.#logTurns.take(task, () => this.#readLog(task)))
  }

  async #readLog(task: FollowedTask): Promise<void> {
    const wasRunning = task.isRunning
    const start = task.nextLogStart
    try {
      const page = { start, limit: logPageLines }
      task.addLog(await this.#options.proxmox.taskLog(task.state.upid, page, { wait: 'routine' }), start, wasRunning)
    } catch {
      task.skipLog()
    }
    await this.#publish(task)
  }

  async #publish(task: FollowedTask): Promise<void> {
    const { state } = task
    const text = JSON.stringify(state)
    const atMs = this.#options.clock.now()
    const last = this.#published.get(state.upid)
    if (this.#tasks.get(state.upid) !== task || (last?.text === text && atMs - last.atMs < republishAfterMs)) return
    this.#published.set(state.upid, { text, atMs })
    try {
      await this.#options.board.publish(state.upid, state)
    } catch (error) {
      this.#published.delete(state.upid)
      throw error
    }
  }

  #filterTasks(predicate: (task: FollowedTask) => boolean): FollowedTask[] {
    return [...this.#tasks.values()].filter(predicate)
  }
}
