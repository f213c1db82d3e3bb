/**
 * Plans a job again before its first change, because the cluster may have changed while the job waited.
 *
 * The new plan can let the job run, replace it, or show that there is nothing left to do. A job that may have changed
 * something keeps its plan: after a crash, a new plan for `vm create` would take the job's own VM for somebody else's.
 *
 * A plan is cumulative if running it twice would add its change twice.
 */
import { UserError } from '../../core/errors.ts'
import type { RunHistory } from '../../orders/due.ts'
import type { Replanned } from '../../orders/replan.ts'
import { isLate } from '../../orders/schedule.ts'
import type { JobEvent } from './job-state.ts'
import type { Run } from './run.ts'
import type { RunPorts } from './run-options.ts'
import type { JobRecord } from './runs.ts'

export interface Planning {
  ports: RunPorts
  /** Absent: a job runs as it was ordered. */
  replan?(record: JobRecord, requireStillRunning: () => Promise<void>, history: RunHistory): Promise<Replanned>
}

export async function planAgain(run: Run, planning: Planning): Promise<JobEvent | { type: 'may-run' }> {
  if (await keepsPlan(run, planning.ports)) return { type: 'may-run' }

  const requireStillRunning = async () => {
    run.signal.throwIfAborted()
    run.cancellation.throwIfRequested()
    await run.requireOwner()
  }
  const history = run.scope.stored.lossAt === undefined ? 'complete' : 'lossy'
  const planned = await planning.replan?.(run.record, requireStillRunning, history)

  if (planned?.kind === 'go') {
    // Storing the plan checks that this process still owns the job.
    run.signal.throwIfAborted()
    run.cancellation.throwIfRequested()
    await planning.ports.runs.write(run.record.id, run.scope.token, 'plan', planned.job)
    // The record is changed in place, because the card and the effects share it.
    Object.assign(run.record, planned.job)
    return { type: 'may-run' }
  }

  await requireStillRunning()
  if (planned?.kind === 'replaced') return { type: 'plan-changed' }
  if (planned?.kind === 'answered') return { type: 'answered', answer: planned.answer }
  return { type: 'may-run' }
}

async function keepsPlan(run: Run, ports: RunPorts): Promise<boolean> {
  const { hasBegun, record, worker } = run.scope

  // A scheduled job that has only read so far must not make its first change hours after its time.
  if (isLate(record, ports.now())) return (await mayHaveActed(record.id, ports)) || (await run.mustRestore())

  // A scheduled job asks if its new plan differs, so a change that it has made before a loss is not added again.
  if (record.dueAtMs !== undefined && record.isCumulative) return hasBegun

  if ((await keepsPlanAfterLoss(run)) || hasBegun) return true

  // A person's retry may finish the work of the failed job. A new plan would do that work a second time.
  if (!record.run || !worker.canResume) return false
  return worker.canResume(createHookContext(run))
}

/**
 * Whether a job whose steps Redis may have lost must keep its plan. Waits for requests that may still run.
 * @throws UserError `decide-again` for a cumulative plan that was made only after the loss
 */
async function keepsPlanAfterLoss(run: Run): Promise<boolean> {
  const { record, stored, worker } = run.scope
  if (stored.lossAt === undefined || stored.hasBegun) return false

  const { isCumulative, createdAt, line } = record
  if (isCumulative && createdAt > stored.lossAt) throw new UserError('decide-again', { line })
  if (isCumulative) return true

  const { hasActed, appearTimeoutMs } = worker
  if (!hasActed) return false
  const find = async () => ((await hasActed(createHookContext(run))) ? 'acted' : undefined)
  return (await run.effects.findAfterLoss(find, appearTimeoutMs)) === 'acted'
}

function createHookContext(run: Run) {
  return { payload: run.record.payload, job: run.describeJob(), proxmox: run.scope.proxmox() }
}

/** A process that keeps no list of the jobs that have acted must assume it of every job. */
export async function mayHaveActed(id: string, { actedJobs }: RunPorts): Promise<boolean> {
  return actedJobs === undefined || (await actedJobs.of(id)) !== undefined
}
