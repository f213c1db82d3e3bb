/**
 * Types for the events that arrive from a chat platform (typed messages and clicks) or from Quorum itself (timers), and
 * for the services that the dispatcher needs to handle them.
 */

import type { AuditEntry, WriteAudit } from '../core/audit.ts'
import type { Card, Outbox } from '../core/cards/outbox.ts'
import type { PendingOrder, PendingOrders } from '../core/cards/pending-order.ts'
import type { ApprovalClass } from '../core/command.ts'
import type { Conversations, Turn } from '../core/conversation.ts'
import type { Unavailable, UserError } from '../core/errors.ts'
import type { Language, Locale } from '../core/language.ts'
import type { ActionId, Message, Target } from '../core/message.ts'
import type { Enqueue, Order } from '../core/order.ts'
import type { Identity } from '../core/roles.ts'
import type { Services } from '../core/services.ts'
import type { ParsedLine } from '../syntax/parse-line.ts'
import type { Alerts } from './alerts.ts'
import type { LimitedClusters } from './limited-clusters.ts'
import type { Middleware } from './middleware.ts'

/** A chat message or slash command that a user typed. */
export interface TypedLine {
  /** The chat platform's ID for the event. A redelivered event has the same ID, which lets us avoid acting twice. */
  event: string
  /** When the message arrived, in milliseconds since the epoch. Defaults to now. */
  at?: number
  identity: Identity
  target: Target
  /** The key of the card in whose thread the message was typed. */
  thread?: string
  text: string
  /** If the user pasted several commands at once, the event IDs of the lines before this one. */
  follows?: readonly string[] | undefined
  /** If the user pasted several commands at once, the text of the lines after this one. See `Order.laterLines`. */
  laterLines?: readonly string[]
  /** Set if the user entered the line's values in a dialog. If one is invalid, we show the form again. */
  isFromForm?: true
  /** The user's language tags on the platform, such as `es-EC`, in order of preference. */
  locales: string[]
}

/** One line of a message, with the result of parsing it. Pass this along instead of parsing the text again. */
export interface Line {
  typed: TypedLine
  parsed: ParsedLine
}

/** A line, and what it is. See dialog/read-message.ts. */
export type ClassifiedLine = TypedCommand | TypedSentence | TypedAnswer

/** A command. It may have a mistake that no sentence would have, such as an unknown `key:value`. */
export interface TypedCommand extends Line {
  kind: 'command'
}

/** Free text, such as "why is web down". */
export interface TypedSentence extends Line {
  kind: 'sentence'
  /** Why the text is not a command. The user sees this if we don't understand the sentence either. */
  refusal: UserError
}

/** A yes, a no or a name that answers the user's open question. */
export interface TypedAnswer extends Line {
  kind: 'answer'
  question: OpenQuestion
  /** The click on the question's card that the line stands for. */
  click: Click
}

/** A card that is waiting for the user's answer, and the turn (the user's message or click) that produced it. */
export interface OpenQuestion {
  turn: Turn
  card: Card
  /** The stored request, if the card is a form or a confirmation. */
  pending: PendingOrder | undefined
  /** Whether the user has since moved on to something else. A typed "no" still applies then, but a "yes" doesn't. */
  isLeftBehind: boolean
}

/** A button click or form submission. */
export interface Click {
  event: string
  /** When the click arrived, in milliseconds since the epoch. Defaults to now. */
  at?: number
  identity: Identity
  target: Target
  card: string
  action: ActionId
  /** The hash of the plan that the button was shown for. */
  plan?: string
  /** The submitted form values, by field name. */
  values?: Record<string, string>
  locales: string[]
}

/** An event that Quorum sends itself through the inbox, to end a wait of the order on `card`. */
export type Timer = { event: string; card: string } & (WorkEnded | SoloWaitEnded)

/** The work for which the order was waiting has finished. See waiting/wait.ts. */
interface WorkEnded {
  ends: 'wait'
}

/** A requester who has no possible approver may confirm a second time from `soloFrom`. See solo-wait.ts. */
interface SoloWaitEnded {
  ends: 'solo-wait'
  soloFrom: number
}

/** The handler for a single click on a card. */
export interface CardClick {
  /** The equivalent command line, which the error message quotes if the click is rejected. */
  line: string
  /** The language of the reply, if the card determines it. */
  language?: Locale['language']
  /**
   * Set if `take` is safe to run twice, for example because it only reads, or queues a job, which runs only once
   * anyway.
   */
  isRepeatable?: boolean
  /** Performs the click's action. */
  take(): Promise<void>
}

/** A feature's click router. Returns the handler for a click, or `undefined` if the card isn't one of the feature's. */
export type CardClicks = (clicked: Click, caller: Locale, services: DispatchServices) => Promise<CardClick | undefined>

type Refusal = Pick<Card, 'message' | 'cluster' | 'seenAtSeconds'>

/** Adds a button for the next missing setup step to a card, where appropriate. Neither method throws. */
export interface NextSteps {
  addToResult(card: Message, order: Order, services: DispatchServices): Promise<Message>
  addToRefusal(
    answer: Refusal,
    refused: { line: Line; locale: Locale; error: Error },
    services: DispatchServices,
  ): Promise<Refusal>
}

/** The services that `Dispatch` needs: those available to commands, plus the stores for cards, jobs and decisions. */
export interface DispatchServices extends Services {
  clusters: LimitedClusters
  /** Proxmox clients that cache their responses. Only defined while `readingOnce` is running. */
  planReaders?: { beganAtMs: number; clusters: LimitedClusters }
  channels: {
    clusterOf(target: Target): string | undefined
    languageOf(target: Target): Language | undefined
    /** Returns the channels in which commands are accepted, or `undefined` if the configuration doesn't limit them. */
    taken(): readonly Target[] | undefined
    /** Returns the channels to which messages about this cluster are posted. */
    posts(cluster: string): readonly Target[]
  }
  /** Undefined for a student's simulated cluster, which has no other clusters and no channels. */
  alerts?: Alerts
  /** The click routers, which are tried in order. The first that returns a handler wins. */
  cardClicks: readonly CardClicks[]
  /** What the features add to the handling of every line, plan and reply. The first one is the outermost. */
  middleware: readonly Middleware[]
  nextSteps: NextSteps
  enqueue: Enqueue
  audit: WriteAudit
  outbox: Outbox & { find(key: string): Promise<(Card & { version?: number }) | undefined> }
  pendingOrders: PendingOrders
  conversations: Conversations
  /**
   * Returns the value that `TypedLine.thread` has for replies to this card, on platforms that use their own thread IDs.
   */
  threadBelow?(card: string): Promise<string | undefined>
  /**
   * Runs a change that isn't a job, and records it as done for this card. Once recorded, the change isn't repeated
   * after a crash, or if someone puts an already handled event back into Redis.
   * @param about describes the change for the audit trail
   */
  once(about: Omit<AuditEntry, 'kind'> & { card: string }, change: () => Promise<void>): Promise<void>
  /** Returns how many other users must approve a command of this class. */
  approvals(approvalClass: ApprovalClass): number
  /**
   * How long a requester who has no possible approver must wait before confirming a second time instead. If undefined,
   * that isn't allowed.
   */
  soloMs?: number | undefined
  /** If set, a requester who has no possible approver types the target's name instead of waiting for `soloMs`. */
  isSoloByName?: boolean | undefined
  /** Puts a timer into the inbox, to fire after a delay. Only defined in the bot, which alone reads the inbox. */
  startTimer?(timer: Timer, delayMs: number): Promise<void>
  /**
   * Converts an error from a client, such as the Proxmox client, into one that can be shown to users. Returns
   * `undefined` for an unrecognized error, which indicates a bug in Quorum.
   */
  explain(error: unknown): UserError | Unavailable | undefined
  /** Logs an unexpected error and returns an ID by which it can be found in the log. */
  report(error: unknown, about: Record<string, unknown>): string
  hash(value: unknown): string
  now(): number
  defaultTz: string
  /** How long a request for confirmation or approval stays open. */
  decisionTimeoutMs: number
}
