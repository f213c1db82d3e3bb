/**
 * Types for the stages that a command goes through on its way from the chat to a worker.
 *
 * A command line is parsed into an `Order` (the user's request). While the order waits for a form, a confirmation, an
 * approval or other work, it is wrapped in a `PendingOrder` (see cards/pending-order.ts). Once it may run, it is queued
 * as an `OrderedJob`, which adds what the command's plan has decided.
 *
 * Orders and jobs are stored in Redis, so renaming a property requires a migration.
 */

import type { Language } from './language.ts'
import type { ActionId, Field, Target } from './message.ts'
import type { Identity, PoolScope, Role } from './roles.ts'

/**
 * A user's request to run one command, as it is passed from the parser to the worker.
 *
 * An order is plain JSON, so that it can be stored while it waits. It contains no permissions, because we look those up
 * each time they are needed.
 */
export interface Order {
  /**
   * The key of the order's chat card. It is derived from the chat's event ID, so a redelivered message is the same
   * order.
   */
  card: string
  /** The name of the command, such as `vm stop`. */
  path: string
  /** The command's arguments as text, keyed by argument name. */
  values: Record<string, string>
  /** The `defaults` of the plan that users were shown. Later plans get them as if they had been typed. */
  defaults?: ArgumentDefaults | undefined
  /** The number of earlier jobs for this order. A retry is a new job, and so is a plan that was confirmed again. */
  run?: number

  /** The whole command line as the user typed it, without its secrets (see orders/intake.ts). */
  line: string
  /** The command line including the values from the order's form. Set once the form has been submitted. */
  formLine?: string
  /** If the user pasted a block of several commands, the card keys of the commands before this one. */
  follows?: readonly string[]
  /**
   * If the user pasted a block of several commands, the command lines after this one. Empty for the last command of a
   * block, and undefined outside a block.
   */
  laterLines?: readonly string[]
  /** Whether the user only wants to see the plan, without running it. */
  explain?: boolean
  /** Set if Quorum chose the argument values. The user must then confirm the order even if it isn't risky. */
  isProposed?: true
  /** The button that created this order. It is hidden on its card once the change has been accepted. */
  pressed?: PressedButton

  /** The name of the cluster to act on, or an empty string if the command doesn't need a cluster. */
  cluster: string
  /** Set if the command affects the whole installation. See `Command.scope`. */
  everything?: true
  /** The guests and pools that the order acts on. Only looked up if some user's role is limited to pools. */
  within?: PoolScope
  /** The guests that the order refers to. Set once the order starts waiting for a user or a worker. */
  seen?: SeenGuests
  /** Where the latest plan places a guest. Set once the order has become a job. */
  placement?: GuestPlacement | undefined

  requester: Identity
  /** The requester's display name for cards. Stored here because only the bot knows the chat platform's names. */
  requesterName?: string
  /**
   * When the message arrived, in milliseconds since the epoch. For a scheduled job, this is the scheduled time instead.
   *
   * Cluster changes after this time may have been made by this order's job. That holds even if Redis lost the later
   * data, so that the message is handled and confirmed a second time.
   */
  askedAt: number
  /**
   * When a user submitted the order's form or answered its question, in milliseconds since the epoch. The order takes
   * its place among the waiting orders at that time.
   */
  answeredAt?: number
  /** The time given with `at:`, in milliseconds since the epoch. If omitted, the job is queued immediately. */
  dueAtMs?: number

  /** The channel in which the command was typed. */
  target: Target
  /** The key of the card in whose thread the command was typed, if any. */
  thread?: string
  /** The language and time zone to use for the order's card. */
  language: Language
  tz: string
}

/** The values that a plan chose for omitted arguments, as a user would type them. */
export type ArgumentDefaults = Readonly<Record<string, string | undefined>>

/** The hashes of a plan's parts, by names such as `config.memory`. */
export type PartHashes = Record<string, string>

/** What a card showed of a plan, and what that plan was based on. See orders/plan-changes.ts. */
export interface ShownPlan {
  /** When the plan was shown, in milliseconds since the epoch. */
  atMs: number
  language: Language
  hash: string
  title: string
  fields: Pick<Field, 'name' | 'value'>[]
  warnings: string[]
  /** The plan's approval classes. */
  classes: string[]
  /** Copied from `JobPlan.dangers`. */
  dangers?: readonly string[] | undefined
  work: PartHashes
  facts: PartHashes
}

/** A button that runs a command, and the key of the card that shows it. */
export interface PressedButton {
  card: string
  action: ActionId
}

/** Where a plan places a new or migrated guest. Other plans account for it until Proxmox lists the guest there. */
export interface GuestPlacement {
  name: string
  memoryBytes: number
  /** The chosen node, followed by the alternatives that may be chosen when the order is planned again. */
  nodes: string[]
  /**
   * How to choose among `nodes`:
   *
   * - `usual`: the first node, unless other guests are about to fill it.
   * - `emptiest`: the node with the most free memory.
   */
  prefers: 'usual' | 'emptiest'
  /** The storages for the guest's new disks, such as `nas`, or `pve1/local-lvm` for one that isn't shared. */
  storages?: string[]
}

/**
 * Removes the alternative nodes from a placement. The chosen node must not change once users have been asked about it
 * or the job has started.
 */
export const withoutOtherNodes = (placement: GuestPlacement): GuestPlacement => ({
  ...placement,
  nodes: placement.nodes.slice(0, 1),
})

/** The approvals of an order. The requester's own confirmation doesn't count as an approval. */
export interface Approved {
  approvedBy: Identity[]
  /** The channel in which each approver clicked. Their role in that channel is checked again before the job runs. */
  approvedIn?: Record<Identity, Target>
}

/**
 * The nodes that a job takes down and brings back, and the guests that were on them. Other jobs must leave these alone
 * until the job ends, and also HA, Ceph and the cluster's membership.
 */
export interface ReservedNodes {
  nodes: readonly string[]
  vmids: readonly number[]
}

/** An order that has been turned into a job. This is what the worker process receives. */
export interface OrderedJob extends Order, Approved {
  id: string
  worker: string
  payload: unknown

  /** The hash of the plan that the job was ordered with. Undefined if the job wasn't planned by a command. */
  plan?: string
  shown?: ShownPlan
  /**
   * For a scheduled job without `shown`, the hashes of its plan's `essentialState`. Records in version 3 of the storage
   * format have a single hash for all of them.
   */
  essentials?: Record<string, string> | string | undefined
  /** Whether a user had to confirm the job. */
  isConfirmed?: boolean
  /** Copied from `JobPlan.isCumulative`. */
  isCumulative?: boolean | undefined
  /** Copied from `JobPlan.dangers` of the plan that was confirmed. */
  dangers?: readonly string[] | undefined
  /** Whether `JobPlan.reserves` is `ha`. */
  usesHa?: boolean | undefined
  /** The nodes of `JobPlan.reserves`, if it has any. Any job may set this, whatever its stored name suggests. */
  drilled?: ReservedNodes | undefined
  /** The job's start deadline, in milliseconds since the epoch. If omitted, it must start within a day. */
  startBy?: number
  /** The role that the plan requires of the requester, if it is higher than the command's role. */
  role?: Role

  /** Set if only the requester sees the job's result. */
  isPrivate?: true

  /** The buttons on other cards that offer what this job does. They are hidden like the one that was `pressed`. */
  offeredButtons?: readonly PressedButton[]

  /** The title of the job's card. */
  title: string
  /** The fields of the job's card. */
  shows: Field[]
  /** The warnings of the plan that stay on the card once the job has succeeded. */
  lastingWarnings?: string[]
  /** For a job that logs in as root, the equivalent shell commands to show if the login isn't possible. */
  shellLines?: string[] | undefined
  /** The node that runs the job. */
  node: string
  /** When the job was ordered (or is due, if scheduled), in seconds on the clock of `node`. */
  since: number
}

/** Returns the buttons that are hidden while a job runs, and come back if it fails or is cancelled. */
export const listHiddenButtons = ({ pressed, offeredButtons = [] }: OrderedJob): PressedButton[] =>
  pressed ? [pressed, ...offeredButtons] : [...offeredButtons]

/**
 * The value of `node` for a job that starts while its cluster may be powered off. Such a job is timestamped with
 * Quorum's clock instead of a node's.
 */
export const noNode = ''

/** Returns 0 for an order's first job, 1 for its first retry, and so on. A plan that was confirmed again counts too. */
export const retryNumberOf = ({ run = 0 }: Pick<Order, 'run'>): number => run

/**
 * Returns the ID of an order's job, such as `j-1` for the card `c-1`. Retries get their own IDs: `j-1-r1`, `j-1-r2`.
 */
export const jobIdOf = ({ card, run = 0 }: Pick<Order, 'card' | 'run'>): string =>
  `j-${card.replace(/^[a-z]-/, '')}${run === 0 ? '' : `-r${run}`}`

/** Adds a job to the queue. Adding the same job ID twice creates only one job. */
export type Enqueue = (job: OrderedJob) => Promise<{ added: boolean; position: number }>

/** The guests that had these VMIDs at a given time. Renaming, migrating or restoring a guest keeps its identity. */
export interface SeenGuests {
  vmids: number[]
  /** When the guests were seen, in seconds on the cluster's clock. */
  atSeconds: number
  /** The name of the guests' snapshot, if the order also refers to one. */
  snapshot?: string | undefined
  /**
   * The guests that didn't have that snapshot when users were asked. Proxmox's times are whole seconds, so `atSeconds`
   * can't tell whether a snapshot of that very second was taken before the question or after it.
   */
  withoutSnapshot?: number[] | undefined
}
