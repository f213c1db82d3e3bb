import { pause } from './pause.ts'

interface Options {
  intervalMs: number
  signal: AbortSignal
  onError(error: Error): void
}

const afterErrorMs = 1000

/** Repeats work until the signal aborts, with a pause after each time. An error is reported and does not end it. */
export async function repeat(work: () => Promise<unknown>, { intervalMs, signal, onError }: Options): Promise<void> {
  while (!signal.aborted) {
    try {
      await work()
      await pause(intervalMs, signal)
    } catch (error) {
      if (signal.aborted) return
      onError(error as Error)
      await pause(Math.max(intervalMs, afterErrorMs), signal)
    }
  }
}
