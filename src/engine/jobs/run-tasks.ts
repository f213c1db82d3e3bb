/**
 * Follows the Proxmox tasks of one run of a job: shows their progress, collects their warnings, and stops them on a
 * cancel. One that cannot be stopped is followed to its end, for as long as its node answers.
 *
 * A task is Proxmox's background operation, named by a UPID. It ends with an exit text: `OK`, `WARNINGS: n` or an
 * error. Its state comes from the task board, so that one process polls Proxmox for all jobs. After a crash the job
 * follows its tasks again, also those that have ended, since their ends are not stored as steps.
 */
import { once } from 'node:events'
import { Cancelled, LostJob, UserError } from '../../core/errors.ts'
import { hasSucceeded } from '../../core/evidence/task-exit.ts'
import { interpolate } from '../../core/language.ts'
import { requestEach } from '../../core/parallel.ts'
import { pause } from '../../core/pause.ts'
import type { TaskEnd } from '../../core/worker.ts'
import { PveError } from '../../proxmox/errors/errors.ts'
import { readTaskError } from '../../proxmox/tasks/task-error.ts'
import type { TaskState } from '../../proxmox/tasks/task-poller.ts'
import { readTaskWarnings } from '../../proxmox/tasks/task-warnings.ts'
import { isStoppable, silenceTimeoutMs } from './cancellation.ts'
import type { Effects } from './effects.ts'
import { describeCause } from './leftovers.ts'
import { hasMovedGuest, hasSwitched } from './migration-switch.ts'
import type { RunScope } from './run-options.ts'
import type { TaskStop } from './runs.ts'
import { waitFor } from './wait-for.ts'

type Options = RunScope & { effects: Effects }

interface Task {
  step: string
  upid: string
}

/** How long a stopped task may take to end. */
const stopTimeoutMs = 60_000
const silenceCheckIntervalMs = 5000

export class RunTasks {
  readonly exitsByUpid = new Map<string, string>()
  readonly #options: Options
  /** These are not stored, because after a crash the tasks are followed again. */
  readonly #warningsByUpid = new Map<string, { step: string; warnings: string[] }>()
  readonly #stopFailuresByUpid = new Map<string, string>()
  /** Why the end of a task stays unknown after a cancel. */
  readonly #errorsByUpid = new Map<string, unknown>()
  readonly #stopsByUpid = new Map<string, Promise<'accepted' | 'failed'>>()
  /** Migrations that were past their switch when the cancel came, and those that moved their guest in spite of a stop. */
  readonly #switchesByUpid = new Map<string, 'not-stopped' | 'stopped-late'>()
  #hasStoppedTask = false

  constructor(options: Options) {
    this.#options = options
  }

  get hasStoppedTask(): boolean {
    return this.#hasStoppedTask
  }

  /** A sentence for each reason why a stop has failed. */
  get stopFailures(): string[] {
    return [...new Set(this.#stopFailuresByUpid.values())]
  }

  /**
   * @throws UserError with the meaning of the task's last line if it failed
   * @throws Cancelled if it was stopped or given up
   */
  async waitForTask(step: string, upid: string): Promise<TaskEnd> {
    const { cancellation, card, proxmox } = this.#options
    const end = await this.#follow({ step, upid }, ({ exit, percent, logTail }) => {
      // The card shows 100 % only when the task has ended.
      const runningPercent = percent && Math.min(percent, 99)
      return card.showTask(step, exit === undefined ? runningPercent : 100, logTail)
    })

    const { exit, logTail, starttime, endtime } = end
    if (exit === undefined) throw new UserError('task-vanished', { upid })

    if (this.#wasStopped({ step, upid }, exit)) cancellation.throwIfRequested()
    const isStoppedLate = this.#switchesByUpid.get(upid) === 'stopped-late'
    if (!hasSucceeded({ exit }) && !isStoppedLate) throw await this.#explainFailure(upid, exit)

    const warnings = isStoppedLate
      ? [await readTaskError(proxmox(), upid, exit)]
      : await readTaskWarnings(proxmox(), { ...end, exit })
    this.#warningsByUpid.set(upid, { step, warnings })

    const taskEnd = { upid, exit, log: logTail, starttime }
    return endtime === undefined ? taskEnd : { ...taskEnd, endtime }
  }

  async #explainFailure(upid: string, exit: string): Promise<UserError> {
    const { ports, proxmox, record } = this.#options
    // A task's id has the form UPID:node:pid:pstart:starttime:type:id:user:
    const [type = '', vmid] = upid.split(':').slice(5)

    const raw = await readTaskError(proxmox(), upid, exit)
    const cause = ports.explainLine(raw)
    const values = { type, job: record.id, vmid, cluster: record.cluster, ...cause?.values }
    return UserError.unchecked(cause?.code ?? 'task-failed', values, { raw })
  }

  /** Returns the warnings of the steps with this prefix once, so that those of a part are not repeated for the whole job. */
  takeWarnings(stepPrefix = ''): string[] {
    const taken = [...this.#warningsByUpid].filter(([, { step }]) => step.startsWith(stepPrefix))
    for (const [upid] of taken) this.#warningsByUpid.delete(upid)
    return taken.flatMap(([, { warnings }]) => warnings)
  }

  /**
   * Stops or awaits the tasks that the worker of a cancelled job has not followed, whichever process started them.
   * @returns the error of each task whose end is unknown
   */
  async settleAll(): Promise<unknown[]> {
    const { ports, proxmox, record } = this.#options
    const tasks = await ports.runs.tasks(record.id)
    const open = tasks.filter(({ upid }) => !this.exitsByUpid.has(upid) && !this.#errorsByUpid.has(upid))

    await requestEach(open, async (task) => {
      try {
        const { exit } = await proxmox().task(task.upid)
        if (exit === undefined) await this.#follow(task, () => {})
        else this.exitsByUpid.set(task.upid, exit)
      } catch (error) {
        if (error instanceof LostJob) throw error
        if (!(error instanceof Cancelled)) this.#errorsByUpid.set(task.upid, error)
      }
    })
    return [...this.#errorsByUpid.values()]
  }

  /** @throws Cancelled if the task was given up */
  async #follow(task: Task, onChange: (state: TaskState) => void): Promise<TaskState> {
    const { board, cancellation, proxmox } = this.#options
    const following = new AbortController()
    const signal = AbortSignal.any([this.#options.signal, following.signal])
    this.#watchForCancel(task, signal).catch((error: unknown) => following.abort(error))

    try {
      const end = await board.follow(task.upid, signal, onChange)
      // The answer to a stop can arrive after the task's end.
      await this.#stopsByUpid.get(task.upid)
      if (end.exit !== undefined) {
        this.exitsByUpid.set(task.upid, end.exit)
        const isStoppedLate = this.#wasStopped(task, end.exit) && (await hasMovedGuest(proxmox(), task.upid))
        if (isStoppedLate) this.#switchesByUpid.set(task.upid, 'stopped-late')
        this.#hasStoppedTask ||= this.#wasStopped(task, end.exit)
      }
      return end
    } catch (error) {
      if (cancellation.isRequested && !(error instanceof LostJob)) {
        this.#errorsByUpid.set(task.upid, error)
        cancellation.throwIfRequested()
      }
      throw error
    } finally {
      following.abort()
    }
  }

  /** Waits for a cancel, and then stops the task if that is allowed. @throws why the task is no longer worth following */
  async #watchForCancel(task: Task, signal: AbortSignal): Promise<void> {
    const { cancellation, ports, proxmox, record } = this.#options
    if (!cancellation.isRequested) await once(cancellation.signal, 'abort', { signal })

    const times = { intervalMs: silenceCheckIntervalMs / (ports.tempo ?? 1), timeoutMs: silenceTimeoutMs }
    const readTask = () => waitFor(() => proxmox().task(task.upid), times, { signal, now: ports.steadyNow })

    while ((await readTask())?.exit === undefined) {
      const isTooLate = this.#canStop(task) && (await hasSwitched(proxmox(), task.upid))
      signal.throwIfAborted()
      if (isTooLate) this.#switchesByUpid.set(task.upid, 'not-stopped')

      if (this.#canStop(task) && (await this.#stopOnce(task.upid)) === 'accepted') {
        await pause(stopTimeoutMs, signal)
        throw new Error(ports.strings[record.language].common.cancelling.stillRuns)
      }
      await pause(times.intervalMs, signal)
    }
  }

  #canStop(task: Task): boolean {
    const { worker, record } = this.#options
    if (this.#stopFailuresByUpid.has(task.upid) || this.#switchesByUpid.has(task.upid)) return false
    return isStoppable({ worker, payload: record.payload }, task)
  }

  /** The stop may have come from an earlier run, and each kind of task words its interruption differently. */
  #wasStopped(task: Task, exit: string): boolean {
    return this.#options.cancellation.isRequested && !hasSucceeded({ exit }) && this.#canStop(task)
  }

  #stopOnce(upid: string): Promise<'accepted' | 'failed'> {
    const stopping = this.#stopsByUpid.get(upid) ?? this.#stop(upid)
    this.#stopsByUpid.set(upid, stopping)
    return stopping
  }

  async #stop(upid: string): Promise<'accepted' | 'failed'> {
    const { card, effects, ports, record, token } = this.#options
    const store = (stop: TaskStop) => ports.runs.write(record.id, token, `stop:${upid}`, stop)
    try {
      await store('sent')
      await effects.stop(upid)
      return 'accepted'
    } catch (error) {
      if (error instanceof LostJob) throw error
      if (!ports.isOutcomeUnknown(error)) await store('refused')

      const { stopFailed } = ports.strings[record.language].common.cancelling
      // The whole message begins with the UPID, which leaves no room for the reason.
      const cause = error instanceof PveError ? error.text : error
      const failure = interpolate(stopFailed, { reason: describeCause(cause, record.language) })
      this.#stopFailuresByUpid.set(upid, failure)
      card.note = failure
      return 'failed'
    }
  }
}
