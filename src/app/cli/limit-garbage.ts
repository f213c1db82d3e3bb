/**
 * Reduces memory use by making V8 collect garbage earlier. By default, V8 lets the heap grow to several times the size
 * of the live data, and the API responses of a large cluster produce a lot of garbage.
 */
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

/** A full collection blocks the process, so we delay it to let the commands that queued up during startup run first. */
const firstCollectionDelayMs = 1000

export function limitGarbage(): void {
  setFlagsFromString('--heap-growing-percent=30')
  // Force a full collection, because V8 only recomputes its heap limit then. Otherwise the loose limit from startup
  // would remain.
  setFlagsFromString('--expose-gc')
  setTimeout(() => runInNewContext('gc()'), firstCollectionDelayMs).unref()
}
