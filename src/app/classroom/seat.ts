/**
 * A student's place in the class, which starts their lab when it is needed and stops it after half an hour without use.
 *
 * A student can send lines from several tabs at once, while the teacher changes their cluster or a timer saves it. All
 * of these go through one queue, so that the lab does one thing at a time.
 */
import { steadyNow } from '../../core/time.ts'
import { SerialQueue } from '../../features/course/classroom/serial-queue.ts'
import type { StudentFiles, StudentRecord } from '../../features/course/classroom/student-files.ts'
import type { Host } from './installation.ts'
import type { StudentLab } from './student-lab.ts'

const stopAfterIdleMs = 30 * 60_000

/**
 * Only a few labs start at a time, so that answers get through while a whole class changes its lesson. One at a time would be
 * too few: a start needs hundreds of turns of the event loop, and in each it waits for all other work.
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

  /** The lab, if it runs. Reading this neither starts it nor counts as use. */
  get runningLab(): StudentLab | undefined {
    return this.#lab
  }

  /** Runs `work` after all that was asked for before. */
  use<T>(work: (lab: StudentLab) => Promise<T> | T): Promise<T> {
    this.#usedAtMs = steadyNow()
    return this.queue.run(async () => {
      if (this.#isClosed) throw new Error('the student has been removed, or the class has ended')

      const result = await work(await this.#currentLab())
      // After a reset, the new cluster is prepared while the student reads the answer.
      await this.#currentLab()
      return result
    })
  }

  /** Returns the lab without waiting for running commands, as the page, forms and completion need it. */
  async open(): Promise<StudentLab> {
    this.#usedAtMs = steadyNow()
    return this.#lab && !this.#lab.isReplaced ? this.#lab : this.use((lab) => lab)
  }

  /** Saves a running cluster, and stops one that nobody has used for a while. */
  async maintain(nowMs: number): Promise<void> {
    let saving: Promise<void> | undefined
    await this.queue.run(async () => {
      if (nowMs - this.#usedAtMs > stopAfterIdleMs) await this.#stop()
      else saving = this.#lab?.saveIfIdle()
    })

    // The disk is awaited outside the queue, so that the student's next line does not wait for it.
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

  async #currentLab(): Promise<StudentLab> {
    if (this.#lab?.isReplaced) await this.#stop()

    // The simulator is loaded with the first student.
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
