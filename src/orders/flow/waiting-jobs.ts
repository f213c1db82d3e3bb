/**
 * Presents orders that are waiting for other work (see waiting/wait.ts) as jobs, although they aren't queued yet. This
 * lets `job list`, `job show` and `job cancel` treat them like jobs that are waiting for a lock.
 */

import type { PendingOrder } from '../../core/cards/pending-order.ts'
import { jobIdOf } from '../../core/order.ts'
import type { Jobs } from '../../core/services.ts'
import type { JobView } from '../../core/worker.ts'
import type { DispatchServices } from '../events.ts'
import { shortTitle } from '../order-card.ts'
import { describeRequest } from '../request.ts'
import { findComingJobId } from '../waiting/wait-card.ts'
import { dropOrder } from './decisions.ts'

function toJobView({ order }: PendingOrder): JobView {
  const { cluster, requester, askedAt } = order
  const title = shortTitle(describeRequest(order).line)
  const createdAt = Math.floor(askedAt)
  return {
    id: jobIdOf(order),
    worker: '',
    title,
    cluster,
    requester,
    state: 'waiting-for-lock',
    createdAt,
    locks: [],
    upids: [],
  }
}

/** Wraps `jobs` so that `list`, `get` and `cancel` also cover the waiting orders that are expected to become jobs. */
export function withWaitingOrders(jobs: Jobs, services: DispatchServices): Jobs {
  const listWaiting = async (): Promise<PendingOrder[]> =>
    (await services.pendingOrders.listWaiting()).filter(({ order }) => findComingJobId(order, services) !== undefined)
  const findWaiting = async (id: string): Promise<PendingOrder | undefined> =>
    (await listWaiting()).find(({ order }) => jobIdOf(order) === id)

  return {
    async list(filter) {
      if (filter.scheduled) return jobs.list(filter)

      const [waiting, queued] = await Promise.all([listWaiting(), jobs.list(filter)])
      const upcoming = waiting
        .map(toJobView)
        .filter(({ id, cluster }) => (filter.cluster ?? cluster) === cluster && !queued.some((job) => job.id === id))
        .sort((a, b) => b.createdAt - a.createdAt)

      // Merge by creation time, newest first, because `job cancel` without an ID picks the first job in this list.
      const merged = [...queued]
      for (const job of upcoming) {
        if (filter.isVisible && !(await filter.isVisible(job))) continue

        const index = merged.findIndex(({ createdAt }) => createdAt < job.createdAt)
        merged.splice(index < 0 ? merged.length : index, 0, job)
      }
      return merged.slice(0, filter.limit)
    },
    async get(id) {
      const [pending, job] = await Promise.all([findWaiting(id), jobs.get(id)])
      return job ?? (pending && toJobView(pending))
    },
    async cancel(id, by) {
      const pending = await findWaiting(id)
      if (!pending || (await jobs.get(id))) return jobs.cancel(id, by)

      await dropOrder({ identity: by, target: pending.order.target, action: 'cancel' }, pending, services)
      return 'left-queue'
    },
    ofCard: (card) => jobs.ofCard(card),
    log: (id, limit) => jobs.log(id, limit),
    retry: (id, by, once) => jobs.retry(id, by, once),
  }
}
