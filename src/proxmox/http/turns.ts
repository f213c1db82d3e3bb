/**
 * Shares a limited number of requests fairly among many items: the item that has waited longest goes next. The task
 * poller uses this to decide which tasks' statuses and logs to fetch in each round.
 */
export class Turns<T extends object> {
  readonly #lastTurn = new WeakMap<T, number>()
  readonly #inProgress = new WeakSet<T>()
  #turn = 0

  /** Returns up to `limit` candidates that have no request in progress, urgent ones first. */
  pick(candidates: readonly T[], limit: number, urgent: (candidate: T) => boolean): T[] {
    const rank = (item: T) => [urgent(item) ? 0 : 1, this.#lastTurn.get(item) ?? 0] as const
    return candidates
      .filter((item) => !this.#inProgress.has(item))
      .map((item) => ({ one: item, rank: rank(item) }))
      .sort((a, b) => a.rank[0] - b.rank[0] || a.rank[1] - b.rank[1])
      .slice(0, limit)
      .map(({ one: item }) => item)
  }

  /** Runs `work` as the item's turn, which moves the item to the back of the queue. */
  async take(item: T, work: () => Promise<void>): Promise<void> {
    this.#turn++
    this.#lastTurn.set(item, this.#turn)
    this.#inProgress.add(item)
    try {
      await work()
    } finally {
      this.#inProgress.delete(item)
    }
  }
}
