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
import { type ErrorText, UserError, type UserErrorFactory } from './errors.ts'
import { type Bilingual, defineTexts, type Language, type Translate, type WrittenTexts } from './language.ts'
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
  /**
   * Other words for the last word of the command's name, such as `estado` for `status`. Users may leave out accents.
   * If a user types a Spanish alias, we reply in Spanish.
   */
  aliases?: readonly string[]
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
  /**
   * Comma-separated words to ignore in a request for this command, such as "use" in "create a vm and use debian.iso".
   */
  fillers?: Readonly<Record<Language, string>>
}

/** The exact arguments for what a sentence asks for. */
interface ExactArguments {
  values: Readonly<Record<string, string>>
  /** Set if a different command should handle the request. */
  path?: string
  /** The arguments of any further runs, which follow one at a time. */
  next?: Record<string, string>[]
  defaults?: SentenceDefaults
}

/** Returns values for required arguments that a sentence leaves out. An exact command opens a form instead. */
export type SentenceDefaults = (now: { atMs: number; tz: string }) => Record<string, string>

/** Converts the loose values of a sentence, such as `cores:+2` or `guest:web,db`, into a command's arguments. */
export type ToExactArguments = (
  values: Readonly<Record<string, string>>,
  context: { inventory: Inventory; guests: readonly NamedGuest[] },
) => ExactArguments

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
export interface JobPlan {
  kind: 'job'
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
  essentialState?: unknown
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
export interface ActionPlan {
  kind: 'action'
  title: string
  fields: Field[]
  warnings: Warning[]
  explain: Explanation
  /**
   * The risk of this particular plan. It can make the action wait for confirmation and approval like a job, in which
   * case the final click runs it.
   */
  risk?: Risk
  /** See `JobPlan.needs`. */
  needs?: 'access-approval' | undefined
  /** The facts that the plan is based on, if it needs confirmation or approval. See `JobPlan.state`. */
  state?: unknown
  /** See `JobPlan.defaults`. */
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
export type ChangePlan = ActionPlan | JobPlan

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
  plan: Omit<JobPlan, 'kind' | 'job' | 'warnings' | 'state'> & { warnings?: Warning[]; state?: unknown },
): Plan => ({ kind: 'job', job, warnings: [], state: null, ...plan })

/**
 * Builds a plan that runs immediately. It needs no confirmation unless its risk, or its command's, is above `changes`.
 */
export const planAction = (plan: Omit<ActionPlan, 'kind' | 'warnings'> & { warnings?: Warning[] }): Plan => ({
  kind: 'action',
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
  /** The cluster's API client. Despite its type, it is undefined unless the command's `scope` is `cluster`. */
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

/**
 * Something that a command needs beyond its `role` and what its `risk` implies:
 *
 * - `admin-requester`: only an admin may request it, while `role` can still approve it. Its plans must set the role
 *   `admin` too, so that it is stored with their jobs.
 * - `drill-approval` (for breaking something on purpose) and `access-approval` (for changing permissions): it always
 *   needs a confirmation, plus as many approvals as are configured for that class (one by default).
 * - `approval-for-some-plans` and `admin-for-some-plans`: these are only for the help text. The plans enforce them.
 * - `click-after-sentence`: it changes the user's own data although its risk is `reads`, so a sentence only offers it.
 */
export type Requirement =
  | 'admin-requester'
  | 'drill-approval'
  | 'access-approval'
  | 'approval-for-some-plans'
  | 'admin-for-some-plans'
  | 'click-after-sentence'

/** What a command's definition needs to know about a worker. */
export interface DeclaredWorker extends Pick<Worker, 'permissions'> {
  needsPerson?: true | ((payload: never) => boolean)
  /** The worker that this entry stands for with fewer permissions. See `narrowWorker`. */
  narrows?: DeclaredWorker
}

/** A chat command. `S` is the Zod schema of its arguments, and `E` is the type of its English texts. */
export interface Command<S extends z.ZodObject = z.ZodObject, E extends CommandStrings = CommandStrings> {
  /** The role needed to request the command, and to approve it. */
  role: RequiredRole
  risk: Risk
  alsoNeeds?: readonly Requirement[]
  /**
   * What the command is about:
   *
   * - `cluster`: one cluster. This is the default.
   * - `no-cluster`: it needs no cluster, like `help`.
   * - `installation`: it needs no cluster and concerns the whole installation, as the on-call rotation does. A role
   *   that is limited to certain clusters, channels or pools can't use it.
   */
  scope: 'cluster' | 'no-cluster' | 'installation'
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
  /**
   * All workers that the command plans jobs for. The tokens' privileges are derived from this list, and planning a job
   * for any other worker throws.
   */
  workers?: readonly DeclaredWorker[]
  /**
   * What the command changes and uses, such as `node:{node}`, beyond what can be inferred from the kinds of its
   * arguments. This decides which other work it waits for. See work/subjects.ts.
   */
  subjects?: { changes?: readonly string[]; uses?: readonly string[] }
  /**
   * Limits which other commands this one waits for. `only` is for commands that are urgent or don't change the
   * cluster. `allBut` lists those that it overrides or helps to finish, as `vm stop` does with `vm shutdown`.
   */
  waitsForCommands?: { only: readonly string[]; allBut?: never } | { allBut: readonly string[]; only?: never }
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
  /**
   * Returns what the form's other fields offer and default to, given the `values` entered so far. It must use the same
   * functions as `plan`. If it throws, the form shows every choice and the arguments' general descriptions.
   */
  describeForm?(context: FormContext): Promise<FormFacts>
  text: Bilingual<E>
  examples: readonly Example[]
  phrases?: Phrases
  /** Only called for a request in a sentence, never for an exact command. */
  toExactArguments?: ToExactArguments
  /**
   * Validates formats that the `args` schema leaves for `plan` to check, without reading the cluster. It runs before a
   * line waits for other work, and for all lines of a pasted block before any of them runs.
   *
   * @throws UserError the same error that `plan` would throw
   */
  checkValues?(context: Pick<PlanContext<z.output<S>, E>, 'args' | 'userError' | 'services'>): void
  /**
   * Returns a description of the existing item if what the command would create already exists as requested. Meant for
   * commands that would otherwise create a duplicate with the same name. It is called before `plan` for each command in
   * a pasted block.
   *
   * @param typed the arguments on the command line, as text
   */
  describeExisting?(context: PlanContext<z.output<S>, E>, typed: Order['values']): Promise<string | undefined>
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

export interface FormContext extends Pick<CommonPlanContext, 'proxmox' | 'cluster' | 'signal'> {
  /** The arguments as text. They may be incomplete or invalid. */
  values: Order['values']
  language: Language
}

/** What depends on both a form's values and the cluster. */
export interface FormFacts {
  /** The arguments that the plan would refuse, whatever their value. */
  hidden?: readonly string[]
  /** The only values that the plan accepts, by argument. */
  choices?: Record<string, readonly string[]>
  defaults?: Record<string, StatedDefault | undefined>
}

/** What an omitted argument gets. */
export interface StatedDefault {
  /** The value as a user would type it. */
  value: string
  /**
   * The choice that the value follows from, such as "as in debian-12". It keeps the hint true in Discord, whose dialog
   * can't change when the user makes another choice.
   */
  basis?: string | undefined
}

/** A category of change for which the configuration sets the number of approvals. */
export type ApprovalClass = 'drill' | 'destroys' | 'endangers' | 'access'

/**
 * Returns the approval classes that apply, based on both the command and its plan. An empty list means that the command
 * can start immediately.
 */
export function approvalClasses(
  { risk, alsoNeeds = [] }: Pick<Command, 'risk' | 'alsoNeeds'>,
  plan?: Pick<JobPlan, 'risk' | 'needs'>,
): ApprovalClass[] {
  const classes: ApprovalClass[] = [risk, plan?.risk].filter((level) => level === 'endangers' || level === 'destroys')
  if (alsoNeeds.includes('drill-approval')) classes.push('drill')
  if (alsoNeeds.includes('access-approval') || plan?.needs === 'access-approval') classes.push('access')
  return [...new Set(classes)]
}

/**
 * Looks up the item that a command deletes. In a pasted block, the command counts as done if the item is already gone.
 * @param absenceCodes the errors of `find` which mean that the item doesn't exist. Leave out those that suggest a
 *   similar name, since they point to a typo.
 */
export async function findItemToDelete<Item>(
  { caller }: { caller: Pick<Caller, 'pools'> },
  absenceCodes: readonly string[],
  find: () => Item | Promise<Item>,
): Promise<Item> {
  try {
    return await find()
  } catch (error) {
    const isAbsent = error instanceof UserError && absenceCodes.includes(error.code)
    // A user who is limited to pools must not learn what exists outside them.
    throw isAbsent && caller.pools === undefined ? error.withAlreadyDone() : error
  }
}

/**
 * Defines a chat command, whose name is the path of its file. It is a compile error if the Spanish texts don't have the
 * same keys and placeholders as the English ones, or if `text.args` is missing an argument.
 */
export function defineCommand<
  S extends z.ZodObject,
  const E extends CommandStrings & { args: Record<keyof z.output<S> & string, string> },
  const Es,
>(command: Omit<Command<S, E>, 'text' | 'scope'> & { text: WrittenTexts<E, Es>; scope?: Command['scope'] }): Command {
  return { scope: 'cluster', ...command, text: defineTexts<E, Es>(command.text) } as unknown as Command
}

/** Alternative names by language. See `CommandStrings.aliases`. */
export type Aliases = { readonly [L in Language]?: readonly string[] }

/** Describes a folder of commands. Each group is defined in `commands/GROUP/group.ts`. */
export interface Group {
  aliases?: Aliases
  text: Bilingual<{ summary: string }>
  /** Commands of other groups that this group offers too. For example, `ct` offers `vm start` as `ct start`. */
  borrows?: readonly string[]
}

export const defineGroup = (group: Group): Group => group
