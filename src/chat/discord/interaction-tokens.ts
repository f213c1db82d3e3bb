/** An interaction that was acknowledged: its token can show messages to this one person for 15 minutes. */
export interface OpenInteraction {
  token: string
  userId: string
  /** `reply`: Discord shows "is thinking…" until a message replaces it. `update`: it shows nothing. */
  kind: 'reply' | 'update'
  /** Whether Discord accepted the acknowledgement. */
  acknowledged: Promise<boolean>
}

const validMs = 14.5 * 60_000

/** The interactions by the card that will answer them. Kept in this process only, since a token speaks for a person. */
export class InteractionTokens {
  readonly #open = new Map<string, OpenInteraction & { until: number }>()
  readonly #now: () => number

  constructor(now: () => number) {
    this.#now = now
  }

  keep(card: string, interaction: OpenInteraction): void {
    for (const [key, { until }] of this.#open) {
      if (until > this.#now()) break
      this.#open.delete(key)
    }
    this.#open.delete(card)
    this.#open.set(card, { ...interaction, until: this.#now() + validMs })
  }

  /** Its "is thinking…" was removed, so the next message to the person is a new one. */
  replied(card: string): void {
    const found = this.#open.get(card)
    if (found) found.kind = 'update'
  }

  find(card: string): OpenInteraction | undefined {
    const found = this.#open.get(card)
    return found && found.until > this.#now() ? found : undefined
  }
}
