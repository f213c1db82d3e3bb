/** Keeps a worker's shutdown from hanging forever. BullMQ never finishes closing while Redis is down. */
import { pause } from '../../core/pause.ts'

const maxIdleSeconds = 10

/**
 * Waits for `closing`, but gives up once the worker has had no running jobs for `maxIdleSeconds`. We wait for running
 * jobs indefinitely, because exiting could interrupt `apt`.
 */
export async function waitForClosing(closing: Promise<void>, hasRunningJobs: () => boolean): Promise<void> {
  const finished = new AbortController()
  const waitUntilIdle = async (): Promise<void> => {
    let idleSeconds = 0
    while (idleSeconds < maxIdleSeconds && !finished.signal.aborted) {
      await pause(1000, finished.signal)
      idleSeconds = hasRunningJobs() ? 0 : idleSeconds + 1
    }
  }
  await Promise.race([closing, waitUntilIdle()]).finally(() => finished.abort())
}
