/**
 * The interface for showing messages in a chat. Code never posts a message directly. Instead, it puts the latest state
 * of a card into the outbox.
 *
 * A card is a chat message with a key. Putting the same key again edits that message, for example from "queued" to
 * "running" to the result. `src/engine/messaging` stores and delivers the cards.
 */

import { isDirectMessage } from '../direct-messages.ts'
import type { Language } from '../language.ts'
import type { Audience, Message, Target } from '../message.ts'
import type { ArgumentDefaults, Order, PressedButton, ShownPlan } from '../order.ts'
import type { Identity } from '../roles.ts'

/** How long a card is kept after its last change or its `neededAtMs`. Once it expires, its buttons do nothing. */
export const keepCardsSeconds = 14 * 24 * 3600

/** One message in a chat, which is edited whenever its state changes. */
export interface Card {
  /** The card's ID. It is derived from the event or job ID, so that handling the same cause twice gives one card. */
  key: string
  target: Target
  /** The key of the card in whose thread this card is posted. */
  thread?: string
  message: Message
  /**
   * The card's stage, based on `CardStage`. An update with a lower number than the stored one is dropped, so that a
   * late or repeated write never brings back an older state.
   */
  stage: number

  /** The cluster in which the card's buttons run their commands. */
  cluster?: string | undefined
  /** The buttons refer to the guests and snapshots that existed at this time, on the cluster's clock. */
  seenAtSeconds?: number | undefined
  /** Set if the card offers a plan in response to a free-text sentence. */
  offer?: OfferTerms | undefined
  /** Set if the card has a button that runs several lines of a pasted block of commands. */
  block?: BlockOffer | undefined
  /** When the card will next be updated. The card and its thread's parent card are kept at least until then. */
  neededAtMs?: number
  /** Defaults to the language of the channel. */
  language?: Language
  /** Set if the card is about this student's simulated cluster. Its buttons then act on that cluster. */
  student?: Identity

  /**
   * Shows the card only to this user. If the platform can't do that, others may see an error card, but no other kind.
   */
  onlyTo?: Identity
  /** Set with `onlyTo` if others must not see the card even if it is an error or an offer. */
  isConfidential?: true
  /** Who reads the card in the web chat. Defaults to the roles that cover `cluster`, or else all clusters. */
  audience?: Audience | undefined
  /** The users and groups to notify when the card is posted. Mentions only come from here, never from a card's text. */
  mentions?: readonly Identity[]
  /**
   * For a direct message that a job is waiting on, the place where the job was ordered. If the user doesn't accept
   * direct messages, we notify them there.
   */
  origin?: { target: Target; thread?: string | undefined }
}

/**
 * Returns whether a card can be edited without a click on it. Slack and Discord can't do that with a message in a
 * channel that only one user sees, so the edit would arrive as a new message.
 */
export const canEditUnasked = ({ onlyTo, target }: Card): boolean =>
  onlyTo === undefined || target.startsWith('web:') || isDirectMessage({ identity: onlyTo, target })

/** The details that an offer showed and that could differ if its command were planned again when the user clicks. */
export interface OfferTerms {
  /** Until this time, a click confirms the plan. After it, the command asks again, as with any expired confirmation. */
  expiresAtMs: number
  /** The scheduled time of the change. Evaluating "in 2 hours" again would give a different time. */
  dueAtMs: number | undefined
  /** The arguments that the plan chose. A new plan could choose others, such as a node that has less load by then. */
  defaults?: ArgumentDefaults | undefined
  shown?: ShownPlan
  /** The commands to offer next, once this one is accepted. */
  next?: string[]
}

/**
 * The commands that one button runs in order: the rest of a pasted block that stopped, or a block that was pasted
 * twice.
 */
export interface BlockOffer {
  lines: readonly string[]
  /** The card keys of the block's earlier lines. The offered lines wait for any of them that haven't finished. */
  after?: readonly string[] | undefined
  /** When the button expires, in milliseconds since the epoch. If omitted, it doesn't expire. */
  expiresAtMs?: number
  /** The card keys of the offered lines. Set once the button has been pressed. */
  startedCards?: readonly string[]
}

/**
 * The stages that a card goes through, in order. `interim` is for provisional messages that any other stage replaces.
 */
export const CardStage = {
  interim: -1,
  waiting: 0,
  decided: 10,
  queued: 20,
  running: 30,
  final: 40,
} as const

const stagesPerJob = 100

/**
 * Returns the `Card.stage` value for a stage of an order's card. Each later job of the order, such as a retry, gets a
 * higher range, so that its updates replace those of earlier jobs.
 */
export const stageOf = ({ run = 0 }: Pick<Order, 'run'>, stage: number): number => run * stagesPerJob + stage

/**
 * Delivers cards to the chats, in order per thread and within the platform's rate limits. Only the latest state of each
 * card is sent. Cards are stored before they are sent, so a crash neither loses nor duplicates them.
 */
export interface Outbox {
  /** Stores the card unless a later stage is already stored, and returns whether it did. Doesn't wait for delivery. */
  put(card: Card, condition?: PutCondition): Promise<boolean>
  /**
   * Hides a button whose action has been taken. It stays hidden in later updates until the card is put without that
   * button, after which the card can offer it again. An outbox that delivers nothing can omit this and `restoreButton`.
   */
  hideButton?(button: PressedButton): Promise<void>
  /** Shows a hidden button again, after its action has failed or was cancelled. */
  restoreButton?(button: PressedButton): Promise<void>
}

export interface PutCondition {
  /** Only store the card if the stored card still has this version, so that an edit doesn't overwrite a newer state. */
  ifVersion?: number | undefined
}
