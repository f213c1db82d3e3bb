/**
 * The states of a job, and the event that leads to each.
 *
 * Only an unavailable service causes a retry. A `UserError` is a refusal that waiting would not change, so it fails the
 * job at once. A job that finishes with warnings, or could not read its result back, ends as `warning` instead of `ok`.
 */
import type { Answer } from '../../core/command.ts'
import { Unavailable, type UserError } from '../../core/errors.ts'
import type { Message } from '../../core/message.ts'
import type { Outcome } from '../../core/worker.ts'

/** The first run and four retries. */
export const maxJobAttempts = 5

/** What can happen to a job that a worker process has taken from the queue. */
export type JobEvent =
  | { type: 'needs-root' }
  /** Its plan has changed since it was ordered: a new job runs instead, or people are asked again. */
  | { type: 'plan-changed' }
  /** By now its command only has something to say, such as that the VM is running already. */
  | { type: 'answered'; answer: Answer }
  | { type: 'lock-held'; lock: string; holder: string }
  | { type: 'locks-acquired' }
  | { type: 'finished'; outcome: Outcome }
  | { type: 'error'; error: UserError | Unavailable }
  | { type: 'cancelled' }
  /** The job was queued again after its end. `as`: `ok`, `warning`, `cancelled`, or the code of the error. */
  | { type: 'ended-before'; as: string }

/** The state that an event leads to, with what its card and the audit trail say about it. */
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
 * The life of a job, without side effects; JobRunner does what each new state asks for.
 * Drawn in docs/develop/architecture.md, "The life of a job".
 * @param attempt the number of this run of the job, from 1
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
      // The card has the colour that the answer has when the command is typed.
      const answer: Message = { state: 'info', ...event.answer }
      const isHarmless = answer.state === 'ok' || answer.state === 'info'
      return { name: isHarmless ? 'ok' : 'warning', answer }
    }
    case 'finished': {
      const { verified, warnings = [] } = event.outcome
      return { name: verified?.isKnown !== false && warnings.length === 0 ? 'ok' : 'warning', outcome: event.outcome }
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
