/**
 * Runs the background loops of a process, so that none needs its own timer, stop signal or error handler.
 *
 *     runtime.loops.start({ name: 'ups', cluster, intervalMs: 2000 }, () => monitor.poll())
 *
 * A round that hangs is reported but not replaced, because it may still send what it has prepared.
 */
import { pause } from '../../core/pause.ts'
import { Loop, type LoopOptions, type LoopPorts, type LoopStatus, type Work } from './loop.ts'

interface Rhythm {
  /** The pause after each round. */
  intervalMs: number
  startDelayMs?: number
}

export interface RunningLoop {
  /** Resolves when the current round has ended. */
  stop(): Promise<void>
}

/** Runs one round, and never rejects. */
export type Supervise = (work: Work) => Promise<unknown>

const minPauseAfterErrorMs = 1000
/** A loop with a long interval tries again sooner, and doubles this pause with each failure. */
const firstRetryMs = 5000

export class Loops {
  readonly #ports: LoopPorts
  readonly #loops = new Map<Loop, AbortController>()

  constructor(ports: LoopPorts) {
    this.#ports = ports
  }

  start(options: LoopOptions & Rhythm, work: Work): RunningLoop {
    const { loop, stopping } = this.#add(options)
    const ended = repeat(loop, work, options, stopping.signal)
    return {
      stop(): Promise<void> {
        stopping.abort()
        return ended
      },
    }
  }

  /** For a loop that times its own rounds, such as the watcher, which a webhook wakes. */
  supervise(options: LoopOptions): Supervise {
    const { loop, stopping } = this.#add(options)
    return (work) => loop.run(work, stopping.signal)
  }

  /** Ends all loops without waiting for them. */
  abort(): void {
    for (const stopping of this.#loops.values()) stopping.abort()
  }

  /** `tick` must be called this often. */
  get tickIntervalMs(): number {
    return 2000
  }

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

async function repeat(loop: Loop, work: Work, rhythm: Rhythm, signal: AbortSignal): Promise<void> {
  const { intervalMs, startDelayMs = 0 } = rhythm
  if (startDelayMs > 0) await pause(startDelayMs, signal)

  let retryMs = firstRetryMs
  while (!signal.aborted) {
    const result = await loop.run(work, signal)

    const afterErrorMs = Math.max(intervalMs, minPauseAfterErrorMs)
    const pausesMs = { succeeded: intervalMs, excused: afterErrorMs, failed: Math.min(retryMs, afterErrorMs) }
    retryMs = result === 'failed' ? 2 * retryMs : firstRetryMs
    await pause(pausesMs[result], signal)
  }
}

export const stopAll = async (loops: readonly RunningLoop[]): Promise<void> =>
  void (await Promise.all(loops.map((loop) => loop.stop())))
