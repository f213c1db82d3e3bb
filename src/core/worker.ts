/**
 * The API for the files in `workers/`. Each worker runs one kind of job, as a list of steps (see step-runner.ts).
 *
 * Its process can be killed at any point, and the next process then calls `run` again from the top. So code outside a
 * step must be safe to repeat, and a value that must not change, such as a chosen VMID, must be computed inside a step.
 */

import type { z } from 'zod'
import type { ErrorText, UserErrorFactory } from './errors.ts'
import type { ExpectationLimit, ExpectedChange } from './expected.ts'
import { type Bilingual, defineTexts, type Language, type Translate, type WrittenTexts } from './language.ts'
import type { Action, Field, Message, MessageError, Progress, Target } from './message.ts'
import type { Permission } from './permissions.ts'
import type { Placeholders, Values, ValuesOf } from './placeholders.ts'
import type { ProxmoxAccessPort, ProxmoxRootPort, ProxmoxWriterPort, Strings } from './ports.ts'
import type { Identity, PoolScope } from './roles.ts'
import type { StepRunner, Verified } from './step-runner.ts'
import type { StepKey, StoredSteps } from './steps.ts'

/** A worker's user-facing texts in one language. */
export interface WorkerStrings {
  /** A label for each step. */
  steps: Record<string, string>
  /** The title of the job's card when the job succeeds. */
  done: string
  strings?: Record<string, string>
  errors?: Record<string, ErrorText>
}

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
    mayHaveSentWrite: boolean
  }
  proxmox: ProxmoxWriterPort
  /** A connection as root@pam. Throws unless the job needs root (see `rootOnly` in `Permission`). */
  root: ProxmoxRootPort
  /** A connection for changing access rights. Throws unless the worker's `permissions` include `token: 'access'`. */
  access: ProxmoxAccessPort
  /** Runs the job's steps, whose results are stored so that they survive a crash. */
  step: StepRunner<keyof E['steps'] & string>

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
   * Returns the pending request to stop early, if any. A worker with `onCancel: 'undo'` is never interrupted, so
   * it must poll this.
   */
  readStopRequest(): Promise<StopRequest | undefined>
  /** Reserves a name, such as `vmid:105`, in this cluster for several hours. Returns whether this job got it. */
  reserve(name: string): Promise<boolean>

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
   * Stores a task's log for `job log`, for hosts that the cluster can't reach. Replaces any earlier log of that task.
   */
  saveTaskLog(upid: string, lines: readonly string[]): Promise<void>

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

/**
 * A request to stop a job early. `by` is the user who cancelled it. `code` is the error for why the job would no longer
 * be allowed to start, for example because a user has lost a role.
 */
export type StopRequest = { by: Identity } | { code: string }

/** The result of a finished job, which is shown on its card. */
export interface Outcome {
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
  : Outcome & ({ values: ValuesOf<Name> } | { title: string })

/**
 * Reports that nothing remains on the cluster of the writes of the step named `undone`. Applies to all keys of the
 * step unless `key` is given.
 */
export interface Undone {
  undone: string
  key?: StepKey
}

/** A note for the card of a failed or cancelled job, or an undone write that the card can leave out. */
export type Leftover = string | Undone

/** The result of one part in `step.runParts`. A result that couldn't be verified is reported in `warnings`. */
export type PartResult = Pick<Outcome, 'warnings' | 'isSkipped'> & { error?: MessageError }

/**
 * How a job takes a guest out of service. With `restarts`, Proxmox brings the guest back without Quorum's help.
 * `expires` gives the guest an expiry date, and `erases` deletes or overwrites its data.
 */
export interface Interruption {
  vmid: number
  effect: 'stops' | 'restarts' | 'expires' | 'erases'
}

/** A job that needs a lock which another job holds. */
export interface LaterJob {
  /** The name of its worker, such as `node-wake`. */
  worker: string
  payload: unknown
}

/**
 * What the holder of a lock allows a later job:
 *
 * - `wait`: nothing, so the later job waits for the lock.
 * - `share`: to run at the same time.
 * - `overrule`: to end the holder's work, as a forced stop ends a shutdown. See engine/jobs/overrule.ts.
 */
export type Yielding = 'wait' | 'share' | 'overrule'

/** The definition of one kind of job. `S` is the schema of its payload, and `E` is its English texts. */
export interface Worker<S extends z.ZodType = z.ZodType, E extends WorkerStrings = WorkerStrings> {
  payload: S
  /** The names of its steps, in the order in which they run. The job's card calculates its progress from this. */
  steps: readonly (keyof E['steps'] & string)[]
  /** The Proxmox privileges that it needs in addition to `baseJobPermissions`. `quorum doctor` checks them. */
  permissions?: readonly Permission[]
  /** Returns whether this job needs root@pam. Define it if only some of the worker's jobs do. */
  needsRoot?(payload: z.output<S>): boolean
  /**
   * Whether the job waits for user input, such as a password: `true` if every job does, or else a function that decides
   * for one job. Such a job can't be scheduled with `at:`.
   */
  needsPerson?: true | ((payload: z.output<S>) => boolean)
  /**
   * What cancelling does to a job that has started. By default, it stops the job's Proxmox task.
   *
   * - `finish-task` lets the task finish, because interrupting it would do more harm.
   * - `undo` is for a job that must undo what it changed before it ends. A cancellation or a lost lock doesn't
   *   interrupt it, so it polls `readStopRequest` to end early. It still fails if it keeps crashing.
   */
  onCancel?: 'finish-task' | 'undo'
  /**
   * Set if cancelling should abort `signal` and `pollUntil` even after the job has sent a change. This is for workers
   * that wait for users, or for the right moment for their next change. Other workers continue until they finish or
   * reach their next change, as this one does after the first write of the step `until`.
   */
  interruptible?: true | { until: keyof E['steps'] & string }
  /** Returns this job's parts in order. Each keeps its own rules for who may run it and what may be stopped. */
  parts?(payload: z.output<S>): readonly JobRequest[]
  /** Returns the guests that this job takes out of service. The plan warns if Quorum runs in one of them. */
  interrupts?(payload: z.output<S>): readonly Interruption[]
  /**
   * Set if the job only starts guests that were running until Quorum stopped them. That restores the earlier state, so
   * the guard doesn't compare their addresses.
   */
  startsOnlyWhatRan?: true
  /** Returns the names of the resources that the job needs exclusive access to, such as `guest:100` or `cluster`. */
  locks(payload: z.output<S>): string[]
  /** Decides what happens to a later job that needs one of this job's locks. By default, it waits. */
  yieldsTo?(later: LaterJob, payload: z.output<S>, readSteps: () => Promise<StoredSteps>): Promise<Yielding>
  text: Bilingual<E>
  /**
   * Runs the job. Its outcome must rest on `step.verify`, so that no job ends green without reading its result back.
   */
  run(context: RunContext<z.output<S>, E>): Promise<Verified<OutcomeWith<Placeholders<E['done']>>>>
  /**
   * Returns whether the cluster proves that the job has already made its change, in which case the job keeps its plan.
   * Called when Redis may have lost the job's steps.
   */
  findsOwnChange?(context: Pick<RunContext<z.output<S>, E>, 'payload' | 'job' | 'proxmox'>): Promise<boolean>
  /**
   * How long to wait for the proof that `findsOwnChange` looks for.
   * @default 30_000
   */
  appearTimeoutMs?: number
  /**
   * Removes the temporary resources of a failed or cancelled job. Its steps must use names or keys that `run`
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
export const mustUndo = ({ worker, payload }: JobRequest): boolean =>
  worker.onCancel === 'undo' || (worker.parts?.(payload).some(mustUndo) ?? false)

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
