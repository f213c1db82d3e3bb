import type { Speaker } from '../core/direct-messages.ts'
import type { Order } from '../core/order.ts'

/** Where a line was typed. */
export interface Conversation extends Speaker {
  /** The card in whose thread it was typed. */
  thread?: string | undefined
}

export interface AlertSubject {
  cluster: string
  /** The node that has failed, if one has. */
  node: string | undefined
  vmids: number[]
  /** When its incident began, on the cluster's clock. The VMIDs mean the guests of that moment. */
  seenAtSeconds: number
  /** How long ago it last alerted people. */
  ageMs: number
}

/** What orders need to know about the alerts that people answer. */
export interface Alerts {
  /** The cluster of the alert in whose thread somebody writes. Undefined anywhere else. */
  clusterOfThread(conversation: Conversation): Promise<string | undefined>
  /** The id of that alert's incident. */
  incidentOfThread(conversation: Conversation): Promise<string | undefined>
  /** The clusters with an unresolved incident about which this account has got a direct message. */
  clustersAlerting(speaker: Speaker): Promise<string[]>
  /** The alert of the thread. Outside of threads, the unresolved ones that were sent to this channel or direct message. */
  subjectsAbove(conversation: Conversation): Promise<AlertSubject[]>
  /** The person on call, then those who come after. */
  listPeopleOnCall(): Promise<string[]>
  /** Shows a change that is asked for in a direct message in the thread of the incident, where it follows the order's card. */
  traceChange(order: Order): Promise<void>
}
