/**
 * Decides what becomes of a job that has changed the cluster and then cannot read it.
 *
 * Most jobs end by reading their result back. If `vm start` was accepted and that read fails, "failed" would be as
 * unfounded as "started". So the job is tried again, which repeats only its unfinished steps. If the final check keeps
 * failing, the job ends with a warning that its result is unknown.
 */
import { Unavailable } from '../../core/errors.ts'
import { interpolate, type Language } from '../../core/language.ts'
import { describeReason, unobservedAfter } from '../../core/observed.ts'
import type { Strings } from '../../core/ports.ts'
import type { Outcome, WorkerStrings } from '../../core/worker.ts'
import { PveError, TruncatedReply, Unreachable } from '../../proxmox/errors/errors.ts'
import { maxJobAttempts } from './job-state.ts'
import { listWrites } from './journal.ts'
import type { RunOptions } from './run-options.ts'

/** Proxmox answers 500 also for lasting faults, so a job that has met one is not tried as often as after an outage. */
const attemptsAfterServerError = 3

/** Whether Proxmox has failed to say what the cluster looks like. That something does not exist is an answer, not a failure. */
function isFailedRead(error: unknown): error is Error {
  if (error instanceof Unreachable || error instanceof TruncatedReply) return true
  if (!(error instanceof PveError) || error.method !== 'GET') return false

  return error.status >= 500 && error.status !== 501 && !/does not exist/.test(error.text)
}

/** Whether this is the last step of a worker, and only reads the result of its changes back. */
function isFinalCheck(step: string | undefined, { steps }: WorkerStrings): boolean {
  return (step === 'check' || step === 'reach') && Object.keys(steps).at(-1) === step
}

/** Gives an outcome whose read-back is unknown a warning with the reason, and a title that claims no result. */
export function markUnverified(
  outcome: Outcome,
  job: { title: string; language: Language },
  { common }: Strings,
): Outcome {
  // A step that an earlier release has stored can hold an outcome without `verified`. Its read-back had succeeded.
  const { verified, warnings = [] } = outcome
  if (verified === undefined || verified.isKnown) return outcome

  const warning = interpolate(common.unconfirmed, { reason: describeReason(verified.reason, job.language) })
  return {
    ...outcome,
    title: interpolate(common.unconfirmedTitle, { title: job.title }),
    warnings: [...new Set([...warnings, warning])],
  }
}

/**
 * A change that Proxmox has accepted has not failed because a later read has. The job goes on in a new attempt. If the final
 * check still cannot read the result, the outcome is unverified.
 */
export async function recoverFromFailedRead(
  error: unknown,
  { attempt, step }: { attempt: number; step: string | undefined },
  { ports, record, worker }: RunOptions,
): Promise<Outcome> {
  if (!isFailedRead(error)) throw error
  if (listWrites(await ports.runs.open(record.id)).length === 0) throw error

  const isOutage = ports.explain(error) instanceof Unavailable
  if (isOutage && attempt < maxJobAttempts) throw error
  if (!isOutage && attempt < attemptsAfterServerError) {
    throw new Unavailable('read-failed', { service: `Proxmox ${record.cluster}`, cause: error })
  }
  if (!isFinalCheck(step, worker.text[record.language] as WorkerStrings)) throw error

  return { verified: unobservedAfter(error) }
}
