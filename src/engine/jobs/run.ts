/**
 * One run of a job in this process. job-runner.ts calls `work`, which gives the worker its context and runs it.
 *
 * A job can have several runs: after a crash or a temporary failure, its worker starts again from the top. `runStep`
 * then returns the stored result of each finished step, and runs an unfinished one again. Changes to Proxmox go through
 * `Effects`, which finds an earlier request instead of repeating it. See docs/develop/architecture.md, "Replay".
 *
 * A run is aborted when another process takes its job over. The worker notices that at its next step, which throws.
 * `Cancellation` decides how far a cancelled run goes on.
 */
import { Cancelled, type LostJob, UserError } from '../../core/errors.ts'
import type { ExpectationLimit, ExpectedChange } from '../../core/expected.ts'
import { requireSameGuests } from '../../core/guests/guest-identity.ts'
import { createTranslate, interpolate } from '../../core/language.ts'
import type { MessageError } from '../../core/message.ts'
import type { Unobserved } from '../../core/observed.ts'
import { redact } from '../../core/redact.ts'
import type { Identity } from '../../core/roles.ts'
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
import { askForSecret } from './ask-secret.ts'
import { Cancellation, predictCourse, wholeJob } from './cancellation.ts'
import { Effects } from './effects.ts'
import { parseStep } from './journal.ts'
import { describeLeftovers } from './leftovers.ts'
import { LockRetries } from './lock-retries.ts'
import { forEachGuest } from './locking/guest-turns.ts'
import { markUnverified, recoverFromFailedRead } from './read-back.ts'
import { RunCard } from './run-card.ts'
import type { RunOptions, RunScope } from './run-options.ts'
import { runParallelParts, runPart } from './run-parts.ts'
import { grantAccess, grantRoot } from './run-rights.ts'
import { RunTasks } from './run-tasks.ts'
import { firstJobOf, type JobRecord } from './runs.ts'
import { inStorageTurn } from './storage-turns.ts'
import { waitFor } from './wait-for.ts'

const cleanUpTimeoutMs = 120_000
const maxSavedLogLines = 1000
/** A first run has just been planned again, so for this long its changes skip the check for a reused VMID. */
const planFreshMs = 30_000

type Context = RunContext<unknown, WorkerStrings>

export class Run {
  readonly record: JobRecord
  readonly card: RunCard
  readonly cancellation: Cancellation
  readonly scope: RunScope
  readonly effects: Effects
  readonly tasks: RunTasks
  readonly #strings: WorkerStrings
  readonly #abort = new AbortController()
  readonly signal = this.#abort.signal
  /** Retries a request that has timed out on one of Proxmox's own locks. */
  readonly #retries: LockRetries
  readonly #openedAtMs = performance.now()
  /** Why parts (child jobs) could not read their result back. One such part leaves the whole job unverified. */
  readonly #unverifiedParts: Unobserved[] = []
  #stopCode: string | undefined
  #currentStep: string | undefined

  constructor(options: RunOptions) {
    const { record, worker, ports } = options
    this.record = record
    this.#strings = worker.text[record.language] as WorkerStrings
    this.card = new RunCard(record, this.#strings, ports, options.stored.progress)
    this.cancellation = new Cancellation(record.id, options.stored)

    this.scope = { ...options, card: this.card, signal: this.signal, cancellation: this.cancellation }
    this.effects = new Effects(this.scope)
    this.tasks = new RunTasks({ ...this.scope, effects: this.effects })
    this.#retries = new LockRetries(this.scope)
  }

  /** Runs the worker, and adds the warnings of its tasks to its outcome. @param attempt counts from 1 */
  async work(attempt: number): Promise<Outcome> {
    const context = this.#createContext(attempt, this.#request)
    // An interrupted worker may throw any error, or swallow it and return. Neither must hide the interruption.
    const throwIfInterrupted = (): void => {
      context.signal.throwIfAborted()
      if (this.cancellation.hasCutShort) throw new Cancelled(this.record.id)
    }

    const outcome = await this.scope.worker.run(context).catch((error: unknown) => {
      throwIfInterrupted()
      // This rethrows, unless a change was sent and only the final check keeps failing to read. That ends as a warning.
      return recoverFromFailedRead(error, { attempt, step: this.#currentStep }, this.scope)
    })
    throwIfInterrupted()

    const warnings = [...new Set([...(outcome.warnings ?? []), ...this.tasks.takeWarnings()])]
    if (this.cancellation.isRequested) warnings.unshift(await this.#describeLateCancel(), ...this.tasks.stopFailures)

    const verified = this.#unverifiedParts[0] ?? outcome.verified
    return markUnverified(
      { ...outcome, warnings, verified },
      this.record,
      this.scope.ports.strings[this.record.language],
    )
  }

  /** Ends the run before its next step. Only the first reason counts. */
  abort(reason: Cancelled | LostJob): void {
    this.#abort.abort(reason)
  }

  /** Acts on a person's request to cancel, and says on the card what follows from it. */
  async cancel(by: Identity): Promise<void> {
    const { runs, strings, nameOf } = this.scope.ports
    // A job that must restore something polls `readStopRequest` instead, since a cancelled job may change nothing.
    if (!(await this.mustRestore())) this.cancellation.request()
    // `predictCourse` hands the payload to the worker, which could throw on that of an older release.
    if (!this.scope.worker.payload.safeParse(this.record.payload).success) return

    const texts = strings[this.record.language].common.cancelling
    const course = predictCourse(this.#request, await runs.open(this.record.id))
    this.card.showCancel(`${interpolate(texts.asked, { who: nameOf(by) })} ${texts[course]}`)
  }

  /** Whether the job must undo its change before it ends, like a drill that has switched off a node. */
  async mustRestore(): Promise<boolean> {
    return mustRestore(this.#request) && (await this.scope.ports.runs.hasBegun(this.record.id))
  }

  /** Asks a job that must restore to do that now. @param code why, as the code of a refusal */
  askToStop(code: string): void {
    this.#stopCode = code
  }

  /** @throws LostJob unless this process still owns the job: only the owner may say how it ended */
  async requireOwner(): Promise<void> {
    await this.scope.ports.runs.requireOwner(this.record.id, this.scope.token)
  }

  /** Ends `expectChanges`, which keeps the events that this job causes from raising alerts. */
  async endExpectation(how: { succeeded: boolean }): Promise<void> {
    await this.scope.ports.expectations.end(this.record.cluster, this.record.id, how)
  }

  /** After a failure or a cancel, lets the worker remove what it has made for temporary use. If that fails, the job still ends. */
  async cleanUp(failure?: MessageError): Promise<void> {
    const { worker, ports, record } = this.scope
    if (!worker.cleanUp) return

    // A cancelled or ended run cannot send requests, so the clean-up gets a new run, which shows no progress.
    const run = new Run({ ...this.scope, endedInAudit: undefined })
    run.card.end()

    const timer = setTimeout(() => run.abort(new Cancelled(record.id)), cleanUpTimeoutMs)
    try {
      const context = run.#createContext(1, this.#request)
      await worker.cleanUp(context, await ports.runs.upids(record.id), await ports.runs.results(record.id), failure)
    } finally {
      clearTimeout(timer)
    }
  }

  /** Says what exists on the cluster because of this job. */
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

  /** What a worker knows of its job. Hooks such as `leftovers` belong to no attempt. */
  describeJob(attempt = 0): Context['job'] {
    const { id, cluster, requester, language, tz, card, target, node, since, run: retryCount = 0 } = this.record
    // After a crash, a person's retry or a loss of data in Redis, a worker must look for its VM before it creates one.
    const mayHaveActed = this.scope.hasBegun || retryCount > 0 || this.scope.stored.lossAt !== undefined
    return { id, cluster, requester, language, tz, card, target, attempt, ordered: { node, at: since }, mayHaveActed }
  }

  get #request(): JobRequest {
    return { worker: this.scope.worker, payload: this.record.payload }
  }

  /** Builds the context of the job's worker, or of one of its parts. `RunContext` documents each member. */
  #createContext(attempt: number, request: JobRequest, part: number = wholeJob): Context {
    const signal = AbortSignal.any([this.signal, this.cancellation.createInterruption(part, request.worker)])
    const { ports, proxmox, record, stored } = this.scope
    const clusterPorts = { ...ports, ...ports.forCluster?.(record.cluster) }
    const parent = {
      record,
      request,
      scope: this.scope,
      card: this.card,
      ports,
      unverifiedParts: this.#unverifiedParts,
      takeTaskWarnings: (n: number) => this.tasks.takeWarnings(`${n}/`),
      contextFor: (job: JobRequest, n?: number) => this.#createContext(attempt, job, n),
    }

    return {
      payload: request.payload,
      job: this.describeJob(attempt),
      proxmox: proxmox(),
      // Any use of these two throws, unless the worker declares that it needs them.
      root: grantRoot(request, { ...this.scope, ports: clusterPorts }),
      access: grantAccess(request, this.scope),
      runStep: (step, work, iteration) =>
        typeof step === 'string'
          ? this.#runStep(step, work, iteration, signal)
          : this.#runStep(step.name, work, step.iteration, signal),
      hasFinishedStep: (name, iteration) => stored.read(`step:${toStepId(name, iteration)}`) !== undefined,
      startTaskOnce: (name, effect, iteration) => this.#startTaskOnce(name, effect, iteration),
      applyOnce: (name, effect, iteration) => this.#applyOnce(name, effect, iteration),
      secret: async (step, ask) => {
        this.#beginStep(step)
        return askForSecret({ step, ...ask }, this.scope)
      },
      expectChanges: (changes, limit) => this.#expectChanges(changes, limit),
      endExpectation: (how) => this.endExpectation(how),
      readStopRequest: () => this.#readStopRequest(),
      // A name such as `vmid:105` is reserved under the first job's id, so that a person's retry may use it too.
      claim: (name) => ports.runs.claim(record.cluster, name, firstJobOf(record.id)),
      inStorageTurn: (turn, work) => inStorageTurn(this.scope, turn, work),
      pollUntil: (read, { intervalMs, timeoutMs, outlastsCancel }) => {
        const times = { intervalMs: intervalMs / (ports.tempo ?? 1), timeoutMs }
        // A cancelled job gives up after two minutes of failed reads, so that a dead node does not keep its locks held.
        const limitedRead = this.cancellation.limitSilence(read, ports.steadyNow)
        return waitFor(limitedRead, times, { signal: outlastsCancel ? this.signal : signal, now: ports.steadyNow })
      },
      waitForTask: (name, upid) => this.#waitForTask(name, upid),
      saveTaskLog: (upid, lines) => this.#saveTaskLog(upid, lines),
      runChild: (place, job) => runPart(parent, place, job),
      runChildren: ({ name }, jobs, atOnce) => runParallelParts(parent, name, jobs, atOnce),
      forEachGuest: (vmids, work) => forEachGuest(this.scope, part, vmids, work),
      beginRound: (round) => {
        // A part counts as one unit of its job, and a single round shows more by its steps.
        if (part === wholeJob && round.of > 1) this.card.round = round
      },
      addCardFields: async (fields) => this.card.addFields(fields),
      postInThread: async (name, message, options) => {
        // The person may paste the command even if the job then fails, so the journal must list it before they see it.
        const asksToPaste = message.state === 'waiting' && message.log !== undefined
        if (asksToPaste) await this.effects.recordManualChange(name, ports.strings[record.language].common.pasteStep)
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

  async #runStep<T>(name: string, work: () => Promise<T>, iteration?: number, signal = this.signal): Promise<T> {
    this.#beginStep(name)
    const field = `step:${toStepId(name, iteration)}` as const
    const stored = this.scope.stored.read<{ result: T }>(field)
    if (stored) return stored.result

    // A cancelled worker that has already sent a change goes on, to read back what came of it.
    if (!this.cancellation.hasSent(parseStep(name).part)) this.cancellation.throwIfRequested()
    const result = await work()
    // Interrupted work may return an incomplete result. If that were stored, every later run would trust it.
    signal.throwIfAborted()
    await this.scope.ports.runs.write(this.record.id, this.scope.token, field, { result })
    return result
  }

  async #startTaskOnce(name: string, effect: TaskEffect, iteration?: number): Promise<string> {
    this.#beginStep(name)
    return this.#retries.startTask(toStepId(name, iteration), async (attemptId) => {
      const { upid, adopted } = await this.effects.startTaskOnce(attemptId, this.#withGuestCheck(effect))
      if (adopted) this.card.note = this.scope.ports.strings[this.record.language].common.adopted
      return upid
    })
  }

  #applyOnce(name: string, effect: ChangeEffect, iteration?: number): Promise<'made' | 'there'> {
    const step = toStepId(name, iteration)
    const apply = () => this.effects.applyOnce(step, this.#withGuestCheck(effect))
    return this.#runStep(name, () => this.#retries.sendCall(step, apply), iteration)
  }

  /** Proxmox reuses VMIDs. If guest 100 was deleted and recreated since the plan, `send` throws instead of changing it. */
  #withGuestCheck<E extends TaskEffect | ChangeEffect>(effect: E): E {
    const isPlanFresh = !this.scope.hasBegun && performance.now() - this.#openedAtMs < planFreshMs
    if (isPlanFresh) return effect

    const seen = guestsOfJob(this.record, this.scope.worker)
    const vmids = seen.vmids.filter((vmid) => String(vmid) === effect.id?.replace(/^(?:vm|ct):/, ''))
    const send = async (): Promise<unknown> => {
      await requireSameGuests(this.scope.proxmox(), { ...seen, vmids })
      return effect.send()
    }
    return { ...effect, send }
  }

  async #waitForTask(step: string, upid: string): Promise<TaskEnd> {
    this.#beginStep(step)
    return this.#retries.followTask(upid, (latestUpid) => this.tasks.waitForTask(step, latestUpid))
  }

  async #saveTaskLog(upid: string, lines: readonly string[]): Promise<void> {
    const { ports, token } = this.scope
    await ports.runs.write(this.record.id, token, `log:${upid}`, lines.slice(-maxSavedLogLines).map(redact))
  }

  async #expectChanges(changes: readonly ExpectedChange[], { forMs, afterFailureMs }: ExpectationLimit): Promise<void> {
    const { id: job, cluster, card, target, thread = card, language } = this.record
    const shown = { card, target, thread, language }
    await this.scope.ports.expectations.begin({ job, cluster, changes, shown, afterFailureMs }, forMs)
  }

  async #readStopRequest(): Promise<StopRequest | undefined> {
    if (this.#stopCode !== undefined) return { code: this.#stopCode }
    const by = await this.scope.ports.runs.read<Identity>(this.record.id, 'cancel')
    return by === undefined ? undefined : { by }
  }

  async #describeLateCancel(): Promise<string> {
    const { runs, strings, nameOf } = this.scope.ports
    const { common } = strings[this.record.language]
    const by = await runs.read<Identity>(this.record.id, 'cancel')
    return interpolate(common.cancelling.tooLate, { who: by === undefined ? common.unknown : nameOf(by) })
  }
}
