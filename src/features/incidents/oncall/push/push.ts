/** What the push services have in common: a message, and the ways in which sending it fails. */
import type { Severity } from '../../../../core/cluster-events.ts'

export const pushServices = ['ntfy', 'pushover'] as const
export type PushService = (typeof pushServices)[number]

export const isPushService = (method: string): method is PushService => method === 'ntfy' || method === 'pushover'

/** Plain text for the lock screen of a phone. */
export interface PushMessage {
  /** Letters and digits. A message that is sent again after a crash has the same one. */
  id: string
  title: string
  text: string
  severity: Severity
}

export type PushFault =
  | 'unreachable'
  | 'no-answer'
  | 'untrusted'
  | 'rate-limited'
  | 'server-error'
  | 'redirected'
  | 'bad-answer'
  | 'bad-token'
  | 'bad-user'
  | 'forbidden'
  | 'refused'
  | 'no-contact'
  | 'not-needed'
  | 'not-operator'

/** Why a message was not sent, or its receipt did not count. It never holds the server's own words, which may quote a secret. */
export interface PushProblem {
  fault: PushFault
  /** The HTTP status, if there was an answer. */
  status?: number | undefined
  isRetried: boolean
}

const temporaryFaults: readonly PushFault[] = ['unreachable', 'no-answer', 'rate-limited', 'server-error']

export class PushError extends Error {
  override readonly name = 'PushError'
  readonly fault: PushFault
  readonly status: number | undefined
  /** How long the server asks to be left alone. */
  readonly retryAfterMs: number

  constructor(fault: PushFault, answer?: { status: number; retryAfterMs: number }) {
    super(fault)
    this.fault = fault
    this.status = answer?.status
    this.retryAfterMs = answer?.retryAfterMs ?? 0
  }

  /** Whether the same request may succeed later. */
  get isTemporary(): boolean {
    return temporaryFaults.includes(this.fault)
  }
}

/**
 * Pushover takes 250 characters in a title and 1024 in a text. ntfy takes 4096 bytes, which 1000 characters never exceed.
 */
export const fitToLimits = (message: PushMessage): PushMessage => ({
  ...message,
  title: shorten(message.title, 250),
  text: shorten(message.text, 1000),
})

function shorten(text: string, maxCharacters: number): string {
  const characters = Array.from(text)
  return characters.length > maxCharacters ? `${characters.slice(0, maxCharacters - 1).join('')}…` : text
}
