/**
 * Lets a restore change how its Proxmox task is started or awaited. That task is run by code that all new guests share
 * (guests/create/create-guest.ts), which gets these steps as its `context.step`.
 */
import { type ChangeRequest, StepRunner, type StorageLoad, type TaskRequest } from '../../core/step-runner.ts'
import type { Step, StepKey } from '../../core/steps.ts'
import type { JobRequest, PartResult } from '../../core/worker.ts'

type TaskMethods<Name extends string> = Partial<Pick<StepRunner<Name>, 'startTask' | 'waitForTask'>>

/** Forwards every call to a job's steps, except those for which `overrides` has a replacement. */
export class CustomTaskSteps<Name extends string> extends StepRunner<Name> {
  readonly #steps: StepRunner<Name>
  readonly #overrides: TaskMethods<Name>

  constructor(steps: StepRunner<Name>, overrides: TaskMethods<Name>) {
    super()
    this.#steps = steps
    this.#overrides = overrides
  }

  startTask(name: Name, task: TaskRequest, key?: StepKey) {
    return this.#overrides.startTask?.(name, task, key) ?? this.#steps.startTask(name, task, key)
  }

  waitForTask(name: Name, upid: string) {
    return this.#overrides.waitForTask?.(name, upid) ?? this.#steps.waitForTask(name, upid)
  }

  change(name: Name, change: ChangeRequest, key?: StepKey) {
    return this.#steps.change(name, change, key)
  }

  askForSecret(name: Name, ask: { purpose: string; label: string }) {
    return this.#steps.askForSecret(name, ask)
  }

  hasFinished(name: Name, key?: StepKey) {
    return this.#steps.hasFinished(name, key)
  }

  limitStorageLoad<T>(name: Name, load: StorageLoad, work: () => Promise<T>) {
    return this.#steps.limitStorageLoad(name, load, work)
  }

  runPart(position: { n: number; of: number }, job: JobRequest) {
    return this.#steps.runPart(position, job)
  }

  runParts(step: Step<Name, PartResult>, jobs: readonly JobRequest[], atOnce: number) {
    return this.#steps.runParts(step, jobs, atOnce)
  }

  protected runOnce<T>(name: Name, work: () => Promise<T>, key?: StepKey) {
    return this.#steps.run(name, work, key)
  }
}
