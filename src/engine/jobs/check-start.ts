/**
 * Checks whether a job may run each time a process picks it up: on its first attempt, on a retry and after a crash.
 *
 * A job can wait for a long time. In the meantime it may have been cancelled or expired, or its requester may have lost
 * their role. We make an exception for a job that must undo its change, such as a drill that has powered off a node,
 * because rejecting it would leave the node off. Even such a job fails if it keeps crashing.
 */
import { Cancelled, UserError } from '../../core/errors.ts'
import { wholeJob } from './cancellation.ts'
import { orderLifetimeMs, startedOrderLifetimeMs } from './ended-jobs.ts'
import { type JobRecord, type JobStore, readyAtOf } from './job-store.ts'
import type { Run } from './run.ts'

/**
 * How many times in a row a job may start without making progress. After that, we assume that it crashes its process
 * and fail it.
 */
const maxStartsWithoutProgress = 5

interface Dependencies {
  jobStore: JobStore
  /** Returns the reason why the requester may no longer run this job, or `undefined` if they still may. */
  whyNotAllowed(record: JobRecord): Promise<UserError | undefined>
  now(): number
}

/**
 * Throws if the job may no longer run. If the job has changed something that it must undo, we don't reject it for
 * its age or permissions, but ask it to stop early and undo it instead.
 * @throws Cancelled
 * @throws UserError `keeps-crashing`, `too-late`, `order-too-old`, or the error from `whyNotAllowed`.
 */
export async function checkStart(run: Run, dependencies: Dependencies): Promise<void> {
  const { record } = run
  run.signal.throwIfAborted()

  const { starts, cancelledBy } = await dependencies.jobStore.countStart(record.id)
  if (cancelledBy !== undefined) await run.cancel(cancelledBy)
  if (run.cancellation.isRequested) {
    // Let a cancelled job wait for the results of what it has already sent. It won't make new changes, so its age and
    // its requester's role don't matter.
    if (run.cancellation.hasSent(wholeJob) && starts <= maxStartsWithoutProgress) return
    throw new Cancelled(record.id)
  }

  const mustUndo = await run.mustUndo()
  if (starts > maxStartsWithoutProgress) {
    // Remove the trailing period, because the error message adds its own.
    const left = (await run.leftovers()).replace(/\.$/, '')
    throw new UserError('keeps-crashing', { starts: maxStartsWithoutProgress, left, job: record.id })
  }

  const refusal = (await checkAge(record, dependencies)) ?? (await checkRights(record, dependencies, { mustUndo }))
  if (!refusal) return
  if (!mustUndo) throw refusal
  run.askToStop(refusal.code)
}

/**
 * Returns an error if the job has missed its `startBy` deadline or is too old. A job is valid for a day, or for a week
 * once it has started a Proxmox task.
 */
async function checkAge(record: JobRecord, { jobStore, now }: Dependencies): Promise<UserError | undefined> {
  const { id, dueAtMs, startBy = Infinity } = record
  const hasMissedStart = now() > startBy && !(await jobStore.hasStoredProgress(id))
  if (hasMissedStart) return new UserError('too-late', { job: id })

  const ageMs = now() - readyAtOf(record)
  if (ageMs <= orderLifetimeMs) return undefined

  // Don't reject a scheduled job that is late. It asks for confirmation when it is planned again.
  if (dueAtMs !== undefined && !(await jobStore.hasStoredProgress(id))) return undefined

  const hasTask = (await jobStore.upids(id)).length > 0
  const limitMs = hasTask ? startedOrderLifetimeMs : orderLifetimeMs
  return ageMs > limitMs ? new UserError('order-too-old', { hours: limitMs / 3600_000, job: id }) : undefined
}

/** Returns why the requester may no longer run the job, or `undefined` if they still may. */
async function checkRights(
  record: JobRecord,
  { whyNotAllowed }: Dependencies,
  { mustUndo }: { mustUndo: boolean },
): Promise<UserError | undefined> {
  try {
    return await whyNotAllowed(record)
  } catch (error) {
    // Permissions can't be checked while the cluster is unreachable, and that must not leave a node powered off.
    if (mustUndo) return undefined
    throw error
  }
}
