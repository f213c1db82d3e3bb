/**
 * Cleans up after restore tests. A test restores a backup as a temporary guest (a copy) and deletes it afterwards. If
 * that deletion fails, this loop queues a job to delete the copy once its node is online.
 *
 * The job runs on behalf of the user who requested the test. Its ID is derived from the copy and the attempt number, so
 * there is only one job however many workers run this loop. After the last attempt, the `health` command keeps
 * reporting the copy.
 */

import { orderCardKey } from '../../../core/cards/card-keys.ts'
import { listUpNodes } from '../../../core/evidence/node-liveness.ts'
import { interpolate } from '../../../core/language.ts'
import type { OrderedJob } from '../../../core/order.ts'
import type { RunningLoop } from '../../../engine/loops/loops.ts'
import type { NotedCopy } from '../../../features/restore-tests/restore-tests.ts'
import { restoreTestTexts } from '../../../features/restore-tests/texts.ts'
import { queueJob } from '../scheduled-runs.ts'
import type { WorkerContext } from '../types.ts'

const checkIntervalMs = 10_000
/** How long each attempt waits after the previous job has finished. A backup job can lock the copy for hours. */
const attemptDelaysMs = [0, 10 * 60_000, 6 * 3600_000]
/** How long one worker's claim on an attempt keeps the others from queueing it too. */
const claimSeconds = 60

export function watchLeftCopies(context: WorkerContext): RunningLoop {
  const { runtime, services } = context
  return runtime.loops.start({ name: 'restore-test-copies', intervalMs: checkIntervalMs }, async ({ fail }) => {
    for (const cluster of services.clusterNames) {
      for (const copy of await services.restoreTests.store.copies(cluster)) {
        await queueDeletionIfDue(context, cluster, copy).catch(fail)
      }
    }
  })
}

/** Queues a job that deletes the copy, if an attempt is due and the copy's node is online. */
async function queueDeletionIfDue(
  context: WorkerContext,
  cluster: string,
  { order, ...copy }: NotedCopy,
): Promise<void> {
  const { runtime, jobs, readers } = context
  const id = await findDueAttempt(context, cluster, copy)
  if (id === undefined) return

  const proxmox = readers.get(cluster)
  const { nodes, guests } = await proxmox.resources()
  // Prefer the node that Proxmox lists the copy on now, and fall back to the recorded one.
  const { node } = guests.find(({ vmid }) => vmid === copy.vmid) ?? copy
  if (!listUpNodes(nodes).includes(node)) return

  const job: OrderedJob = {
    ...order,
    cluster,
    id: `j-${id}`,
    card: orderCardKey(id),
    worker: 'restore-test-cleanup',
    payload: copy,
    path: 'backup verify',
    line: 'backup verify',
    values: {},
    approvedBy: [],
    title: interpolate(restoreTestTexts[order.language].deletingCopy, { vmid: copy.vmid }),
    shows: [],
    askedAt: Date.now(),
    node,
    since: await proxmox.nodeTime(node),
  }
  if (await runtime.audit.log.claimOnce(job.id, claimSeconds)) await queueJob(runtime, jobs, job, Date.now())
}

/**
 * Returns the ID for the next attempt. Returns `undefined` if the previous job (initially the test itself) hasn't
 * finished or finished too recently, or if all attempts have been used.
 */
async function findDueAttempt(
  { runtime, jobs }: WorkerContext,
  cluster: string,
  { job, upid }: Pick<NotedCopy, 'job' | 'upid'>,
): Promise<string | undefined> {
  let previous = await jobs.get(job)
  // Attempts have predictable job IDs, so the first ID without a job is the next attempt.
  for (const [attempt, delayMs] of attemptDelaysMs.entries()) {
    const id = runtime.recordCrypto.name(['restore-test-copy', cluster, upid, attempt])
    const existing = await jobs.get(`j-${id}`)
    if (!existing) {
      const isDue = !previous || (previous.endedAt !== undefined && Date.now() >= previous.endedAt + delayMs)
      return isDue ? id : undefined
    }
    previous = existing
  }
  return undefined
}
