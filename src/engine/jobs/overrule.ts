/**
 * Lets a forced stop pass the shutdown or reboot that holds the lock of its guest.
 *
 * That job is cancelled in the name of the stop's requester, which stops its task and frees the lock on every version
 * of Proxmox. In two cases it runs on, and the stop runs beside it:
 *
 * - It also shuts down other guests. Only its tasks for the guests of the stop are stopped.
 * - It has passed its request to HA. A stop replaces a request that HA has not taken up yet, but nothing shortens a
 *   shutdown that HA has begun.
 *
 * Nothing is stored. After a crash, a job that is already cancelled and a task that has ended are left alone.
 */

import { observe } from '../../core/observed.ts'
import { isLate } from '../../orders/schedule.ts'
import type { Catalogue } from '../../syntax/catalogue.ts'
import type { JobRunnerOptions } from './job-runner.ts'
import { listJobLocks } from './locks.ts'
import type { Run } from './run.ts'
import type { JobRecord, Runs } from './runs.ts'

function findPrecedence({ worker: name, payload }: JobRecord, catalogue: Catalogue): string | undefined {
  const worker = catalogue.worker(name)
  return worker?.precedence && worker.payload.safeParse(payload).success ? worker.precedence(payload) : undefined
}

const isHaRequest = (upid: string): boolean => upid.split(':')[5] === 'hastop'

/** What a job does about the holder of a lock that it needs. */
export async function judgeHolder(
  record: JobRecord,
  holderId: string,
  { catalogue, runs }: { catalogue: Catalogue; runs: Runs },
): Promise<'wait' | 'cancel' | 'run-beside'> {
  if (findPrecedence(record, catalogue) !== 'overrules') return 'wait'

  const { record: holder, cancelledBy } = await runs.summary(holderId)
  if (!holder || findPrecedence(holder, catalogue) !== 'yields') return 'wait'

  const ownLocks = new Set(listJobLocks(record, catalogue))
  const hasOtherGuests = listJobLocks(holder, catalogue).some((lock) => !ownLocks.has(lock))
  if (hasOtherGuests || (await runs.upids(holderId)).some(isHaRequest)) return 'run-beside'
  return cancelledBy === undefined ? 'cancel' : 'wait'
}

export async function cancelIfOverruled(record: JobRecord, holderId: string, options: JobRunnerOptions): Promise<void> {
  const { catalogue, jobs, ports } = options
  if ((await judgeHolder(record, holderId, { catalogue, runs: ports.runs })) !== 'cancel') return

  // A stop that is late or no longer allowed will not run.
  const refusal = await observe(options.whyNotAllowed(record))
  const willRun = refusal.isKnown && refusal.value === undefined && !isLate(record, ports.now())
  if (willRun) await jobs.cancel(holderId, record.requester)
}

/** The tasks of a job beside which this one runs hold Proxmox's own lock of the guest. */
export async function stopOverruledTasks(run: Run, { catalogue, jobs, locks, ports }: JobRunnerOptions): Promise<void> {
  const { record } = run
  if (findPrecedence(record, catalogue) !== 'overrules') return

  const lockNames = jobs.lockNames(record)
  const isOfOwnGuest = (upid: string): boolean => lockNames.includes(`${record.cluster}:guest:${upid.split(':')[6]}`)

  for (const holderId of new Set(await Promise.all(lockNames.map((name) => locks.holderOf(name))))) {
    if (holderId === undefined || holderId === record.id) continue
    if ((await judgeHolder(record, holderId, { catalogue, runs: ports.runs })) !== 'run-beside') continue

    for (const upid of (await ports.runs.upids(holderId)).filter(isOfOwnGuest)) {
      if (isHaRequest(upid)) run.card.note = ports.strings[record.language].common.haFinishesShutdown
      else await stopUnlessEnded(upid, run)
    }
  }
}

async function stopUnlessEnded(upid: string, { cancellation, effects, scope }: Run): Promise<void> {
  const { exit } = await scope.proxmox().task(upid)
  if (exit === undefined && !cancellation.isRequested) await effects.stop(upid)
}
