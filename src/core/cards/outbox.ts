/**
 * The contract for showing something in a chat. Code never posts a message: it puts the newest state of a card into the
 * outbox.
 *
 * A card is one message with a key. Putting the same key again edits that message, for example from "queued" to
 * "running" to the result. src/engine/messaging stores and delivers the cards.
 */
import type { Language } from '../language.ts'
import type { Message, Target } from '../message.ts'
import type { GuestPlacement, Order, PressedButton } from '../order.ts'
import type { Identity } from '../roles.ts'

/** One message in a chat, which is edited whenever its state changes. */
export interface Card {
  /** Made from what caused it (an event id, a job id), so that the same cause gives the same card. */
  key: string
  target: Target
  /** The key of the card whose thread it belongs to. */
  thread?: string
  message: Message
  /**
   * One of `CardStage`. A message with a lower number than the stored one is dropped, so that a late or repeated write
   * never shows an older state.
   */
  order: number

  /** The cluster in which the commands of its buttons run. */
  cluster?: string | undefined
  /** Its buttons mean the guests and snapshots of this moment, on the cluster's clock. */
  seenAtSeconds?: number | undefined
  /** Set if it offers the plan of a sentence. */
  offer?: OfferTerms | undefined
  /** Set if its button runs several lines of a pasted block. */
  block?: BlockOffer | undefined
  /** It is changed again at this time, so it is kept until then, with the card whose thread it belongs to. */
  neededAtMs?: number
  /** Without one, the card has the language of its channel. */
  language?: Language
  /** The card is about this student's simulated cluster, and its buttons act there. */
  student?: Identity

  /** Shown to this person only. Where the platform cannot do that, others may see a refusal, but no other card. */
  onlyTo?: Identity
  /** People and groups that its message notifies when it is posted. Quorum chooses them; no text of a card does. */
  mentions?: readonly Identity[]
  /** If a job waits for this direct message, this is where it was ordered. A person who accepts no direct messages is told there. */
  origin?: { target: Target; thread?: string | undefined }
}

/** What an offer has shown, and its line would not give again at the click. */
export interface OfferTerms {
  /** Until then a click confirms the plan. Later the command asks again, as every confirmation expires. */
  expiresAtMs: number
  /** The time of the change. "In 2 hours" would be another one. */
  dueAtMs: number | undefined
  /** The node that the plan has chosen. Between nodes of nearly equal load, that changes every few seconds. */
  node: string | undefined
  /** It keeps a default node, such as that of a clone's source, whatever other jobs send there meanwhile. */
  placement?: GuestPlacement | undefined
  /** The lines that are offered once this one is accepted. */
  next?: string[]
}

/** The lines that one button runs in order: the rest of a block that has stopped, or a block that was pasted twice. */
export interface BlockOffer {
  lines: readonly string[]
  /** The cards of the block's earlier lines. The offered lines wait for those that have not ended. */
  after?: readonly string[] | undefined
  /** When the button expires, in milliseconds since the epoch. Without this, it does not expire. */
  expiresAtMs?: number
  /** The cards of the offered lines, once the button was pressed. */
  startedCards?: readonly string[]
}

/** The states of a card in their order. */
export const CardStage = {
  interim: -1,
  waiting: 0,
  decided: 10,
  queued: 20,
  running: 30,
  final: 40,
} as const

const stagesPerJob = 100

/** The place of a state in the life of an order's card. What a later job of the order shows replaces all of an earlier one. */
export const stageOf = ({ run = 0 }: Pick<Order, 'run'>, stage: number): number => run * stagesPerJob + stage

/**
 * Sends cards to the chats: in order per thread, only the newest state of each card, within the platform's rate limits. A
 * card is stored first, so a crash neither loses nor repeats it.
 */
export interface Outbox {
  /** Stores the card unless a later state is stored already, and returns whether it did. It does not wait until the card is sent. */
  put(card: Card, condition?: PutCondition): Promise<boolean>
  /**
   * Hides a button whose step has been taken, also in later states of its card. A state without that button ends this,
   * so a card can offer the step anew. An outbox that delivers nothing needs neither this nor `restoreButton`.
   */
  hideButton?(button: PressedButton): Promise<void>
  /** Shows a hidden button again, because its step has failed or was cancelled. */
  restoreButton?(button: PressedButton): Promise<void>
}

export interface PutCondition {
  /** Stores the card only if the stored one still has this version, so that an edit of it undoes no newer state. */
  ifVersion?: number | undefined
}
