/**
 * Answers a person in Slack through the `response_url` that comes with their command or click.
 *
 * Quorum answers asynchronously, with a message called a card, so the URL is remembered under the key of that card.
 * After a restart the URLs are gone, and `send` returns false.
 */
import { firstCardOfBlock } from '../../core/cards/card-keys.ts'
import { bestEffort } from '../../core/observed.ts'
import { clickOn } from '../cards.ts'
import type { Rendered } from './render.ts'

/** Slack's limits: five answers within 30 minutes. */
const validMs = 29 * 60_000
const maxUses = 5
const requestTimeoutMs = 5000

interface Entry {
  url: string | undefined
  user: string
  thread: string | undefined
  at: number
  uses: number
}

/**
 * The `response_url` of each slash command and click, by the card that answers it. Through it a person gets an answer also where the
 * bot may not post, such as in a private channel that it is not in. Kept in this process only.
 */
export class ResponseUrls {
  readonly #now: () => number
  readonly #entriesByCard = new Map<string, Entry>()

  constructor(now: () => number) {
    this.#now = now
  }

  /** A message that mentions the bot has no URL; its author is kept all the same. */
  keep(card: string, url: string | undefined, user: string, thread?: string): void {
    const now = this.#now()
    for (const [otherCard, { at }] of this.#entriesByCard) {
      if (now - at < validMs) break
      this.#entriesByCard.delete(otherCard)
    }

    this.#entriesByCard.delete(card)
    this.#entriesByCard.set(card, { url, user, thread, at: now, uses: 0 })
  }

  /** The Slack id of the person whom the card answers. Later lines of a block get no URL, whose five uses would not do. */
  callerOf(card: string): string | undefined {
    return (this.#entriesByCard.get(card) ?? this.#entriesByCard.get(firstCardOfBlock(card)))?.user
  }

  /** The first message of the thread, if the card answers a click on one of its replies. */
  threadOfClick(card: string): string | undefined {
    return this.#entriesByCard.get(card)?.thread
  }

  /** Whether the card answers a message, which others can read, and not a slash command or a click. */
  answersMessage(card: string): boolean {
    const entry = this.#entriesByCard.get(firstCardOfBlock(card))
    return entry !== undefined && entry.url === undefined
  }

  /** Whether an earlier state of the card was shown this way. */
  wasUsed(card: string): boolean {
    return (this.#entriesByCard.get(card)?.uses ?? 0) > 0
  }

  /** Shows the card to the person who typed the command. False if there is no URL, or it does not work any more. */
  send(card: string, { text, blocks }: Rendered): Promise<boolean> {
    return this.#post(card, { response_type: 'ephemeral', replace_original: false, text, blocks })
  }

  /** Edits the ephemeral message of a card. Slack allows that only after a click on it. */
  edit(card: string, { text, blocks }: Rendered): Promise<boolean> {
    return this.#post(clickOn(card), { replace_original: true, text, blocks })
  }

  /** Removes the ephemeral message of a card, which also takes a click on it. */
  remove(card: string): Promise<boolean> {
    return this.#post(clickOn(card), { delete_original: true })
  }

  async #post(card: string, body: object): Promise<boolean> {
    const entry = this.#entriesByCard.get(card)
    if (entry?.url === undefined) return false

    const isExpired = entry.uses >= maxUses || this.#now() - entry.at >= validMs
    if (isExpired) return false

    entry.uses += 1
    const sending = fetch(entry.url, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(body),
      signal: AbortSignal.timeout(requestTimeoutMs),
      redirect: 'error',
    })
    const response = await bestEffort(sending, 'a failure is reported as not sent')
    return response?.ok === true
  }
}
