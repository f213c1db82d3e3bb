/**
 * Follows the Proxmox tasks of one run of a job: shows their progress, collects their warnings, and stops them on a
 * cancel.
 *
 * A task is Proxmox's background operation, named by a UPID. It ends with an exit text: `OK`, `WARNINGS: n` or an
 * error. Its state comes from the task board, so that one process polls Proxmox for all jobs. After a crash the job
 * follows its tasks again, also those that have ended, since their ends are not stored as steps.
 */
import { LostJob, UserError } from '../../core/errors.ts'
import { hasSucceeded } from '../../core/evidence/task-exit.ts'
import { requestEach } from '../../core/parallel.ts'
import type { TaskEnd } from '../../core/worker.ts'
import { readTaskError } from '../../proxmox/tasks/task-error.ts'
import { readTaskWarnings } from '../../proxmox/tasks/task-warnings.ts'
import type { Effects } from './effects.ts'
import type { RunCard } from './run-card.ts'
import type { RunOptions } from './run-options.ts'

interface Options extends RunOptions {
  card: RunCard
  effects: Effects
  signal: AbortSignal
}

/** How long a stopped task may take to end. */
const stopTimeoutMs = 60_000

export class RunTasks {
  readonly exitsByUpid = new Map<string, string>()
  readonly #options: Options
  /** These are not stored, because after a crash the tasks are followed again. */
  readonly #warningsByUpid = new Map<string, { step: string; warnings: string[] }>()

  constructor(options: Options) {
    this.#options = options
  }

  /** @throws UserError with the meaning of the task's last line if it failed */
  async waitForTask(step: string, upid: string): Promise<TaskEnd> {
    const { board, card, proxmox, signal } = this.#options
    const end = await board.follow(upid, signal, ({ exit, percent, logTail }) => {
      // The card shows 100 % only when the task has ended.
      const runningPercent = percent && Math.min(percent, 99)
      return card.showTask(step, exit === undefined ? runningPercent : 100, logTail)
    })

    const { exit, logTail, starttime, endtime } = end
    if (exit === undefined) throw new UserError('task-vanished', { upid })

    this.exitsByUpid.set(upid, exit)
    if (!hasSucceeded({ exit })) throw await this.#explainFailure(upid, exit)

    const warnings = await readTaskWarnings(proxmox(), { ...end, exit })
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
  takeWarnings(stepPrefix: string): string[] {
    const taken = [...this.#warningsByUpid].filter(([, { step }]) => step.startsWith(stepPrefix))
    for (const [upid] of taken) this.#warningsByUpid.delete(upid)
    return taken.flatMap(([, { warnings }]) => warnings)
  }

  /**
   * Stops the tasks of the job, whichever process started them, and waits for their end.
   * @returns the error of each task that could not be stopped
   */
  async stopAll(): Promise<unknown[]> {
    const { ports, record, worker } = this.#options
    const tasks = await ports.runs.tasks(record.id)
    const parts = worker.parts?.(record.payload) ?? []

    const errors = await requestEach(tasks, async ({ step, upid }) => {
      // The steps of part 2 begin with `2/`.
      const { unstoppable } = parts[Number.parseInt(step, 10) - 1]?.worker ?? worker
      try {
        if (!unstoppable) await this.#stop(upid)
        return []
      } catch (error) {
        if (error instanceof LostJob) throw error
        return [error]
      }
    })
    return errors.flat()
  }

  async #stop(upid: string): Promise<void> {
    const { board, effects, proxmox } = this.#options
    if ((await proxmox().task(upid)).exit !== undefined) return

    await effects.stop(upid)
    await board.follow(upid, AbortSignal.timeout(stopTimeoutMs), () => {})
  }
}
