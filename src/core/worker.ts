/**
 * The contract of the files in workers/. A worker runs one kind of job, and its process may be killed at any line.
 *
 * The next process calls `run` again from the top. A finished step returns its stored result, an unfinished one runs again, and
 * `startTaskOnce` and `applyOnce` look for their write on the cluster before they send it. So code outside a step must be safe
 * to repeat, and a value that must stay the same, such as a chosen VMID, belongs in a step. See "Replay" in
 * docs/develop/architecture.md.
 */

import type { z } from 'zod'
import type { ErrorText, UserErrorFactory } from './errors.ts'
import type { ExpectationLimit, ExpectedChange } from './expected.ts'
import type { Bilingual, Language, Translate, WrittenTexts } from './language.ts'
import type { Action, Field, Message, MessageError, Progress, Target } from './message.ts'
import type { Observed, Unobserved } from './observed.ts'
import type { Permission } from './permissions.ts'
import type { Placeholders, Values, ValuesOf } from './placeholders.ts'
import type { ProxmoxAccessPort, ProxmoxPort, ProxmoxRootPort, ProxmoxWriterPort, Strings } from './ports.ts'
import type { Identity, PoolScope } from './roles.ts'
import type { Secret } from './secret.ts'
import type { Step, StoredSteps } from './steps.ts'

/** The texts of a worker in one language: a label for each step in their order, and `done` as the title of a success. */
export interface WorkerStrings {
  steps: Record<string, string>
  done: string
  strings?: Record<string, string>
  errors?: Record<string, ErrorText>
}

/** The end of a Proxmox task that ended well. */
export interface TaskEnd {
  upid: string
  /** `OK` or `WARNINGS: n`. */
  exit: string
  log: string[]
  /** Seconds, on the clock of the node that ran it. */
  starttime: number
  endtime?: number
}

/** How to recognise an effect on the cluster that this job may have caused before a crash. */
export interface TaskEffect {
  /** The node that runs the task; its clock dates the intent. */
  node: string
  /** Task types, as in a UPID: `qmcreate`, or `qmstart` and, for a guest under HA, `hastart`. */
  types: readonly string[]
  /** The task's id, which is the VMID for guests. Without it, `isOurs` decides. */
  id?: string
  /** The client that makes the call, if it is not the cluster's acting token, such as root@pam on a host. */
  by?: Pick<ProxmoxPort, 'identity' | 'nodeTime' | 'tasks'>
  /** Checks further proof that a task is this job's, such as the job's id in the description of the guest. */
  isOurs?: (task: { upid: string; id: string; running: boolean }) => Promise<boolean>
  /** The call itself. Sent at most once for one intent. */
  send: () => Promise<string>
}

/** Takes the name of a step, or a step from `defineStep` if other code reads its result. */
export type RunStep<Name extends string> = <Result>(
  step: Name | Step<Name, Result>,
  work: () => Promise<Result>,
  iteration?: number,
) => Promise<Result>

/** What workers may use beyond Proxmox. */
// biome-ignore lint/suspicious/noEmptyInterface: src/app/services.ts and the modules in src/app/features/ declare the members.
export interface RunServices {}

export interface RunContext<P, E extends WorkerStrings> extends RunServices {
  payload: P
  job: {
    id: string
    cluster: string
    requester: Identity
    language: Language
    tz: string
    /** The key of its card, and where that is shown. */
    card: string
    target: Target
    attempt: number
    /** The node whose clock dates the order, and its time then, in seconds. */
    ordered: { node: string; at: number }
    /**
     * It may have changed the cluster before, even if nothing of it is stored: Redis can lose its last second. False only if it
     * has certainly sent nothing, so that looking for its own VM costs no requests.
     */
    mayHaveActed: boolean
  }
  proxmox: ProxmoxWriterPort
  /** For jobs that need root@pam (`rootOnly` in their needs); throws for others. */
  root: ProxmoxRootPort
  /** For workers that change access rights (`token: 'access'` in their needs); throws for others. */
  access: ProxmoxAccessPort

  /**
   * Runs `work` and stores its result, which a later attempt gets instead. If it is interrupted it runs again, so it must not
   * change the cluster: `startTaskOnce` and `applyOnce` do that.
   * @param iteration counts the repetitions of a step that needs a new result, such as a VMID that was taken meanwhile
   */
  runStep: RunStep<keyof E['steps'] & string>
  /**
   * Starts one Proxmox task at most once, and returns its UPID. It stores the intent, searches for the task in case an earlier
   * attempt has started it, and only then sends the call.
   * @throws LostJob if another worker owns the job by now, and UserError for what Proxmox refuses
   */
  startTaskOnce(name: keyof E['steps'] & string, task: TaskEffect, iteration?: number): Promise<string>
  /**
   * Makes a change that has no task, unless the cluster shows it already. If the answer is lost, the cluster is read again, and
   * the call is never repeated blindly.
   * @returns `made` if it sent the call, and `there` if somebody had made the change, perhaps this job before a crash
   */
  applyOnce(name: keyof E['steps'] & string, change: ChangeEffect, iteration?: number): Promise<'made' | 'there'>
  /**
   * Asks the requester for a secret outside of the chat, and waits for it. It is kept in memory only, so after a crash the person
   * is asked again.
   * @throws UserError `no-secret` after ten minutes
   */
  secret(name: keyof E['steps'] & string, ask: { purpose: string; label: string }): Promise<Secret>

  /**
   * Declares the events that this job is about to cause. They are shown in its thread and alert nobody. Any other event is an
   * incident at once, and so is an expected problem that is not over after `forMs` or when the job ends. A second call replaces
   * the first.
   */
  expectChanges(changes: readonly ExpectedChange[], limit: ExpectationLimit): Promise<void>
  /** Stops expecting events. Unless the work has succeeded, what is still wrong becomes an incident at once. */
  endExpectation(result: { succeeded: boolean }): Promise<void>
  /** Tells a worker with `restores` whether it should end early. Such a worker is never interrupted, so it must ask. */
  readStopRequest(): Promise<StopRequest | undefined>
  /** Whether an earlier run of this job has finished the step. */
  hasFinishedStep(step: keyof E['steps'] & string, iteration: number): boolean
  /** Reserves a name in this cluster (`vmid:105`) for some hours. Returns whether this job has got it. */
  claim(name: string): Promise<boolean>
  /** Runs `work`, which starts and awaits the task of `step`, once few enough other jobs use the storages of the plan's `placement`. */
  inStorageTurn<T>(turn: { step: keyof E['steps'] & string; load: StorageLoad }, work: () => Promise<T>): Promise<T>

  /**
   * Calls `read` every `intervalMs` until it gives a value. There is no result if `timeoutMs` have passed. A
   * failed request to Proxmox counts as "not yet", and only the error of the last call is thrown.
   */
  pollUntil<T>(
    read: () => Promise<T | undefined>,
    times: {
      intervalMs: number
      timeoutMs: number
      /** For an `interruptible` worker: this wait follows something that it has sent. */
      outlastsCancel?: true
    },
  ): Promise<T | undefined>
  /**
   * Waits for a task's end, showing its percent and log. Throws `UserError('task-failed')` with Proxmox's line. After a harmless
   * timeout of a lock the task is started again, so the end may have another UPID.
   */
  waitForTask(name: keyof E['steps'] & string, upid: string): Promise<TaskEnd>
  /** Stores the log of a task on a host that the cluster cannot reach, for `job log`. Saving it again replaces it. */
  saveTaskLog(upid: string, lines: readonly string[]): Promise<void>

  /**
   * Runs another kind of job as part `n` (from 1) of this one. Its steps are stored under names of their own, so that it goes on
   * after a crash. This job must hold the locks that the part needs. If the part cannot verify its result, neither can this job.
   */
  runChild(place: { n: number; of: number }, job: JobRequest): Promise<Outcome>
  /**
   * Runs jobs as parts of this one, `atOnce` at a time. One that fails does not stop the others. The result of part `n` is
   * stored as iteration `n` of the step. This job must declare the locks of all parts, but from here on it holds those
   * of a part only while that part runs.
   */
  runChildren(
    step: Step<keyof E['steps'] & string, PartResult>,
    jobs: readonly JobRequest[],
    atOnce: number,
  ): Promise<PartResult[]>
  /**
   * Calls `work` for one guest after the other. This job must declare the locks of all of them, but from here on it
   * holds only the current one. It keeps its other locks. A part of another job releases nothing.
   */
  forEachGuest(vmids: readonly number[], work: (index: number) => Promise<void>): Promise<void>

  /**
   * Tells the card that the job goes through its steps once more, such as for the next node. The progress then counts
   * these rounds, so that it does not reach its end during the first one.
   */
  beginRound(round: { n: number; of: number }): void
  /** Shows more on the card, such as the VMID once it is chosen. */
  addCardFields(fields: Field[]): Promise<void>
  /**
   * Says something in the thread of its card; the same name again edits that line. A new line in the state `waiting`
   * notifies the requester, unless it only reminds them. Its `log` is lines to paste, which enter the journal under this name.
   */
  postInThread(name: string, message: Message, options?: { isReminder: boolean }): Promise<void>
  /** The words shared by all, in the language of the job. */
  strings: Strings
  translate: Translate<E['strings']>
  /** Makes one of the worker's own errors. */
  userError: UserErrorFactory<E['errors']>
  signal: AbortSignal
}

/** Whether a task fills its new disks with data, or leaves them empty. */
export type StorageLoad = 'copies' | 'allocates'

/** A change that Proxmox makes at once, without a task: there is no UPID to find again, only the state that it leaves. */
export interface ChangeEffect {
  /** The call, as the audit trail has it: `POST /cluster/ha/resources`. */
  call: string
  /** What it is about: `vm:100`. */
  id?: string
  /** Whether the cluster is as wanted. Asked on every attempt before anything is sent. */
  isDone: () => Promise<boolean>
  /** The call itself. Sent at most once, unless the cluster shows that an earlier one did not arrive. */
  send: () => Promise<unknown>
  /** It only puts back what an earlier change of the job has displaced, so a cancelled job sends it too. */
  tidiesUp?: true
  /** How long a change that an earlier attempt may have sent can take to show. @default 10_000 */
  appearTimeoutMs?: number
}

/** Who cancelled the job, or why it would no longer be allowed to start: somebody has lost a role. */
export type StopRequest = { by: Identity } | { code: string }

/** What a finished job says: values for `done`, fields for its card. */
export interface Outcome {
  /**
   * What the job has read back from the cluster to prove its result. If that is unknown, the card is a warning with the reason,
   * and neither `done` nor `title` is shown. A reading that shows a wrong result is a refusal or a warning.
   */
  verified: Observed<unknown>
  /** In place of `done`. */
  title?: string
  values?: Values
  fields?: Field[]
  warnings?: string[]
  table?: NonNullable<Message['table']>
  image?: Message['image']
  /** What people see in place of the fields of the plan and the outcome. The warnings are added to it. */
  summary?: { text?: string; fields: Field[] }
  /** Buttons for what people often want next. */
  actions?: Action[]
  /** There was nothing to do. */
  isSkipped?: true
}

/**
 * An outcome that can fill a `done` text with the placeholders `Name`. It needs no values if `done` is not shown. A function that
 * builds the outcome for `run` returns, for example, `OutcomeWith<'node'>`.
 */
export type OutcomeWith<Name extends string> = [Name] extends [never]
  ? Outcome
  : Outcome & ({ values: ValuesOf<Name> } | { title: string } | { verified: Unobserved })

/** Says that a reading has shown nothing to remain of the writes of a step: of one iteration, or else of all. */
export interface Undone {
  undone: string
  iteration?: number
}

/** A line for the card of a job that did not end well, or a write that the card need not list. */
export type Leftover = string | Undone

/** How one of several parallel parts has ended. A result that could not be verified is among its warnings. */
export type PartResult = Pick<Outcome, 'warnings' | 'isSkipped'> & { error?: MessageError }

/** What a job does to a guest. After `restarts`, Proxmox runs it again without Quorum's help. */
export interface Interruption {
  vmid: number
  effect: 'stops' | 'restarts' | 'expires' | 'erases'
}

export interface Worker<S extends z.ZodType = z.ZodType, E extends WorkerStrings = WorkerStrings> {
  payload: S
  /** The Proxmox privileges that its calls need, beyond those of every job. `quorum doctor` checks them. */
  permissions?: readonly Permission[]
  /** For a worker of which only some jobs need root@pam: whether this one does. */
  needsRoot?(payload: z.output<S>): boolean
  /** Whether this job waits for a person, such as for a password or a pasted line. It cannot be ordered with `at:`. */
  needsPerson?(payload: z.output<S>): boolean
  /** A cancel does not stop its Proxmox tasks, because an interrupted one would do more harm than a finished one. */
  unstoppable?: true
  /**
   * A cancel aborts its `signal` and its `pollUntil` even after it has sent something, because it waits for people or for the
   * moment of its next change. Other workers run on until they have their result or come to their next change.
   */
  interruptible?: true
  /** The step with whose first write an `interruptible` worker becomes like the others. */
  pointOfNoReturn?: string
  /** The jobs that one of these is made of, in their order; each keeps its own rules: who may run it, what may be stopped. */
  parts?(payload: z.output<S>): readonly JobRequest[]
  /** The guests that this job takes out of service. Its plan warns if Quorum runs in one of them. */
  interrupts?(payload: z.output<S>): readonly Interruption[]
  /** Once started, it always ends by itself after restoring what it changed. It reads `readStopRequest` to end early. */
  restores?: true
  /** Names of what only one job may touch at a time: `guest:100`, `cluster`. */
  locks(payload: z.output<S>): string[]
  /** A job that `overrules`, such as a forced stop, does not wait for the lock of one that `yields`, such as a shutdown. */
  precedence?(payload: z.output<S>): 'overrules' | 'yields' | undefined
  /** The workers whose jobs may run although this job holds their locks, given the steps that it has stored so far. */
  sharesLocksWith?(results: StoredSteps<keyof E['steps'] & string>): readonly string[]
  text: Bilingual<E>
  run(context: RunContext<z.output<S>, E>): Promise<OutcomeWith<Placeholders<E['done']>>>
  /** Asked when Redis may have lost the job's steps: true if the cluster proves that it has made its change. It then keeps its plan. */
  hasActed?(context: Pick<RunContext<z.output<S>, E>, 'payload' | 'job' | 'proxmox'>): Promise<boolean>
  /** How long that proof may take to appear. @default 30_000 */
  appearTimeoutMs?: number
  /**
   * Removes what a failed or cancelled job has made for temporary use. Its steps need names or iterations that `run` does not use.
   * @param upids the tasks that the job has caused
   * @param failure what the card says of the error, unless the job was cancelled
   */
  cleanUp?(
    context: RunContext<z.output<S>, E>,
    upids: readonly string[],
    results: StoredSteps<keyof E['steps'] & string>,
    failure?: MessageError,
  ): Promise<void>
  /** Asked before a retry: true if it can finish what the failed run has made. It then keeps its plan. */
  canResume?(context: Pick<RunContext<z.output<S>, E>, 'payload' | 'job' | 'proxmox'>): Promise<boolean>
  /**
   * Asked after a failure or a cancel. The card lists the job's writes in any case, so this only adds detail, or proves a write
   * undone. Let a failed read throw: the card then gives the reason.
   */
  leftovers?(
    context: Pick<RunContext<z.output<S>, E>, 'payload' | 'job' | 'proxmox' | 'translate' | 'strings'> & {
      results: StoredSteps<keyof E['steps'] & string>
      /** The tasks that the whole job has caused. */
      upids: readonly string[]
      isCancelled?: boolean
    },
  ): Promise<Leftover[]>
  /** A request for this worker. Made of plain JSON; never a secret. */
  job(payload: z.input<S>): JobRequest
}

/** The job that a part belongs to; of a whole job its own id. */
export const wholeJobId = (id: string): string => id.replace(/\.\d{3}$/, '')

/** The id of a part of a job. No part's id begins with another's, since both mark what they make on the cluster. */
export const partJobId = (job: string, n: number): string => `${job}.${String(n).padStart(3, '0')}`

export interface JobRequest {
  worker: Worker
  payload: unknown
}

/** Whether a job, or a part of it, must put things back before it ends. */
export const mustRestore = ({ worker, payload }: JobRequest): boolean =>
  worker.restores === true || (worker.parts?.(payload).some(mustRestore) ?? false)

/**
 * Defines one kind of job. Its file's name is the job's name. A wrong payload, a missing language or a step without a
 * label is a compile error.
 */
export function defineWorker<S extends z.ZodType, const E extends WorkerStrings, const Es>(
  worker: Omit<Worker<S, E>, 'job' | 'text'> & { text: WrittenTexts<E, Es> },
): Worker<S, E> {
  const defined = {
    ...worker,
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
  /** The node that does it. */
  node?: string
  requester: Identity
  state: 'queued' | 'waiting-for-lock' | 'running' | 'retrying' | 'ok' | 'warning' | 'failed' | 'cancelled'
  progress?: Progress
  /** 1 = next. */
  position?: number
  /** Locks it holds or waits for, and the job in front. */
  locks: { name: string; owner?: string }[]
  error?: { code: string; values: Values; raw?: string }
  /** Where it acts, for roles that are limited to pools. */
  within?: PoolScope
  /** Milliseconds since the epoch, our own clock. */
  createdAt: number
  /** The time that it was scheduled for. */
  dueAtMs?: number
  /** That time is still to come. Its state is `queued`. */
  isScheduled?: true
  endedAt?: number
  upids: string[]
}
