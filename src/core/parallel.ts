/** The limit on concurrent requests to one cluster: high enough to be fast, low enough for a busy cluster. */
const maxConcurrentRequests = 8

/** Sends one request per item with limited concurrency, and returns the results in the order of the items. */
export const requestEach = <T, R>(items: readonly T[], request: (item: T) => Promise<R>): Promise<R[]> =>
  mapParallel(items, maxConcurrentRequests, request)

/**
 * Maps items with an async function, running at most `concurrency` calls at a time. After an error, no more calls are
 * started, and the first error is thrown once the running calls have finished. `p-map` can't do both, and a
 * job must not release its locks while one of its calls is still changing the cluster.
 */
export async function mapParallel<T, R>(
  items: readonly T[],
  concurrency: number,
  map: (item: T, index: number) => Promise<R>,
): Promise<R[]> {
  const results: R[] = []
  const errors: unknown[] = []
  const remaining = items.entries()
  // All loops share the `remaining` iterator, so each item is processed only once.
  const processRemaining = async () => {
    for (const [i, item] of remaining) {
      if (errors.length > 0) return
      results[i] = await map(item, i)
    }
  }
  await Promise.all(Array.from({ length: concurrency }, () => processRemaining().catch((error) => errors.push(error))))
  if (errors.length > 0) throw errors[0]
  return results
}
