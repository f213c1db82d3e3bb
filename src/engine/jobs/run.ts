/**
 * A `Run` is one execution of a job in this process. job-runner.ts calls `work`, which builds the worker's context and
 * runs the worker.
 *
 * A job can have several runs, because its worker starts again from the top after a crash or a temporary failure.
 * run-steps.ts then returns the stored result of each finished step and reruns an unfinished one. Changes to Proxmox go
 * through `Writes`, which looks for an earlier request instead of repeating it.
 *
 * If another process takes over the job, the run is aborted and the worker's next step throws. If a user cancels the
 * job, `Cancellation` decides how much of the work continues.
 */
import { Cancelled, type LostJob, UserError } from '../../core/errors.ts'
import type { ExpectationLimit, ExpectedChange } from '../../core/expected.ts'
import { createTranslate, interpolate } from '../../core/language.ts'
import type { Message, MessageError } from '../../core/message.ts'
import { retryNumberOf } from '../../core/order.ts'
import { redact } from '../../core/redact.ts'
import type { Identity } from '../../core/roles.ts'
import {
  type JobRequest,
  mustUndo,
  type Outcome,
  type RunContext,
  type StopRequest,
  type WorkerStrings,
} from '../../core/worker.ts'
import { Cancellation, predictCourse, wholeJob } from './cancellation.ts'
import type { Position } from './job-progress.ts'
import { firstJobOf, type JobRecord } from './job-store.ts'
import { describeLeftovers } from './leftovers.ts'
import { forEachGuest } from './locking/guest-turns.ts'
import { describeEnd, recoverFromFailedRead, type WorkerEnd } from './read-back.ts'
import { RunCard } from './run-card.ts'
import type { RunOptions, RunPorts, RunScope } from './run-options.ts'
import { grantAccess, grantRoot } from './run-rights.ts'
import { RunSteps } from './run-steps.ts'
import { RunTasks } from './run-tasks.ts'
import { waitFor } from './wait-for.ts'
import { LockRetries } from './writes/lock-retries.ts'
import { Writes } from './writes/writes.ts'

const cleanUpTimeoutMs = 120_000
const maxSavedLogLines = 1000

type Context = RunContext<unknown, WorkerStrings>
type PollTimes = Parameters<Context['pollUntil']>[1]

export class Run {
  readonly record: JobRecord
  readonly card: RunCard
  readonly cancellation: Cancellation
  readonly scope: RunScope
  readonly writes: Writes
  readonly tasks: RunTasks
  readonly #strings: WorkerStrings
  readonly #abort = new AbortController()
  readonly signal = this.#abort.signal
  /** Retries requests that timed out waiting for one of Proxmox's own locks. */
  readonly retries: LockRetries
  /** When this process took the job, by `performance.now`. */
  readonly openedAtMs = performance.now()
  /** The error code passed to `askToStop`, if it has been called. */
  #stopCode: string | undefined

  constructor(options: RunOptions) {
    const { record, worker, ports } = options
    this.record = record
    this.#strings = worker.text[record.language]
    this.card = new RunCard(record, worker, ports, options.stored.progress)
    this.cancellation = new Cancellation(record.id, options.stored)

    this.scope = { ...options, card: this.card, signal: this.signal, cancellation: this.cancellation }
    this.writes = new Writes(this.scope)
    this.tasks = new RunTasks({ ...this.scope, writes: this.writes })
    this.retries = new LockRetries(this.scope)
  }

  /** Runs the worker and returns its outcome, with the warnings from its Proxmox tasks added. */
  async work(): Promise<Outcome> {
    const context = this.createContext()
    const { outcome, readBackFailure } = await this.#runWorker(context)
    this.#throwIfInterrupted(context)

    const workerWarnings = outcome.warnings ?? []
    const taskWarnings = this.tasks.takeWarnings()
    const warnings = [...new Set([...workerWarnings, ...taskWarnings])]
    // The job completed although a user asked to cancel it, so say that first.
    if (this.cancellation.isRequested) warnings.unshift(await this.#describeLateCancel(), ...this.tasks.stopFailures)

    return describeEnd({ outcome: { ...outcome, warnings }, readBackFailure }, this.scope)
  }

  /** Aborts the run, so that its next step throws `reason`. If called more than once, the first reason is used. */
  abort(reason: Cancelled | LostJob): void {
    this.#abort.abort(reason)
  }

  /** Handles a user's request to cancel the job, and shows on the card what will happen next. */
  async cancel(by: Identity): Promise<void> {
    const { jobStore, strings, nameOf } = this.scope.ports
    // Don't cancel a job that must undo its change, because a cancelled job may make no more changes. Such a job
    // polls `readStopRequest` instead.
    if (!(await this.mustUndo())) this.cancellation.request()
    // Skip the card update if the payload doesn't fit the worker's schema. `predictCourse` passes it to the worker,
    // which could throw.
    if (!this.scope.worker.payload.safeParse(this.record.payload).success) return

    const texts = strings[this.record.language].common.cancelling
    const course = predictCourse(this.#request, await jobStore.open(this.record.id))
    const whoAsked = interpolate(texts.asked, { who: nameOf(by) })
    const whatHappensNext = texts[course]
    this.card.showCancel(`${whoAsked} ${whatHappensNext}`)
  }

  /** Returns whether the job must undo its change before it finishes, like a drill that has powered off a node. */
  async mustUndo(): Promise<boolean> {
    return mustUndo(this.#request) && (await this.scope.ports.jobStore.hasStoredProgress(this.record.id))
  }

  /**
   * Asks a job that must undo its change (see `mustUndo`) to do so now.
   * @param code the reason as an error code, such as `lock-lost`
   */
  askToStop(code: string): void {
    this.#stopCode = code
  }

  /**
   * Checks that this process still owns the job. Only the owner may record the job's result.
   * @throws LostJob
   */
  async requireOwner(): Promise<void> {
    await this.scope.ports.jobStore.requireOwner(this.record.id, this.scope.token)
  }

  /** Ends the period started by `expectChanges`, during which events caused by this job don't raise alerts. */
  async endExpectation(how: { succeeded: boolean }): Promise<void> {
    await this.scope.ports.expectations.end(this.record.cluster, this.record.id, how)
  }

  /**
   * Lets the worker remove the temporary things it created, after the job has failed or been cancelled. The job
   * finishes even if the cleanup fails.
   */
  async cleanUp(failure?: MessageError): Promise<void> {
    const { worker, ports, record } = this.scope
    if (!worker.cleanUp) return

    // Use a new run, because a cancelled or finished run can't send requests. End its card so that it shows no
    // progress.
    const cleanUpRun = new Run({ ...this.scope, attempt: 1, endedInAudit: undefined })
    cleanUpRun.card.end()

    const timer = setTimeout(() => cleanUpRun.abort(new Cancelled(record.id)), cleanUpTimeoutMs)
    try {
      const context = cleanUpRun.createContext()
      await worker.cleanUp(
        context,
        await ports.jobStore.upids(record.id),
        await ports.jobStore.results(record.id),
        failure,
      )
    } finally {
      clearTimeout(timer)
    }
  }

  /** Returns a description of what this job has left behind on the cluster. */
  leftovers(): Promise<string> {
    return describeLeftovers({
      ...this.scope,
      exitsByUpid: this.tasks.exitsByUpid,
      labelOf: this.card.labelOf,
      isCancelled: this.cancellation.isRequested,
      job: this.describeJob(),
      translate: createTranslate(this.#strings.strings),
    })
  }

  /** Builds the worker's `context.job`. */
  describeJob(): Context['job'] {
    const { attempt, isResumed, stored } = this.scope
    const { id, cluster, requester, language, tz, card, target, node, since } = this.record
    // This flag tells a worker to look for its VM before creating one: after a crash, a manual retry or data loss in
    // Redis.
    const mayHaveSentWrite = isResumed || retryNumberOf(this.record) > 0 || stored.lossAt !== undefined
    return {
      id,
      cluster,
      requester,
      language,
      tz,
      card,
      target,
      attempt,
      ordered: { node, at: since },
      mayHaveSentWrite,
    }
  }

  get #request(): JobRequest {
    return { worker: this.scope.worker, payload: this.record.payload }
  }

  /**
   * Builds the context for the job's worker, or for one of its parts. See `RunContext` for each member.
   * @param part the number of the part, counted from 1, or `wholeJob` for the job's own worker
   */
  createContext(request: JobRequest = this.#request, part: number = wholeJob): Context {
    const { ports, record } = this.scope
    const interruption = this.cancellation.createInterruption(part, request.worker)
    const signal = AbortSignal.any([this.signal, interruption])
    // A cluster can have its own `root` and `services`.
    const clusterPorts = { ...ports, ...ports.forCluster?.(record.cluster) }
    const { proxmox, root, access } = this.#createClients(request, clusterPorts, signal)

    return {
      payload: request.payload,
      job: this.describeJob(),
      proxmox,
      root,
      access,

      step: new RunSteps(this, { part, signal }),
      pollUntil: (read, times) => this.#pollUntil(read, times, signal),
      forEachGuest: (vmids, work) => forEachGuest(this.scope, part, vmids, work),
      reserve: (name) => this.#reserve(name),
      readStopRequest: () => this.#readStopRequest(),
      expectChanges: (changes, limit) => this.#expectChanges(changes, limit),
      endExpectation: (how) => this.endExpectation(how),

      beginRound: (round) => this.#beginRound(round, part),
      addCardFields: async (fields) => this.card.addFields(fields),
      postInThread: (name, message, options) => this.#postInThread(name, message, options),
      saveTaskLog: (upid, lines) => this.#saveTaskLog(upid, lines),

      strings: ports.strings[record.language],
      ...clusterPorts.services,
      translate: createTranslate(this.#strings.strings),
      userError: UserError.unchecked,
      signal,
    }
  }

  /**
   * Returns the worker's Proxmox clients. Dangerous writes through `proxmox` and `root` first pass the guards. Using
   * `root` or `access` throws unless the worker has declared that it needs them.
   */
  #createClients(
    request: JobRequest,
    ports: RunPorts,
    signal: AbortSignal,
  ): Pick<Context, 'proxmox' | 'root' | 'access'> {
    const unguarded = { proxmox: this.scope.proxmox(), root: ports.root }
    const guarded = ports.guard(unguarded, { record: this.record, worker: request.worker, signal })
    const portsWithGuardedRoot = { ...ports, root: guarded.root }

    return {
      proxmox: guarded.proxmox,
      root: grantRoot(request, { ...this.scope, ports: portsWithGuardedRoot }),
      access: grantAccess(request, this.scope),
    }
  }

  /** @param workerSignal aborts with the run, and also when a cancellation interrupts the worker */
  #pollUntil<T>(
    read: () => Promise<T | undefined>,
    times: PollTimes,
    workerSignal: AbortSignal,
  ): Promise<T | undefined> {
    const { steadyNow, tempo = 1 } = this.scope.ports
    const timing = { intervalMs: times.intervalMs / tempo, timeoutMs: times.timeoutMs }
    const signal = times.outlastsCancel ? this.signal : workerSignal
    // If the job is cancelled, give up after two minutes of failed reads, so that it doesn't hold its locks while
    // waiting for a dead node.
    const limitedRead = this.cancellation.limitSilence(read, steadyNow)
    return waitFor(limitedRead, timing, { signal, now: steadyNow })
  }

  /** Reserves a name such as `vmid:105` under the original job's ID, so that a manual retry can use it too. */
  #reserve(name: string): Promise<boolean> {
    const { cluster, id } = this.record
    return this.scope.ports.jobStore.reserve(cluster, name, firstJobOf(id))
  }

  #beginRound(round: Position, part: number): void {
    // Only show rounds for the top-level job, where a part counts as one unit of progress. If there is just one round,
    // its steps are more informative.
    if (part === wholeJob && round.of > 1) this.card.beginRound(round)
  }

  async #runWorker(context: Context): Promise<WorkerEnd> {
    try {
      return { outcome: await this.scope.worker.run(context) }
    } catch (error) {
      this.#throwIfInterrupted(context)
      return recoverFromFailedRead(error, wholeJob, this.scope)
    }
  }

  /** Reports an interruption, because an interrupted worker may throw an unrelated error, or swallow it and return. */
  #throwIfInterrupted({ signal }: Context): void {
    signal.throwIfAborted()
    if (this.cancellation.hasCutShort) throw new Cancelled(this.record.id)
  }

  async #postInThread(name: string, message: Message, options?: { isReminder: boolean }): Promise<void> {
    // If the message asks the user to paste a command, add it to the journal before posting. The user may run the
    // command even if the job then fails.
    const asksToPaste = message.state === 'waiting' && message.log !== undefined
    const { common } = this.scope.ports.strings[this.record.language]
    if (asksToPaste) await this.writes.recordManualChange(name, common.pasteStep)
    await this.card.postInThread(name, message, options)
  }

  async #saveTaskLog(upid: string, lines: readonly string[]): Promise<void> {
    const { ports, token } = this.scope
    await ports.jobStore.write(this.record.id, token, `log:${upid}`, lines.slice(-maxSavedLogLines).map(redact))
  }

  async #expectChanges(changes: readonly ExpectedChange[], { forMs, afterFailureMs }: ExpectationLimit): Promise<void> {
    const { id: job, cluster, card, target, thread = card, language } = this.record
    // Events that the job causes are shown in the thread of its card.
    const shown = { card, target, thread, language }
    await this.scope.ports.expectations.begin({ job, cluster, changes, shown, afterFailureMs }, forMs)
  }

  /** Returns the code from `askToStop` or the user who cancelled, or `undefined` if no stop was requested. */
  async #readStopRequest(): Promise<StopRequest | undefined> {
    if (this.#stopCode !== undefined) return { code: this.#stopCode }
    const by = await this.scope.ports.jobStore.read<Identity>(this.record.id, 'cancel')
    return by === undefined ? undefined : { by }
  }

  /** Returns the warning for a job that completed although a user had asked to cancel it. */
  async #describeLateCancel(): Promise<string> {
    const { jobStore, strings, nameOf } = this.scope.ports
    const { common } = strings[this.record.language]
    const by = await jobStore.read<Identity>(this.record.id, 'cancel')
    return interpolate(common.cancelling.tooLate, { who: by === undefined ? common.unknown : nameOf(by) })
  }
}
