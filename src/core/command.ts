/**
 * Defines the interface that every chat command in commands/ implements. Start reading at `Command`.
 *
 * A command never changes a cluster itself. It reads the cluster and returns a plan, which is one of three things: an
 * answer to show, a job for a worker to run, or a small immediate action such as a change to Quorum's own data. The
 * code in src/orders/ then applies roles, confirmations and approvals to the plan, in the same way for every command. A
 * command may be planned several times, for example again just before its job starts.
 */

import type { z } from 'zod'
import type { Inventory, NamedGuest } from './conversation.ts'
import type { ErrorText, UserErrorFactory } from './errors.ts'
import {
  type Bilingual,
  defineTexts,
  type Language,
  type Locale,
  type Translate,
  type WrittenTexts,
} from './language.ts'
import type { Field, Message } from './message.ts'
import type { ArgumentDefaults, GuestPlacement, Order, ReservedNodes } from './order.ts'
import type { Permission } from './permissions.ts'
import type { ProxmoxPort, Strings } from './ports.ts'
import type { Identity, RequiredRole, Role } from './roles.ts'
import type { JobRequest, Worker } from './worker.ts'

/**
 * How dangerous a command is, which decides what has to happen before it runs:
 *
 * - `reads`: answers immediately.
 * - `changes`: shows the plan and runs it.
 * - `endangers`: needs a confirmation.
 * - `destroys`: needs a confirmation and an approval.
 */
export type Risk = 'reads' | 'changes' | 'endangers' | 'destroys'

/** A command's texts in one language. */
export interface CommandStrings {
  summary: string
  /**
   * The title of the command's form and buttons, such as "Start [a guest]". A button replaces the words in brackets
   * with its first argument. Slack allows 24 characters in a title. Defaults to `summary`.
   */
  act?: string
  args: Record<string, string>
  /** The command's own messages, as templates with `{placeholders}`. */
  strings?: Record<string, string>
  /** The command's own errors by code. Each says what went wrong and what to do next. */
  errors?: Record<string, ErrorText>
}

/** An example of a command line, with its expected outcome. */
export interface Example {
  input: string
  /** The name of the worker that should get the job. */
  plans?: string
  /** The code of the error that the command should fail with. */
  refuses?: string
  /** Set if the command should answer immediately. */
  answers?: true
  /** Set if the command should open a form to ask for the missing arguments. */
  asks?: true
}

/**
 * A pattern for how users might ask for a command in plain language, without knowing its name.
 *
 * - `(a|b)` matches either word.
 * - `{guest}` matches a value of that kind (see `EntityKind`).
 * - `{colleague}` matches only a team member's name or a mention, while `{person}` also matches any unknown word.
 * - A phrase that ends with `?` also matches a question.
 *
 * The tuple form adds the arguments that the phrase implies. The resolver takes care of word order, articles and
 * synonyms, and every phrase also serves as a test case.
 */
export type Phrase = string | readonly [phrase: string, args: string]

/** Describes how to recognize a command in a free-text sentence. */
export interface Phrases {
  en: readonly Phrase[]
  es: readonly Phrase[]
  /** Set if the command changes the user's own data although its risk is `reads`, so that it waits for a click. */
  isChange?: true
  /** Returns values for required arguments that a sentence leaves out. An exact command opens a form instead. */
  defaults?(now: { atMs: number; tz: string }): Record<string, string>
  /**
   * Comma-separated words to ignore in a request for this command, such as "use" in "create a vm and use debian.iso".
   */
  fillers?: Readonly<Record<Language, string>>
  settle?: Settle
}

/**
 * Converts loosely phrased values, such as `cores:+2` or `guest:web,db`, into a command's exact arguments.
 *
 * @returns the arguments as `values`, plus `path` if a different command should handle the request, and `next` with the
 *   arguments of any further runs, which follow one at a time
 */
export type Settle = (
  values: Readonly<Record<string, string>>,
  context: { inventory: Inventory; guests: readonly NamedGuest[] },
) => { path?: string; values: Readonly<Record<string, string>>; next?: Record<string, string>[] }

/** A command's direct reply, when it needs no job. `state` defaults to the neutral `info`, shown in grey. */
export type Answer = Partial<Message> & {
  title: string
  /**
   * Set by `answerPrivately`. The flag is on the answer itself so that it survives when other code extends the answer.
   */
  isPrivate?: true
}

/** How to do the same thing by hand. `--explain` shows this, for the benefit of students and auditors. */
export interface Explanation {
  /** The equivalent shell commands, using `qm`, `pvesh`, `pvecm` or `ha-manager`. */
  shell: string[]
  /** The equivalent clicks in the Proxmox web interface, one step per entry. */
  clicks: string[]
}

/**
 * A warning about a plan. If nobody is asked about the plan, its warnings stay on the finished card, except for those
 * from `transientWarning`.
 */
export type Warning = string | { text: string; isTransient: true }

/** Builds a warning that the finished card drops, because it is false by then or the worker reports the same. */
export const transientWarning = (text: string): Warning => ({ text, isTransient: true })

export const listWarningTexts = ({ warnings }: { warnings: readonly Warning[] }): string[] =>
  warnings.map((warning) => (typeof warning === 'string' ? warning : warning.text))

/** A plan to queue a job, which a worker then runs. */
export interface RunPlan {
  kind: 'run'
  job: JobRequest
  /** A one-line summary of what will happen, such as "Start VM 100 (web1)". */
  title: string
  /** The card's title once the job has started, such as "Starting VM 100 (web1)". Defaults to `title`. */
  running?: string
  /** The values that the plan will use, including defaults. */
  fields: Field[]
  /** These don't change the job's state. */
  warnings: Warning[]
  explain: Explanation
  /** The node that will do the work. We use its clock to timestamp the job. */
  node: string
  /**
   * The arguments that the plan may have chosen from the cluster's state, such as the newest snapshot. Once a card has
   * shown them in a question or for a scheduled job, later plans get these values as if they had been typed.
   */
  defaults?: ArgumentDefaults | undefined
  placement?: GuestPlacement | undefined
  /** The facts that the plan is based on. orders/plan-changes.ts says when a change in them asks users again. */
  state: unknown
  /**
   * The payload and `state`, without the parts that don't matter, such as a digest that each snapshot changes. If
   * `state` has changed, these are compared in its place.
   */
  essentials?: unknown
  /**
   * The risk of this particular plan. It can add confirmations and approvals to the command's, but never removes any.
   * With `reads`, the job's result is as private as an answer of the command.
   */
  risk?: Risk | undefined
  /** The keys of the dangers that the guards have found and the plan names. Its job stops at any other danger. */
  dangers?: readonly string[] | undefined
  /**
   * What this plan needs, even though its command doesn't always need it: a requester who is an admin, or the approvals
   * of the class `access`.
   */
  needs?: 'admin' | 'access-approval' | undefined
  /**
   * Set if planning again would repeat the change, such as adding another 10 GiB to a disk. The job can't be retried.
   */
  isCumulative?: boolean | undefined
  /**
   * What other jobs must leave alone until this one ends, besides its locks: the HA configuration if HA carries out the
   * job, or the nodes that the job takes down and brings back.
   */
  reserves?: 'ha' | ReservedNodes | undefined
}

/**
 * A plan for a small action that runs immediately without a job, such as changing Quorum's own data or using a VM's
 * console.
 */
export interface ActPlan {
  kind: 'act'
  title: string
  fields: Field[]
  warnings: Warning[]
  explain: Explanation
  /**
   * The risk of this particular plan. It can make the action wait for confirmation and approval like a job, in which
   * case the final click runs it.
   */
  risk?: Risk
  /** See `RunPlan.needs`. */
  needs?: 'access-approval' | undefined
  /** The facts that the plan is based on, if it needs confirmation or approval. See `RunPlan.state`. */
  state?: unknown
  /** See `RunPlan.defaults`. */
  defaults?: ArgumentDefaults | undefined
  /**
   * Shows the result only to the requester. If the action had to be confirmed, the public card still shows the result,
   * but without its image and buttons. A command that only reads and needs more than the role viewer can omit this.
   */
  isPrivate?: true
  /**
   * Makes the change and returns the card to show, which must have an explicit `state`. If the bot is killed in the
   * meantime, this is called again with the same idempotency key.
   */
  act(idempotencyKey: string): Promise<Message>
}

/** A plan that changes something, either through a job or immediately. */
export type ChangePlan = ActPlan | RunPlan

export type Plan = { kind: 'answer'; answer: Answer } | ChangePlan

export const answer = (message: Answer): Plan => ({ kind: 'answer', answer: message })

/**
 * Builds an answer that only the requester sees, including its files. If the chat can't show it privately, we don't
 * send it and tell the requester so. cards/audience.ts says which commands always answer like this.
 */
export const answerPrivately = (message: Answer): Plan => answer({ ...message, isPrivate: true })

/** Builds a plan that queues `job`. */
export const planJob = (
  job: JobRequest,
  plan: Omit<RunPlan, 'kind' | 'job' | 'warnings' | 'state'> & { warnings?: Warning[]; state?: unknown },
): Plan => ({ kind: 'run', job, warnings: [], state: null, ...plan })

/**
 * Builds a plan that runs immediately. It needs no confirmation unless its risk, or its command's, is above `changes`.
 */
export const planAction = (plan: Omit<ActPlan, 'kind' | 'warnings'> & { warnings?: Warning[] }): Plan => ({
  kind: 'act',
  warnings: [],
  ...plan,
})

/** The user who ran the command. */
export interface Caller {
  identity: Identity
  role: Role | undefined
  /** The resource pools that the user's role is limited to. Undefined if it isn't limited. */
  pools?: readonly string[] | undefined
  language: Language
  /** The IANA time zone in which to show times. */
  tz: string
}

/** Everything that a command's `plan` function receives. `A` is its parsed arguments, and `E` its texts. */
export interface PlanContext<A, E extends CommandStrings> {
  args: A
  /** The cluster's API client. Despite its type, it is undefined for commands with `cluster: false`. */
  proxmox: ProxmoxPort
  cluster: string
  caller: Caller
  channel: string
  /** The key of the card in whose thread the command was typed, if any. */
  thread?: string | undefined
  /** Set if the job is scheduled for later. The cluster needn't be ready yet, because the job is planned again then. */
  isForLater?: boolean
  /**
   * Set if the plan is for an offer. The user hasn't asked for this exact command, so refuse it if it will probably
   * fail.
   */
  isOffer?: boolean
  /** The candidate nodes that an earlier plan for the same request picked for the guest. See `GuestPlacement.nodes`. */
  plannedNodes?: readonly string[] | undefined
  /**
   * The name under which the command was called. For example, this is `ct start` when that runs the `vm start` file.
   */
  path: string
  /** Returns one of the command's own texts in the caller's language. */
  translate: Translate<E['strings']>
  /** The texts that all commands share, in the caller's language. */
  strings: Strings
  /** Creates one of the command's own errors. */
  userError: UserErrorFactory<E['errors']>
  /** Access to jobs, users, and the data that Quorum stores about the cluster. */
  services: Services
  signal: AbortSignal
}

/** The context of any command, for shared code that doesn't use the command's own texts. */
export type CommonPlanContext<Args = unknown> = Omit<PlanContext<Args, CommandStrings>, 'translate' | 'userError'>

/** The services available to commands. Their members are declared in src/app/services.ts and src/app/features/. */
export type Services = import('./services.ts').Services

/** Returns the card with any urgent notice added on top. It doesn't query Proxmox. See orders/lead.ts. */
export type Lead = (card: Message, about: { cluster: string; locale: Locale; services: Services }) => Promise<Message>

/**
 * Lets a few words run a command immediately in a specific situation, such as "stop" during the countdown to a
 * shutdown. See orders/shortcuts.ts.
 */
export interface Shortcut {
  matches(text: string): boolean
  /** Returns the command line to run, or `undefined` if the cluster isn't in that situation. */
  findLine(place: {
    cluster: string
    incidentOfThread: string | undefined
    services: Services
  }): Promise<string | undefined>
}

/** A chat command. `S` is the Zod schema of its arguments, and `E` is the type of its English texts. */
export interface Command<S extends z.ZodObject = z.ZodObject, E extends CommandStrings = CommandStrings> {
  /** Other command groups that also get this command. For example, `vm start` is also available as `ct start`. */
  also?: readonly string[]
  aliases?: Aliases
  /** The role needed to request the command, and to approve it. */
  role: RequiredRole
  /**
   * A higher role needed to request the command, while `role` can still approve it. The command's plans must set this
   * role too, so that it is stored with their jobs.
   */
  requesterRole?: Role
  risk: Risk
  /** What some of its plans need beyond `role` and `risk`. This is only for the help text: the plans enforce it. */
  somePlansNeed?: readonly ('approval' | 'admin')[]
  /**
   * An approval class on top of those implied by `risk`: `drill` for breaking something on purpose, or `access` for
   * changing permissions. The command then always needs a confirmation, plus as many approvals as are configured for
   * the class (one by default).
   */
  approval?: 'drill' | 'access'
  /** Set to `false` for a command that doesn't need a cluster, such as `help`. */
  cluster?: false
  /**
   * Set if the command concerns the whole installation, as the on-call rotation does. A role that is limited to certain
   * clusters, channels or pools can't use it.
   */
  everything?: true
  /**
   * Whether and how a role that is limited to resource pools can use this command. If omitted, it can't.
   *
   * - `shown`: the command only shows what is in the role's pools.
   * - A list of all the arguments that say what the command acts on: every pool that they specify, and the pool of
   *   every guest that they specify, must be one of the role's.
   */
  pools?: 'shown' | readonly (keyof z.output<S> & string)[]
  /** The Proxmox privileges that `plan` needs on the read token. Workers declare those needed for making changes. */
  permissions?: readonly Permission[]
  /** Set if the plan is based on a file that may exist only on the bot's machine, so workers must not plan it again. */
  isPlannedOnce?: true
  /**
   * Set if all of the command's jobs need a user to be present, so that it can't be scheduled with `at:`. If only some
   * do, use `Worker.needsPerson` instead.
   */
  needsPerson?: true
  /**
   * If the command is typed without arguments in an incident's thread, pass that incident as its `incident` argument.
   */
  takesIncidentOfThread?: true
  /** The workers that run the command's jobs. Only list those that can't be inferred from `examples`. */
  workers?: readonly Pick<Worker, 'permissions'>[]
  /**
   * What the command changes and uses, such as `node:{node}`, beyond what can be inferred from the kinds of its
   * arguments. This decides which other work it waits for. See work/subjects.ts.
   */
  subjects?: { changes?: readonly string[]; uses?: readonly string[] }
  /**
   * An argument without which the command only shows the current state, and so doesn't wait for other work. For
   * example, `ha policy` only shows the policy unless `to` is given.
   */
  readsWithout?: keyof z.output<S> & string
  /**
   * The commands that this one doesn't wait for, because it overrides them or helps them finish. For example, `vm stop`
   * overtakes `vm shutdown`.
   */
  overtakes?: readonly string[]
  /** The only commands that this one waits for. Meant for commands that are urgent or don't change the cluster. */
  waitsOnlyFor?: readonly string[]
  args: S
  /** The arguments that can be given without their name, in order. There can be at most three. */
  positionals?: readonly (keyof z.output<S> & string)[]
  /**
   * The optional arguments that the form shows before "More". Defaults to `positionals`, or else the first arguments.
   */
  mainArguments?: readonly (keyof z.output<S> & string)[]
  /**
   * Returns which arguments become required or irrelevant given the `values` typed so far. For example, an NFS storage
   * needs a server. The form asks for the required ones and hides the irrelevant ones.
   */
  dependentArguments?(values: Readonly<Record<string, string>>): DependentArguments<keyof z.output<S> & string>
  text: Bilingual<E>
  examples: readonly Example[]
  phrases?: Phrases
  shortcut?: Shortcut
  lead?: Lead
  /**
   * Validates formats that the `args` schema leaves for `plan` to check, without reading the cluster. When a user
   * pastes a block of several commands, we check them all with this before running any.
   *
   * @throws UserError the same error that `plan` would throw
   */
  checkValues?(context: Pick<PlanContext<z.output<S>, E>, 'args' | 'userError'>): void
  /**
   * Returns a description of the existing item if what the command would create already exists as requested. Meant for
   * commands that would otherwise create a duplicate with the same name. It is called before `plan` for each command in
   * a pasted block.
   *
   * @param typed the arguments on the command line, as text
   */
  describeExisting?(context: PlanContext<z.output<S>, E>, typed: Order['values']): Promise<string | undefined>
  /**
   * For a command that deletes something, the error codes which mean that the item doesn't exist. In a pasted block, a
   * command that fails with one of these counts as done. Leave out codes that suggest a similar name, since those point
   * to a typo.
   */
  absentErrors?: readonly string[]
  /**
   * Reads the cluster, without changing it, and returns the plan or throws a `UserError`. The chat needs a response
   * within 3 seconds, so this should take well under that.
   */
  plan(context: PlanContext<z.output<S>, E>): Promise<Plan> | Plan
}

export interface DependentArguments<Name extends string = string> {
  required: readonly Name[]
  /** The arguments that are irrelevant given the other values. */
  hidden: readonly Name[]
}

/** A category of change for which the configuration sets the number of approvals. */
export type ApprovalClass = 'drill' | 'destroys' | 'endangers' | 'access'

/**
 * Returns the approval classes that apply, based on what both the command and its plan declare. An empty list means
 * that the command can start immediately.
 */
export function approvalClasses(
  { risk, approval }: Pick<Command, 'risk' | 'approval'>,
  plan?: Pick<RunPlan, 'risk' | 'needs'>,
): ApprovalClass[] {
  const byRisk = [risk, plan?.risk].filter((level) => level === 'endangers' || level === 'destroys')
  const ofPlan = plan?.needs === 'access-approval' ? ('access' as const) : undefined
  const declared = [approval, ofPlan].filter((approvalClass) => approvalClass !== undefined)
  return [...new Set([...byRisk, ...declared])]
}

/**
 * Alternative names for a command or group by language, such as `estado` for `status`. Users may leave out accents. If
 * a user types an alias, we reply in the alias's language.
 */
export type Aliases = { readonly [L in Language]?: readonly string[] }

/**
 * Defines a chat command, whose name is the path of its file. It is a compile error if the Spanish texts don't have the
 * same keys and placeholders as the English ones, or if `text.args` is missing an argument.
 */
export function defineCommand<
  S extends z.ZodObject,
  const E extends CommandStrings & { args: Record<keyof z.output<S> & string, string> },
  const Es,
>(command: Omit<Command<S, E>, 'text'> & { text: WrittenTexts<E, Es> }): Command {
  return { ...command, text: defineTexts<E, Es>(command.text) } as unknown as Command
}

/** Describes a folder of commands. Each group is defined in `commands/GROUP/group.ts`. */
export interface Group {
  aliases?: Aliases
  text: Bilingual<{ summary: string }>
}

export const defineGroup = (group: Group): Group => group
