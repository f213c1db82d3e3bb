/**
 * Stores the token of each interaction (a command, click or form) until Quorum's reply is ready.
 *
 * That token is the only way to show a message in a channel to a single user. Quorum replies asynchronously with a
 * card, whose key is derived from the interaction's ID, and the sender looks the token up by that key. A restart loses
 * the tokens, in which case the sender falls back to a direct message or the channel.
 */
import { firstCardOfBlock } from '../../core/cards/card-keys.ts'

/** An interaction that we have acknowledged. For 15 minutes, its token can show private messages to the user. */
export interface OpenInteraction {
  token: string
  userId: string
  /** With `reply`, Discord shows "is thinking…" until a message replaces it. With `update`, it shows nothing. */
  kind: 'reply' | 'update'
  /** Whether Discord accepted the acknowledgement. */
  acknowledged: Promise<boolean>
}

/** How long we use a token. Slightly less than Discord's 15 minutes, so that it doesn't expire mid-request. */
const validMs = 14.5 * 60_000

/** Open interactions, by the key of the card that will respond. Only kept in memory, as tokens are credentials. */
export class InteractionTokens {
  readonly #interactionsByCard = new Map<string, OpenInteraction & { until: number }>()
  readonly #now: () => number

  constructor(now: () => number) {
    this.#now = now
  }

  keep(card: string, interaction: OpenInteraction): void {
    // Remove the expired entries. The map is ordered by expiry, so they are at the start.
    for (const [key, { until }] of this.#interactionsByCard) {
      if (until > this.#now()) break
      this.#interactionsByCard.delete(key)
    }

    this.#interactionsByCard.delete(card)
    this.#interactionsByCard.set(card, { ...interaction, until: this.#now() + validMs })
  }

  /** Records that "is thinking…" was removed, so the next message to the user has to be a new one. */
  replied(card: string): void {
    const interaction = this.#interactionsByCard.get(card)
    if (interaction) interaction.kind = 'update'
  }

  find(card: string): OpenInteraction | undefined {
    const interaction = this.#interactionsByCard.get(card)
    if (interaction && interaction.until > this.#now()) return interaction

    // If several commands were pasted at once, the later ones use the first one's token. "Is thinking…" belongs to the
    // first command, so they get a new message.
    const firstCard = firstCardOfBlock(card)
    const firstInteraction = firstCard === card ? undefined : this.find(firstCard)
    return firstInteraction && { ...firstInteraction, kind: 'update' }
  }
}
