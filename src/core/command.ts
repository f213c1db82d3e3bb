/**
 * The contract of the files in commands/. A command never changes a cluster: it reads it and returns a plan, which is an answer,
 * a job for a worker, or a small change of Quorum's own data. Roles, confirmations and approvals are applied to that plan by
 * src/orders/, the same way for every command. The plan may be made several times, such as again before its job starts.
 */

import type { z } from 'zod'
import type { Inventory, NamedGuest } from './conversation.ts'
import type { ErrorText, UserError, UserErrorFactory } from './errors.ts'
import type { Bilingual, Language, Locale, Translate, WrittenTexts } from './language.ts'
import type { Field, Message } from './message.ts'
import type { DrillTargets, GuestPlacement, Order } from './order.ts'
import type { Permission } from './permissions.ts'
import type { ProxmoxPort } from './ports.ts'
import type { Identity, RequiredRole, Role } from './roles.ts'
import type { JobRequest, Worker } from './worker.ts'

/**
 * `reads` answers at once; `changes` shows the plan and runs; `endangers` wants a confirmation;
 * `destroys` wants a confirmation and an approval.
 */
export type Risk = 'reads' | 'changes' | 'endangers' | 'destroys'

export interface CommandStrings {
  summary: string
  args: Record<string, string>
  /** The command's own sentences, with `{places}`. */
  strings?: Record<string, string>
  /** Why it refuses, by code: what, and the next step. */
  errors?: Record<string, ErrorText>
}

export interface Example {
  input: string
  /** The worker that the plan hands the job to. */
  plans?: string
  /** The code it refuses with. */
  refuses?: string
  /** It answers at once. */
  answers?: true
  /** It opens a form for the arguments that are missing. */
  asks?: true
}

/**
 * How people ask for a command when they do not know its name. `(a|b)` is either word, and `{guest}` is a place for a value of
 * that kind (`EntityKind`). `{colleague}` takes only a name in the team or a mention, and `{person}` any unknown word too.
 * A phrase that ends with `?` is also understood in a question. A pair gives the arguments that the phrase implies.
 * Word order, articles and synonyms are the resolver's job, and each phrase is a test.
 */
export type Phrase = string | readonly [phrase: string, args: string]

export interface Phrases {
  en: readonly Phrase[]
  es: readonly Phrase[]
  /** Although its risk is `reads`, the command changes something of the person's own, so it waits for a click. */
  isChange?: true
  /** Values for required arguments that people leave out of a sentence. An exact line gets a form instead. */
  defaults?(now: { atMs: number; tz: string }): Record<string, string>
  /** Words that add nothing to a request for this command, separated by commas: "use" in "create a vm and use debian.iso". */
  fillers?: Readonly<Record<Language, string>>
  settle?: Settle
}

/**
 * Works out the exact arguments from values as people say them, such as `cores:+2` or `guest:web,db`.
 * @returns with `path` if another command does that, and with `next` for what must be done afterwards, one at a time
 */
export type Settle = (
  values: Readonly<Record<string, string>>,
  named: { inventory: Inventory; guests: readonly NamedGuest[] },
) => { path?: string; values: Readonly<Record<string, string>>; next?: Record<string, string>[] }

/** What a command answers with instead of a job. Without a state it is grey (`info`), and claims nothing. */
export type Answer = Partial<Message> & {
  title: string
  /** Set by `answerPrivately`. It is part of the answer, so that code which adds to an answer keeps it private. */
  isPrivate?: true
}

/** The same thing by hand: shown by `--explain`, so that students learn and auditors can read. */
export interface Explanation {
  /** As `qm`, `pvesh`, `pvecm`, `ha-manager` would be called. */
  shell: string[]
  /** As clicks in the web interface, one step a line. */
  clicks: string[]
}

export interface RunPlan {
  kind: 'run'
  job: JobRequest
  /** What will happen, in one line: "Start VM 100 (web1)". */
  title: string
  /** The title of the card from when the job begins: "Starting VM 100 (web1)". Absent: `title`. */
  running?: string
  /** The plan's values, defaults included. */
  fields: Field[]
  warnings: string[]
  explain: Explanation
  /** The node that will do it: its clock dates the job. */
  node: string
  /** The value that the plan has chosen for the argument `node` by the load of the moment. An offer keeps it until it is answered. */
  chosenNode?: string
  placement?: GuestPlacement | undefined
  /** What the plan was computed from; a confirmation or approval holds only while it stays the same. */
  state: unknown
  /** Earlier values of `state` that only had more warnings. People who agreed to one of these are not asked again. */
  riskierStates?: readonly unknown[]
  /** The payload and `state` without what changes by itself over days. A scheduled job runs if these are the same when it is due. */
  essentials?: unknown
  /** What this plan risks beyond its command's risk. It adds to what is asked of people, and never takes away. */
  risk?: Risk
  /** A class of approvals that this plan needs although its command does not always. */
  approval?: 'access' | undefined
  /** What this plan asks of its requester beyond its command's role. */
  role?: Role
  /** Why it will most likely fail. Typed exactly it is tried anyway, but it is never offered. */
  obstacle?: UserError | undefined
  /** Planned again, it would add once more what it has added, such as 10 GiB to a disk. Its job cannot be retried. */
  isCumulative?: boolean | undefined
  /** HA carries it out, so it must not run beside a change of HA. */
  usesHa?: boolean | undefined
  /** For a drill: what other work must leave alone while its job is unfinished. */
  drilled?: DrillTargets | undefined
}

/** Something small that is done at once, without a job: a change of Quorum's own data, or a use of a VM's console. */
export interface ActPlan {
  kind: 'act'
  title: string
  fields: Field[]
  warnings: string[]
  explain: Explanation
  /** What this plan risks beyond its command's risk: it then waits for people as a job would, and the last click does it. */
  risk?: Risk
  /** A class of approvals that this plan needs although its command does not always. */
  approval?: 'access' | undefined
  /** What the plan was computed from, if it waits for people. See `RunPlan`. */
  state?: unknown
  /** Only the requester sees the result. If people have confirmed it, their card keeps all but the picture and the buttons. */
  isPrivate?: true
  /**
   * Makes the change and returns the card, which must name its state. If the bot is killed meanwhile, this is called
   * again with the same `once`.
   */
  act(once: string): Promise<Message>
}

/** A plan that changes something: by a job, or at once. */
export type ChangePlan = ActPlan | RunPlan

export type Plan = { kind: 'answer'; answer: Answer } | ChangePlan

export const answer = (message: Answer): Plan => ({ kind: 'answer', answer: message })

/** An answer that only its asker sees, with its files. Where a chat cannot do that, it is not sent and the asker is told. */
export const answerPrivately = (message: Answer): Plan => answer({ ...message, isPrivate: true })

export const planJob = (
  job: JobRequest,
  plan: Omit<RunPlan, 'kind' | 'job' | 'warnings' | 'state'> & { warnings?: string[]; state?: unknown },
): Plan => ({ kind: 'run', job, warnings: [], state: null, ...plan })

/** Runs without asking, unless the command or this plan has a higher risk than `changes`. */
export const planAction = (plan: Omit<ActPlan, 'kind' | 'warnings'> & { warnings?: string[] }): Plan => ({
  kind: 'act',
  warnings: [],
  ...plan,
})

export interface Caller {
  identity: Identity
  role: Role | undefined
  /** Its role is limited to these pools; absent: it is not. */
  pools?: readonly string[] | undefined
  language: Language
  /** IANA time zone; times are shown in it. */
  tz: string
}

export interface PlanContext<A, E extends CommandStrings> {
  args: A
  /** Absent for commands with `cluster: false`. */
  proxmox: ProxmoxPort
  cluster: string
  caller: Caller
  channel: string
  /** The card in whose thread it was typed. */
  thread?: string | undefined
  /** The job will run later, so the cluster need not be ready for it yet. It is planned again then. */
  isForLater?: boolean
  /** The nodes that an earlier plan of this order has left to choose from. */
  plannedNodes?: readonly string[] | undefined
  /** The command as it was found: `ct start` runs the file of `vm start`. */
  path: string
  /** The command's own words in the asker's language. */
  translate: Translate<E['strings']>
  /** Makes one of the command's own errors. */
  userError: UserErrorFactory<E['errors']>
  /** Jobs, people, and what Quorum keeps about the cluster. */
  services: Services
  signal: AbortSignal
}

/** The context of any command, for shared code that uses none of that command's own texts. */
export type CommonPlanContext<Args = unknown> = Omit<PlanContext<Args, CommandStrings>, 'translate' | 'userError'>

/** src/app/services.ts and the modules in src/app/features/ list them. */
export type Services = import('./services.ts').Services

/** Returns the card with what its reader must know first. It asks nothing of Proxmox. See orders/lead.ts. */
export type Lead = (card: Message, about: { cluster: string; locale: Locale; services: Services }) => Promise<Message>

/** Words that run a command at once, but only in a certain situation. See orders/shortcuts.ts. */
export interface Shortcut {
  matches(text: string): boolean
  /** The exact line, if the cluster is in that situation. */
  findLine(place: {
    cluster: string
    incidentOfThread: string | undefined
    services: Services
  }): Promise<string | undefined>
}

export interface Command<S extends z.ZodObject = z.ZodObject, E extends CommandStrings = CommandStrings> {
  /** Other groups that have this command too: `vm start` is also `ct start`. */
  also?: readonly string[]
  aliases?: Aliases
  /** The role that may request the command and approve it. */
  role: RequiredRole
  /** Only this higher role may request it; `role` still approves. Its plans name it too, so that their jobs store it. */
  requesterRole?: Role
  risk: Risk
  /** What some of its plans ask for beyond `role` and `risk`. It is only shown in the help: the plans enforce it. */
  somePlansNeed?: readonly ('approval' | 'admin')[]
  /**
   * A class of approvals in addition to those of its risk: `drill` breaks something on purpose, `access` changes rights. The
   * command then always needs a confirmation, and as many approvals as are configured for the class (one by default).
   */
  approval?: 'drill' | 'access'
  /** A command that asks nothing of a cluster, such as `help`, says `cluster: false`. */
  cluster?: false
  /**
   * It is about the whole installation, such as the on-call rotation. A role that is limited to clusters, channels or pools
   * does not reach it.
   */
  everything?: true
  /**
   * How far a role that is limited to pools reaches with it. The arguments that say where it acts, all of them: the pools of
   * those guests and the pools that are named must be the role's. `shown`: it shows only what lies in those pools. Absent:
   * such a role does not reach it.
   */
  pools?: 'shown' | readonly (keyof z.output<S> & string)[]
  /** The Proxmox privileges that its plan needs on the read token. Workers declare those of the acting token. */
  permissions?: readonly Permission[]
  /** Its plan is made from a file that only the bot's machine may have, so a worker does not make it again. */
  isPlannedOnce?: true
  /** It takes no `at:`, because each of its jobs needs a person. Where only some do, their worker says so: `needsPerson`. */
  needsPerson?: true
  /** Typed without arguments in the thread of an incident, it gets that incident as its argument `incident`. */
  takesIncidentOfThread?: true
  /** The workers that run its jobs. They are needed here only where no example can show them. */
  workers?: readonly Pick<Worker, 'permissions'>[]
  /** What it changes and uses beyond what the kinds of its arguments show, such as `node:{node}`. See work/subjects.ts. */
  subjects?: { changes?: readonly string[]; uses?: readonly string[] }
  /** Without this argument it only shows the present state, and so waits for nothing. */
  readsWithout?: keyof z.output<S> & string
  /** The commands that it overrules or helps along, and so never waits for. */
  overtakes?: readonly string[]
  /** For a command that is urgent, or changes nothing in the cluster: the only commands that it waits for. */
  waitsOnlyFor?: readonly string[]
  args: S
  /** Arguments that may be given without their name, in order; at most three. */
  positionals?: readonly (keyof z.output<S> & string)[]
  /** The optional arguments that its form shows before "More". Absent: the positionals, or without any its first arguments. */
  mainArguments?: readonly (keyof z.output<S> & string)[]
  /**
   * Arguments that others make necessary: an NFS storage wants a server. `values` is what was typed. The form asks for them
   * as for any that is missing, and leaves out those that `values` make meaningless.
   */
  dependentArguments?(values: Readonly<Record<string, string>>): DependentArguments<keyof z.output<S> & string>
  text: Bilingual<E>
  examples: readonly Example[]
  phrases?: Phrases
  shortcut?: Shortcut
  lead?: Lead
  /**
   * Checks the formats that `args` leaves to the plan, without reading the cluster. A pasted block is checked with this
   * before any of its lines runs.
   * @throws UserError the same as `plan` would
   */
  checkValues?(context: Pick<PlanContext<z.output<S>, E>, 'args' | 'userError'>): void
  /**
   * For a command whose plan would make a second thing of the same name. It is called before `plan` for a line of a
   * pasted block, and returns a description of what exists already as the line asks for it.
   * @param typed the arguments that the line has, as text
   */
  describeExisting?(context: PlanContext<z.output<S>, E>, typed: Order['values']): Promise<string | undefined>
  /**
   * For a command that deletes something: the error codes which say that the thing does not exist. In a pasted block,
   * such a line counts as done. Leave out the codes that suggest a similar name, since those point to a typo.
   */
  absentErrors?: readonly string[]
  /** A read-only look at the cluster: answers, throws `UserError`, or returns the job. Chat wants it well within 3 s. */
  plan(context: PlanContext<z.output<S>, E>): Promise<Plan> | Plan
}

export interface DependentArguments<Name extends string = string> {
  required: readonly Name[]
  /** They would mean nothing. */
  hidden: readonly Name[]
}

/** What the configuration counts approvals for. */
export type ApprovalClass = 'drill' | 'destroys' | 'endangers' | 'access'

/**
 * The classes that a command belongs to: by its risk, by that of the plan at hand, and the one that it declares. None: it
 * begins at once.
 */
export function approvalClasses(
  { risk, approval }: Pick<Command, 'risk' | 'approval'>,
  plan?: Pick<RunPlan, 'risk' | 'approval'>,
): ApprovalClass[] {
  const byRisk = [risk, plan?.risk].filter((level) => level === 'endangers' || level === 'destroys')
  const declared = [approval, plan?.approval].filter((approvalClass) => approvalClass !== undefined)
  return [...new Set([...byRisk, ...declared])]
}

/**
 * Other words for a command's or a group's own, by the language they belong to: `estado` for `status`. Accents may be left
 * out. A line that is typed with one of them is answered in its language.
 */
export type Aliases = { readonly [L in Language]?: readonly string[] }

/**
 * Defines one chat command. Its file's path is its name. The Spanish texts must have the keys and placeholders of the English
 * ones, and `text.args` must name each argument: both are compile errors otherwise.
 */
export function defineCommand<
  S extends z.ZodObject,
  const E extends CommandStrings & { args: Record<keyof z.output<S> & string, string> },
  const Es,
>(command: Omit<Command<S, E>, 'text'> & { text: WrittenTexts<E, Es> }): Command {
  return command as unknown as Command
}

/** What a folder of commands is about: `commands/GROUP/group.ts`. */
export interface Group {
  aliases?: Aliases
  text: Bilingual<{ summary: string }>
}

export const defineGroup = (group: Group): Group => group
