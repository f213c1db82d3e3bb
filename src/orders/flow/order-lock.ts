/**
 * Lets only one of several simultaneous clicks decide a pending order.
 *
 * Handling a click on Confirm starts by reading the cluster, which can take seconds, so a click on Cancel can arrive in
 * the meantime. Both try to replace the same version of the order, and only one can succeed. This ensures that we never
 * start a job for a card that says "Nothing was done".
 */

import type { Decision, PendingOrder } from '../../core/cards/pending-order.ts'
import type { DispatchServices } from '../events.ts'

/**
 * Locks a pending order, runs `work` and then removes the order. Does nothing if another click has changed the order
 * first.
 */
export async function withOrderLock(
  pending: PendingOrder,
  { pendingOrders, explain }: DispatchServices,
  work: (locked: PendingOrder) => Promise<void>,
  decision?: Decision,
): Promise<void> {
  const locked: PendingOrder = { ...pending, hasBegun: true, version: pending.version + 1 }
  if (!(await pendingOrders.save(locked))) return

  try {
    await work(locked)
  } catch (error) {
    // If Redis is unreachable, keep the lock. The job may already be queued, and the same event will be redelivered.
    if (explain(error)?.code === 'redis-gone') throw error

    // A question stays open after an error, so release the lock to let users cancel it. A wait just ends with the
    // error.
    if (pending.kind !== 'wait') await pendingOrders.save({ ...pending, version: locked.version + 1 })
    throw error
  }

  // Remove the order last, so that a crash can't lose it. This does nothing if `work` replaced it with a new question.
  await pendingOrders.remove(locked, decision)
}
