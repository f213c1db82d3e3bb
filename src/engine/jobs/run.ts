/**
 * One run of a job in this process. It builds the context that the worker's `run` function gets.
 *
 * A job can have several runs: after a crash or a temporary failure, its worker starts again from the top. `runStep`
 * then returns the stored result of each finished step, and runs an unfinished one again. Changes to Proxmox go through
 * `Effects`, which finds an earlier request instead of repeating it. See docs/develop/architecture.md, "Replay".
 *
 * A run is aborted when another process takes its job over. The worker notices that at its next step, which throws.
 * `Cancellation` decides how far a cancelled run goes on.
 */

import type { AuditEntry } from '../../core/audit.ts'
import { Cancelled, type LostJob, UserError } from '../../core/errors.ts'
import type { ExpectationLimit, ExpectedChange } from '../../core/expected.ts'
import { readButtonTimestamp, requireSameGuests } from '../../core/guests/guest-identity.ts'
import { createTranslate, interpolate } from '../../core/language.ts'
import type { Message, MessageError } from '../../core/message.ts'
import type { Unobserved } from '../../core/observed.ts'
import { redact } from '../../core/redact.ts'
import type { Identity } from '../../core/roles.ts'
import type { Secret } from '../../core/secret.ts'
import { toStepId } from '../../core/steps.ts'
import {
  type ChangeEffect,
  type JobRequest,
  mustRestore,
  type Outcome,
  type RunContext,
  type StopRequest,
  type TaskEffect,
  type TaskEnd,
  type WorkerStrings,
} from '../../core/worker.ts'
import { guestsOfJob } from '../../orders/order-guests.ts'
import type { PlannedJob } from '../../orders/replan.ts'
import { askForSecret } from './ask-secret.ts'
import { Cancellation, predictCourse, wholeJob } from './cancellation.ts'
import { AlreadyEnded, Effects } from './effects.ts'
import { parseStep } from './journal.ts'
import { describeLeftovers, describeUnknownLeftovers } from './leftovers.ts'
import { LockRetries } from './lock-retries.ts'
import { markUnverified, recoverFromFailedRead } from './read-back.ts'
import { RunCard } from './run-card.ts'
import type { RunOptions } from './run-options.ts'
import { runParallelParts, runPart } from './run-parts.ts'
import { grantAccess, grantRoot } from './run-rights.ts'
import { RunTasks } from './run-tasks.ts'
import { firstJobOf, type JobRecord, type View } from './runs.ts'
import { inStorageTurn } from './storage-turns.ts'
import { waitFor } from './wait-for.ts'

const cleanUpTimeoutMs = 120_000
const maxSavedLogLines = 1000
/** For this long after the job was planned again, its guests are taken to be the same. */
const planFreshMs = 30_000

export class Run {
  readonly record: JobRecord
  readonly card: RunCard
  readonly cancellation: Cancellation
  readonly #options: RunOptions
  readonly #effects: Effects
  readonly #strings: WorkerStrings
  readonly #abort = new AbortController()
  readonly #tasks: RunTasks
  readonly #retries: LockRetries
  readonly #openedAtMs = performance.now()
  readonly #unverifiedParts: Unobserved[] = []
  #stopCode: string | undefined
  #currentStep: string | undefined

  constructor(options: RunOptions) {
    const { record, worker, ports } = options
    this.#options = options
    this.record = record
    this.#strings = worker.text[record.language] as WorkerStrings
    this.card = new RunCard(record, this.#strings, ports)
    this.cancellation = new Cancellation(record.id, options.stored)

    const shared = { ...options, signal: this.signal, cancellation: this.cancellation }
    this.#effects = new Effects({ ...shared, labelOf: this.card.labelOf })
    this.#tasks = new RunTasks({ ...shared, card: this.card, effects: this.#effects })
    this.#retries = new LockRetries({ ...shared, card: this.card })
  }

  /** An earlier run of this job has stored a result, or may have sent something to Proxmox. */
  get hasBegun(): boolean {
    return this.#options.hasBegun
  }

  /** Redis may have lost data since the job was ordered, or since it was due. */
  get mayHaveLostSteps(): boolean {
    return this.#options.stored.lossAt !== undefined
  }

  get signal(): AbortSignal {
    return this.#abort.signal
  }

  /** Ends the run before its next step. Only the first reason counts. */
  abort(reason: Cancelled | LostJob): void {
    if (!this.signal.aborted) this.#abort.abort(reason)
  }

  get abortReason(): Cancelled | LostJob | undefined {
    return this.signal.reason as Cancelled | LostJob | undefined
  }

  /** Acts on a person's request to cancel, and says on the card what follows from it. */
  async cancel(by: Identity): Promise<void> {
    const { runs, strings, nameOf } = this.#options.ports
    // A job that must restore something reads the request itself, restores, and then ends.
    if (!(await this.mustRestore())) this.cancellation.request()
    if (!this.#options.worker.payload.safeParse(this.record.payload).success) return

    const texts = strings[this.record.language].common.cancelling
    const course = predictCourse(this.#request, await runs.open(this.record.id))
    this.card.showCancel(`${interpolate(texts.asked, { who: nameOf(by) })} ${texts[course]}`)
  }

  /** Whether the job had sent changes, and the cancel has stopped none of them. */
  get hasStoppedNothing(): boolean {
    return this.cancellation.hasSent(wholeJob) && !this.#tasks.hasStoppedTask
  }

  /** True for a job that has changed something and has to put it back: it is asked to stop, never aborted. */
  async mustRestore(): Promise<boolean> {
    return mustRestore(this.#request) && (await this.#options.ports.runs.hasBegun(this.record.id))
  }

  /** Asks a job that must restore to do that now. @param code why, as the code of a refusal */
  askToStop(code: string): void {
    this.#stopCode = code
  }

  /** @throws LostJob unless this process still owns the job: only the owner may say how it ended */
  async requireOwner(): Promise<void> {
    await this.#options.ports.runs.requireOwner(this.record.id, this.#options.token)
  }

  /** Stores what lists of jobs show. @throws LostJob unless this process still owns the job */
  async setView(view: View): Promise<void> {
    await this.#options.ports.runs.setView(this.record.id, view, this.#options.token)
  }

  audit(kind: AuditEntry['kind'], more: Partial<AuditEntry> = {}): Promise<void> {
    return this.#effects.audit(kind, more)
  }

  /**
   * Whether a job whose steps Redis may have lost must keep its plan, because a new one would count the job's own change as
   * somebody else's. Waits for requests that may still run.
   * @throws UserError `decide-again` for a cumulative plan that was made only after the loss
   */
  async keepsPlanAfterLoss(): Promise<boolean> {
    const { worker, proxmox, stored } = this.#options
    const { hasActed, appearTimeoutMs } = worker
    if (stored.lossAt === undefined || stored.hasBegun) return false

    const { isCumulative, createdAt, line } = this.record
    if (isCumulative && createdAt > stored.lossAt) throw new UserError('decide-again', { line })
    if (isCumulative) return true
    if (!hasActed) return false

    const find = async () =>
      (await hasActed({ payload: this.record.payload, job: this.#describeJob(0), proxmox: proxmox() })) || undefined
    return (await this.#effects.findAfterLoss(find, appearTimeoutMs)) === true
  }

  /** Whether this is a retry that finishes the work of the failed run. A new plan would do that work a second time. */
  async canResume(): Promise<boolean> {
    const { worker, proxmox } = this.#options
    if (!this.record.run || !worker.canResume) return false
    return worker.canResume({ payload: this.record.payload, job: this.#describeJob(0), proxmox: proxmox() })
  }

  /** Goes on with a newer plan, also after a crash. */
  async usePlan(plan: PlannedJob): Promise<void> {
    await this.#options.ports.runs.write(this.record.id, this.#options.token, 'plan', plan)
    // The record is changed in place, because the card and the effects share it.
    Object.assign(this.record, plan)
  }

  /** Runs the worker's own code. @param attempt counts from 1 */
  async work(attempt: number): Promise<Outcome> {
    const context = this.#createContext(attempt, this.#request)
    // An interrupted worker can fail with any error, or catch it.
    const throwIfCutShort = (): void => {
      context.signal.throwIfAborted()
      if (this.cancellation.hasCutShort) throw new Cancelled(this.record.id)
    }

    const outcome = await this.#options.worker.run(context).catch((error: unknown) => {
      throwIfCutShort()
      return recoverFromFailedRead(error, { attempt, step: this.#currentStep }, this.#options)
    })
    throwIfCutShort()

    const warnings = [...new Set([...(outcome.warnings ?? []), ...this.#tasks.takeWarnings('')])]
    if (this.cancellation.isRequested) warnings.unshift(await this.#describeLateCancel(), ...this.#tasks.stopFailures)

    const combined = { ...outcome, warnings }
    if (this.#unverifiedParts[0]) combined.verified = this.#unverifiedParts[0]
    return markUnverified(combined, this.record, this.#options.ports.strings[this.record.language])
  }

  async #describeLateCancel(): Promise<string> {
    const { runs, strings, nameOf } = this.#options.ports
    const { common } = strings[this.record.language]
    const by = await runs.read<Identity>(this.record.id, 'cancel')
    return interpolate(common.cancelling.tooLate, { who: by === undefined ? common.unknown : nameOf(by) })
  }

  /** The warnings of tasks that no outcome has reported, since the job has failed or was cancelled. */
  takeUnreportedWarnings(): string[] {
    return [...this.#tasks.stopFailures, ...this.#tasks.takeWarnings('')]
  }

  /** The `seenAtSeconds` of the job's card. */
  dateButtons(message: Message): Promise<number | undefined> {
    return readButtonTimestamp(message, this.#options.proxmox)
  }

  /** A job that is resumed, or has run for a while, checks before each change that its guest was not replaced meanwhile. */
  #withGuestCheck<E extends TaskEffect | ChangeEffect>(effect: E): E {
    const isPlanFresh = !this.hasBegun && performance.now() - this.#openedAtMs < planFreshMs
    if (isPlanFresh) return effect

    const seen = guestsOfJob(this.record, this.#options.worker)
    const vmids = seen.vmids.filter((vmid) => String(vmid) === effect.id?.replace(/^(?:vm|ct):/, ''))
    const send = async (): Promise<unknown> => {
      await requireSameGuests(this.#options.proxmox(), { ...seen, vmids })
      return effect.send()
    }
    return { ...effect, send }
  }

  /** From now on, problems in the cluster are no longer expected because of this job. */
  async endExpectation(how: { succeeded: boolean }): Promise<void> {
    await this.#options.ports.expectations.end(this.record.cluster, this.record.id, how)
  }

  /** Stops or awaits the tasks of a cancelled job. @returns a text for the card for each task whose end is unknown */
  async settleTasks(): Promise<string[]> {
    return (await this.#tasks.settleAll()).map((error) => describeUnknownLeftovers(error, this.#options))
  }

  /** Stops a task of a job that this one overrules, unless it has ended. */
  async stopOtherTask(upid: string): Promise<void> {
    const { exit } = await this.#options.proxmox().task(upid)
    if (exit === undefined && !this.cancellation.isRequested) await this.#effects.stop(upid)
  }

  /** Lets the worker remove what is temporary. */
  async cleanUp(failure?: MessageError): Promise<void> {
    const { worker, ports } = this.#options
    if (!worker.cleanUp) return

    // A cancelled run cannot send requests, so the clean-up gets a new run.
    const run = new Run({ ...this.#options, endedInAudit: undefined })
    run.card.end()

    const timer = setTimeout(() => run.abort(new Cancelled(this.record.id)), cleanUpTimeoutMs)
    try {
      const { id } = this.record
      await worker.cleanUp(
        run.#createContext(1, this.#request),
        await ports.runs.upids(id),
        await ports.runs.results(id),
        failure,
      )
    } finally {
      clearTimeout(timer)
    }
  }

  /** Says what exists on the cluster because of this job. */
  leftovers(): Promise<string> {
    const seen = { exitsByUpid: this.#tasks.exitsByUpid, labelOf: this.card.labelOf }
    return describeLeftovers({
      ...this.#options,
      ...seen,
      isCancelled: this.cancellation.isRequested,
      job: this.#describeJob(0),
      translate: createTranslate(this.#strings.strings),
    })
  }

  get #request(): JobRequest {
    return { worker: this.#options.worker, payload: this.record.payload }
  }

  #describeJob(attempt: number): RunContext<unknown, WorkerStrings>['job'] {
    const { id, cluster, requester, language, tz, card, target, node, since, run = 0 } = this.record
    // What an earlier job of the same order has made may belong to this one.
    const mayHaveActed = this.hasBegun || run > 0 || this.#options.stored.lossAt !== undefined
    return { id, cluster, requester, language, tz, card, target, attempt, ordered: { node, at: since }, mayHaveActed }
  }

  #createContext(attempt: number, request: JobRequest, part: number = wholeJob): RunContext<unknown, WorkerStrings> {
    const { record } = this
    const signal = AbortSignal.any([this.signal, this.cancellation.createInterruption(part, request.worker)])
    const { ports, proxmox } = this.#options
    const clusterPorts = { ...ports, ...ports.forCluster?.(record.cluster) }
    const parent = {
      record,
      request,
      card: this.card,
      ports,
      unverifiedParts: this.#unverifiedParts,
      takeTaskWarnings: (n: number) => this.#tasks.takeWarnings(`${n}/`),
      contextFor: (job: JobRequest, n?: number) => this.#createContext(attempt, job, n),
    }

    return {
      payload: request.payload,
      job: this.#describeJob(attempt),
      proxmox: proxmox(),
      root: grantRoot(request, { ...this.#options, ports: clusterPorts }),
      access: grantAccess(request, this.#options),
      runStep: (step, work, iteration) =>
        typeof step === 'string'
          ? this.#runStep(step, work, iteration, signal)
          : this.#runStep(step.name, work, step.iteration, signal),
      hasFinishedStep: (name, iteration) =>
        this.#options.stored.read(`step:${toStepId(name, iteration)}`) !== undefined,
      startTaskOnce: (name, effect, iteration) => this.#startTaskOnce(name, effect, iteration),
      applyOnce: (name, effect, iteration) =>
        this.#runStep(name, () => this.#applyOnce(toStepId(name, iteration), effect), iteration),
      secret: (name, ask) => this.#askForSecret(name, ask),
      expectChanges: (changes, limit) => this.#expectChanges(changes, limit),
      endExpectation: (how) => this.endExpectation(how),
      readStopRequest: () => this.#readStopRequest(),
      // A retry runs under another id and may use what the failed run has claimed.
      claim: (name) => ports.runs.claim(record.cluster, name, firstJobOf(record.id)),
      inStorageTurn: (turn, work) =>
        inStorageTurn(
          { ...this.#options, card: this.card, signal: this.signal, cancellation: this.cancellation },
          turn,
          work,
        ),
      pollUntil: (read, { intervalMs, timeoutMs, outlastsCancel }) => {
        const times = { intervalMs: intervalMs / (ports.tempo ?? 1), timeoutMs }
        const limitedRead = this.cancellation.limitSilence(read, ports.steadyNow)
        return waitFor(limitedRead, times, { signal: outlastsCancel ? this.signal : signal, now: ports.steadyNow })
      },
      waitForTask: (name, upid) => this.#waitForTask(name, upid),
      saveTaskLog: (upid, lines) => this.#saveTaskLog(upid, lines),
      runChild: (place, job) => runPart(parent, place, job),
      runChildren: ({ name }, jobs, atOnce) => runParallelParts(parent, name, jobs, atOnce),
      addCardFields: async (fields) => this.card.addFields(fields),
      postInThread: async (name, message, options) => {
        const asksToPaste = message.state === 'waiting' && message.log !== undefined
        if (asksToPaste) await this.#effects.recordManualChange(name, ports.strings[record.language].common.pasteStep)
        await this.card.postInThread(name, message, options)
      },
      strings: ports.strings[record.language],
      ...clusterPorts.services,
      translate: createTranslate(this.#strings.strings),
      userError: UserError.unchecked,
      signal,
    }
  }

  #beginStep(step: string): void {
    this.signal.throwIfAborted()
    this.#currentStep = step
    this.card.showStep(step)
  }

  async #runStep<T>(
    name: string,
    work: () => Promise<T>,
    iteration?: number,
    signal: AbortSignal = this.signal,
  ): Promise<T> {
    this.#beginStep(name)
    const field = `step:${toStepId(name, iteration)}` as const
    const stored = this.#options.stored.read<{ result: T }>(field)
    if (stored) return stored.result

    if (!this.cancellation.hasSent(parseStep(name).part)) this.cancellation.throwIfRequested()
    const result = await work()
    // Work that was interrupted may have taken that for a result.
    signal.throwIfAborted()
    await this.#options.ports.runs.write(this.record.id, this.#options.token, field, { result })
    return result
  }

  async #startTaskOnce(name: string, effect: TaskEffect, iteration?: number): Promise<string> {
    this.#beginStep(name)
    return this.#retries.startTask(toStepId(name, iteration), async (attemptId) => {
      const { upid, adopted } = await this.#effects.startTaskOnce(attemptId, this.#withGuestCheck(effect))
      if (adopted) this.card.note = this.#options.ports.strings[this.record.language].common.adopted
      return upid
    })
  }

  #applyOnce(step: string, effect: ChangeEffect): Promise<'made' | 'there'> {
    return this.#retries.sendCall(step, () => this.#effects.applyOnce(step, this.#withGuestCheck(effect)))
  }

  async #askForSecret(step: string, ask: { purpose: string; label: string }): Promise<Secret> {
    this.#beginStep(step)
    const { stored, token, endedInAudit, ports } = this.#options
    const { runs, secrets, strings } = ports
    if (!secrets) throw new Error('this process cannot ask for secrets')
    this.cancellation.throwIfRequested()
    if (endedInAudit !== undefined) throw new AlreadyEnded(endedInAudit)

    const earlierNote = this.card.note
    this.card.note = interpolate(strings[this.record.language].pages.cardTitle, { label: ask.label })
    const question = { record: this.record, step, ...ask }
    const signal = AbortSignal.any([this.signal, this.cancellation.signal])
    const secret = await askForSecret(question, { stored, runs, secrets, token, signal })
    this.card.note = earlierNote
    return secret
  }

  async #waitForTask(step: string, upid: string): Promise<TaskEnd> {
    this.#beginStep(step)
    return this.#retries.followTask(upid, (latestUpid) => this.#tasks.waitForTask(step, latestUpid))
  }

  async #saveTaskLog(upid: string, lines: readonly string[]): Promise<void> {
    const { ports, token } = this.#options
    await ports.runs.write(this.record.id, token, `log:${upid}`, lines.slice(-maxSavedLogLines).map(redact))
  }

  async #expectChanges(changes: readonly ExpectedChange[], { forMs, afterFailureMs }: ExpectationLimit): Promise<void> {
    const { id: job, cluster, card, target, thread = card, language } = this.record
    const shown = { card, target, thread, language }
    await this.#options.ports.expectations.begin({ job, cluster, changes, shown, afterFailureMs }, forMs)
  }

  async #readStopRequest(): Promise<StopRequest | undefined> {
    if (this.#stopCode !== undefined) return { code: this.#stopCode }
    const by = await this.#options.ports.runs.read<Identity>(this.record.id, 'cancel')
    return by === undefined ? undefined : { by }
  }
}
