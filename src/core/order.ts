/**
 * The data that a command becomes on its way from the chat to a worker.
 *
 * A typed line is read into an `Order`. While it waits for other work, a form, a confirmation or an approval, it is
 * part of a `PendingOrder`. Once agreed, it is queued as an `OrderedJob`, which adds what the command's plan has
 * decided.
 *
 * Pending orders and jobs are stored in Redis, so renaming a key needs a migration.
 */

import type { Language } from './language.ts'
import type { ActionId, Field, Target } from './message.ts'
import type { Identity, PoolScope, Role } from './roles.ts'

/**
 * What a person asked for: one line of text once its command is found, unchanged from the parser to the worker. Plain JSON,
 * so that it can be stored while it waits. It holds no rights: those are looked up each time they are needed.
 * `docs/develop/architecture.md` shows its way.
 */
export interface Order {
  /** The key of the card that answers it, made from the chat's event id: a line delivered twice is one order. */
  card: string
  /** The command: `vm stop`. */
  path: string
  /** The arguments as text, by name. */
  values: Record<string, string>
  /** How many jobs it has had before: a retry is a job of its own, and so is a plan that was confirmed again. */
  run?: number

  /** The whole line as it was typed. */
  line: string
  /** The line with the values of its form, once that was sent. */
  formLine?: string
  /** The cards of the lines before it in a pasted block. */
  follows?: readonly string[]
  /**
   * The lines after it in its pasted block, without secrets. Every line of a block has this; for the last it is empty.
   */
  laterLines?: readonly string[]
  /** The person wants to see the plan only. */
  explain?: boolean
  /** Quorum has chosen its values, so the person confirms it whatever its risk. */
  isProposed?: true
  /** The button that gave this order. Its card stops offering it once the change is accepted. */
  pressed?: PressedButton

  /** It is empty for commands that concern no cluster. */
  cluster: string
  /** It is about the whole installation; see `Command`. */
  everything?: true
  /** The guests and pools that it acts on; known only where somebody's role is limited to pools. */
  within?: PoolScope
  /** The guests that it means, from the moment that it waits for people or for a worker. */
  seen?: SeenGuests
  /** Where its latest plan puts a guest, from the same moment. */
  placement?: GuestPlacement | undefined

  requester: Identity
  /** For cards. It travels with the order, because only the bot knows the names that a chat platform shows. */
  requesterName?: string
  /**
   * When the message arrived, in milliseconds. What a job has caused since then may be its own, also if the message is handled,
   * and confirmed, again because Redis has lost what came after it. A job with a time counts as asked for at that time.
   */
  askedAt: number
  /** When somebody answered its form or question, in milliseconds. It takes its place among waiting orders then. */
  answeredAt?: number
  /** The time that `at:` names, in milliseconds. Without one, its job is queued at once. */
  dueAtMs?: number

  /** The channel, and the card in whose thread the line was typed. */
  target: Target
  thread?: string
  /** The language and the time zone in which the card is written. */
  language: Language
  tz: string
}

/** A button that runs a command, and the key of the card that shows it. */
export interface PressedButton {
  card: string
  action: ActionId
}

/** Where a plan puts a new or migrated guest. Other plans count it while Proxmox does not show it. */
export interface GuestPlacement {
  name: string
  memoryBytes: number
  /** The chosen node, followed by those that the next plan may choose instead. */
  nodes: string[]
  /** `usual`: the first node, unless other guests are about to fill it. `emptiest`: the one with the most free memory. */
  prefers: 'usual' | 'emptiest'
  /** The storages that get its new disks: `nas`, or `pve1/local-lvm` for one that is not shared. */
  storages?: string[]
}

/** The node stays once people have been asked about it, or the job has begun. */
export const settlePlacement = (placement: GuestPlacement | undefined): GuestPlacement | undefined =>
  placement && { ...placement, nodes: placement.nodes.slice(0, 1) }

/** Who approved an order. The requester's own confirmation is no approval. */
export interface Approved {
  approvedBy: Identity[]
  /** The channel in which each of them clicked: their role there is checked again before the job runs. */
  approvedIn?: Record<Identity, Target>
}

/** An order that waits for a click on its card or, with the kind `wait`, for other work. */
export interface PendingOrder extends Approved {
  kind: 'form' | 'confirm' | 'approve' | 'wait'
  order: Order

  /** The cards of the orders that it waits for. */
  waitsFor?: readonly string[]
  /** Those of them without which it would be refused. It waits for these even while they ask a question. */
  needs?: readonly string[]
  /** The guests that it waits for in jobs on many guests, as subjects and by the card of each job. */
  heldGuests?: Record<string, readonly string[]>
  /** The cards of the unanswered questions that it waits for, directly or through other orders. */
  heldBy?: readonly string[]
  /** The click that has answered its question. It is handled again when the order's wait is over. */
  answer?: DeferredAnswer | undefined
  /** When it asked for its confirmation, in milliseconds. Work that is started later may be a precaution against it. */
  questionAt?: number
  /** Its plan is being carried out, so only its job can still be cancelled. */
  hasBegun?: true

  /** Hash of the plan that people see on the card; a form has none. */
  plan?: string
  /**
   * The requester has confirmed and nobody else could approve: they may confirm a second time from `from` on (milliseconds
   * since the epoch). `event` is the first click, which does not count twice.
   */
  solo?: { from: number; event: string }
  /** Nobody else could approve, so the requester confirms by typing this name of the target. */
  nameToType?: string
  /** Milliseconds since the epoch. */
  expiresAt: number
  /** Counts the changes, from 1: of two clicks at once only one is stored. */
  version: number
}

/** A click on Confirm or Approve that had to wait for other work, with the kind of question that it answers. */
export interface DeferredAnswer {
  to: 'confirm' | 'approve'
  event: string
  identity: Identity
  target: Target
  action: ActionId
  /** The name of the target, where the requester has typed it to confirm. */
  values?: Record<string, string>
}

/** The click that ended the waiting. */
export interface Decision {
  by: Identity
  /** Milliseconds since the epoch. */
  at: number
  /** The order has ended without being carried out. */
  isDropped?: true
}

/** Stores the orders that wait, by card, across restarts. Entries are signed: a forged or altered one is not found. */
export interface PendingOrders {
  find(card: string): Promise<PendingOrder | undefined>
  /** The orders of one account that wait for a form, a decision or other work. */
  listOf(requester: Identity): Promise<PendingOrder[]>
  /** Everybody's orders that wait for other work, oldest first. */
  listWaiting(): Promise<PendingOrder[]>
  /** Stores a version if the one before it is still the newest (none, for version 1). Returns whether it was stored. */
  save(pending: PendingOrder): Promise<boolean>
  /**
   * Ends the waiting if this version is still the newest. Of several callers, exactly one gets true.
   * @param decision whose click it was, for people who click later
   */
  remove(pending: PendingOrder, decision?: Decision): Promise<boolean>
  decisionOf(card: string): Promise<Decision | undefined>
}

/** The nodes that a drill breaks, and the guests whose recovery it measures. */
export interface DrillTargets {
  nodes: readonly string[]
  vmids: readonly number[]
}

/** An order that has become a job: what the worker gets. */
export interface OrderedJob extends Order, Approved {
  id: string
  worker: string
  payload: unknown

  /** The hash of the plan that it was ordered with, if a command has planned it. */
  plan?: string
  /** For a job with a time: the hashes of its plan's `essentials`, if it has any. Format 3 stored one for them all. */
  essentials?: Record<string, string> | string | undefined
  /** Somebody had to confirm it. */
  isConfirmed?: boolean
  /** These two are copied from its `RunPlan`. */
  isCumulative?: boolean | undefined
  usesHa?: boolean | undefined
  /** Copied from the `RunPlan` of a drill. */
  drilled?: DrillTargets | undefined
  /** The latest time at which it may begin, in milliseconds. Without one, it must begin within a day. */
  startBy?: number
  /** The role that the plan asks of the requester, where that is more than the command's. */
  role?: Role

  /** Title and fields of the card. */
  title: string
  shows: Field[]
  /** For a job that logs in as root: what its plan does in a shell, in case that login is impossible. */
  shellLines?: string[] | undefined
  /** The node that runs it, and that node's clock when it was ordered, in seconds. */
  node: string
  since: number
}

/** The `node` of a job that begins while its cluster may be off. No node is asked for the time: the job is dated by Quorum's clock. */
export const noNode = ''

/** The id of the job that an order becomes. Its retries have ids of their own: `j-1`, `j-1-r1`, `j-1-r2`. */
export const jobIdOf = ({ card, run = 0 }: Pick<Order, 'card' | 'run'>): string =>
  `j-${card.replace(/^[a-z]-/, '')}${run === 0 ? '' : `-r${run}`}`

/** Queues a job. The same id twice is one job. */
export type Enqueue = (job: OrderedJob) => Promise<{ added: boolean; position: number }>

/** The guests that had these VMIDs at one moment. They stay the same when they are renamed, migrated or restored. */
export interface SeenGuests {
  vmids: number[]
  /** On the cluster's clock. */
  atSeconds: number
  /** The name of a snapshot of theirs that is meant too. */
  snapshot?: string | undefined
}
