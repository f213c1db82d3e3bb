/**
 * Handles jobs that have changed the cluster but then fail to read from it.
 *
 * Most jobs finish by reading their result back from Proxmox. If Proxmox accepted `vm start` and that read fails, we
 * have no grounds to report either "failed" or "started". So we retry the job, which repeats only its unfinished steps.
 * If the final check keeps failing, the job finishes with a warning that its result is unknown.
 */

import { Unavailable } from '../../core/errors.ts'
import { interpolate, type Language } from '../../core/language.ts'
import { describeReason, unobservedAfter } from '../../core/observed.ts'
import type { Strings } from '../../core/ports.ts'
import type { Outcome, WorkerStrings } from '../../core/worker.ts'
import { PveError, TruncatedReply, Unreachable } from '../../proxmox/errors/errors.ts'
import { isMissingObject } from '../../proxmox/errors/faults.ts'
import { maxJobAttempts } from './job-state.ts'
import { listWrites } from './journal.ts'
import type { RunOptions } from './run-options.ts'

/** Lower than the attempt limit for outages, because Proxmox also responds with 500 for permanent faults. */
const attemptsAfterServerError = 3

/** Returns whether Proxmox failed to report the cluster's state. "Does not exist" is a result, not a failure. */
function isFailedRead(error: unknown): error is Error {
  if (error instanceof Unreachable || error instanceof TruncatedReply) return true
  if (!(error instanceof PveError) || error.method !== 'GET') return false

  // 501 means that this Proxmox version doesn't have the API call, which retrying won't change.
  return error.status >= 500 && error.status !== 501 && !isMissingObject(error)
}

/** Returns whether `step` is the worker's last step and only verifies the result (it is named `check` or `reach`). */
function isFinalCheck(step: string | undefined, { steps }: WorkerStrings): boolean {
  return (step === 'check' || step === 'reach') && Object.keys(steps).at(-1) === step
}

/**
 * If the outcome couldn't be verified, returns a copy with a warning that explains why and a title that doesn't claim
 * success. Returns any other outcome unchanged.
 */
export function markUnverified(
  outcome: Outcome,
  job: { title: string; language: Language },
  { common }: Strings,
): Outcome {
  // An outcome that was stored by an earlier release may have no `verified` field. Its check succeeded, so treat it as
  // verified.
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
 * Handles an error from a job so that a failed read doesn't make an accepted change look like a failure. While attempts
 * remain, it throws an error that makes the job retry. After that, it returns an unverified outcome if only the final
 * check failed.
 * @throws The original error if it isn't a failed read, the job hasn't written anything, or the attempts ran out before
 *   the final check.
 */
export async function recoverFromFailedRead(
  error: unknown,
  { attempt, step }: { attempt: number; step: string | undefined },
  { ports, record, worker }: RunOptions,
): Promise<Outcome> {
  if (!isFailedRead(error)) throw error
  if (listWrites(await ports.runs.open(record.id)).length === 0) throw error

  const isOutage = ports.explain(error) instanceof Unavailable
  // The runner only retries `Unavailable` errors. An outage already maps to one, but a server error must be wrapped.
  if (isOutage && attempt < maxJobAttempts) throw error
  if (!isOutage && attempt < attemptsAfterServerError) {
    throw new Unavailable('read-failed', { service: `Proxmox ${record.cluster}`, cause: error })
  }
  // We are out of attempts. If only the final check failed, report the result as unknown instead of failing the job.
  if (!isFinalCheck(step, worker.text[record.language] as WorkerStrings)) throw error

  return { verified: unobservedAfter(error) }
}
