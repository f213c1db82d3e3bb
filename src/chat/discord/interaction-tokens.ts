/**
 * Remembers the token of each interaction (a command, a click or a form) until Quorum's answer is ready.
 *
 * Discord shows a message to one person alone only through that token. Quorum answers asynchronously, with a message
 * called a card, whose key follows from the interaction's id. The sender looks the token up by that key. After a
 * restart the tokens are gone, and it falls back to a direct message or the channel.
 */
import { firstCardOfBlock } from '../../core/cards/card-keys.ts'

/** An interaction that was acknowledged: its token can show messages to this one person for 15 minutes. */
export interface OpenInteraction {
  token: string
  userId: string
  /** `reply`: Discord shows "is thinking…" until a message replaces it. `update`: it shows nothing. */
  kind: 'reply' | 'update'
  /** Whether Discord accepted the acknowledgement. */
  acknowledged: Promise<boolean>
}

/** This is a little less than Discord's 15 minutes, so that a token does not expire while it is used. */
const validMs = 14.5 * 60_000

/** The interactions by the card that will answer them. Kept in this process only, since a token speaks for a person. */
export class InteractionTokens {
  readonly #interactionsByCard = new Map<string, OpenInteraction & { until: number }>()
  readonly #now: () => number

  constructor(now: () => number) {
    this.#now = now
  }

  keep(card: string, interaction: OpenInteraction): void {
    // The map is in the order of expiry, so the expired entries are at its start.
    for (const [key, { until }] of this.#interactionsByCard) {
      if (until > this.#now()) break
      this.#interactionsByCard.delete(key)
    }

    this.#interactionsByCard.delete(card)
    this.#interactionsByCard.set(card, { ...interaction, until: this.#now() + validMs })
  }

  /** Its "is thinking…" was removed, so the next message to the person is a new one. */
  replied(card: string): void {
    const interaction = this.#interactionsByCard.get(card)
    if (interaction) interaction.kind = 'update'
  }

  find(card: string): OpenInteraction | undefined {
    const interaction = this.#interactionsByCard.get(card)
    if (interaction && interaction.until > this.#now()) return interaction

    // "Is thinking…" belongs to the first line of a block, so a later line is answered with a new message.
    const firstCard = firstCardOfBlock(card)
    const pasted = firstCard === card ? undefined : this.find(firstCard)
    return pasted && { ...pasted, kind: 'update' }
  }
}
