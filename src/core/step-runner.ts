/**
 * Defines `context.step`, with which a worker does its work. A typical worker reads as a list of steps:
 *
 *     const guest = await step.run('find', () => findGuest(proxmox, payload))
 *     await step.task('start', { node: guest.node, types: ['qmstart'], id: '100', send: () => start(guest) })
 *     return step.verify('check', () => describeRunningGuest(guest))
 *
 * After a crash, the worker is called again from the top. A finished step then returns its stored result, and an
 * unfinished step runs again. `task` and `change` first look in the cluster for what an earlier attempt has sent, so
 * they are the only steps that may change it.
 *
 * A step's name selects its label on the card. If a job uses one name several times, as in a loop, it passes a
 * different `key` each time. Running jobs have stored both, so changing either needs a migration.
 */
import { isFailedRequest, ReadBackFailed, unobservedAfter } from './observed.ts'
import type { ProxmoxPort } from './ports.ts'
import type { Secret } from './secret.ts'
import type { Step, StepKey } from './steps.ts'
import type { JobRequest, Outcome, PartResult } from './worker.ts'

declare const isVerified: unique symbol

/** A value that `step.verify` has read back from the cluster. The mark only exists at compile time. */
export type Verified<T> = T extends null | undefined ? T : T & { readonly [isVerified]: true }

export abstract class StepRunner<Name extends string = string> {
  /**
   * Runs `work` and stores its result, which later attempts get instead of running it again. An interrupted step does
   * run again, so `work` must not change the cluster.
   * @param step the step's name, or a step from `defineStep` if other code reads its result
   */
  run<T>(step: Name | Step<Name, T>, work: () => Promise<T>, key?: StepKey): Promise<T> {
    return typeof step === 'string' ? this.runOnce(step, work, key) : this.runOnce(step.name, work, step.key)
  }

  /**
   * Like `run`, but for reading the job's result back. If Proxmox can't be read, the job is retried, and in the end its
   * card says that the result is unknown (see engine/jobs/read-back.ts).
   *
   * If the cluster shows a wrong result, `read` should throw a user error or return a warning. If it gets an unknown
   * `Observed`, it should throw `ReadBackFailed`.
   * @param options.soFar what the card should still show if this read fails, such as the result of an earlier read
   * @param options.hasChangesAfter set if the job's work would be incomplete if it ended here. It then fails instead,
   *   so that it cleans up and lists its leftovers.
   */
  async verify<T>(
    step: Name | Step<Name, T>,
    read: () => Promise<T>,
    options: { key?: StepKey; soFar?: Outcome; hasChangesAfter?: true } = {},
  ): Promise<Verified<T>> {
    try {
      return (await this.run(step, read, options.key)) as Verified<T>
    } catch (error) {
      if (options.hasChangesAfter) throw error

      const failure = isFailedRequest(error) ? new ReadBackFailed(unobservedAfter(error), { cause: error }) : error
      if (failure instanceof ReadBackFailed) failure.soFar ??= options.soFar
      throw failure
    }
  }

  /** Returns the outcome for a worker that has verified its result in an earlier step, which returned `_readBack`. */
  finish<T extends Outcome>(_readBack: Verified<NonNullable<unknown>>, outcome: T): Verified<T> {
    return outcome as Verified<T>
  }

  /**
   * Starts a Proxmox task at most once, and waits for it to finish.
   * @throws UserError if Proxmox rejects the request or the task fails
   */
  async task(name: Name, task: TaskRequest, key?: StepKey): Promise<TaskEnd> {
    return this.waitForTask(name, await this.startTask(name, task, key))
  }

  /**
   * Starts a Proxmox task at most once, and returns its UPID. It first records in the journal that it is about to start
   * the task, then checks whether an earlier attempt has already started it, and only then sends the request.
   * @throws LostJob if another worker process has taken over the job
   * @throws UserError if Proxmox rejects the request
   */
  abstract startTask(name: Name, task: TaskRequest, key?: StepKey): Promise<string>

  /**
   * Waits for a task to finish, and shows its progress and log. If the task fails with a harmless lock timeout, it is
   * started again, so the result may have a different UPID.
   * @throws UserError `task-failed` with Proxmox's error message
   */
  abstract waitForTask(name: Name, upid: string): Promise<TaskEnd>

  /**
   * Makes a change that has no Proxmox task, unless the cluster already shows it. If the response is lost, we read the
   * cluster again instead of blindly repeating the request.
   * @returns `made` if it sent the request, or `there` if the change was already made, possibly by this job before a
   *   crash
   */
  abstract change(name: Name, change: ChangeRequest, key?: StepKey): Promise<'made' | 'there'>

  /**
   * Asks the requester to enter a secret outside the chat, and waits for it. The secret is only kept in memory, so the
   * user is asked again after a crash.
   * @throws UserError `no-secret` after ten minutes
   */
  abstract askForSecret(name: Name, ask: { purpose: string; label: string }): Promise<Secret>

  /** Returns whether an earlier attempt has finished the step. */
  abstract hasFinished(name: Name, key?: StepKey): boolean

  /**
   * Runs `work` once few enough other jobs are creating guests on the storages that the plan chose. `work` should start
   * the task of the step `name` and wait for it.
   */
  abstract limitStorageLoad<T>(name: Name, load: StorageLoad, work: () => Promise<T>): Promise<T>

  /**
   * Runs another kind of job as part `n` of this job, counting from 1. The part's steps are stored under their own
   * names, so it resumes after a crash.
   *
   * This job must hold the locks that the part needs. If the part can't read its result back, this throws the
   * read's error, because the next part must not build on an unknown result.
   */
  abstract runPart(position: { n: number; of: number }, job: JobRequest): Promise<Verified<Outcome>>

  /**
   * Runs jobs as parallel parts of this job, at most `atOnce` at a time. A failed part doesn't stop the others. The
   * result of part `n` is stored in `step`, under the key `n`.
   *
   * This job must declare the locks of all parts, but from this call on it only holds a part's locks while that part
   * runs.
   */
  abstract runParts(
    step: Step<Name, PartResult>,
    jobs: readonly JobRequest[],
    atOnce: number,
  ): Promise<Verified<PartResult[]>>

  /** Implements `run`. */
  protected abstract runOnce<T>(name: Name, work: () => Promise<T>, key?: StepKey): Promise<T>
}

/** The result of a Proxmox task that succeeded. */
export interface TaskEnd {
  upid: string
  /** The exit status: `OK` or `WARNINGS: n`. */
  exit: string
  log: string[]
  /** The start time in seconds, on the clock of the node that ran the task. */
  starttime: number
  endtime?: number
}

/**
 * Describes a Proxmox task for `step.task`: how to start it, and how to recognize it if this job already started it
 * before a crash.
 */
export interface TaskRequest {
  /** The node that runs the task. Its clock is used to record when we were about to start the task. */
  node: string
  /** The possible task types, as they appear in a UPID. For example, a start is `qmstart`, or `hastart` under HA. */
  types: readonly string[]
  /** The task's `id` field, which is the VMID for guest tasks. If omitted, `isOurs` identifies the task. */
  id?: string
  /** The client that sends the request, such as root@pam on a host. Defaults to the cluster's token for changes. */
  by?: Pick<ProxmoxPort, 'identity' | 'nodeTime' | 'tasks'>
  /** Checks for further evidence that a task belongs to this job, such as the job's ID in the guest's description. */
  isOurs?: (task: { upid: string; id: string; running: boolean }) => Promise<boolean>
  /** Sends the request and returns the task's UPID. Called at most once for each entry in the journal. */
  send: () => Promise<string>
}

/** Whether a task fills its new disks with data (`copies`) or leaves them empty (`allocates`). */
export type StorageLoad = 'copies' | 'allocates'

/**
 * Describes a change for `step.change`. Proxmox makes it immediately, without a task, so after a crash we can only
 * detect it from the resulting state.
 */
export interface ChangeRequest {
  /** The request as it appears in the audit trail, such as `POST /cluster/ha/resources`. */
  call: string
  /** The resource that is changed, such as `vm:100`. */
  id?: string
  /** Returns whether the cluster is in the desired state. Called on every attempt before anything is sent. */
  isDone: () => Promise<boolean>
  /** Sends the request. Called at most once, unless the cluster shows that an earlier request didn't arrive. */
  send: () => Promise<unknown>
  /** Set if this only restores something that the job changed earlier. It is then sent even after a cancel. */
  tidiesUp?: true
  /**
   * How long to wait for a change that an earlier attempt may have sent to become visible.
   * @default 10_000
   */
  appearTimeoutMs?: number
}
