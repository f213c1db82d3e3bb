/**
 * Runs the schedules of recurring jobs, such as an HA drill or a restore test every Monday at 03:00.
 *
 * Every worker process checks the stored schedules every two seconds, and reserves a schedule in Redis before acting on
 * it. Each run goes through three phases:
 *
 * 1. We announce it in the chat, so that users can cancel it.
 * 2. When it is due, we decide its outcome: started, cancelled or skipped. If the obstacle is temporary, such as a
 *    running backup, the run waits instead of being skipped right away.
 * 3. We carry out that decision and report it.
 *
 * The decision is stored before it is carried out. If a worker dies in between, its reservation expires and another
 * worker carries out the same decision.
 */
import type { LoopName } from '../../engine/loops/list.ts'
import type { Round } from '../../engine/loops/loop.ts'
import type { Loops, RunningLoop } from '../../engine/loops/loops.ts'
import {
  canWaitFor,
  findDueTask,
  isTooLate,
  type RunOutcome,
  type Schedule,
  type ScheduledRun,
  type ScheduleTask,
  type SkipReason,
  skipped,
  wasAnnouncedInTime,
} from './schedule.ts'
import { reserveForMs, type ScheduleStore } from './schedule-store.ts'

/**
 * The callbacks that the application provides for one kind of schedule. `at` is the time at which the run is due. Each
 * may be called several times for the same run, after a crash or while the run is waiting for its conditions.
 */
export interface ScheduleActions<S extends Schedule> {
  /** Announces a run in the cluster's channels, with a button to cancel it. */
  announce(schedule: S, at: number): Promise<void>
  /** Decides whether a run may start, based on the audit trail, the users' permissions and the cluster's state. */
  checkConditions(schedule: S, at: number): Promise<RunOutcome>
  /** Queues the job, at most once. Returns `false` if it was queued before a crash but no longer exists. */
  start(schedule: S, at: number, outcome: RunOutcome & { type: 'started' }): Promise<boolean>
  reportWaiting(schedule: S, at: number, reasons: readonly SkipReason[]): Promise<void>
  reportOutcome(schedule: S, at: number, outcome: RunOutcome): Promise<void>
  /** Reports that the schedule has expired, which happens a year after its approval. */
  reportEnd(schedule: S): Promise<void>
}

interface Options<S extends Schedule> {
  store: ScheduleStore<S>
  actions: ScheduleActions<S>
  /** The clusters that this worker is configured for. Other workers check the schedules of other clusters. */
  clusters: readonly string[]
  /** Returns the current Unix time in milliseconds. */
  now(): number
}

const checkIntervalMs = 2000

export class ScheduleManager<S extends Schedule> {
  readonly #options: Options<S>
  #loop: RunningLoop | undefined

  constructor(options: Options<S>) {
    this.#options = options
  }

  start(loops: Loops, name: LoopName): this {
    // A schedule that fails stays reserved, so rounds skip it for a while. `holdsBackMs` stops the loop monitor from
    // mistaking those rounds for a recovery.
    this.#loop ??= loops.start({ name, intervalMs: checkIntervalMs, holdsBackMs: reserveForMs }, async ({ fail }) => {
      for (const cluster of this.#options.clusters) {
        await this.#checkCluster(cluster, fail).catch((error) => fail(error, { cluster }))
      }
    })
    return this
  }

  async close(): Promise<void> {
    await this.#loop?.stop()
  }

  async #checkCluster(cluster: string, fail: Round['fail']): Promise<void> {
    const { store, now } = this.#options
    for (const schedule of await store.list(cluster)) {
      if (!findDueTask(schedule, now())) continue
      const isReserved = await store.reserve(schedule)
      if (!isReserved) continue

      // Don't let one schedule's error stop the others. It is retried once its reservation has expired.
      await this.check(schedule).catch((error) => fail(error, { schedule: schedule.id }))
    }
  }

  /**
   * Does everything that is due for one schedule, and then releases its reservation. If a run has to wait, we keep the
   * reservation, so the schedule is checked again when it expires.
   */
  async check(key: Pick<Schedule, 'cluster' | 'id'>): Promise<void> {
    const { store, now } = this.#options
    for (;;) {
      const schedule = await store.get(key)
      const task = schedule && findDueTask(schedule, now())
      if (!task) return store.release(key)

      const result = await this.#perform(task, schedule)
      if (result === 'waits') return
    }
  }

  async #perform(task: ScheduleTask, schedule: S): Promise<'done' | 'waits'> {
    const { actions, store, now } = this.#options
    switch (task.type) {
      case 'carry-out':
        await this.#carryOut(schedule, task.at, task.outcome)
        break
      case 'decide': {
        const { at } = task.run
        const outcome = await this.#decideOutcome(schedule, task.run)
        if (outcome.type === 'skipped' && canWaitFor(outcome.reasons) && now() < at + schedule.withinMs) {
          await actions.reportWaiting(schedule, at, outcome.reasons)
          return 'waits'
        }
        // Only store the decision. The next iteration of `check` finds it as a `carry-out` task.
        await store.saveOutcome(schedule, at, outcome)
        break
      }
      case 'announce':
        await actions.announce(schedule, task.at)
        await store.updateRun(schedule, task.at, (run) => ({ ...run, announcedAt: run.announcedAt ?? now() }))
        break
      case 'end':
        if (schedule.removedBy === undefined) await actions.reportEnd(schedule)
        await store.delete(schedule)
    }
    return 'done'
  }

  /** Decides the outcome of a run that is due. The first reason not to start it wins. */
  async #decideOutcome(schedule: S, run: ScheduledRun): Promise<RunOutcome> {
    if (schedule.removedBy !== undefined) return { type: 'cancelled', by: schedule.removedBy }
    if (isTooLate(schedule, run.at, this.#options.now())) return skipped('missed')
    if (!wasAnnouncedInTime(schedule, run)) return skipped('announced-late')
    return this.#options.actions.checkConditions(schedule, run.at)
  }

  /** Starts the job if that was the decision, reports the outcome, and marks the run as done. */
  async #carryOut(schedule: S, at: number, outcome: RunOutcome): Promise<void> {
    const { actions, store } = this.#options
    const hasFailed = outcome.type === 'started' && !(await actions.start(schedule, at, outcome))
    const result = hasFailed ? skipped('start-failed') : outcome
    await actions.reportOutcome(schedule, at, result)
    await store.updateRun(schedule, at, (run) => ({ ...run, outcome: result, isDone: true }))
  }
}
