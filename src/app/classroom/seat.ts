/**
 * A student's place in the class. It starts the student's lab (a simulated cluster with its own Quorum) on demand, and
 * stops it after half an hour without use.
 *
 * A student can send commands from several tabs at once, while the teacher is changing their cluster or a timer is
 * saving it. All of this goes through one queue, so the lab only does one thing at a time.
 */
import { steadyNow } from '../../core/time.ts'
import { SerialQueue } from '../../features/course/classroom/serial-queue.ts'
import type { StudentFiles, StudentRecord } from '../../features/course/classroom/student-files.ts'
import type { Host } from './installation.ts'
import type { StudentLab } from './student-lab.ts'

const stopAfterIdleMs = 30 * 60_000

/**
 * Limits lab starts to three at a time, so that replies still get through while a whole class switches lessons. One at
 * a time would be too slow: a start takes hundreds of event loop turns, and waits for all other work in each of them.
 */
const labStarts = [new SerialQueue(), new SerialQueue(), new SerialQueue()]

const shortestQueue = (queues: SerialQueue[]): SerialQueue =>
  queues.reduce((shortest, queue) => (queue.waitingCount < shortest.waitingCount ? queue : shortest))

export class Seat {
  readonly record: StudentRecord
  readonly queue = new SerialQueue()
  readonly #host: Host
  readonly #files: StudentFiles
  #lab: StudentLab | undefined
  #usedAtMs = 0
  #isClosed = false

  constructor(host: Host, files: StudentFiles, record: StudentRecord) {
    this.#host = host
    this.#files = files
    this.record = record
  }

  /** The lab, or `undefined` if it isn't running. Reading this doesn't start the lab or count as using it. */
  get runningLab(): StudentLab | undefined {
    return this.#lab
  }

  /** Whether the student has been removed, or the class has ended. */
  get isClosed(): boolean {
    return this.#isClosed
  }

  /** Queues `work` to run with the lab, starting the lab first if necessary. */
  use<T>(work: (lab: StudentLab) => Promise<T> | T): Promise<T> {
    this.#usedAtMs = steadyNow()
    return this.queue.run(async () => {
      if (this.#isClosed) throw new Error('the student has been removed, or the class has ended')

      const result = await work(await this.#currentLab())
      // If `work` reset the cluster, prepare the new one now, while the student is reading the reply.
      await this.#currentLab()
      return result
    })
  }

  /**
   * Returns the lab, skipping the queue if it is running. The web page, forms and autocompletion can't wait for
   * commands. Returns `undefined` if the student has been removed or the class has ended.
   */
  async open(): Promise<StudentLab | undefined> {
    this.#usedAtMs = steadyNow()
    if (this.#lab && !this.#lab.isReplaced) return this.#lab
    return this.queue.run(async () => (this.#isClosed ? undefined : this.#currentLab()))
  }

  /** Stops the lab if it hasn't been used for a while, and otherwise saves its cluster. */
  async maintain(nowMs: number): Promise<void> {
    let saving: Promise<void> | undefined
    await this.queue.run(async () => {
      if (nowMs - this.#usedAtMs > stopAfterIdleMs) await this.#stop()
      else saving = this.#lab?.saveIfPossible()
    })

    // Await the disk write outside the queue, so that it doesn't delay the student's next command.
    await saving
  }

  close(): Promise<void> {
    return this.queue.run(() => {
      this.#isClosed = true
      return this.#stop()
    })
  }

  async delete(): Promise<void> {
    await this.close()
    const { deleteInstallation } = await import('./installation.ts')
    await this.#files.deleteRecord(this.record.identity)
    await this.#files.deleteCluster(this.record.clusterId)
    await deleteInstallation(this.#host, this.record.clusterId)
  }

  /** Returns the running lab, first starting one if there is none or its cluster has been reset. */
  async #currentLab(): Promise<StudentLab> {
    if (this.#lab?.isReplaced) await this.#stop()

    // Import this lazily, so that the simulator is only loaded once a student needs it.
    const { StudentLab } = await import('./student-lab.ts')
    this.#lab ??= await shortestQueue(labStarts).run(() => StudentLab.start(this.#host, this.#files, this.record))
    return this.#lab
  }

  async #stop(): Promise<void> {
    const lab = this.#lab
    this.#lab = undefined
    if (lab?.isReplaced) await lab.discard()
    else await lab?.stop()
  }
}
