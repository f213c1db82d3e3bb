/**
 * Caches what Slack or Discord reports about a user, such as the groups that determine their role in Quorum.
 *
 * Querying the platform for every command would be slow and use up rate limits. The cache also covers outages of the
 * platform's API, by returning the last value until it is ten minutes old. After that it returns `undefined`, so that a
 * user can't keep a revoked role throughout a long outage.
 */

interface Options {
  /** How long a cached value is used without fetching it again. */
  freshMs: number
  now: () => number
  onError: (error: Error) => void
}

/** The maximum age of a value that we fall back to when a request fails. */
const maxStaleMs = 10 * 60_000
const forgetAfterMs = 60 * 60_000

/** A cache of a chat platform's responses. Concurrent callers for the same key share one request. */
export class AnswerCache<T> {
  readonly #options: Options
  readonly #answers = new Map<string, { value: T; at: number }>()
  readonly #requests = new Map<string, Promise<T>>()

  constructor(options: Options) {
    this.#options = options
  }

  /** Stores a value, and drops all entries that are more than an hour old. */
  set(key: string, value: T): void {
    const now = this.#options.now()
    for (const [otherKey, { at }] of this.#answers) if (now - at > forgetAfterMs) this.#answers.delete(otherKey)
    this.#answers.set(key, { value, at: now })
  }

  /**
   * Returns the cached value if it is fresh, and otherwise fetches it. If fetching fails, returns the old value if it
   * is recent enough, or else `undefined`.
   */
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
