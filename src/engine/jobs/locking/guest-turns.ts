/**
 * Lets a job on many guests lock only the guests that it is currently working on. Used for parallel child jobs (see
 * run-parts.ts) and for jobs that migrate guests one by one.
 *
 * The job stores its progress, which core/work/held-guests.ts uses to decide whether later commands and jobs must wait.
 * A guest is marked as current as soon as the previous one is finished, so that no command can slip in between.
 *
 * A drain holds the locks on HA and on its node throughout, so a job that waits for one of those releases its guests in
 * the meantime. `node update`, `node rescue` and `blueprint apply` don't use this, and hold all their guests to the
 * end.
 */
import { interpolate } from '../../../core/language.ts'
import { pause } from '../../../core/pause.ts'
import type { GuestProgress } from '../../../core/work/own-work.ts'
import type { PartResult } from '../../../core/worker.ts'
import { wholeJob } from '../cancellation.ts'
import type { RunScope } from '../run-options.ts'

const lockCheckIntervalMs = 250

/**
 * Calls `work` for each guest in order, holding that guest's lock only during the call. After a crash it starts over at
 * the first guest, so `work` must make its changes in stored steps, which aren't repeated.
 * @param part The number of the child job that is calling, or `wholeJob` for a top-level job.
 */
export async function forEachGuest(
  scope: RunScope,
  part: number,
  vmids: readonly number[],
  work: (index: number) => Promise<void>,
): Promise<void> {
  // Skip the per-guest locking in a child job, such as a drain within `node update`. The parent job keeps the locks.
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

/** Tracks a job's turns and their locks. A turn is the work on one guest, and turns are numbered from 1. */
export class GuestTurns {
  readonly #scope: RunScope
  readonly #atOnce: number
  readonly #beganAt: number
  /** Maps the number of each unfinished turn to its locks. The first `atOnce` entries are the current turns. */
  readonly #unfinished = new Map<number, string[]>()
  /** The lock names of the turns that have failed. */
  readonly #failed: string[] = []
  readonly #locksByTurn: readonly string[][]

  /** @param findStoredResult Returns a turn's result if an earlier run of the job has already finished that turn. */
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

  /** Stores the initial progress, and releases the locks of all but the current guests for other jobs to use. */
  async begin(): Promise<void> {
    const current = new Set((await this.#storeProgress()).current)
    await this.#scope.locks.release(this.#locksByTurn.flat().filter((lock) => !current.has(lock)))
  }

  /**
   * Waits until the job has acquired the locks for this turn. In the meantime, the card shows which job is blocking it.
   * @param part The number of the child job that works on the guest, or `wholeJob`.
   * @throws Cancelled, LostJob
   */
  async waitForTurn(turn: number, part: number): Promise<void> {
    const { card, cancellation, locks, ports, record, signal } = this.#scope
    const { waitingFor } = ports.strings[record.language].common
    let note: string | undefined

    try {
      for (;;) {
        signal.throwIfAborted()
        // A cancel ends the wait, unless this part has already sent a change and must follow it up.
        if (!cancellation.hasSent(part)) cancellation.throwIfRequested()

        const blocker = await locks.acquire(this.#locksByTurn[turn - 1]!)
        // If the job was cancelled after this part had started a Proxmox task, as can happen across a restart, the part
        // only waits for that task to end. It changes nothing more, so it may continue without the lock.
        const onlyFollowsTask = cancellation.isRequested && cancellation.hasSent(part)
        if (blocker === undefined || onlyFollowsTask) return

        // Show the lock's name without its `cluster:` prefix.
        note = interpolate(waitingFor, { owner: blocker.holder, lock: blocker.lock.slice(record.cluster.length + 1) })
        if (card.note === undefined) card.note = note
        await pause(lockCheckIntervalMs, AbortSignal.any([signal, cancellation.signal]))
      }
    } finally {
      if (note !== undefined && card.note === note) card.note = undefined
    }
  }

  /**
   * Marks a turn as finished and releases its guest's lock. Call this only after the turn's result is stored, so that
   * interrupted work keeps the lock.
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
    await ports.jobStore.write(record.id, token, 'guests', progress)
    return progress
  }
}
