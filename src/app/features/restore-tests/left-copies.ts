/**
 * Orders the deletion of copies that their restore tests could not delete, as soon as their nodes are online.
 *
 * The job runs in the name of the person who ordered the test. Its id follows from the copy and the attempt, so it exists
 * once however many workers look. After the last attempt the copy remains a finding of `health`.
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
/** How long each attempt waits after the one before. A backup job can lock the copy for hours. */
const attemptDelaysMs = [0, 10 * 60_000, 6 * 3600_000]
const claimSeconds = 60

export function watchLeftCopies(context: WorkerContext): RunningLoop {
  const { runtime, services } = context
  return runtime.loops.start({ name: 'restore-test-copies', intervalMs: checkIntervalMs }, async ({ fail }) => {
    for (const cluster of services.clusterNames) {
      for (const copy of await services.restoreTests.store.copies(cluster)) {
        await orderDeletion(context, cluster, copy).catch(fail)
      }
    }
  })
}

async function orderDeletion(context: WorkerContext, cluster: string, { order, ...copy }: NotedCopy): Promise<void> {
  const { runtime, jobs, readers } = context
  const id = await findDueAttempt(context, cluster, copy)
  if (id === undefined) return

  const proxmox = readers.get(cluster)
  const { nodes, guests } = await proxmox.resources()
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

/** Names the next attempt, if every job before it has ended long enough ago. */
async function findDueAttempt(
  { runtime, jobs }: WorkerContext,
  cluster: string,
  { job, upid }: Pick<NotedCopy, 'job' | 'upid'>,
): Promise<string | undefined> {
  let previous = await jobs.get(job)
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
