/**
 * Decides when the next long test file may start, based on the CPU load.
 *
 * Some files compute all the time, while others mostly wait for timers. With a fixed concurrency, the CPU is either
 * idle for minutes or so busy that a worker under test loses its locks. A test that is short of CPU also polls for
 * longer, which uses even more. So two files may always run, and another one only starts if the CPU has just had idle
 * time. On a machine that is busy with other work, the number stays at two.
 */
import { cpus } from 'node:os'

const guaranteedFiles = 2
/** How long we measure the load. This is long enough for a file that has just started to show up in it. */
const sampleMs = 800
/** The average number of cores that must have been idle during the sample for another file to start. */
const minIdleCores = 0.2

const readIdleMs = (): number => cpus().reduce((sum, { times }) => sum + times.idle, 0)

/** A first-come, first-served queue of test processes, each of which wants to run one file. */
export class Admission {
  readonly #waiting = new Map<object, () => void>()
  readonly #running = new Set<object>()
  #sampleTimer: NodeJS.Timeout | undefined

  enter(worker: object, startFile: () => void): void {
    this.#waiting.set(worker, startFile)
    this.#update()
  }

  /** Removes a process whose file has finished or won't start. */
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
