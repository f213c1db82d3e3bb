/**
 * Detects messages that remain undelivered even though their chat platform is connected.
 *
 * It only looks at the outbox, so it works whatever the cause is: errors, a rate limit, or a delivery that never runs.
 * A message that the platform has permanently rejected, for example because its channel was deleted, is no longer in
 * the outbox and isn't reported.
 */

import { steadyNow } from '../../core/time.ts'
import type { CardStore, StoredCard } from './card-store.ts'
import { isProgressEdit } from './delivery.ts'

/** This is longer than both the longest pause between delivery attempts and a takeover from a dead process. */
const overdueAfterMs = 40_000

interface WaitingMessage {
  target: string
  sinceMs: number
  /** How many messages this process had sent to the platform when this one became overdue. Unset until then. */
  sentCountWhenOverdue?: number
}

export class DeliveryMonitor {
  readonly platform: string
  readonly #cards: CardStore
  readonly #now: () => number
  #waiting = new Map<string, WaitingMessage>()

  constructor(platform: string, cards: CardStore, now: () => number = steadyNow) {
    this.platform = platform
    this.#cards = cards
    this.#now = now
  }

  /** The channels and users that have an overdue message. */
  get overdueTargets(): string[] {
    const overdue = [...this.#waiting.values()].filter((waiting) => waiting.sentCountWhenOverdue !== undefined)
    return [...new Set(overdue.map(({ target }) => target))]
  }

  /**
   * Whether a message is overdue and nothing else has been delivered since. The second condition keeps a single
   * undeliverable message from marking the platform as stuck forever.
   */
  get isStuck(): boolean {
    const sentCount = this.#cards.countSent(this.platform)
    return [...this.#waiting.values()].some((waiting) => waiting.sentCountWhenOverdue === sentCount)
  }

  /** Updates the waiting messages from the outbox's threads that have unsent cards. */
  async check(): Promise<void> {
    const stillWaiting = new Map<string, WaitingMessage>()
    for (const threadId of await this.#cards.listWaitingThreads(this.platform)) {
      const card = await this.#findRequiredCard(threadId)
      if (!card) continue

      // Include the last sent version in the ID, so that each delivery restarts the timer. A card that changes often is
      // always waiting, even though its updates are getting through.
      const id = `${card.key} ${card.sent}`
      const waiting = this.#waiting.get(id) ?? { target: card.target, sinceMs: this.#now() }
      const isOverdue = this.#now() - waiting.sinceMs >= overdueAfterMs
      if (isOverdue) waiting.sentCountWhenOverdue ??= this.#cards.countSent(this.platform)
      stillWaiting.set(id, waiting)
    }
    this.#waiting = stillWaiting
  }

  /**
   * Returns the thread's first unsent card that isn't just a progress update. We delay those on purpose while the
   * platform is busy.
   */
  async #findRequiredCard(threadId: string): Promise<StoredCard | undefined> {
    for (const key of await this.#cards.listWaiting(threadId)) {
      const card = await this.#cards.get(key)
      if (card && !isProgressEdit(card)) return card
    }
    return undefined
  }
}
