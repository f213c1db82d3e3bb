import { setFlagsFromString } from 'node:v8'

/** Closes the process in order at SIGINT or SIGTERM. A second signal ends it at once. */
export function runUntilSignal(running: { close(): Promise<void> }): void {
  // V8 would let garbage grow to several times the live data, and the lists of a large cluster make a lot of it.
  setFlagsFromString('--heap-growing-percent=30')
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
