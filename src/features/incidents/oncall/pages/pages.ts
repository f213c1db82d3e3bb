/**
 * The model of `page`, with which one person wakes another. The notifications of the escalation policy are in
 * ../paging.ts.
 */
import type { Language } from '../../../../core/language.ts'
import type { Target } from '../../../../core/message.ts'
import type { Identity } from '../../../../core/roles.ts'
import type { HandoverOutcome, Notification } from '../../incidents.ts'
import type { PushService } from '../push/push.ts'

/** The ways in which a person can be reached. */
export interface Reach {
  /** For a direct message, in the order in which to try them. */
  accounts: readonly Identity[]
  services: readonly PushService[]
}

export const isReachable = ({ accounts, services }: Reach): boolean => accounts.length + services.length > 0

export interface PageRequest extends Reach {
  /** The key of the card that answers the command. */
  id: string
  by: Identity
  /** Only the bot knows the names that a platform shows, so they are stored for the workers. */
  byName: string
  /** A name of `people`, or an account that has none. */
  person: string
  personName: string
  text?: string | undefined
  incident?: { id: string; titles: Record<Language, string> } | undefined
  /** The page asks the person to take `incident` over. */
  isHandover?: true | undefined
  atMs: number
}

export interface PageAck {
  by: Identity
  atMs: number
  via: 'button' | 'pushover'
}

/** A request with all that is known about it. */
export interface PageState {
  request: PageRequest
  notifications: Notification[]
  ack?: PageAck | undefined
  /** How its handover has ended. An acknowledgement in Pushover only silences the phone, and accepts nothing. */
  outcome?: HandoverOutcome | undefined
}

/** Facts are only ever added, so their number tells the newer of two states. */
export const countFacts = ({ notifications, ack, outcome }: PageState): number =>
  notifications.length + (ack ? 1 : 0) + (outcome ? 1 : 0)

export const needsAnswer = ({ ack, outcome }: PageState): boolean => ack === undefined && outcome === undefined

/** The sender of a handover is told if it has no answer after this time. */
export const handoverReminderMinutes = 10

/** A page that is sent later than this, as after a restore from a backup, would wake somebody for nothing. */
export const followForMs = 3600_000

export const isRecent = ({ request }: PageState, nowMs: number): boolean => nowMs - request.atMs <= followForMs

/** One person is paged at most this often, by all senders together. */
export const pageLimit = { count: 3, withinMinutes: 15 } as const

/** `repeated`: the same person has sent the same page within the last minute, as by a double click. */
export type PageAdmission = { kind: 'admitted' } | { kind: 'repeated' } | { kind: 'limited'; waitMs: number }

/** What the command and the button of a page can do. */
export interface Pages {
  reachOf(person: string): Reach
  /** A request with the same id is sent once. */
  send(request: PageRequest): Promise<PageAdmission>
  get(id: string): Promise<PageState | undefined>
  /** The first acknowledgement counts. */
  acknowledge(id: string, ack: Omit<PageAck, 'atMs'>, target: Target): Promise<void>
  /** Brings the messages of a handover up to date with its incident. */
  followHandover(id: string): Promise<void>
}

export const toPageCardKey = (id: string, account: Identity): string => `page.${id}.${account.replace(':', '.')}`

/** The id of the page in the key of its direct message. */
export const parsePageId = (card: string): string | undefined => /^page\.([^.]+)\./.exec(card)?.[1]
