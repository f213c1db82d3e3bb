import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

/** A full collection blocks the process, so commands that have waited for the start come first. */
const firstCollectionDelayMs = 1000

/** Closes the process in order at SIGINT or SIGTERM. A second signal ends it at once. */
export function runUntilSignal(running: { close(): Promise<void> }): void {
  limitGarbage()
  let isStopping = false
  const stop = () => {
    if (isStopping) process.exit(1)
    isStopping = true
    running.close().then(
      () => process.exit(0),
      () => process.exit(1),
    )
  }
  process.on('SIGINT', stop)
  process.on('SIGTERM', stop)
}

/** V8 would let garbage grow to several times the live data, and the lists of a large cluster make a lot of it. */
function limitGarbage(): void {
  setFlagsFromString('--heap-growing-percent=30')
  // V8 computes its limit only in a full collection. Without another, the loose limit from the start would stay.
  setFlagsFromString('--expose-gc')
  setTimeout(() => runInNewContext('gc()'), firstCollectionDelayMs).unref()
}
