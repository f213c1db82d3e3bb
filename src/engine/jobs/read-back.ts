/**
 * Decides how a job ends if it has changed the cluster but then fails to read from it.
 *
 * If Proxmox accepted `vm start` and the VM's state can't be read, we have no grounds to report either "failed" or
 * "started". So we retry the job, which repeats only its unfinished steps. If `step.verify` keeps failing, the job
 * finishes with a warning that its result is unknown. If an earlier read keeps failing, the job's work is incomplete,
 * so it fails.
 */

import { Unavailable } from '../../core/errors.ts'
import { interpolate } from '../../core/language.ts'
import { describeReason, isTimeout, ReadBackFailed, type Reason } from '../../core/observed.ts'
import type { Outcome } from '../../core/worker.ts'
import { BadReply, PveError, TruncatedReply, Unreachable } from '../../proxmox/errors/errors.ts'
import { isMissingObject } from '../../proxmox/errors/faults.ts'
import { wholeJob } from './cancellation.ts'
import { maxJobAttempts } from './job-state.ts'
import { listWrites, parseStep } from './journal.ts'
import type { RunOptions } from './run-options.ts'

/** Lower than the attempt limit for outages, because Proxmox also responds with 500 for permanent faults. */
const attemptsAfterServerError = 3

/** How a worker has ended, unless it failed. */
export interface WorkerEnd {
  outcome: Outcome
  /** Why the worker couldn't read its result back. `outcome` then has only what it had read before. */
  readBackFailure?: Reason | undefined
}

/**
 * Handles an error from a job or one of its parallel parts, so that a failed read doesn't make an accepted change look
 * like a failure.
 * @throws An error that makes the job retry, while attempts remain. Otherwise throws the original error, unless it came
 *   from `step.verify`.
 */
export async function recoverFromFailedRead(thrown: unknown, part: number, options: RunOptions): Promise<WorkerEnd> {
  const readBackFailure = thrown instanceof ReadBackFailed ? thrown : undefined
  // A worker that throws `ReadBackFailed` itself has already decided that the result is unknown.
  if (readBackFailure && readBackFailure.cause === undefined)
    return { outcome: readBackFailure.soFar ?? {}, readBackFailure: readBackFailure.reason }

  const error = readBackFailure ? readBackFailure.cause : thrown
  if (!isFailedRead(error) || !(await hasWritten(part, options))) throw error

  // A retry interrupts all parallel parts, so it is only worthwhile if none of them can reach the cluster.
  const isWorthRetrying = part === wholeJob ? mayPass(error) : error instanceof Unreachable
  if (isWorthRetrying) retryIfAttemptsRemain(error, options)

  if (!readBackFailure) throw error
  return { outcome: readBackFailure.soFar ?? {}, readBackFailure: readBackFailure.reason }
}

/** Returns the outcome to show. If the result is unknown, a warning explains why and the title claims no success. */
export function describeEnd({ outcome, readBackFailure }: WorkerEnd, { record, ports }: RunOptions): Outcome {
  if (!readBackFailure) return outcome

  const { common } = ports.strings[record.language]
  const warning = interpolate(common.unconfirmed, { reason: describeReason(readBackFailure, record.language) })
  return {
    ...outcome,
    title: interpolate(common.unconfirmedTitle, { title: record.title }),
    warnings: [...new Set([...(outcome.warnings ?? []), warning])],
  }
}

/** Returns whether Proxmox failed to report the cluster's state. "Does not exist" is a result, not a failure. */
function isFailedRead(error: unknown): error is Error {
  if (error instanceof PveError) return error.method === 'GET' && !isMissingObject(error)
  return error instanceof Unreachable || error instanceof BadReply || isTimeout(error)
}

/** Returns whether the same read may succeed later. It won't if the token lacks a privilege, for example. */
function mayPass(error: Error): boolean {
  // 501 means that this Proxmox version doesn't have the API call, which retrying won't change.
  if (error instanceof PveError) return error.status >= 500 && error.status !== 501
  return error instanceof Unreachable || error instanceof TruncatedReply
}

async function hasWritten(part: number, { ports, record }: RunOptions): Promise<boolean> {
  const writes = listWrites(await ports.jobStore.open(record.id))
  return writes.some(({ step }) => part === wholeJob || parseStep(step).part === part)
}

function retryIfAttemptsRemain(error: Error, { attempt, ports, record }: RunOptions): void {
  const isOutage = ports.explain(error) instanceof Unavailable
  // The runner only retries `Unavailable` errors. An outage already maps to one, but a server error must be wrapped.
  if (isOutage && attempt < maxJobAttempts) throw error
  if (!isOutage && attempt < attemptsAfterServerError) {
    throw new Unavailable('read-failed', { service: `Proxmox ${record.cluster}`, cause: error })
  }
}
