/**
 * Notices messages that stay undelivered although their chat platform is connected.
 *
 * It reads the outbox, so the cause does not matter: errors, a rate limit, or a delivery that never runs. A message
 * that the platform has refused for good, as for a deleted channel, has left the outbox and does not count.
 */

import { steadyNow } from '../../core/time.ts'
import { isProgressEdit } from './delivery.ts'
import type { CardStore, StoredCard } from './outbox.ts'

/** This is longer than the longest pause between two attempts, and than the takeover from a dead process. */
const overdueAfterMs = 40_000

interface Waiting {
  target: string
  sinceMs: number
  /** How many messages the platform had accepted when this one became overdue. */
  sentCountWhenOverdue?: number
}

export class DeliveryMonitor {
  readonly platform: string
  readonly #cards: CardStore
  readonly #now: () => number
  #waiting = new Map<string, Waiting>()

  constructor(platform: string, cards: CardStore, now: () => number = steadyNow) {
    this.platform = platform
    this.#cards = cards
    this.#now = now
  }

  /** The channels and people for which a message is overdue. */
  get overdueTargets(): string[] {
    const overdue = [...this.#waiting.values()].filter((waiting) => waiting.sentCountWhenOverdue !== undefined)
    return [...new Set(overdue.map(({ target }) => target))]
  }

  /** A message is overdue, and no other has arrived since. So one that can never be sent does not count for ever. */
  get isStuck(): boolean {
    const sentCount = this.#cards.countSent(this.platform)
    return [...this.#waiting.values()].some((waiting) => waiting.sentCountWhenOverdue === sentCount)
  }

  async check(): Promise<void> {
    const stillWaiting = new Map<string, Waiting>()
    for (const lane of await this.#cards.lanes(this.platform)) {
      const card = await this.#findRequiredCard(lane)
      if (!card) continue

      // A card that changes often is always in its lane, but the version that was sent rises.
      const id = `${card.key} ${card.sent}`
      const waiting = this.#waiting.get(id) ?? { target: card.target, sinceMs: this.#now() }
      const isOverdue = this.#now() - waiting.sinceMs >= overdueAfterMs
      if (isOverdue) waiting.sentCountWhenOverdue ??= this.#cards.countSent(this.platform)
      stillWaiting.set(id, waiting)
    }
    this.#waiting = stillWaiting
  }

  /** Edits that only show progress are held back on purpose while the platform is busy. */
  async #findRequiredCard(lane: string): Promise<StoredCard | undefined> {
    for (const key of await this.#cards.listWaiting(lane)) {
      const card = await this.#cards.get(key)
      if (card && !isProgressEdit(card)) return card
    }
    return undefined
  }
}
