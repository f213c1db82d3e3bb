/**
 * Plans a job again just before its first change, because the cluster may have changed while the job was waiting.
 * Called by `JobRunner`.
 *
 * The new plan can let the job run, replace it, or show that there is nothing left to do. A job that may already have
 * changed something keeps its old plan. Otherwise, after a crash, a new plan for `vm create` would mistake the job's
 * own VM for someone else's.
 *
 * A plan is called cumulative if running it twice would apply its change twice, such as adding 10 GiB to a disk.
 */
import { UserError } from '../../core/errors.ts'
import { retryNumberOf } from '../../core/order.ts'
import type { RunHistory } from '../../orders/due.ts'
import type { Replanned } from '../../orders/replan.ts'
import { isLate } from '../../orders/schedule.ts'
import type { JobEvent } from './job-state.ts'
import type { JobRecord } from './job-store.ts'
import type { Run } from './run.ts'
import type { RunPorts } from './run-options.ts'

export interface Planning {
  ports: RunPorts
  /** Creates a new plan for the job. If omitted, jobs run with their original plan. */
  replan?(record: JobRecord, requireStillRunning: () => Promise<void>, history: RunHistory): Promise<Replanned>
}

/**
 * Plans the job again, unless it must keep its plan. Returns `may-run` if the job should go ahead, `plan-changed` if
 * the job has been replaced, or `answered` if there is nothing left to do.
 */
export async function planAgain(run: Run, planning: Planning): Promise<JobEvent | { type: 'may-run' }> {
  if (await mustKeepPlan(run, planning.ports)) return { type: 'may-run' }

  const requireStillRunning = async () => {
    run.signal.throwIfAborted()
    run.cancellation.throwIfRequested()
    await run.requireOwner()
  }
  // Tell the planner whether Redis may have lost some of the job's steps.
  const history = run.scope.stored.lossAt === undefined ? 'complete' : 'lossy'
  const planned = await planning.replan?.(run.record, requireStillRunning, history)

  // `go` means that the job may run with the new plan, so store that plan.
  if (planned?.kind === 'go') {
    // We don't need `requireOwner` here, because `jobStore.write` checks that this process still owns the job.
    run.signal.throwIfAborted()
    run.cancellation.throwIfRequested()
    await planning.ports.jobStore.write(run.record.id, run.scope.token, 'plan', planned.job)
    // Update the record in place, because the run's card and writes hold references to the same object.
    Object.assign(run.record, planned.job)
    return { type: 'may-run' }
  }

  await requireStillRunning()
  if (planned?.kind === 'replaced') return { type: 'plan-changed' }
  if (planned?.kind === 'answered') return { type: 'answered', answer: planned.answer }
  return { type: 'may-run' }
}

async function mustKeepPlan(run: Run, ports: RunPorts): Promise<boolean> {
  const { isResumed, record, worker } = run.scope

  // Plan an overdue scheduled job again unless it may have changed something or has something to undo. A job that
  // has only read so far must not make its first change hours after its scheduled time.
  if (isLate(record, ports.now())) return (await hasWriteOnRecord(record.id, ports)) || (await run.mustUndo())

  // A cumulative scheduled job is safe to plan again even after Redis has lost data. It asks the user if the new plan
  // differs, so a change that it made before the loss isn't applied twice.
  if (record.dueAtMs !== undefined && record.isCumulative) return isResumed

  if ((await mustKeepPlanAfterDataLoss(run)) || isResumed) return true

  // When a user retries a failed job, keep the plan if the worker can finish the failed job's work, because a new plan
  // would do that work a second time.
  if (retryNumberOf(record) === 0 || !worker.canResume) return false
  return worker.canResume(createHookContext(run))
}

/**
 * Returns whether the job must keep its plan because Redis may have lost the steps that it had stored. Waits for any
 * Proxmox request from before the loss that could still take effect.
 * @throws UserError `decide-again` if the plan is cumulative and was only made after the loss.
 */
async function mustKeepPlanAfterDataLoss(run: Run): Promise<boolean> {
  const { record, stored, worker } = run.scope
  if (stored.lossAt === undefined || stored.hasStoredProgress) return false

  const { isCumulative, createdAt, line } = record
  // A cumulative change may have been applied just before the loss. A plan from before the loss is safe to keep, but
  // one made afterwards could add to that change.
  if (isCumulative && createdAt > stored.lossAt) throw new UserError('decide-again', { line })
  if (isCumulative) return true

  // For other plans, let the worker check in the cluster whether the job has already made its change.
  const { findsOwnChange, appearTimeoutMs } = worker
  if (!findsOwnChange) return false
  const findOwnChange = async () => ((await findsOwnChange(createHookContext(run))) ? 'found' : undefined)
  return (await run.writes.findAfterLoss(findOwnChange, appearTimeoutMs)) === 'found'
}

function createHookContext(run: Run) {
  return { payload: run.record.payload, job: run.describeJob(), proxmox: run.scope.proxmox() }
}

/** Returns whether the job may have sent a change to Proxmox. Without `actedJobs`, we must assume that it has. */
export async function hasWriteOnRecord(id: string, { actedJobs }: RunPorts): Promise<boolean> {
  return actedJobs === undefined || (await actedJobs.of(id)) !== undefined
}
