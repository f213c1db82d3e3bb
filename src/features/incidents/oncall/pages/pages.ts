/**
 * Types and limits for the `page` command. With `page ana the NAS is down`, a user sends Ana an urgent direct message
 * and push notification, and sees when she acknowledges it.
 *
 * The automatic notifications about incidents are also called pages, but are in `../paging.ts`.
 */
import type { Language } from '../../../../core/language.ts'
import type { Target } from '../../../../core/message.ts'
import type { Identity } from '../../../../core/roles.ts'
import type { HandoverOutcome, Notification } from '../../incidents.ts'
import type { PushService } from '../push/push.ts'

/** The ways in which a person can be reached. */
export interface Reach {
  /** The chat accounts for direct messages, in the order in which to try them. */
  accounts: readonly Identity[]
  services: readonly PushService[]
}

export const isReachable = ({ accounts, services }: Reach): boolean => accounts.length + services.length > 0

export interface PageRequest extends Reach {
  /** The page's ID, which is also the key of the chat message that replies to the command. */
  id: string
  by: Identity
  /** The sender's display name. We store it because the worker processes can't look up names on chat platforms. */
  byName: string
  /** The recipient: a team member's name, or an account ID if the account doesn't belong to one. */
  person: string
  personName: string
  text?: string | undefined
  /** `isOpen` is set if the incident wasn't resolved when the page was sent. The page then ends with it. */
  incident?: { id: string; titles: Record<Language, string>; isOpen?: boolean } | undefined
  /** Set if the page asks the recipient to take over `incident`. */
  isHandover?: true | undefined
  atMs: number
}

export interface PageAck {
  by: Identity
  atMs: number
  via: 'button' | 'pushover'
}

/** A page together with everything that has happened to it since it was sent. */
export interface PageState {
  request: PageRequest
  /** The results of the delivery attempts. */
  notifications: Notification[]
  ack?: PageAck | undefined
  /**
   * How a handover ended, or why an ordinary page no longer waits for its acknowledgement. Acknowledging in Pushover
   * only silences the phone, and doesn't accept a handover.
   */
  outcome?: PageOutcome | undefined
  /** The key of the request's card, if "Ask an admin" sent this page. */
  roleRequest?: string | undefined
}

/**
 * An ordinary page can be `revoked`, `resolved` or `expired`. It is `taken` once its role request has been taken or has
 * ended. A handover doesn't expire.
 */
export type PageOutcome = HandoverOutcome | 'expired'

/** Counts what has been recorded about a page. Facts are only ever added, so this works as a version number. */
export const countFacts = ({ notifications, ack, outcome, roleRequest }: PageState): number =>
  notifications.length + [ack, outcome, roleRequest].filter(Boolean).length

export const needsAnswer = ({ ack, outcome }: PageState): boolean => ack === undefined && outcome === undefined

/** How long a handover can stay unanswered before we notify its sender. */
export const handoverReminderMinutes = 10

/**
 * How long we keep trying to deliver a page, after which an ordinary one expires. Sending it any later, such as after
 * restoring a backup, would wake someone up for nothing.
 */
export const followForMs = 3600_000

export const isRecent = ({ request }: PageState, nowMs: number): boolean => nowMs - request.atMs <= followForMs

/** How often one person can be paged, counting all senders together. */
export const pageLimit = { count: 3, withinMinutes: 15 } as const

/**
 * The result of trying to send a page:
 *
 * - `admitted`: the page was stored and will be delivered.
 * - `repeated`: the sender already sent the same page within the last minute, for example by double-clicking.
 * - `limited`: the recipient has reached `pageLimit`, and can be paged again in `waitMs`.
 */
export type PageAdmission = { kind: 'admitted' } | { kind: 'repeated' } | { kind: 'limited'; waitMs: number }

/** The operations that the `page` command and its buttons use. */
export interface Pages {
  reachOf(person: string): Reach
  /** Sends a page. Calling this again with the same ID doesn't send it twice. */
  send(request: PageRequest): Promise<PageAdmission>
  get(id: string): Promise<PageState | undefined>
  /** Acknowledges a page. Only the first acknowledgement is recorded. */
  acknowledge(id: string, ack: Omit<PageAck, 'atMs'>, target: Target): Promise<void>
  /** Updates a handover's chat messages to match the current state of its incident. */
  followHandover(id: string): Promise<void>
  /** Makes a page show the role request on this card, and ends the page once that request no longer waits. */
  followRoleRequest(id: string, card: string): Promise<void>
  /**
   * Ends the unanswered ordinary pages from or to these accounts, and returns how many there were.
   * A handover is ended through its incident instead.
   */
  revokePagesOf(accounts: readonly Identity[]): Promise<number>
}

/** Builds the key of the direct message to one account, such as `page.<id>.slack.U123`. */
export const toPageCardKey = (id: string, account: Identity): string => `page.${id}.${account.replace(':', '.')}`

/** Extracts the page's ID from a key built by `toPageCardKey`. Returns `undefined` for any other key. */
export const parsePageId = (card: string): string | undefined => /^page\.([^.]+)\./.exec(card)?.[1]
