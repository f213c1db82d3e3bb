/**
 * Decides what a job does about the holder of a lock that it needs. It waits, unless the holder's `yieldsTo` shares the
 * lock or lets the job overrule it, as a shutdown or reboot does for a forced stop.
 *
 * Normally we cancel an overruled job on behalf of the user who requested the stop, which stops its task and frees the
 * lock on every Proxmox version. In two cases the job keeps running, and the stop runs alongside it:
 *
 * - The job also shuts down other guests. We then stop only its tasks for the guests that the forced stop targets.
 * - The job has handed its request to HA. A stop replaces a request that HA hasn't picked up yet, but there is no way
 *   to speed up a shutdown that HA has already begun.
 *
 * This module stores no state. When it runs again after a crash, it skips a job that is already cancelled and a task
 * that has finished.
 */

import { observe } from '../../core/observed.ts'
import { isLate } from '../../orders/schedule.ts'
import type { Catalogue } from '../../syntax/catalogue.ts'
import type { JobRunnerOptions } from './job-runner.ts'
import type { JobRecord, JobStore } from './job-store.ts'
import { listJobLocks } from './locks.ts'
import type { Run } from './run.ts'

/** Returns whether the task asks HA to stop a guest. The sixth field of a UPID is the task type. */
const isHaRequest = (upid: string): boolean => upid.split(':')[5] === 'hastop'

/**
 * Decides whether a job should wait for the job that holds a lock it needs, share the lock, cancel that job, or stop
 * only that job's tasks and run alongside it.
 */
export async function judgeHolder(
  record: JobRecord,
  holderId: string,
  { catalogue, jobStore }: { catalogue: Catalogue; jobStore: JobStore },
): Promise<'wait' | 'share' | 'cancel' | 'stop-tasks'> {
  const { record: holder, cancelledBy } = await jobStore.summary(holderId)
  const worker = holder && catalogue.worker(holder.worker)
  if (!holder || !worker?.yieldsTo || !worker.payload.safeParse(holder.payload).success) return 'wait'

  const yielding = await worker.yieldsTo(record, holder.payload, () => jobStore.results(holderId))
  if (yielding !== 'overrule') return yielding

  const neededLocks = new Set(listJobLocks(record, catalogue))
  const hasOtherGuests = listJobLocks(holder, catalogue).some((lock) => !neededLocks.has(lock))
  if (hasOtherGuests || (await jobStore.upids(holderId)).some(isHaRequest)) return 'stop-tasks'
  return cancelledBy === undefined ? 'cancel' : 'wait'
}

/** Cancels the lock's holder if the job in `record` overrules it and is itself able to run. */
export async function cancelIfOverruled(record: JobRecord, holderId: string, options: JobRunnerOptions): Promise<void> {
  const { catalogue, jobs, ports } = options
  if ((await judgeHolder(record, holderId, { catalogue, jobStore: ports.jobStore })) !== 'cancel') return

  // Don't cancel the holder for a stop that won't run because it is overdue or no longer permitted.
  const refusal = await observe(options.whyNotAllowed(record))
  const willRun = refusal.isKnown && refusal.value === undefined && !isLate(record, ports.now())
  if (willRun) await jobs.cancel(holderId, record.requester)
}

/**
 * Stops the tasks that an overruled job, which keeps running alongside this one, has started on this job's guests.
 * Those tasks hold Proxmox's own lock on the guest. An HA request can't be stopped, so it only gets a note on the card.
 */
export async function stopOverruledTasks(run: Run, { catalogue, jobs, locks, ports }: JobRunnerOptions): Promise<void> {
  const { record } = run
  const lockNames = jobs.lockNames(record)
  // The seventh field of a guest task's UPID is the VMID.
  const isForTargetGuest = (upid: string): boolean =>
    lockNames.includes(`${record.cluster}:guest:${upid.split(':')[6]}`)

  for (const holderId of new Set(await Promise.all(lockNames.map((name) => locks.holderOf(name))))) {
    if (holderId === undefined || holderId === record.id) continue
    if ((await judgeHolder(record, holderId, { catalogue, jobStore: ports.jobStore })) !== 'stop-tasks') continue

    for (const upid of (await ports.jobStore.upids(holderId)).filter(isForTargetGuest)) {
      if (isHaRequest(upid)) run.card.note = ports.strings[record.language].common.haFinishesShutdown
      else await stopTaskIfRunning(upid, run)
    }
  }
}

async function stopTaskIfRunning(upid: string, { cancellation, writes, scope }: Run): Promise<void> {
  const { exit } = await scope.proxmox().task(upid)
  if (exit === undefined && !cancellation.isRequested) await writes.stop(upid)
}
