/**
 * Runs async functions one at a time, in the order in which they were queued. If one of them rejects, only its own
 * caller sees the error, and the queue continues.
 */
export class SerialQueue {
  /** The number of calls that are waiting or running. */
  waitingCount = 0
  #lastCall: Promise<unknown> = Promise.resolve()

  run<T>(work: () => Promise<T>): Promise<T> {
    this.waitingCount += 1
    const result = this.#lastCall.then(work).finally(() => {
      this.waitingCount -= 1
    })
    this.#lastCall = result.catch(() => {})
    return result
  }
}
