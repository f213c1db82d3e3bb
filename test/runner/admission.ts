/**
 * Decides when the next long test file starts.
 *
 * Some files compute all the time, and others mostly wait for timers. With a fixed number of them at once, the processor is either
 * idle for minutes, or so busy that a worker loses its locks. A story that waits for the processor also polls for longer,
 * which costs more of it. So two files always run, and a further one starts only when the processor has just had time left.
 * On a machine that is busy with other work, it stays at two.
 */
import { cpus } from 'node:os'

const guaranteedFiles = 2
/** Long enough for a file that has just started to show in the load. */
const sampleMs = 2000
const minIdleCores = 0.3

const readIdleMs = (): number => cpus().reduce((sum, { times }) => sum + times.idle, 0)

/** A queue of processes, each of which wants to run one file. They start in the order in which they came. */
export class Admission {
  readonly #waiting = new Map<object, () => void>()
  readonly #running = new Set<object>()
  #sampleTimer: NodeJS.Timeout | undefined

  enter(worker: object, startFile: () => void): void {
    this.#waiting.set(worker, startFile)
    this.#update()
  }

  /** Its file has ended, or will not start. */
  leave(worker: object): void {
    this.#waiting.delete(worker)
    this.#running.delete(worker)
    this.#update()
  }

  #update(): void {
    while (this.#waiting.size > 0 && this.#running.size < guaranteedFiles) this.#startNext()
    if (this.#waiting.size > 0 && this.#sampleTimer === undefined) this.#sampleLoad()
  }

  #startNext(): void {
    const [next] = this.#waiting
    if (!next) return

    const [worker, startFile] = next
    this.#waiting.delete(worker)
    this.#running.add(worker)
    startFile()
  }

  #sampleLoad(): void {
    const idleMsBefore = readIdleMs()
    const beganMs = performance.now()

    this.#sampleTimer = setTimeout(() => {
      const idleCores = (readIdleMs() - idleMsBefore) / (performance.now() - beganMs)
      if (idleCores >= minIdleCores) this.#startNext()

      this.#sampleTimer = undefined
      this.#update()
    }, sampleMs).unref()
  }
}
