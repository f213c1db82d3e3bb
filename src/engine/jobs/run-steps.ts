/**
 * Implements `context.step` for a job or one of its parts, with the results in Redis. `StepRunner` describes each
 * method.
 *
 * A part's number is prefixed to its step names, so that the same worker can run many times in one job: the step `act`
 * of part 2 is stored as `2/act`.
 */
import { requireSameGuests } from '../../core/guests/guest-identity.ts'
import type { Secret } from '../../core/secret.ts'
import {
  type ChangeRequest,
  StepRunner,
  type StorageLoad,
  type TaskEnd,
  type TaskRequest,
  type Verified,
} from '../../core/step-runner.ts'
import { type Step, type StepKey, toStepId } from '../../core/steps.ts'
import type { JobRequest, Outcome, PartResult } from '../../core/worker.ts'
import { guestsOfJob } from '../../orders/order-guests.ts'
import { askForSecret } from './ask-secret.ts'
import { wholeJob } from './cancellation.ts'
import type { Run } from './run.ts'
import { runParallelParts, runPart } from './run-parts.ts'
import { limitStorageLoad } from './storage-limit.ts'

/** How long a first run trusts its fresh plan. During this time, changes skip the check for a reused VMID. */
const planFreshMs = 30_000

export class RunSteps extends StepRunner {
  readonly #run: Run
  readonly #part: number
  /** Aborts when this part is interrupted, which a cancellation may do before the whole run is aborted. */
  readonly #signal: AbortSignal

  constructor(run: Run, { part, signal }: { part: number; signal: AbortSignal }) {
    super()
    this.#run = run
    this.#part = part
    this.#signal = signal
  }

  protected runOnce<T>(name: string, work: () => Promise<T>, key?: StepKey): Promise<T> {
    return this.#runAndStore(name, key, work, this.#signal)
  }

  async startTask(name: string, task: TaskRequest, key?: StepKey): Promise<string> {
    const { writes, retries, scope } = this.#run
    this.#begin(name)

    return retries.startTask(this.#toId(name, key), async (attemptId) => {
      const { upid, wasStartedEarlier } = await writes.startTaskOnce(attemptId, this.#withGuestCheck(task))
      if (wasStartedEarlier) scope.card.note = scope.ports.strings[scope.record.language].common.adopted
      return upid
    })
  }

  async waitForTask(name: string, upid: string): Promise<TaskEnd> {
    const { retries, tasks } = this.#run
    this.#begin(name)
    return retries.followTask(upid, (latestUpid) => tasks.waitForTask(this.#toId(name), latestUpid))
  }

  change(name: string, change: ChangeRequest, key?: StepKey): Promise<'made' | 'there'> {
    const { writes, retries, scope } = this.#run
    const id = this.#toId(name, key)
    const apply = () => writes.applyOnce(id, this.#withGuestCheck(change))
    // Use the signal of the whole run, so that a change is stored even if its part was interrupted meanwhile.
    return this.#runAndStore(name, key, () => retries.sendCall(id, apply), scope.signal)
  }

  async askForSecret(name: string, ask: { purpose: string; label: string }): Promise<Secret> {
    this.#begin(name)
    return askForSecret({ step: this.#toId(name), ...ask }, this.#run.scope)
  }

  hasFinished(name: string, key?: StepKey): boolean {
    return this.#run.scope.stored.read(`step:${this.#toId(name, key)}`) !== undefined
  }

  limitStorageLoad<T>(name: string, load: StorageLoad, work: () => Promise<T>): Promise<T> {
    return limitStorageLoad(this.#run.scope, { step: this.#toId(name), load }, work)
  }

  // Each part has verified its own result. A parallel part that couldn't says so in a warning.
  runPart(position: { n: number; of: number }, job: JobRequest): Promise<Verified<Outcome>> {
    return runPart(this.#run, position, job) as Promise<Verified<Outcome>>
  }

  runParts(
    step: Step<string, PartResult>,
    jobs: readonly JobRequest[],
    atOnce: number,
  ): Promise<Verified<PartResult[]>> {
    return runParallelParts(this.#run, step.name, jobs, atOnce) as Promise<Verified<PartResult[]>>
  }

  #toId(name: string, key?: StepKey): string {
    return toStepId(this.#part === wholeJob ? name : `${this.#part}/${name}`, key)
  }

  #begin(name: string): void {
    const { signal, card } = this.#run.scope
    signal.throwIfAborted()
    card.showStep(this.#toId(name))
  }

  /** Runs `work` and stores its result, or returns the stored result if an earlier run has finished this step. */
  async #runAndStore<T>(
    name: string,
    key: StepKey | undefined,
    work: () => Promise<T>,
    signal: AbortSignal,
  ): Promise<T> {
    const { stored, cancellation, ports, record, token } = this.#run.scope
    this.#begin(name)

    const field = `step:${this.#toId(name, key)}` as const
    const finished = stored.read<{ result: T }>(field)
    if (finished) return finished.result

    // Stop here if the job was cancelled, unless the worker has already sent a change and needs to read back the
    // result.
    if (!cancellation.hasSent(this.#part)) cancellation.throwIfRequested()
    const result = await work()
    // Don't store the result of interrupted work. It may be incomplete, and every later run would trust it.
    signal.throwIfAborted()
    await ports.jobStore.write(record.id, token, field, { result })
    return result
  }

  /**
   * Wraps a request so that its `send` first checks that the guest is still the one in the plan. Proxmox reuses VMIDs,
   * so if guest 100 has been deleted and recreated since then, `send` throws instead of changing the new guest.
   */
  #withGuestCheck<R extends TaskRequest | ChangeRequest>(request: R): R {
    const { scope, openedAtMs } = this.#run
    const isPlanFresh = !scope.isResumed && performance.now() - openedAtMs < planFreshMs
    if (isPlanFresh) return request

    const plannedGuests = guestsOfJob(scope.record, scope.worker)
    // Only check the guest that this request targets. Its ID can be a plain VMID or have a prefix, as in `vm:100`.
    const vmids = plannedGuests.vmids.filter((vmid) => String(vmid) === request.id?.replace(/^(?:vm|ct):/, ''))
    const send = async (): Promise<unknown> => {
      await requireSameGuests(scope.proxmox(), { ...plannedGuests, vmids })
      return request.send()
    }
    return { ...request, send }
  }
}
