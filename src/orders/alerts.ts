/**
 * Declares what command handling needs to know about alerts, so that a reply to an alert can be understood in its
 * context. The incidents feature provides the implementation.
 */
import type { Card } from '../core/cards/outbox.ts'
import type { Speaker } from '../core/direct-messages.ts'
import type { Language } from '../core/language.ts'
import type { Message } from '../core/message.ts'
import type { Order } from '../core/order.ts'

/** Who sent a message, and where. */
export interface Conversation extends Speaker {
  /** The key of the card in whose thread the message was sent, if any. */
  thread?: string | undefined
}

/** What an alert is about. */
export interface AlertSubject {
  cluster: string
  /** The node that failed, if any. */
  node: string | undefined
  vmids: number[]
  /** When the incident began, on the cluster's clock. `vmids` refers to the guests that had those IDs at that time. */
  seenAtSeconds: number
  /** The time since users were last alerted about the incident. */
  ageMs: number
}

export interface ThreadNote {
  /** Identifies the note. The keys of its cards are derived from this. */
  key: string
  stage: number
  write(language: Language): Message
  /** Cards that say the same. A thread that contains one of them gets no note. */
  shownOn: readonly Pick<Card, 'target' | 'thread'>[]
}

/** Lookups for the alerts that a user may be replying to. */
export interface Alerts {
  /** Returns the cluster of the alert in whose thread the user is writing, or `undefined` outside an alert's thread. */
  clusterOfThread(conversation: Conversation): Promise<string | undefined>
  /** Returns the incident ID of the alert in whose thread the user is writing. */
  incidentOfThread(conversation: Conversation): Promise<string | undefined>
  /** Returns the clusters that have an unresolved incident about which this account received a direct message. */
  clustersAlerting(speaker: Speaker): Promise<string[]>
  /** Returns the thread's alert or, outside a thread, the unresolved alerts sent to this channel or direct message. */
  subjectsAbove(conversation: Conversation): Promise<AlertSubject[]>
  /** Returns the on-call rotation in escalation order, starting with the person who is on call now. */
  listPeopleOnCall(): Promise<string[]>
  /** Returns whether the person can acknowledge the cluster's incidents, and so may be paged about one. */
  isResponder(person: string, cluster: string): Promise<boolean>
  /**
   * Mirrors a change that was requested in a direct message to the incident's thread. The mirrored message is updated
   * along with the order's card.
   */
  traceChange(order: Order): Promise<void>
  /** Posts or updates a note in the incident's thread in each of its cluster's channels. */
  showInThread(incident: string, note: ThreadNote): Promise<void>
}
