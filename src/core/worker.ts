import type { z } from 'zod'
import type { ExpectationLimit, ExpectedChange } from './expected.ts'
import type { Bilingual, Language, Same, Values } from './language.ts'
import type { Action, Field, Message, MessageError, Progress } from './message.ts'
import type { Need } from './needs.ts'
import type { Within } from './orders/rights.ts'
import type { ProxmoxAccessPort, ProxmoxPort, ProxmoxRootPort, ProxmoxWriterPort, Words } from './ports.ts'
import type { Sentence } from './refusal.ts'
import type { Identity } from './roles.ts'
import type { Secret } from './secret.ts'

/** A label for each step in the order they run; `done` when the cluster says so. */
export interface WorkerWords {
  steps: Record<string, string>
  done: string
  words?: Record<string, string>
  refusals?: Record<string, Sentence>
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
  /** The task's id, a VMID for guests; absent: any, then `isOurs` decides. */
  id?: string
  /** Who makes the call, where it is not the cluster's acting token: root@pam on a host. Its tasks are looked for there. */
  by?: Pick<ProxmoxPort, 'identity' | 'nodeTime' | 'tasks'>
  /** Proof beyond type, id, time and our own token, where there is one: the job's id in the guest's description. */
  isOurs?: (task: { upid: string; id: string; running: boolean }) => Promise<boolean>
  /** The call itself. Sent at most once for one intent. */
  send: () => Promise<string>
}

/** What workers may use beyond Proxmox. */
// biome-ignore lint/suspicious/noEmptyInterface: src/app/services.ts declares the members.
export interface RunServices {}

export interface RunContext<P, E extends WorkerWords> extends RunServices {
  payload: P
  job: {
    id: string
    cluster: string
    requester: Identity
    language: Language
    tz: string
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
   * Runs `work` once and stores what it returned before going on; a job that another worker picks up after a crash
   * gets the stored value. `work` must not change the cluster: that is what `effect` is for. A step that has to be
   * repeated with another outcome (a VMID that somebody took meanwhile) counts its rounds.
   */
  step<T>(name: keyof E['steps'] & string, work: () => Promise<T>, round?: number): Promise<T>
  /**
   * Causes one Proxmox task at most once and returns its UPID: stores the intent, looks whether the task is there
   * already (on every attempt), and only then sends. Throws `LostJob` when another worker owns the job by now, and
   * `Refused` for what Proxmox refuses.
   */
  effect(name: keyof E['steps'] & string, look: TaskEffect, round?: number): Promise<string>
  /**
   * Makes a change that has no task: looks whether it is so already (`there`: somebody made it, perhaps this job before a
   * crash), else sends it (`made`). A lost answer is looked for and the call never sent again blindly.
   */
  change(name: keyof E['steps'] & string, look: ChangeEffect, round?: number): Promise<'made' | 'there'>
  /**
   * Asks the person who ordered the job for a secret, outside of the chat, and waits until it is there. Only memory holds
   * it: after a crash the person is asked again. Throws `Refused('no-secret')` when ten minutes have passed.
   */
  secret(name: keyof E['steps'] & string, ask: { purpose: string; label: string }): Promise<Secret>
  /**
   * Says which events this job is about to cause: they are shown in its thread and alert nobody. All others are incidents
   * at once, and so is an expected problem that is not over after `forMs`, or when the job ends. Said again, it takes the
   * place of what was said before.
   */
  expectChanges(changes: readonly ExpectedChange[], limit: ExpectationLimit): Promise<void>
  /** Ends that early. Not `succeeded`: what is still wrong becomes an incident at once. */
  endExpectation(how: { succeeded: boolean }): Promise<void>
  /**
   * Who or what wants this job to end early; for a worker that `restores`, which nobody breaks off. It looks, stops going
   * on, and puts back what it has changed.
   */
  stopAsked(): Promise<StopAsked | undefined>
  /** Takes a name in this cluster for this job alone (`vmid:105`), for some hours; false if another job has it. */
  claim(name: string): Promise<boolean>
  /**
   * Looks every `everyMs` until `look` gives a value, the job is stopped, or `withinMs` have passed (undefined). A failed read of
   * Proxmox means "not yet"; only the error of the last look is thrown.
   */
  until<T>(look: () => Promise<T | undefined>, times: { everyMs: number; withinMs: number }): Promise<T | undefined>
  /** Waits for a task's end, showing its percent and log. Throws `Refused('task-failed')` with Proxmox's line. */
  follow(name: keyof E['steps'] & string, upid: string): Promise<TaskEnd>
  /** Stores the log of a task on a host that the cluster cannot reach, for `job log`. Saving it again replaces it. */
  saveTaskLog(upid: string, lines: readonly string[]): Promise<void>
  /**
   * Does another kind of job as one part of this one, number `n` of `of` (from 1): its steps are stored under its own
   * names, so that a crash anywhere goes on from there. The locks that it needs are this job's to take.
   */
  part(place: { n: number; of: number }, job: JobRequest): Promise<Outcome>
  /**
   * Runs jobs as parts of this one, `atOnce` at a time. One that fails does not stop the others. The result of part `n` is
   * stored as round `n` of the step.
   */
  parallelParts(name: keyof E['steps'] & string, jobs: readonly JobRequest[], atOnce: number): Promise<PartResult[]>
  /** Shows more on the card, such as the VMID once it is chosen. */
  shows(fields: Field[]): Promise<void>
  /**
   * Says something in the thread of its card; the same name again edits that line. A new line in the state `waiting`
   * notifies the requester, unless it only reminds them.
   */
  says(name: string, message: Message, options?: { isReminder: boolean }): Promise<void>
  /** The words shared by all, in the language of the job. */
  words: Words
  say(key: keyof E['words'] & string, values?: Values): string
  signal: AbortSignal
}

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
  /** How long a change that an earlier attempt may have sent can take to show. @default 10_000 */
  showsWithinMs?: number
}

/** Who cancelled the job, or why it would no longer be allowed to start: somebody has lost a role. */
export type StopAsked = { by: Identity } | { code: string }

/** What a finished job says: values for `done`, fields for its card. */
export interface Outcome {
  /** In place of `done`, which would claim a result that could not be read. */
  title?: string
  values?: Values
  fields?: Field[]
  warnings?: string[]
  table?: NonNullable<Message['table']>
  /** Buttons for what people often want next. */
  actions?: Action[]
  /** There was nothing to do. */
  isSkipped?: true
}

/** How one of several parallel parts has ended. */
export type PartResult = Pick<Outcome, 'warnings' | 'isSkipped'> & { error?: MessageError }

export interface Worker<S extends z.ZodType = z.ZodType, E extends WorkerWords = WorkerWords> {
  payload: S
  /** What its calls ask of the acting token, beyond what every job does; `quorum doctor` looks for them. */
  needs?: readonly Need[]
  /** For a worker of which only some jobs need root@pam: whether this one does. */
  needsRoot?(payload: z.output<S>): boolean
  /** Its Proxmox tasks, begun, are left to end also when the job is cancelled: broken off they would do more harm. */
  unstoppable?: true
  /** The jobs that one of these is made of, in their order; each keeps its own rules: who may run it, what may be stopped. */
  parts?(payload: z.output<S>): readonly JobRequest[]
  /** Once started, it always ends by itself after restoring what it changed. It reads `stopAsked` to end early. */
  restores?: true
  /** Names of what only one job may touch at a time: `guest:100`, `cluster`. */
  locks(payload: z.output<S>): string[]
  /** The workers whose jobs may run although this job holds their locks, given the steps that it has stored so far. */
  sharesLocksWith?(results: Results): readonly string[]
  text: Bilingual<E>
  run(context: RunContext<z.output<S>, E>): Promise<Outcome>
  /** Asked when Redis may have lost the job's steps: true if the cluster proves that it has made its change. It then keeps its plan. */
  hasActed?(context: Pick<RunContext<z.output<S>, E>, 'payload' | 'job' | 'proxmox'>): Promise<boolean>
  /** How long that proof may take to appear. @default 30_000 */
  showsWithinMs?: number
  /**
   * Removes what a failed or cancelled job has made for temporary use. Its steps need names or rounds that `run` does not use.
   * @param upids the tasks that the job has caused
   */
  cleanUp?(context: RunContext<z.output<S>, E>, upids: readonly string[], results: Results): Promise<void>
  /** Asked before a retry: true if it can finish what the failed run has made. It then keeps its plan. */
  canResume?(context: Pick<RunContext<z.output<S>, E>, 'payload' | 'job' | 'proxmox'>): Promise<boolean>
  /** What exists on the cluster because of a job that did not end well; asked after a failure or a cancel. */
  leftovers?(
    context: Pick<RunContext<z.output<S>, E>, 'payload' | 'job' | 'proxmox' | 'say' | 'words'> & { results: Results },
  ): Promise<string[]>
  /** A request for this worker. Made of plain JSON; never a secret. */
  job(payload: z.input<S>): JobRequest
}

/** The job that a part belongs to; of a whole job its own id. */
export const wholeJobOf = (id: string): string => id.replace(/\.\d{3}$/, '')

/** The id of a part of a job. No part's id begins with another's, since both mark what they make on the cluster. */
export const partOf = (job: string, n: number): string => `${job}.${String(n).padStart(3, '0')}`

/** What the steps of a job have stored so far, by name (`choose`, and `choose#2` for a second round). */
export type Results = Readonly<Record<string, unknown>>

/** The name under which a round of a step is stored. */
export const inRound = (name: string, round = 1): string => (round === 1 ? name : `${name}#${round}`)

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
export function defineWorker<S extends z.ZodType, const E extends WorkerWords>(
  worker: Omit<Worker<S, E>, 'job' | 'text'> & { text: { en: E; es: Same<NoInfer<E>> } },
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
  requester: Identity
  state: 'queued' | 'waiting-for-lock' | 'running' | 'retrying' | 'ok' | 'warning' | 'failed' | 'cancelled'
  progress?: Progress
  /** 1 = next. */
  position?: number
  /** Locks it holds or waits for, and the job in front. */
  locks: { name: string; owner?: string }[]
  error?: { code: string; values: Values; raw?: string }
  /** Where it acts, for roles that are limited to pools. */
  within?: Within
  /** Milliseconds since the epoch, our own clock. */
  createdAt: number
  endedAt?: number
  upids: string[]
}
