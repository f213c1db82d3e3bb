/** V8 would let garbage grow to several times the live data, and the lists of a large cluster make a lot of it. */
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

/** A full collection blocks the process, so commands that have waited for the start come first. */
const firstCollectionDelayMs = 1000

export function limitGarbage(): void {
  setFlagsFromString('--heap-growing-percent=30')
  // V8 computes its limit only in a full collection. Without another, the loose limit from the start would stay.
  setFlagsFromString('--expose-gc')
  setTimeout(() => runInNewContext('gc()'), firstCollectionDelayMs).unref()
}
