/**
 * Retries a request after a pause if Proxmox timed out waiting for one of its own locks and nothing was changed. The
 * retries are transparent to workers.
 *
 * Each attempt at a task is stored under its own ID (`clone`, then `clone#try2`), so it is sent at most once, and only
 * after the previous attempt has failed. After a crash, the job continues with the latest attempt. A call that Proxmox
 * rejects directly hasn't started a task, so it is retried under the same ID.
 */
import { UserError } from '../../../core/errors.ts'
import { interpolate } from '../../../core/language.ts'
import { bestEffort } from '../../../core/observed.ts'
import { pause } from '../../../core/pause.ts'
import type { TaskEnd } from '../../../core/step-runner.ts'
import { isRepeatableCall, isRepeatableTask } from '../../../proxmox/lock-timeouts.ts'
import { isUrgent, type JournalEntry } from '../job-store.ts'
import { findLatestAttempt, mayHaveChanged, toAttemptId } from '../journal.ts'
import type { RunScope } from '../run-options.ts'

/**
 * The pause before each retry. Proxmox itself waits 10 seconds per attempt, so a job gives up after a little over three
 * minutes.
 */
const pausesSeconds = [2, 4, 8, 16, 30, 30, 30]
const maxAttempts = pausesSeconds.length + 1

interface TaskAttempt {
  step: string
  attempt: number
  start(attemptId: string): Promise<string>
}

export class LockRetries {
  readonly #options: RunScope
  readonly #attemptsByUpid = new Map<string, TaskAttempt>()

  constructor(options: RunScope) {
    this.#options = options
  }

  /** Calls `send`, and retries it if Proxmox rejects it with a lock timeout before changing anything. */
  async sendCall<T>(step: string, send: () => Promise<T>, attempt = 1): Promise<T> {
    const { ports, record } = this.#options
    try {
      return await send()
    } catch (error) {
      if (!this.#mayRetry(attempt) || !(error instanceof UserError) || !isRepeatableCall(error.cause)) throw error
      // The step may have sent several requests. Don't repeat it if one of them may have gone through.
      if (mayHaveChanged(await ports.jobStore.read<JournalEntry>(record.id, `intent:${step}`))) throw error

      return this.#afterPause(attempt, () => this.sendCall(step, send, attempt + 1))
    }
  }

  /** Starts a task and returns its UPID. Remembers how it was started, so that `followTask` can retry it. */
  async startTask(
    step: string,
    start: TaskAttempt['start'],
    attempt: number = findLatestAttempt(this.#options.stored, step),
  ): Promise<string> {
    const attemptId = toAttemptId(step, attempt)
    const upid = await this.sendCall(attemptId, () => start(attemptId))
    this.#attemptsByUpid.set(upid, { step, attempt, start })
    return upid
  }

  /**
   * Waits for a task to finish. If it failed on a lock timeout without changing anything, starts and follows a new
   * attempt.
   */
  async followTask(upid: string, follow: (upid: string) => Promise<TaskEnd>): Promise<TaskEnd> {
    try {
      return await follow(upid)
    } catch (error) {
      const task = this.#attemptsByUpid.get(upid)
      if (!task || !this.#mayRetry(task.attempt) || !(error instanceof UserError)) throw error

      const isRepeatable = isRepeatableTask(this.#options.proxmox(), upid, error.raw ?? '')
      if (!(await bestEffort(isRepeatable, 'without a proof the failure stands'))) throw error

      const { step, start, attempt } = task
      return this.#afterPause(attempt, async () =>
        this.followTask(await this.startTask(step, start, attempt + 1), follow),
      )
    }
  }

  /**
   * Returns whether another attempt is allowed. An urgent job (a shutdown on UPS battery) has no time to wait for
   * retries.
   */
  #mayRetry(attempt: number): boolean {
    return attempt < maxAttempts && !isUrgent(this.#options.record)
  }

  /**
   * Shows a retry note on the card, waits, and calls `tryAgain`. Cancelling the job ends the pause early, and `Writes`
   * then refuses to send the request.
   */
  async #afterPause<T>(failedAttempt: number, tryAgain: () => Promise<T>): Promise<T> {
    const { card, cancellation, ports, record, signal } = this.#options
    const { lockTimedOut } = ports.strings[record.language].common
    card.note = interpolate(lockTimedOut, { attempt: failedAttempt + 1, attempts: maxAttempts })

    const pauseMs = (pausesSeconds[failedAttempt - 1]! * 1000) / (ports.tempo ?? 1)
    await pause(pauseMs, AbortSignal.any([signal, cancellation.signal]))
    try {
      return await tryAgain()
    } finally {
      card.note = undefined
    }
  }
}
