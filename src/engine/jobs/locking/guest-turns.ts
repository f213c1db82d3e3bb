/**
 * Lets a job on many guests hold only the guests that it is working on. That applies to the parallel parts of
 * run-parts.ts, and to a job that migrates guests one by one.
 *
 * The job stores how far it has come, which core/work/held-guests.ts reads for the lines and jobs that come after it.
 * A guest counts as current from the moment that the guest before it has ended, so that no line slips in between.
 */
import { interpolate } from '../../../core/language.ts'
import { pause } from '../../../core/pause.ts'
import type { GuestProgress } from '../../../core/work/own-work.ts'
import type { PartResult } from '../../../core/worker.ts'
import { wholeJob } from '../cancellation.ts'
import type { RunScope } from '../run-options.ts'

const lockCheckIntervalMs = 250

/**
 * Calls `work` for each guest in order, and holds that guest's lock only during its call. After a crash this starts
 * again at the first guest, so `work` must keep its changes in stored steps, which are not repeated.
 */
export async function forEachGuest(
  scope: RunScope,
  part: number,
  vmids: readonly number[],
  work: (index: number) => Promise<void>,
): Promise<void> {
  // When a drain runs inside another job, such as `node update`, that job keeps the locks.
  if (part !== wholeJob) {
    for (const index of vmids.keys()) await work(index)
    return
  }

  const turns = new GuestTurns(scope, { locksByTurn: vmids.map((vmid) => [`guest:${vmid}`]), atOnce: 1 })
  await turns.begin()
  for (const index of vmids.keys()) {
    await turns.waitForTurn(index + 1, wholeJob)
    await work(index)
    await turns.endTurn(index + 1)
  }
}

/** Tracks a job's turns. A turn is the work on one guest, and turns are numbered from 1. */
export class GuestTurns {
  readonly #scope: RunScope
  readonly #atOnce: number
  readonly #beganAt: number
  /** Maps the number of each unfinished turn to its locks. The first `atOnce` entries are the current turns. */
  readonly #unfinished = new Map<number, string[]>()
  readonly #failed: string[] = []
  readonly #locksByTurn: readonly string[][]

  /** @param findStoredResult returns the result of a turn that an earlier run of the job has finished */
  constructor(
    scope: RunScope,
    { locksByTurn, atOnce }: { locksByTurn: readonly string[][]; atOnce: number },
    findStoredResult?: (turn: number) => PartResult | undefined,
  ) {
    this.#scope = scope
    this.#atOnce = atOnce
    this.#beganAt = scope.stored.read<GuestProgress>('guests')?.beganAt ?? scope.ports.now()
    this.#locksByTurn = locksByTurn

    for (const [i, locks] of locksByTurn.entries()) {
      const result = findStoredResult?.(i + 1)
      if (result === undefined) this.#unfinished.set(i + 1, locks)
      else if (result.error) this.#failed.push(...locks)
    }
  }

  /** Records that the job has begun, and unlocks the guests whose turn comes later, so that other jobs can use them. */
  async begin(): Promise<void> {
    const current = new Set((await this.#storeProgress()).current)
    await this.#scope.locks.release(this.#locksByTurn.flat().filter((lock) => !current.has(lock)))
  }

  /**
   * Waits until the job holds the guest of this turn.
   * @param part the part of the job that works on the guest
   * @throws Cancelled, LostJob
   */
  async waitForTurn(turn: number, part: number): Promise<void> {
    const { card, cancellation, locks, ports, record, signal } = this.#scope
    const { waitingFor } = ports.strings[record.language].common
    let note: string | undefined

    try {
      for (;;) {
        signal.throwIfAborted()
        if (!cancellation.hasSent(part)) cancellation.throwIfRequested()

        const blocker = await locks.acquire(this.#locksByTurn[turn - 1]!)
        // If the job was cancelled after this part had started a Proxmox task, as can happen across a restart, the part
        // only waits for that task to end. It changes nothing more, so it may continue without the lock.
        const onlyFollowsTask = cancellation.isRequested && cancellation.hasSent(part)
        if (blocker === undefined || onlyFollowsTask) return

        note = interpolate(waitingFor, { owner: blocker.holder, lock: blocker.lock.slice(record.cluster.length + 1) })
        if (card.note === undefined) card.note = note
        await pause(lockCheckIntervalMs, AbortSignal.any([signal, cancellation.signal]))
      }
    } finally {
      if (note !== undefined && card.note === note) card.note = undefined
    }
  }

  /**
   * Marks a turn as finished and releases the lock of its guest. Call it only after the result is stored, so that work
   * which is interrupted keeps the lock.
   */
  async endTurn(turn: number, result?: PartResult): Promise<void> {
    const locks = this.#unfinished.get(turn)
    if (locks === undefined) return

    this.#unfinished.delete(turn)
    if (result?.error) this.#failed.push(...locks)
    await this.#storeProgress()
    await this.#scope.locks.release(locks)
  }

  async #storeProgress(): Promise<GuestProgress> {
    const { ports, record, token } = this.#scope
    const unfinished = [...this.#unfinished.values()]
    const progress: GuestProgress = {
      beganAt: this.#beganAt,
      current: unfinished.slice(0, this.#atOnce).flat(),
      waiting: unfinished.slice(this.#atOnce).flat(),
      failed: this.#failed,
    }
    await ports.runs.write(record.id, token, 'guests', progress)
    return progress
  }
}
