import { pause } from '../../core/pause.ts'

const maxIdleSeconds = 10

/**
 * Waits for a worker to close, but only briefly once it runs no job. BullMQ never finishes closing while Redis is down. A job
 * gets all the time that it needs, because ending the process could interrupt apt.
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
