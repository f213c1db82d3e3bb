/** Graceful shutdown for long-running commands such as `quorum bot` and `quorum worker`. */
import { limitGarbage } from './limit-garbage.ts'

/** Calls `running.close()` on SIGINT or SIGTERM and then exits the process. A second signal exits immediately. */
export function runUntilSignal(running: { close(): Promise<void> }): void {
  // Make V8 collect garbage sooner, which keeps a long-running process's memory use down.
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
