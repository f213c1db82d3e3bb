/**
 * Caches what Slack or Discord reports about a user, such as the groups that determine their role in Quorum.
 *
 * Querying the platform for every command would be slow and use up rate limits. The cache also covers outages of the
 * platform's API, by returning the last value until it is ten minutes old. After that it returns `undefined`, so that a
 * user can't keep a revoked role throughout a long outage.
 */
import { LRUCache } from 'lru-cache'

interface Options {
  /** How long a cached value is used without fetching it again. */
  freshMs: number
  now: () => number
  onError: (error: Error) => void
}

/** The maximum age of a value that we fall back to when a request fails. */
const maxStaleMs = 10 * 60_000
const maxAnswers = 10_000

/** A cache of a chat platform's responses. Concurrent callers for the same key share one request. */
export class AnswerCache<T> {
  readonly #options: Options
  readonly #answers = new LRUCache<string, { value: T; at: number }, () => Promise<T>>({
    maxSize: maxAnswers,
    // Count entries by size, because `max` would allocate room for all of them at the start.
    sizeCalculation: () => 1,
    fetchMethod: async (_key, _old, { context: fetchValue }) => ({
      value: await fetchValue(),
      at: this.#options.now(),
    }),
    noDeleteOnFetchRejection: true,
    // By default, storing a value aborts a running request for the same key, whose callers would then get an error.
    ignoreFetchAbort: true,
  })

  constructor(options: Options) {
    this.#options = options
  }

  set(key: string, value: T): void {
    this.#answers.set(key, { value, at: this.#options.now() })
  }

  /**
   * Returns the cached value if it is fresh, and otherwise fetches it. If fetching fails, returns the old value if it
   * is recent enough, or else `undefined`.
   */
  async get(key: string, fetchValue: () => Promise<T>, freshMs = this.#options.freshMs): Promise<T | undefined> {
    // `allowStale` also returns the value that a running request is about to replace.
    const cached = this.#answers.get(key, { allowStale: true })
    const ageMs = cached === undefined ? Number.POSITIVE_INFINITY : this.#options.now() - cached.at
    if (cached && ageMs < freshMs) return cached.value

    try {
      return (await this.#answers.forceFetch(key, { context: fetchValue, forceRefresh: true })).value
    } catch (error) {
      this.#options.onError(error as Error)
      return ageMs < maxStaleMs ? cached?.value : undefined
    }
  }
}
