/**
 * Errors and helpers shared by the Slack and Discord senders and the code that delivers cards. Delivery treats
 * `Throttled` and `Gone` specially, and retries after any other error.
 */
import type { Card } from './outbox.ts'

/** Thrown when the platform's rate limit has been reached. */
export class Throttled extends Error {
  override readonly name = 'Throttled'
  readonly retryAfterMs: number

  constructor(retryAfterMs: number) {
    super(`retry after ${retryAfterMs} ms`)
    this.retryAfterMs = retryAfterMs
  }
}

/**
 * Thrown when a message can't be posted or edited, because it was deleted or is too old, its channel or thread is
 * closed, or the bot was removed.
 */
export class Gone extends Error {
  override readonly name = 'Gone'
}

/**
 * Returns whether the card only shows progress that will soon be replaced. Such an edit can wait while results and
 * questions are sent.
 */
export const isTransientState = ({ message }: Pick<Card, 'message'>): boolean =>
  message.state === 'queued' || message.state === 'running' || message.state === 'stale'
