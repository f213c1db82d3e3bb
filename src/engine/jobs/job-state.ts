/**
 * Defines the states of a job and the events that lead to them.
 *
 * A job is only retried if a service was unavailable. A `UserError` won't go away by waiting, so it fails the job
 * immediately. A job that finishes with warnings, or that couldn't verify its result, ends in the state `warning`
 * instead of `ok`.
 */
import type { Answer } from '../../core/command.ts'
import { Unavailable, type UserError } from '../../core/errors.ts'
import type { Message } from '../../core/message.ts'
import type { Outcome } from '../../core/worker.ts'

/** One initial attempt plus four retries. */
export const maxJobAttempts = 5

/** The events that can occur after a worker process has taken a job from the queue. */
export type JobEvent =
  | { type: 'needs-root' }
  /** The plan has changed since the job was ordered. A new job runs instead, or users are asked to confirm again. */
  | { type: 'plan-changed' }
  /**
   * When planned again, the command had nothing to do and only returned a message, such as that the VM is already
   * running.
   */
  | { type: 'answered'; answer: Answer }
  | { type: 'lock-held'; lock: string; holder: string }
  | { type: 'locks-acquired' }
  | { type: 'finished'; outcome: Outcome }
  | { type: 'error'; error: UserError | Unavailable }
  | { type: 'cancelled' }
  /**
   * The job had already finished and was queued again. `as` is its result: `ok`, `warning`, `cancelled` or an error
   * code.
   */
  | { type: 'ended-before'; as: string }

/** A job's state, with the details that its card and the audit trail need. */
export type JobState =
  | { name: 'waiting-for-root' }
  | { name: 'waiting-for-lock'; lock: string; holder: string }
  | { name: 'running' }
  | { name: 'plan-changed' }
  | { name: 'retrying'; error: Unavailable; attempt: number }
  | { name: 'ok' | 'warning'; outcome: Outcome }
  | { name: 'ok' | 'warning'; answer: Message }
  | { name: 'failed'; error: UserError | Unavailable }
  | { name: 'cancelled' }
  | { name: 'ended-before'; as: 'ok' | 'warning' | 'failed' | 'cancelled' }

export type EndState = Exclude<JobState, { name: 'waiting-for-root' | 'waiting-for-lock' | 'running' | 'retrying' }>

/**
 * Returns the state that an event leads to. This has no side effects: `JobRunner` acts on the new state. For a diagram,
 * see "The life of a job" in docs/develop/architecture.md.
 * @param attempt The number of the current attempt, starting at 1.
 */
export function transition(attempt: number, event: JobEvent): JobState {
  switch (event.type) {
    case 'needs-root':
      return { name: 'waiting-for-root' }
    case 'lock-held':
      return { name: 'waiting-for-lock', lock: event.lock, holder: event.holder }
    case 'locks-acquired':
      return { name: 'running' }
    case 'plan-changed':
      return { name: 'plan-changed' }
    case 'answered': {
      // Keep the answer's own state, so that the card has the same color as if the command had just been typed.
      const answer: Message = { state: 'info', ...event.answer }
      const isHarmless = answer.state === 'ok' || answer.state === 'info'
      return { name: isHarmless ? 'ok' : 'warning', answer }
    }
    case 'finished': {
      // A result that couldn't be read back has a warning too (see read-back.ts).
      const { warnings = [] } = event.outcome
      return { name: warnings.length === 0 ? 'ok' : 'warning', outcome: event.outcome }
    }
    case 'error':
      return event.error instanceof Unavailable && attempt < maxJobAttempts
        ? { name: 'retrying', error: event.error, attempt: attempt + 1 }
        : { name: 'failed', error: event.error }
    case 'cancelled':
      return { name: 'cancelled' }
    case 'ended-before':
      return {
        name: 'ended-before',
        as: (['ok', 'warning', 'cancelled'] as const).find((as) => as === event.as) ?? 'failed',
      }
  }
}
