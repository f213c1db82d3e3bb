/** Requests to one cluster at the same time: enough to be quick, few enough for a cluster that is busy. */
const requestsAtOnce = 8

/** `Promise.all` over a request per item, a few at a time; results are in the order of the items. */
export const requestEach = <T, R>(items: readonly T[], request: (item: T) => Promise<R>): Promise<R[]> =>
  mapParallel(items, requestsAtOnce, request)

/** Maps `atOnce` items at a time. After an error no further item begins; it is thrown when those that have begun have ended. */
export async function mapParallel<T, R>(
  items: readonly T[],
  atOnce: number,
  map: (item: T, index: number) => Promise<R>,
): Promise<R[]> {
  const results: R[] = []
  const errors: unknown[] = []
  const remaining = items.entries()
  const work = async () => {
    for (const [i, item] of remaining) {
      if (errors.length > 0) return
      results[i] = await map(item, i)
    }
  }
  await Promise.all(Array.from({ length: atOnce }, () => work().catch((error) => errors.push(error))))
  if (errors.length > 0) throw errors[0]
  return results
}
