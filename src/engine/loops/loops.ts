/**
 * Runs a process's background loops, so that they don't each need their own timer, stop signal and error handler.
 *
 *     runtime.loops.start({ name: 'ups', cluster, intervalMs: 2000 }, () => monitor.poll())
 *
 * If a round (one iteration) hangs, we report it but don't start another, because the hanging round may still send what
 * it has prepared.
 */
import { pause } from '../../core/pause.ts'
import { Loop, type LoopOptions, type LoopPorts, type LoopStatus, type Work } from './loop.ts'

interface LoopTiming {
  /** The pause after each round. */
  intervalMs: number
  startDelayMs?: number
}

export interface RunningLoop {
  /** Stops the loop, and resolves once the current round has finished. */
  stop(): Promise<void>
}

/** Runs one round of a loop and tracks its result. Never rejects. */
export type Supervise = (work: Work) => Promise<unknown>

const minPauseAfterErrorMs = 1000
/** The first retry delay after a failed round. It doubles with each failure, up to the loop's regular interval. */
const firstRetryMs = 5000

export class Loops {
  readonly #ports: LoopPorts
  readonly #loops = new Map<Loop, AbortController>()

  constructor(ports: LoopPorts) {
    this.#ports = ports
  }

  /** Starts a loop that calls `work` repeatedly until it is stopped. */
  start(options: LoopOptions & LoopTiming, work: Work): RunningLoop {
    const { loop, stopping } = this.#add(options)
    const finished = repeat(loop, work, options, stopping.signal)
    return {
      stop(): Promise<void> {
        stopping.abort()
        return finished
      },
    }
  }

  /** Registers a loop that schedules its own rounds, such as the cluster watcher, which a webhook can wake up. */
  supervise(options: LoopOptions): Supervise {
    const { loop, stopping } = this.#add(options)
    return (work) => loop.run(work, stopping.signal)
  }

  /** Stops all loops without waiting for their current rounds to finish. */
  abort(): void {
    for (const stopping of this.#loops.values()) stopping.abort()
  }

  /** How often the process must call `tick`. */
  get tickIntervalMs(): number {
    return 2000
  }

  /** Advances the clocks of all loops and returns their statuses. */
  tick(elapsedMs: number): LoopStatus[] {
    return [...this.#loops.keys()].map((loop) => loop.tick(elapsedMs))
  }

  #add(options: LoopOptions): { loop: Loop; stopping: AbortController } {
    const loop = new Loop(options, this.#ports)
    const stopping = new AbortController()
    this.#loops.set(loop, stopping)
    stopping.signal.addEventListener('abort', () => this.#loops.delete(loop))
    return { loop, stopping }
  }
}

async function repeat(loop: Loop, work: Work, timing: LoopTiming, signal: AbortSignal): Promise<void> {
  const { intervalMs, startDelayMs = 0 } = timing
  if (startDelayMs > 0) await pause(startDelayMs, signal)

  let retryMs = firstRetryMs
  while (!signal.aborted) {
    const result = await loop.run(work, signal)

    const afterErrorMs = Math.max(intervalMs, minPauseAfterErrorMs)
    // With an interval of one minute, failed rounds are retried after 5, 10, 20 and 40 s, and then every minute.
    const pausesMs = { succeeded: intervalMs, excused: afterErrorMs, failed: Math.min(retryMs, afterErrorMs) }
    retryMs = result === 'failed' ? 2 * retryMs : firstRetryMs
    await pause(pausesMs[result], signal)
  }
}

export const stopAll = async (loops: readonly RunningLoop[]): Promise<void> =>
  void (await Promise.all(loops.map((loop) => loop.stop())))
