/** What the senders of Slack and Discord share with the delivery of cards, which retries after any error but these two. */
import type { Card } from './outbox.ts'

/** The rate limit of the platform is reached. */
export class Throttled extends Error {
  override readonly name = 'Throttled'
  readonly retryAfterMs: number

  constructor(retryAfterMs: number) {
    super(`retry after ${retryAfterMs} ms`)
    this.retryAfterMs = retryAfterMs
  }
}

/** The message cannot be edited or posted: it was deleted or is too old, its place is closed, or the bot was removed. */
export class Gone extends Error {
  override readonly name = 'Gone'
}

/** Whether the card shows progress, which is soon replaced. Its edit may wait while results and questions are sent. */
export const isTransientState = ({ message }: Pick<Card, 'message'>): boolean =>
  message.state === 'queued' || message.state === 'running' || message.state === 'stale'
