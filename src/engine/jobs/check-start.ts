/**
 * Decides whether a job may run, each time a process takes it: at first, on a retry, and after a crash.
 *
 * A job can wait for a long time. Meanwhile it may have been cancelled or become too old, or its requester may have
 * lost a role. The exception is a job that must restore something, such as a drill that has switched off a node:
 * refusing it would leave the node off. Even that job fails if it keeps crashing.
 */
import { Cancelled, UserError } from '../../core/errors.ts'
import { wholeJob } from './cancellation.ts'
import { orderLifetimeMs, startedOrderLifetimeMs } from './ended-jobs.ts'
import type { Run } from './run.ts'
import { type JobRecord, type Runs, readyAtOf } from './runs.ts'

/** A job that was started five times in a row without any progress probably crashes its process, so it fails. */
const maxStartsWithoutProgress = 5

interface Dependencies {
  runs: Runs
  /** Why the requester may no longer run this job; undefined if they still may. */
  whyNotAllowed(record: JobRecord): Promise<UserError | undefined>
  now(): number
}

/**
 * Checks, each time a job starts, that it may still run. A job that has changed something and must restore it is not
 * refused, unless it keeps crashing: it is asked to restore at once.
 * @throws Cancelled
 * @throws UserError `keeps-crashing`, `order-too-old`, or what `whyNotAllowed` says
 */
export async function checkStart(run: Run, dependencies: Dependencies): Promise<void> {
  const { record } = run
  run.signal.throwIfAborted()

  const { starts, cancelledBy } = await dependencies.runs.countStart(record.id)
  if (cancelledBy !== undefined) await run.cancel(cancelledBy)
  if (run.cancellation.isRequested) {
    // It only follows what it has sent, so neither its age nor its requester's role matters.
    if (run.cancellation.hasSent(wholeJob) && starts <= maxStartsWithoutProgress) return
    throw new Cancelled(record.id)
  }

  const mustRestore = await run.mustRestore()
  if (starts > maxStartsWithoutProgress) {
    // The refusal's own sentence ends with a full stop.
    const left = (await run.leftovers()).replace(/\.$/, '')
    throw new UserError('keeps-crashing', { starts: maxStartsWithoutProgress, left, job: record.id })
  }

  const refusal = (await checkAge(record, dependencies)) ?? (await checkRights(record, dependencies, { mustRestore }))
  if (!refusal) return
  if (!mustRestore) throw refusal
  run.askToStop(refusal.code)
}

/** An order is valid for a day, or for a week once it has caused a task. */
async function checkAge(record: JobRecord, { runs, now }: Dependencies): Promise<UserError | undefined> {
  const { id, dueAtMs, startBy = Infinity } = record
  const hasMissedStart = now() > startBy && !(await runs.hasBegun(id))
  if (hasMissedStart) return new UserError('too-late', { job: id })

  const ageMs = now() - readyAtOf(record)
  if (ageMs <= orderLifetimeMs) return undefined

  // A scheduled job that is late asks when it is planned again.
  if (dueAtMs !== undefined && !(await runs.hasBegun(id))) return undefined

  const hasTask = (await runs.upids(id)).length > 0
  const limitMs = hasTask ? startedOrderLifetimeMs : orderLifetimeMs
  return ageMs > limitMs ? new UserError('order-too-old', { hours: limitMs / 3600_000, job: id }) : undefined
}

async function checkRights(
  record: JobRecord,
  { whyNotAllowed }: Dependencies,
  { mustRestore }: { mustRestore: boolean },
): Promise<UserError | undefined> {
  try {
    return await whyNotAllowed(record)
  } catch (error) {
    // Rights cannot be checked while the cluster does not answer. That must not keep a node switched off.
    if (mustRestore) return undefined
    throw error
  }
}
