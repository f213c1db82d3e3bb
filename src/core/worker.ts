/**
 * The API for the files in `workers/`. Each worker runs one kind of job, and must cope with its process being killed at
 * any point.
 *
 * After a crash, the next process calls `run` again from the top. A finished step returns its stored result, an
 * unfinished step runs again, and `startTaskOnce` and `applyOnce` check the cluster for their change before they send
 * it. So code outside a step must be safe to repeat, and a value that must not change, such as a chosen VMID, must be
 * computed inside a step. See "Replay" in docs/develop/architecture.md.
 */

import type { z } from 'zod'
import type { ErrorText, UserErrorFactory } from './errors.ts'
import type { ExpectationLimit, ExpectedChange } from './expected.ts'
import { type Bilingual, defineTexts, type Language, type Translate, type WrittenTexts } from './language.ts'
import type { Action, Field, Message, MessageError, Progress, Target } from './message.ts'
import type { Observed, Unobserved } from './observed.ts'
import type { Permission } from './permissions.ts'
import type { Placeholders, Values, ValuesOf } from './placeholders.ts'
import type { ProxmoxAccessPort, ProxmoxPort, ProxmoxRootPort, ProxmoxWriterPort, Strings } from './ports.ts'
import type { Identity, PoolScope } from './roles.ts'
import type { Secret } from './secret.ts'
import type { Step, StoredSteps } from './steps.ts'

/** A worker's user-facing texts in one language. */
export interface WorkerStrings {
  /** A label for each step, in the order in which the steps run. */
  steps: Record<string, string>
  /** The title of the job's card when the job succeeds. */
  done: string
  strings?: Record<string, string>
  errors?: Record<string, ErrorText>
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
 * Describes a Proxmox task for `startTaskOnce`: how to start it, and how to recognize it if this job already started it
 * before a crash.
 */
export interface TaskEffect {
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
  /** Sends the request and returns the task's UPID. Called at most once for each stored intent to start the task. */
  send: () => Promise<string>
}

/** Runs a step. Pass the step's name, or a step from `defineStep` if other code reads its result. */
export type RunStep<Name extends string> = <Result>(
  step: Name | Step<Name, Result>,
  work: () => Promise<Result>,
  iteration?: number,
) => Promise<Result>

/** The services that workers can use besides Proxmox. */
// biome-ignore lint/suspicious/noEmptyInterface: modules in src/app/ add the members by declaration merging.
export interface RunServices {}

/** What a worker's `run` function receives. `P` is the type of the job's payload, and `E` is the worker's texts. */
export interface RunContext<P, E extends WorkerStrings> extends RunServices {
  payload: P
  job: {
    id: string
    cluster: string
    requester: Identity
    language: Language
    tz: string
    /** The key of the job's chat card, which is shown in `target`. */
    card: string
    target: Target
    attempt: number
    /** When the job was ordered (`at`, in seconds), on the clock of `node`. */
    ordered: { node: string; at: number }
    /**
     * Whether an earlier attempt may have changed the cluster, even if no step is stored (Redis can lose its last
     * second of writes). `false` means that the job has definitely sent nothing, so it can skip searching for a VM that
     * it created.
     */
    mayHaveActed: boolean
  }
  proxmox: ProxmoxWriterPort
  /** A connection as root@pam. Throws unless the job needs root (see `rootOnly` in `Permission`). */
  root: ProxmoxRootPort
  /** A connection for changing access rights. Throws unless the worker's `permissions` include `token: 'access'`. */
  access: ProxmoxAccessPort

  /**
   * Runs `work` and stores its result, which later attempts get instead of running it again. An interrupted step does
   * run again, so `work` must not change the cluster. Use `startTaskOnce` or `applyOnce` for that.
   * @param iteration distinguishes repetitions of a step that need a new result, for example after the chosen VMID was
   *   taken
   */
  runStep: RunStep<keyof E['steps'] & string>
  /**
   * Starts a Proxmox task at most once, and returns its UPID. It first stores the intent to start the task, then checks
   * whether an earlier attempt has already started it, and only then sends the request.
   * @throws LostJob if another worker process has taken over the job
   * @throws UserError if Proxmox rejects the request
   */
  startTaskOnce(name: keyof E['steps'] & string, task: TaskEffect, iteration?: number): Promise<string>
  /**
   * Makes a change that has no Proxmox task, unless the cluster already shows it. If the response is lost, we read the
   * cluster again instead of blindly repeating the request.
   * @returns `made` if it sent the request, or `there` if the change was already made, possibly by this job before a
   *   crash
   */
  applyOnce(name: keyof E['steps'] & string, change: ChangeEffect, iteration?: number): Promise<'made' | 'there'>
  /**
   * Asks the requester to enter a secret outside the chat, and waits for it. The secret is only kept in memory, so the
   * user is asked again after a crash.
   * @throws UserError `no-secret` after ten minutes
   */
  secret(name: keyof E['steps'] & string, ask: { purpose: string; label: string }): Promise<Secret>

  /**
   * Declares the cluster events that this job is about to cause, so that they are shown in the job's thread instead of
   * raising an alert. A second call replaces the first.
   *
   * Any other event still becomes an incident immediately. An expected problem becomes an incident if it outlasts
   * `limit.forMs` or the job.
   */
  expectChanges(changes: readonly ExpectedChange[], limit: ExpectationLimit): Promise<void>
  /** Stops expecting events. Unless `succeeded` is true, any remaining problem becomes an incident immediately. */
  endExpectation(result: { succeeded: boolean }): Promise<void>
  /**
   * Returns the pending request to stop early, if any. A worker with `restores` is never interrupted, so it must poll
   * this.
   */
  readStopRequest(): Promise<StopRequest | undefined>
  /** Returns whether an earlier run of this job has finished the step. */
  hasFinishedStep(step: keyof E['steps'] & string, iteration: number): boolean
  /** Reserves a name, such as `vmid:105`, in this cluster for several hours. Returns whether this job got it. */
  claim(name: string): Promise<boolean>
  /**
   * Runs `work` once few enough other jobs are using the storages in the plan's `placement`. `work` should start the
   * task of `step` and wait for it.
   */
  inStorageTurn<T>(turn: { step: keyof E['steps'] & string; load: StorageLoad }, work: () => Promise<T>): Promise<T>

  /**
   * Calls `read` every `intervalMs` until it returns a value, or returns `undefined` after `timeoutMs`. A failed
   * Proxmox request is treated as "not yet", and is only thrown if it was the last attempt.
   */
  pollUntil<T>(
    read: () => Promise<T | undefined>,
    times: {
      intervalMs: number
      timeoutMs: number
      /**
       * Keeps polling after a cancel. An `interruptible` worker sets this to wait for a change that it has already
       * sent.
       */
      outlastsCancel?: true
    },
  ): Promise<T | undefined>
  /**
   * Waits for a task to finish, and shows its progress and log. If the task fails with a harmless lock timeout, it is
   * started again, so the result may have a different UPID.
   * @throws UserError `task-failed` with Proxmox's error message
   */
  waitForTask(name: keyof E['steps'] & string, upid: string): Promise<TaskEnd>
  /**
   * Stores a task's log for `job log`, for hosts that the cluster can't reach. Replaces any earlier log of that task.
   */
  saveTaskLog(upid: string, lines: readonly string[]): Promise<void>

  /**
   * Runs another kind of job as part `n` of this job, counting from 1. The part's steps are stored under their own
   * names, so it resumes after a crash.
   *
   * This job must hold the locks that the part needs. If the part can't verify its result, this job's result is
   * unverified too.
   */
  runChild(place: { n: number; of: number }, job: JobRequest): Promise<Outcome>
  /**
   * Runs jobs as parallel parts of this job, at most `atOnce` at a time. A failed part doesn't stop the others. The
   * result of part `n` is stored as iteration `n` of `step`.
   *
   * This job must declare the locks of all parts, but from this call on it only holds a part's locks while that part
   * runs.
   */
  runChildren(
    step: Step<keyof E['steps'] & string, PartResult>,
    jobs: readonly JobRequest[],
    atOnce: number,
  ): Promise<PartResult[]>
  /**
   * Calls `work` for each guest in turn. This job must declare the locks of all these guests, but from this call on it
   * only holds the current guest's lock, plus its other locks. If the job runs as a part of another job, no locks are
   * released.
   */
  forEachGuest(vmids: readonly number[], work: (index: number) => Promise<void>): Promise<void>

  /**
   * Reports that the job is starting another round of its steps, for example for the next node. The card's progress
   * then takes the rounds into account, so that it doesn't reach 100% in the first round.
   */
  beginRound(round: { n: number; of: number }): void
  /** Adds fields to the job's card, such as the VMID once it has been chosen. */
  addCardFields(fields: Field[]): Promise<void>
  /**
   * Posts a message in the thread of the job's card, or edits the earlier message with the same `name`. A new message
   * in the `waiting` state notifies the requester, unless `isReminder` is set. The message's `log` holds commands for
   * the user to paste, which are recorded in the job's journal under `name`.
   */
  postInThread(name: string, message: Message, options?: { isReminder: boolean }): Promise<void>
  /** The texts that all commands and workers share, in the job's language. */
  strings: Strings
  translate: Translate<E['strings']>
  /** Creates one of the errors that the worker defines in its texts. */
  userError: UserErrorFactory<E['errors']>
  signal: AbortSignal
}

/** Whether a task fills its new disks with data (`copies`) or leaves them empty (`allocates`). */
export type StorageLoad = 'copies' | 'allocates'

/**
 * Describes a change for `applyOnce`. Proxmox makes it immediately, without a task, so after a crash we can only detect
 * it from the resulting state.
 */
export interface ChangeEffect {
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

/**
 * A request to stop a job early. `by` is the user who cancelled it. `code` is the error for why the job would no longer
 * be allowed to start, for example because a user has lost a role.
 */
export type StopRequest = { by: Identity } | { code: string }

/** The result of a finished job, which is shown on its card. */
export interface Outcome {
  /**
   * What the job read back from the cluster to verify its result. If this reading is unknown, the card shows a warning
   * with the reason instead of `done` or `title`. If it shows a wrong result, the worker should throw a user error or
   * add a warning.
   */
  verified: Observed<unknown>
  /** Replaces the worker's `done` text as the title of the card. */
  title?: string
  /** The values for the placeholders in the worker's `done` text. */
  values?: Values
  fields?: Field[]
  warnings?: string[]
  table?: NonNullable<Message['table']>
  image?: Message['image']
  /** A short version that users see instead of the plan's and the outcome's fields. Warnings are added to it. */
  summary?: { text?: string; fields: Field[] }
  /** Buttons for likely next steps. */
  actions?: Action[]
  /** Set if there was nothing to do. */
  isSkipped?: true
}

/**
 * An outcome with values for the placeholders `Name` of the worker's `done` text. The values are optional if `done`
 * won't be shown. Use this as the return type of a helper that builds the outcome for `run`, as in
 * `OutcomeWith<'node'>`.
 */
export type OutcomeWith<Name extends string> = [Name] extends [never]
  ? Outcome
  : Outcome & ({ values: ValuesOf<Name> } | { title: string } | { verified: Unobserved })

/**
 * Reports that nothing remains on the cluster of the writes of the step named `undone`. Applies to all iterations of
 * the step unless `iteration` is given.
 */
export interface Undone {
  undone: string
  iteration?: number
}

/** A note for the card of a failed or cancelled job, or an undone write that the card can leave out. */
export type Leftover = string | Undone

/** The result of one part in `runChildren`. A result that couldn't be verified is reported in `warnings`. */
export type PartResult = Pick<Outcome, 'warnings' | 'isSkipped'> & { error?: MessageError }

/**
 * How a job takes a guest out of service. With `restarts`, Proxmox brings the guest back without Quorum's help.
 * `expires` gives the guest an expiry date, and `erases` deletes or overwrites its data.
 */
export interface Interruption {
  vmid: number
  effect: 'stops' | 'restarts' | 'expires' | 'erases'
}

/** The definition of one kind of job. `S` is the schema of its payload, and `E` is its English texts. */
export interface Worker<S extends z.ZodType = z.ZodType, E extends WorkerStrings = WorkerStrings> {
  payload: S
  /** The Proxmox privileges that it needs in addition to `baseJobPermissions`. `quorum doctor` checks them. */
  permissions?: readonly Permission[]
  /** Returns whether this job needs root@pam. Define it if only some of the worker's jobs do. */
  needsRoot?(payload: z.output<S>): boolean
  /**
   * Whether the job waits for user input, such as a password: `true` if every job does, or else a function that decides
   * for one job. Such a job can't be scheduled with `at:`.
   */
  needsPerson?: true | ((payload: z.output<S>) => boolean)
  /** Set if cancelling must not stop its Proxmox tasks, because interrupting them does more harm than finishing. */
  unstoppable?: true
  /**
   * Set if cancelling should abort `signal` and `pollUntil` even after the job has sent a change. This is for workers
   * that wait for users, or for the right moment for their next change. Other workers continue until they finish or
   * reach their next change.
   */
  interruptible?: true
  /** The step after whose first write an `interruptible` worker is treated like any other worker. */
  pointOfNoReturn?: string
  /** Returns this job's child jobs in order. Each keeps its own rules for who may run it and what may be stopped. */
  parts?(payload: z.output<S>): readonly JobRequest[]
  /** Returns the guests that this job takes out of service. The plan warns if Quorum runs in one of them. */
  interrupts?(payload: z.output<S>): readonly Interruption[]
  /**
   * Set if a started job must restore what it changed before it ends. A cancellation or a lost lock doesn't interrupt
   * it, so it polls `readStopRequest` to end early. It still fails if it keeps crashing.
   */
  restores?: true
  /**
   * Set if the job only starts guests that were running until Quorum stopped them. That restores the earlier state, so
   * the guard doesn't compare their addresses.
   */
  startsOnlyWhatRan?: true
  /** Returns the names of the resources that the job needs exclusive access to, such as `guest:100` or `cluster`. */
  locks(payload: z.output<S>): string[]
  /**
   * Returns the job's lock priority. A job that `overrules`, such as a forced stop, doesn't wait for a lock held by a
   * job that `yields`, such as a shutdown.
   */
  precedence?(payload: z.output<S>): 'overrules' | 'yields' | undefined
  /** Returns the workers whose jobs may run while this job holds their locks, given the steps stored so far. */
  sharesLocksWith?(results: StoredSteps<keyof E['steps'] & string>): readonly string[]
  text: Bilingual<E>
  run(context: RunContext<z.output<S>, E>): Promise<OutcomeWith<Placeholders<E['done']>>>
  /**
   * Returns whether the cluster proves that the job has already made its change, in which case the job keeps its plan.
   * Called when Redis may have lost the job's steps.
   */
  hasActed?(context: Pick<RunContext<z.output<S>, E>, 'payload' | 'job' | 'proxmox'>): Promise<boolean>
  /**
   * How long to wait for the proof that `hasActed` looks for.
   * @default 30_000
   */
  appearTimeoutMs?: number
  /**
   * Removes the temporary resources of a failed or cancelled job. Its steps must use names or iterations that `run`
   * doesn't use.
   * @param upids the tasks that the job has caused
   * @param failure the error shown on the card, or `undefined` if the job was cancelled
   */
  cleanUp?(
    context: RunContext<z.output<S>, E>,
    upids: readonly string[],
    results: StoredSteps<keyof E['steps'] & string>,
    failure?: MessageError,
  ): Promise<void>
  /** Returns whether a retry can finish what the failed run started, in which case the retry keeps the same plan. */
  canResume?(context: Pick<RunContext<z.output<S>, E>, 'payload' | 'job' | 'proxmox'>): Promise<boolean>
  /**
   * Describes what a failed or cancelled job has left on the cluster. The card always lists the job's writes, so this
   * only adds detail or reports a write as undone. Don't catch failed requests here: if this throws, the card shows the
   * reason.
   */
  leftovers?(
    context: Pick<RunContext<z.output<S>, E>, 'payload' | 'job' | 'proxmox' | 'translate' | 'strings'> & {
      results: StoredSteps<keyof E['steps'] & string>
      /** The tasks that the whole job has caused, including its parts. */
      upids: readonly string[]
      isCancelled?: boolean
    },
  ): Promise<Leftover[]>
  /** Builds a request to run this worker. The payload must be plain JSON and must never contain a secret. */
  job(payload: z.input<S>): JobRequest
}

/** Returns the ID of the job that a part belongs to (`j-1` for `j-1.002`). Other job IDs are returned unchanged. */
export const wholeJobId = (id: string): string => id.replace(/\.\d{3}$/, '')

/**
 * Returns the ID of part `n` of a job, such as `j-1.002`. The padding keeps one part's ID from being a prefix of
 * another's, which matters because parts label what they create on the cluster with their ID.
 */
export const partJobId = (job: string, n: number): string => `${job}.${String(n).padStart(3, '0')}`

export interface JobRequest {
  worker: Worker
  payload: unknown
}

/** Returns whether a job, or any of its parts, must restore what it changed before it ends. */
export const mustRestore = ({ worker, payload }: JobRequest): boolean =>
  worker.restores === true || (worker.parts?.(payload).some(mustRestore) ?? false)

/**
 * Defines one kind of job, which is named after the worker's file. A wrong payload, a missing translation or a step
 * without a label is a compile error.
 */
export function defineWorker<S extends z.ZodType, const E extends WorkerStrings, const Es>(
  worker: Omit<Worker<S, E>, 'job' | 'text'> & { text: WrittenTexts<E, Es> },
): Worker<S, E> {
  const defined = {
    ...worker,
    text: defineTexts<E, Es>(worker.text),
    job: (payload: z.input<S>): JobRequest => ({
      worker: defined as unknown as Worker,
      payload: worker.payload.parse(payload),
    }),
  } as unknown as Worker<S, E>
  return defined
}

/** The state of a job, as cards and lists show it. */
export interface JobView {
  id: string
  worker: string
  title: string
  cluster: string
  /** The node that runs the job. */
  node?: string
  requester: Identity
  state: 'queued' | 'waiting-for-lock' | 'running' | 'retrying' | 'ok' | 'warning' | 'failed' | 'cancelled'
  progress?: Progress
  /** The job's position in the queue, where 1 is next. */
  position?: number
  /** The locks that the job holds or is waiting for, each with the ID of the job that currently holds it. */
  locks: { name: string; owner?: string }[]
  error?: { code: string; values: Values; raw?: string }
  /** The guests and pools that the job acts on, for checking roles that are limited to pools. */
  within?: PoolScope
  /** In milliseconds since the epoch, on Quorum's clock. */
  createdAt: number
  /** The time that the job was scheduled for, if any. */
  dueAtMs?: number
  /** Set while `dueAtMs` is still in the future. The state is then `queued`. */
  isScheduled?: true
  endedAt?: number
  upids: string[]
}
