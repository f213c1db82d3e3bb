/**
 * Gives a card a few more tries after an error code of Slack that Quorum does not know.
 *
 * The delivery of cards does the waiting, and searches for a message that was posted in spite of the error. The counts are
 * kept in this process only, so a restart adds a few tries.
 */
import { classifyFailure } from './failure.ts'

/** The pauses of the delivery double, so these take about 8 s. */
const maxRetries = 4
/** A card that is given up leaves its count behind. */
const maxCounts = 1000

export class Retries {
  readonly #failureCounts = new Map<string, number>()

  /**
   * @param key names the card and the call
   * @throws an error that counts as `unavailable` while tries are left, and then Slack's own
   */
  async run<T>(key: string, call: () => Promise<T>): Promise<T> {
    try {
      const answer = await call()
      this.#failureCounts.delete(key)
      return answer
    } catch (error) {
      const { isUnfamiliar, code } = classifyFailure(error)
      const failureCount = this.#failureCounts.get(key) ?? 0
      if (!isUnfamiliar || failureCount >= maxRetries) throw error

      this.#failureCounts.set(key, failureCount + 1)
      const [oldestKey] = this.#failureCounts.keys()
      if (this.#failureCounts.size > maxCounts) this.#failureCounts.delete(oldestKey!)
      throw new Error(`Slack answered ${code}`, { cause: error })
    }
  }
}
