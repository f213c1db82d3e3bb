/**
 * Keeps the posts and edits of cards within Slack's rate limits.
 *
 * Posts are limited for each channel, but edits for the whole workspace, so twenty running jobs share about 50 edits a
 * minute. Their results must not queue behind their progress. So a final state reserves the next free time, and a
 * transient state, such as a percentage, is sent only when nothing else is due.
 *
 * Nothing here sleeps. Each method returns how long to wait, and the caller asks again then, with the card's newest
 * state.
 */

interface Rate {
  intervalMs: number
  /** How many calls can follow each other at once after a pause. */
  burst: number
}

/**
 * Slack's limits (docs.slack.dev/apis/web-api/rate-limits): chat.update 50 a minute and workspace (Tier 3), one message a
 * second and channel. With 48 a minute and two at once there are never more than 50 edits in any minute.
 */
const editRate: Rate = { intervalMs: 1250, burst: 2 }
const postRate: Rate = { intervalMs: 1000, burst: 2 }
const maxWaitMs = 30_000

/** Spreads calls that share a limit. A caller that has to wait gets a time of its own, so that nobody overtakes it. */
class Schedule {
  readonly #rate: Rate
  readonly #reservedAtByCaller = new Map<string, number>()
  /** When the next call would be due if all came evenly. */
  dueAt = 0

  constructor(rate: Rate) {
    this.#rate = rate
  }

  /** How much earlier than `dueAt` a call may come. */
  get #leewayMs(): number {
    return (this.#rate.burst - 1) * this.#rate.intervalMs
  }

  /** Returns the milliseconds that the caller has to wait. With 0 it may call now, and the call is counted. */
  take(caller: string, now: number): number {
    const reservedAt = this.#reservedAtByCaller.get(caller)
    if (reservedAt !== undefined) {
      if (reservedAt > now) return reservedAt - now

      this.#reservedAtByCaller.delete(caller)
      return 0
    }

    const allowedAt = this.dueAt - this.#leewayMs
    this.dueAt = Math.max(this.dueAt, now) + this.#rate.intervalMs
    if (allowedAt <= now) return 0

    this.#reservedAtByCaller.set(caller, allowedAt)
    return allowedAt - now
  }

  /** Moves everything so that the next call comes at `until`. */
  pause(until: number): void {
    const firstCallAt = Math.min(until, ...this.#reservedAtByCaller.values())
    for (const [caller, at] of this.#reservedAtByCaller) this.#reservedAtByCaller.set(caller, at + until - firstCallAt)
    this.dueAt = Math.max(this.dueAt + until - firstCallAt, until + this.#leewayMs)
  }

  isIdle(now: number): boolean {
    return this.#reservedAtByCaller.size === 0 && this.dueAt <= now
  }
}

export class RateLimiter {
  readonly #now: () => number
  readonly #edits = new Schedule(editRate)
  readonly #posts = new Map<string, Schedule>()
  /** When to ask again for cards in transient states. */
  readonly #transientTurnAtByCard = new Map<string, number>()
  #transientDueAt = 0

  constructor(now: () => number) {
    this.#now = now
  }

  /** Returns the milliseconds until this card may be edited. With 0 the edit is counted. */
  edit(card: string, isTransient: boolean): number {
    const now = this.#now()
    if (isTransient) return this.#editWhenIdle(card, now)

    this.#transientTurnAtByCard.delete(card)
    return this.#edits.take(card, now)
  }

  /** Allows the edit only if no other one is due. Otherwise the card gets a time to ask again, which reserves nothing. */
  #editWhenIdle(card: string, now: number): number {
    const turnAt = this.#transientTurnAtByCard.get(card) ?? this.#transientDueAt
    if (this.#edits.dueAt <= now && turnAt <= now) {
      this.#transientTurnAtByCard.delete(card)
      this.#edits.take(card, now)
      this.#transientDueAt = Math.max(this.#transientDueAt, this.#edits.dueAt)
      return 0
    }

    const isWaitingForTurn = turnAt > now && this.#transientTurnAtByCard.has(card)
    if (isWaitingForTurn) return turnAt - now

    const nextTurnAt = Math.max(this.#edits.dueAt, this.#transientDueAt)
    this.#transientTurnAtByCard.set(card, nextTurnAt)
    this.#transientDueAt = Math.min(nextTurnAt + editRate.intervalMs, now + maxWaitMs)
    return Math.max(1, nextTurnAt - now)
  }

  /** Returns the milliseconds until this card may be posted to its channel. With 0 the post is counted. */
  post(card: string, channel: string): number {
    return this.#getPostSchedule(channel).take(card, this.#now())
  }

  /** Slack has refused a call for this long. */
  pause(kind: 'edit' | 'post', channel: string, ms: number): void {
    const schedule = kind === 'edit' ? this.#edits : this.#getPostSchedule(channel)
    schedule.pause(this.#now() + ms)
  }

  #getPostSchedule(channel: string): Schedule {
    const existing = this.#posts.get(channel)
    if (existing) return existing

    const now = this.#now()
    for (const [otherChannel, schedule] of this.#posts) {
      if (schedule.isIdle(now)) this.#posts.delete(otherChannel)
    }

    const schedule = new Schedule(postRate)
    this.#posts.set(channel, schedule)
    return schedule
  }
}
