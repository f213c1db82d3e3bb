/**
 * Types for an order that is waiting for a form, a confirmation, an approval or other work, and for its storage.
 *
 * Pending orders are stored in Redis, so renaming a property requires a migration.
 */

import type { ActionId, Target } from '../message.ts'
import type { Approved, Order, ShownPlan } from '../order.ts'
import type { Identity } from '../roles.ts'

/** An order that is waiting for a response on its card or, if `kind` is `wait`, for other orders to finish. */
export interface PendingOrder extends Approved {
  kind: 'form' | 'confirm' | 'approve' | 'wait'
  order: Order

  /**
   * When each approver clicked Approve, in milliseconds since the epoch. An approval no longer counts if the approver
   * was removed from the team after that time. Without an entry, any removal since the order was typed voids it.
   */
  approvedAtMs?: Record<Identity, number>

  /** The card keys of the orders that this order is waiting for. */
  waitsFor?: readonly string[]
  /**
   * The entries of `waitsFor` without which this order would be rejected. It keeps waiting for these even while they
   * are waiting for a user's answer.
   */
  needs?: readonly string[]
  /**
   * The guests that this order is waiting for within jobs that act on many guests. Maps each job's card key to entries
   * such as `guest:100`.
   */
  heldGuests?: Record<string, readonly string[]>
  /** The card keys of the unanswered questions that block this order, directly or through other orders. */
  heldBy?: readonly string[]
  /** The click that answered this order's question. It is handled again when the wait is over. */
  answer?: DeferredAnswer | undefined
  /**
   * When we asked for confirmation, in milliseconds since the epoch. Work that was started after this time, such as a
   * snapshot, may be a precaution for this order.
   */
  questionAt?: number
  /** What the question said about earlier work that didn't succeed. */
  remark?: string
  /** Set once the plan is being executed. From then on, users can cancel the job but no longer the order. */
  hasBegun?: true

  /**
   * The ID of the question, which its buttons carry so that a click on an older question is rejected. It is derived
   * from the plan's hash, and undefined for a form.
   */
  plan?: string
  shown?: ShownPlan
  /**
   * Set if the requester has confirmed and there is nobody else who could approve. The requester may then confirm a
   * second time, starting at `from` (in milliseconds since the epoch). `event` identifies the first click, so that it
   * can't also count as the second.
   */
  solo?: { from: number; event: string }
  /** The name of the target, which the requester must type to confirm if nobody else could approve. */
  nameToType?: string
  /** When the pending order expires, in milliseconds since the epoch. */
  expiresAt: number
  /** The version number for optimistic locking, from 1. Of two simultaneous clicks, only one is stored. */
  version: number
}

/** A click on Confirm or Approve that has to wait for other work before it takes effect. */
export interface DeferredAnswer {
  /** The kind of question that the click answers. */
  to: 'confirm' | 'approve'
  event: string
  identity: Identity
  target: Target
  action: ActionId
  /** The name of the target, if the requester typed it to confirm. */
  values?: Record<string, string>
}

/** Records how a pending order was resolved. */
export interface Decision {
  /** Who clicked. Undefined if the order expired. */
  by?: Identity
  /** The time of the decision, in milliseconds since the epoch. */
  at: number
  /** Set if the order was dropped without being executed. */
  isDropped?: true
}

/**
 * The cards that wait for something, each with the time at which orders/flow/review-cards.ts next checks whether it
 * still does. All times are in milliseconds since the epoch.
 */
export interface CardReviews {
  /** Sets the time of a card's next review, replacing any earlier setting. */
  schedule(card: string, atMs: number): Promise<void>
  /**
   * Calls `review` for the cards whose time has come, and takes them off the list unless they were scheduled again in
   * the meantime. If the process crashes or `review` throws, the card is due again a little later.
   */
  runDue(nowMs: number, review: (card: string) => Promise<void>): Promise<void>
  /** Returns the keys of all listed cards. */
  list(): Promise<string[]>
}

/** Persistent storage for pending orders by card key. Entries are signed, and forged or altered ones are ignored. */
export interface PendingOrders {
  /** When to check each waiting card. `save` lists an order's card for its expiry, and `remove` takes it off. */
  readonly reviews: CardReviews
  find(card: string): Promise<PendingOrder | undefined>
  /** Returns one account's orders that are waiting for a form, a decision or other work. */
  listOf(requester: Identity): Promise<PendingOrder[]>
  /** Returns all users' orders that are waiting for other work, oldest first. */
  listWaiting(): Promise<PendingOrder[]>
  /** Returns all users' orders that are waiting for approvals. */
  listAwaitingApproval(): Promise<PendingOrder[]>
  /**
   * Stores the order if the stored entry has the previous version (or, for version 1, if there is no entry yet).
   * Returns whether it was stored.
   */
  save(pending: PendingOrder): Promise<boolean>
  /**
   * Removes the order if this version is still the latest. If several callers race, exactly one gets `true`.
   * @param decision who resolved the order, which we show to users who click later
   */
  remove(pending: PendingOrder, decision?: Decision): Promise<boolean>
  /** Returns the decision that was recorded when this card's order was removed, if any. */
  decisionOf(card: string): Promise<Decision | undefined>
}
