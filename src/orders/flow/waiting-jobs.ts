/**
 * Shows the orders that wait for other work (wait.ts) among the jobs, so that `job list`, `job show` and `job cancel`
 * reach them as they reach a job that waits for a lock.
 */
import { jobIdOf, type PendingOrder } from '../../core/order.ts'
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

export function withWaitingOrders(jobs: Jobs, services: DispatchServices): Jobs {
  const listWaiting = async (): Promise<PendingOrder[]> =>
    (await services.pendingOrders.listWaiting()).filter(({ order }) => findComingJobId(order, services) !== undefined)
  const findWaiting = async (id: string): Promise<PendingOrder | undefined> =>
    (await listWaiting()).find(({ order }) => jobIdOf(order) === id)

  return {
    async list(filter) {
      if (filter.scheduled) return jobs.list(filter)

      const [waiting, queued] = await Promise.all([listWaiting(), jobs.list(filter)])
      const coming = waiting
        .map(toJobView)
        .filter(({ id, cluster }) => (filter.cluster ?? cluster) === cluster && !queued.some((job) => job.id === id))
        .sort((a, b) => b.createdAt - a.createdAt)

      // `job cancel` without an id means the first of this list, which must be the newest.
      const merged = [...queued]
      for (const job of coming) {
        const place = merged.findIndex(({ createdAt }) => createdAt < job.createdAt)
        merged.splice(place < 0 ? merged.length : place, 0, job)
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
