import { limitGarbage } from './limit-garbage.ts'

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
