/**
 * Keeps the posts and edits of cards (Quorum's chat messages) within Slack's rate limits.
 *
 * Posts are limited per channel, but edits per workspace, so twenty running jobs share about 50 edits a minute. Their
 * results must not queue up behind their progress updates. So a final state reserves the next free slot, while a
 * transient state, such as a percentage, is only sent when nothing else is due.
 *
 * Nothing here sleeps. `edit` and `post` return how long to wait, and the caller then tries again with the card's
 * latest state.
 */

interface Rate {
  intervalMs: number
  /** How many calls may be made back to back after a pause. */
  burst: number
}

/**
 * Slack allows 50 `chat.update` calls per minute and workspace (Tier 3), and one post per second and channel
 * (docs.slack.dev/apis/web-api/rate-limits). At 48 edits a minute with a burst of two, no minute has more than 50.
 */
const editRate: Rate = { intervalMs: 1250, burst: 2 }
const postRate: Rate = { intervalMs: 1000, burst: 2 }
/** Caps how far into the future the line of waiting transient cards can extend. */
const maxWaitMs = 30_000

/** Spaces out calls that share a limit. A caller that has to wait gets a reserved slot, so it can't be overtaken. */
class Schedule {
  readonly #rate: Rate
  readonly #reservedAtByCaller = new Map<string, number>()
  /** When the next call would be due if all calls were evenly spaced. */
  dueAt = 0

  constructor(rate: Rate) {
    this.#rate = rate
  }

  /** How much earlier than `dueAt` a call may be made, which is what allows bursts. */
  get #leewayMs(): number {
    return (this.#rate.burst - 1) * this.#rate.intervalMs
  }

  /** Returns how many milliseconds the caller must wait. 0 means that it may call now, and the call is counted. */
  take(caller: string, now: number): number {
    const reservedAt = this.#reservedAtByCaller.get(caller)
    if (reservedAt !== undefined) {
      if (reservedAt > now) return reservedAt - now

      this.#reservedAtByCaller.delete(caller)
      return 0
    }

    // For example, of three posts at 0 ms, the first two are allowed at once, and the third is reserved for 1000 ms.
    const allowedAt = this.dueAt - this.#leewayMs
    this.dueAt = Math.max(this.dueAt, now) + this.#rate.intervalMs
    if (allowedAt <= now) return 0

    this.#reservedAtByCaller.set(caller, allowedAt)
    return allowedAt - now
  }

  /** Delays the schedule, including all reservations, so that no call is made before `until`. */
  pause(until: number): void {
    // Shift all reservations by the same amount, so that they keep their order and spacing.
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
  /** For each waiting card in a transient state, the time at which it should try again. */
  readonly #transientTurnAtByCard = new Map<string, number>()
  /** The earliest time that we can give to the next card in a transient state. */
  #transientDueAt = 0

  constructor(now: () => number) {
    this.#now = now
  }

  /** Returns the milliseconds until this card may be edited. 0 means now, and counts the edit. */
  edit(card: string, isTransient: boolean): number {
    const now = this.#now()
    if (isTransient) return this.#editWhenIdle(card, now)

    this.#transientTurnAtByCard.delete(card)
    return this.#edits.take(card, now)
  }

  /** Allows the edit only if no other is due. Otherwise gives the card a time to try again, without reserving it. */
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

    // The card is new or has missed its turn, so it goes to the back of the line. Turns are one edit interval apart.
    const nextTurnAt = Math.max(this.#edits.dueAt, this.#transientDueAt)
    this.#transientTurnAtByCard.set(card, nextTurnAt)
    this.#transientDueAt = Math.min(nextTurnAt + editRate.intervalMs, now + maxWaitMs)
    return Math.max(1, nextTurnAt - now)
  }

  /** Returns the milliseconds until this card may be posted to its channel. 0 means now, and counts the post. */
  post(card: string, channel: string): number {
    return this.#getPostSchedule(channel).take(card, this.#now())
  }

  /** Holds back edits, or a channel's posts, for `ms` after Slack has rate-limited a call. */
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
