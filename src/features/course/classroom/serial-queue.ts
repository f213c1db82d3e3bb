/** Runs calls one after the other, in the order in which they were made. */
export class SerialQueue {
  /** The calls that wait or run. */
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
