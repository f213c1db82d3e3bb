/** The events that arrive from a chat (typed lines and clicks), and the services that are needed to answer them. */

import type { AuditEntry, WriteAudit } from '../core/audit.ts'
import type { Card, Outbox } from '../core/cards/outbox.ts'
import type { ApprovalClass, ChangePlan, Command } from '../core/command.ts'
import type { Conversations } from '../core/conversation.ts'
import type { Unavailable, UserError } from '../core/errors.ts'
import type { Language, Locale } from '../core/language.ts'
import type { ActionId, Message, Target } from '../core/message.ts'
import type { Enqueue, Order, PendingOrders } from '../core/order.ts'
import type { ProxmoxPort } from '../core/ports.ts'
import type { Identity } from '../core/roles.ts'
import type { Services } from '../core/services.ts'
import type { OwnErrors } from '../syntax/error-message.ts'
import type { Alerts } from './alerts.ts'

/** Something a person typed. */
export interface TypedLine {
  /** The chat platform's id of the event. An event that is delivered again has the same one, so nothing is done twice. */
  event: string
  /** When it arrived, in milliseconds. Absent: now. */
  at?: number
  identity: Identity
  target: Target
  /** The card in whose thread it was typed. */
  thread?: string
  /** Set by earlier releases for a direct message in Discord, whose target did not show that. */
  isDirect?: boolean
  text: string
  /** The events of the lines before it in a pasted block. */
  follows?: readonly string[] | undefined
  /** See `Order`. */
  laterLines?: readonly string[]
  /** Language tags of this person on the platform (`es-EC`), the preferred one first. */
  locales: string[]
}

/** A click on a button, or a form that was sent. */
export interface Click {
  event: string
  /** When it arrived, in milliseconds. Absent: now. */
  at?: number
  identity: Identity
  target: Target
  card: string
  action: ActionId
  /** The `plan` of the button. */
  plan?: string
  values?: Record<string, string>
  /** Nobody has clicked: the countdown of the question with this version has ended. */
  countdown?: { version: number }
  /** Nobody has clicked: the wait of a requester who decides alone has ended, at this time. See solo-wait.ts. */
  soloFrom?: number
  /** Nobody has clicked: the work that this card's order waits for has ended. See wait.ts. */
  endsWait?: true
  locales: string[]
}

/** What a click on a card does. */
export interface CardClick {
  /** The command that would do the same, for the answer when it is refused. */
  line: string
  /** The language of the answer, if the card decides that. */
  language?: Locale['language']
  /** It only reads, or orders a job, which runs once anyway. */
  isRepeatable?: boolean
  take(): Promise<void>
}

/** Finds what a click does, if the card belongs to the feature that provides this function. */
export type CardClicks = (clicked: Click, caller: Locale, services: DispatchServices) => Promise<CardClick | undefined>

type Refusal = Pick<Card, 'message' | 'cluster' | 'seenAtSeconds'>

/** Gives a card the button for what its site still lacks, where that fits. Neither function fails. */
export interface NextSteps {
  addToResult(card: Message, order: Order, services: DispatchServices): Promise<Message>
  addToRefusal(
    answer: Refusal,
    refused: { typed: TypedLine; locale: Locale; error: Error },
    services: DispatchServices,
  ): Promise<Refusal>
}

/** What `Dispatch` needs: the services of commands, and the stores for cards, jobs and decisions. */
export interface DispatchServices extends Services {
  clusters: { names: readonly string[]; get(name: string): ProxmoxPort }
  /** The clients that remember their answers, while `readingOnce` runs. */
  planReaders?: { beganAtMs: number; get(cluster: string): ProxmoxPort }
  channels: {
    clusterOf(target: Target): string | undefined
    languageOf(target: Target): Language | undefined
    /** The channels that take commands, if the configuration limits them. */
    taken(): readonly Target[] | undefined
    /** The channels for messages about this cluster. */
    posts(cluster: string): readonly Target[]
  }
  /** Absent for the simulated cluster of a student, which has no other clusters and no channels. */
  alerts?: Alerts
  /** Asked in this order; the first that knows the card takes the click. */
  cardClicks: readonly CardClicks[]
  nextSteps: NextSteps
  enqueue: Enqueue
  audit: WriteAudit
  outbox: Outbox & { find(key: string): Promise<(Card & { version?: number }) | undefined> }
  pendingOrders: PendingOrders
  conversations: Conversations
  /** What `thread` is in a line that is typed below this card, where the chat has its own ids for threads. */
  threadBelow?(card: string): Promise<string | undefined>
  /**
   * Makes a change that is no job, once for this card: not again after a crash, nor when somebody puts a handled event back
   * into Redis.
   * @param about the change, for the audit trail
   */
  once(about: Omit<AuditEntry, 'kind'> & { card: string }, change: () => Promise<void>): Promise<void>
  /** Adds to the plan of each change. The lab of a student names what it costs in the exam. */
  amendPlan?(plan: ChangePlan, order: Order, command: Command): ChangePlan
  /** Called for each change once it is agreed, before it is queued or made. The lab of a student keeps them for the course. */
  observeChange?(order: Order, plan: ChangePlan): Promise<void>
  /** How many other people must approve a command of this class. */
  approvals(approvalClass: ApprovalClass): number
  /** The commands whose confirmation is a countdown. Only the teachers of a class have any, so no real cluster changes by silence. */
  countdowns?: { paths: readonly string[]; clickLater(click: Click, delayMs: number): Promise<void> }
  /** A requester whom nobody could approve may confirm again after this time. Absent: never. */
  soloMs?: number | undefined
  /** Such a requester types the name of the target instead, and does not wait. */
  isSoloByName?: boolean | undefined
  /** Puts an event into the inbox for later. Only the bot has it, because no other process takes clicks. */
  clickLater?(click: Click, delayMs: number): Promise<void>
  /** Translates an error of a client, such as the one for Proxmox. An error that it does not know is a bug in Quorum. */
  explain(error: unknown): UserError | Unavailable | undefined
  /** Other words for the error, if its cluster does not answer because it was shut down. */
  explainOutage(error: UserError | Unavailable, locale: Locale): Promise<OwnErrors>
  /** Logs a bug and returns the id to find it in the log. */
  report(error: unknown, about: Record<string, unknown>): string
  hash(value: unknown): string
  now(): number
  defaultTz: string
  /** Milliseconds that a confirmation or approval stays open. */
  decisionTimeoutMs: number
}
