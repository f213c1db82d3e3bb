/**
 * Follows the Proxmox tasks of one job run: shows their progress, collects their warnings, and stops them if the job is
 * cancelled. A task that can't be stopped is followed until it finishes, as long as its node keeps responding.
 *
 * Task states come from the shared list of tasks, so that a single process polls Proxmox for all jobs. We don't store a
 * task's result as a step, so after a crash the job follows its tasks again, including those that have already
 * finished.
 */
import { once } from 'node:events'
import { Cancelled, LostJob, UserError } from '../../core/errors.ts'
import { hasSucceeded } from '../../core/evidence/task-exit.ts'
import { interpolate } from '../../core/language.ts'
import { requestEach } from '../../core/parallel.ts'
import { pause } from '../../core/pause.ts'
import type { TaskEnd } from '../../core/step-runner.ts'
import { PveError } from '../../proxmox/errors/errors.ts'
import { readTaskError } from '../../proxmox/tasks/task-error.ts'
import type { TaskState } from '../../proxmox/tasks/task-poller.ts'
import { readTaskWarnings } from '../../proxmox/tasks/task-warnings.ts'
import { isStoppable, silenceTimeoutMs } from './cancellation.ts'
import type { TaskStop } from './job-store.ts'
import { describeCause } from './leftovers.ts'
import { hasMovedGuest, hasSwitched } from './migration-switch.ts'
import type { RunScope } from './run-options.ts'
import { waitFor } from './wait-for.ts'
import type { Writes } from './writes/writes.ts'

type Options = RunScope & { writes: Writes }

interface Task {
  step: string
  upid: string
}

/** How long we wait for a task to finish after Proxmox has accepted our request to stop it. */
const stopTimeoutMs = 60_000
/** How often we query a task after a cancel, to notice when its node stops responding. */
const cancelledPollIntervalMs = 5000

export class RunTasks {
  /** The exit status of each finished task: `OK`, `WARNINGS: n` or an error message. */
  readonly exitsByUpid = new Map<string, string>()
  readonly #options: Options
  /** The warnings of each task. They are only kept in memory, because we follow the tasks again after a crash. */
  readonly #warningsByUpid = new Map<string, { step: string; warnings: string[] }>()
  /** The error that kept us from learning a task's result after a cancel. */
  readonly #errorsByUpid = new Map<string, unknown>()
  readonly #stoppersByUpid = new Map<string, TaskStopper>()
  /** The stoppers add their messages here, in the order in which their requests fail. */
  readonly #stopFailures = new Set<string>()
  #hasStoppedTask = false

  constructor(options: Options) {
    this.#options = options
  }

  /** Whether the cancel has interrupted at least one task. */
  get hasStoppedTask(): boolean {
    return this.#hasStoppedTask
  }

  /** The user-facing messages about tasks that we failed to stop, without duplicates. */
  get stopFailures(): string[] {
    return [...this.#stopFailures]
  }

  /**
   * Waits for a task to finish successfully while showing its progress on the card.
   * @throws UserError if the task failed (with an explanation of its error line) or the node no longer knows it.
   * @throws Cancelled if the job was cancelled and we stopped the task or gave up following it.
   */
  async waitForTask(step: string, upid: string): Promise<TaskEnd> {
    const { cancellation, proxmox } = this.#options
    const end = await this.#follow({ step, upid }, (state) => this.#showOnCard(step, state))

    const { exit, logTail, starttime, endtime } = end
    if (exit === undefined) throw new UserError('task-vanished', { upid })

    const stopper = this.#getStopper(upid)
    // If the task failed because we stopped it, report the cancel instead of the task's error.
    if (stopper.wasStopped(step, exit)) cancellation.throwIfRequested()
    // A migration that moved its guest despite our stop counts as a success, and its error becomes a warning.
    const isStoppedLate = stopper.guestSwitch === 'stopped-late'
    if (!hasSucceeded({ exit }) && !isStoppedLate) throw await this.#explainFailure(upid, exit)

    const warnings = isStoppedLate
      ? [await readTaskError(proxmox(), upid, exit)]
      : await readTaskWarnings(proxmox(), { ...end, exit })
    this.#warningsByUpid.set(upid, { step, warnings })

    const taskEnd = { upid, exit, log: logTail, starttime }
    return endtime === undefined ? taskEnd : { ...taskEnd, endtime }
  }

  /**
   * Shows a task's progress and log on the running card. The log of a failed task is hidden, because the job may retry
   * it, and the error can name a VMID that the task has released. If the job fails, its result card explains the error.
   */
  #showOnCard(step: string, state: TaskState): void {
    const { percent } = state
    // Show 100% only for a task that has succeeded. A task can log 100% for one disk and then copy another, or fail.
    let shownPercent = percent === undefined ? undefined : Math.min(percent, 99)
    if (hasSucceeded(state)) shownPercent = 100
    this.#options.card.showTask(step, shownPercent)
  }

  async #explainFailure(upid: string, exit: string): Promise<UserError> {
    const { ports, proxmox, record } = this.#options
    // A task ID has the form `UPID:node:pid:pstart:starttime:type:id:user:`.
    const [type = '', vmid] = upid.split(':').slice(5)

    const raw = await readTaskError(proxmox(), upid, exit)
    const cause = ports.explainLine(raw)
    const values = { type, job: record.id, vmid, cluster: record.cluster, ...cause?.values }
    return UserError.unchecked(cause?.code ?? 'task-failed', values, { raw })
  }

  /**
   * Returns and clears the task warnings of the steps that start with `stepPrefix`. Clearing them keeps a child job's
   * warnings from being repeated for the whole job.
   */
  takeWarnings(stepPrefix = ''): string[] {
    const taken = [...this.#warningsByUpid].filter(([, { step }]) => step.startsWith(stepPrefix))
    for (const [upid] of taken) this.#warningsByUpid.delete(upid)
    return taken.flatMap(([, { warnings }]) => warnings)
  }

  /**
   * Stops or waits for the remaining tasks of a cancelled job, meaning those that this run hasn't followed to the end.
   * That includes tasks that another process started.
   * @returns The error for each task whose result is still unknown.
   */
  async settleAll(): Promise<unknown[]> {
    const { ports, proxmox, record } = this.#options
    const tasks = await ports.jobStore.tasks(record.id)
    const unsettledTasks = tasks.filter(({ upid }) => !this.exitsByUpid.has(upid) && !this.#errorsByUpid.has(upid))

    await requestEach(unsettledTasks, async (task) => {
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

  /**
   * Follows a task until it finishes and records its exit status. If the job is cancelled in the meantime, tries to
   * stop the task.
   * @throws Cancelled if the job was cancelled and we gave up following the task.
   */
  async #follow({ step, upid }: Task, onChange: (state: TaskState) => void): Promise<TaskState> {
    const { trackedTasks, cancellation, proxmox } = this.#options
    const stopper = this.#getStopper(upid)
    const following = new AbortController()
    const signal = AbortSignal.any([this.#options.signal, following.signal])
    void this.#watchForCancel({ step, upid }, signal, following)

    try {
      const end = await trackedTasks.follow(upid, signal, onChange)
      // Wait for any pending stop request, because its response can arrive after the task has finished.
      await stopper.stopRequest
      if (end.exit === undefined) return end

      this.exitsByUpid.set(upid, end.exit)
      const isStoppedLate = stopper.wasStopped(step, end.exit) && (await hasMovedGuest(proxmox(), upid))
      if (isStoppedLate) stopper.guestSwitch = 'stopped-late'
      // Ask again, because a migration that moved its guest no longer counts as stopped.
      if (stopper.wasStopped(step, end.exit)) this.#hasStoppedTask = true
      return end
    } catch (error) {
      // After a cancel, keep the error for the job's card and throw `Cancelled` instead.
      if (cancellation.isRequested && !(error instanceof LostJob)) {
        this.#errorsByUpid.set(upid, error)
        cancellation.throwIfRequested()
      }
      throw error
    } finally {
      following.abort()
    }
  }

  /**
   * Waits until the job is cancelled, and then tries to stop the task. Gives up on a task that can't be queried or
   * keeps running after the stop, by aborting `following` with the reason for `#follow` to report. Never rejects.
   *
   * When the task finishes, `#follow` aborts `following` itself. That ends every wait here through `signal`, and our
   * own abort then has no effect.
   */
  async #watchForCancel({ step, upid }: Task, signal: AbortSignal, following: AbortController): Promise<void> {
    const { cancellation, ports, record } = this.#options
    try {
      if (!cancellation.isRequested) await once(cancellation.signal, 'abort', { signal })

      const result = await this.#getStopper(upid).stopOrWait(step, signal)
      if (result === 'task-finished') return

      await pause(stopTimeoutMs, signal)
      following.abort(new Error(ports.strings[record.language].common.cancelling.stillRuns))
    } catch (error) {
      following.abort(error)
    }
  }

  #getStopper(upid: string): TaskStopper {
    const stopper = this.#stoppersByUpid.get(upid) ?? new TaskStopper(this.#options, upid, this.#stopFailures)
    this.#stoppersByUpid.set(upid, stopper)
    return stopper
  }
}

/** Stops one task of a cancelled job, and remembers what came of that, however often the run follows the task. */
class TaskStopper {
  /** Our request to stop the task, or `undefined` if we haven't sent one. We send at most one. */
  stopRequest: Promise<'accepted' | 'failed'> | undefined
  /**
   * Whether the task is a migration that the cancel came too late for. `not-stopped` means that the guest had already
   * switched to the target node, so we sent no stop. `stopped-late` means that the guest moved despite our stop.
   */
  guestSwitch: 'none' | 'not-stopped' | 'stopped-late' = 'none'
  readonly #options: Options
  readonly #upid: string
  readonly #stopFailures: Set<string>
  #hasStopFailed = false

  /** `stopFailures` receives the user-facing message if the stop request fails. */
  constructor(options: Options, upid: string, stopFailures: Set<string>) {
    this.#options = options
    this.#upid = upid
    this.#stopFailures = stopFailures
  }

  /**
   * Stops the task if that is allowed. Keeps polling a task that we can't stop, until it finishes.
   * @throws If the task can't be queried, or `signal` aborts.
   */
  async stopOrWait(step: string, signal: AbortSignal): Promise<'stop-accepted' | 'task-finished'> {
    const { ports, proxmox } = this.#options
    const times = { intervalMs: cancelledPollIntervalMs / (ports.tempo ?? 1), timeoutMs: silenceTimeoutMs }

    for (;;) {
      const status = await waitFor(() => proxmox().task(this.#upid), times, { signal, now: ports.steadyNow })
      if (status?.exit !== undefined) return 'task-finished'

      // Don't stop a migration that has already switched the guest over. Setting `guestSwitch` makes `#canStop` false.
      const isTooLate = this.#canStop(step) && (await hasSwitched(proxmox(), this.#upid))
      signal.throwIfAborted()
      if (isTooLate) this.guestSwitch = 'not-stopped'

      if (this.#canStop(step)) {
        this.stopRequest ??= this.#stop()
        if ((await this.stopRequest) === 'accepted') return 'stop-accepted'
      }
      await pause(times.intervalMs, signal)
    }
  }

  /**
   * Returns whether the task's failure should be attributed to the cancel. We have to infer this, because an earlier
   * run may have sent the stop, and each type of task reports an interruption with a different message.
   */
  wasStopped(step: string, exit: string): boolean {
    return this.#options.cancellation.isRequested && !hasSucceeded({ exit }) && this.#canStop(step)
  }

  #canStop(step: string): boolean {
    const { worker, record } = this.#options
    if (this.#hasStopFailed || this.guestSwitch !== 'none') return false
    return isStoppable({ worker, payload: record.payload }, { step, upid: this.#upid })
  }

  /** Asks Proxmox to stop the task. If the request fails, shows the reason on the card and returns `failed`. */
  async #stop(): Promise<'accepted' | 'failed'> {
    const { card, writes, ports, record, token } = this.#options
    const storeStopState = (stop: TaskStop) => ports.jobStore.write(record.id, token, `stop:${this.#upid}`, stop)
    try {
      await storeStopState('sent')
      await writes.stop(this.#upid)
      return 'accepted'
    } catch (error) {
      if (error instanceof LostJob) throw error
      if (!ports.isOutcomeUnknown(error)) await storeStopState('refused')

      const { stopFailed } = ports.strings[record.language].common.cancelling
      // Use only Proxmox's response text. The full error message starts with the UPID, which leaves no room for the
      // reason.
      const cause = error instanceof PveError ? error.text : error
      const failure = interpolate(stopFailed, { reason: describeCause(cause, record.language) })
      this.#hasStopFailed = true
      this.#stopFailures.add(failure)
      card.note = failure
      return 'failed'
    }
  }
}
