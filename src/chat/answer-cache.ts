/**
 * Caches what Slack or Discord says about a person, such as their groups, which decide their role in Quorum.
 *
 * Asking for every command would be slow and use up rate limits. The cache also bridges an outage of the platform's
 * API: the last answer is used until it is ten minutes old. After that the result is undefined, so a role that somebody
 * has lost cannot outlive a long outage.
 */

interface Options {
  /** An answer is used for this long without asking again. */
  freshMs: number
  now: () => number
  onError: (error: Error) => void
}

/** While the platform does not answer, answers up to this age are used. */
const maxStaleMs = 10 * 60_000
const forgetAfterMs = 60 * 60_000

/** What a chat platform says about its members, remembered for a while. Several callers at once share one request. */
export class AnswerCache<T> {
  readonly #options: Options
  readonly #answers = new Map<string, { value: T; at: number }>()
  readonly #requests = new Map<string, Promise<T>>()

  constructor(options: Options) {
    this.#options = options
  }

  set(key: string, value: T): void {
    const now = this.#options.now()
    for (const [otherKey, { at }] of this.#answers) if (now - at > forgetAfterMs) this.#answers.delete(otherKey)
    this.#answers.set(key, { value, at: now })
  }

  /** If the platform does not answer, an earlier answer is used as long as it is recent enough. */
  async get(key: string, fetchValue: () => Promise<T>, freshMs = this.#options.freshMs): Promise<T | undefined> {
    const cached = this.#answers.get(key)
    const ageMs = cached === undefined ? Number.POSITIVE_INFINITY : this.#options.now() - cached.at
    if (cached && ageMs < freshMs) return cached.value

    const request = this.#requests.get(key) ?? fetchValue()
    this.#requests.set(key, request)

    try {
      const value = await request
      this.set(key, value)
      return value
    } catch (error) {
      this.#options.onError(error as Error)
      return ageMs < maxStaleMs ? cached?.value : undefined
    } finally {
      this.#requests.delete(key)
    }
  }
}
