/**
 * Allows a card a few retries when Slack returns an error code that we don't know.
 *
 * Card delivery does the actual waiting and retrying, and searches for a message that was posted despite the error. The
 * failure counts are only kept in memory, so a restart allows a few extra attempts.
 */
import { classifyFailure } from './failure.ts'

/** Card delivery doubles its delay each time, so these retries take about 8 s. */
const maxRetries = 4
/** The most failure counts that we keep. A card that we give up on leaves its count behind. */
const maxCounts = 1000

export class Retries {
  readonly #failureCounts = new Map<string, number>()

  /**
   * Runs `call`, and makes an unknown error look temporary until the retries are used up. After that, it rethrows
   * Slack's error.
   * @param key identifies the card and the call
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
      // This error has no Slack code, so `classifyFailure` treats it as an outage, which card delivery retries.
      throw new Error(`Slack answered ${code}`, { cause: error })
    }
  }
}
