/**
 * Reports each change that a student has agreed to, together with its plan, so that the course can refer to it later.
 */
import type { ChangePlan } from '../../core/command.ts'
import type { Order } from '../../core/order.ts'
import type { DispatchServices } from '../../orders/events.ts'
import type { Middleware } from '../../orders/middleware.ts'

export type ChangeObserver = (order: Order, plan: ChangePlan) => Promise<void>

/** Changes `services` in place, so that `observe` is called just before a change is made or its job is queued. */
export function observeChanges(services: DispatchServices, observe: ChangeObserver): void {
  // A queued job no longer has its plan, but has the same payload object. Most plans never become a job, and a
  // `WeakMap` forgets those by itself.
  const observersByPayload = new WeakMap<WeakKey, () => Promise<void>>()

  const middleware: Middleware = {
    async plan(order, next) {
      const plan = await next(order)
      if (plan.kind === 'job') observersByPayload.set(plan.job.payload as WeakKey, () => observe(order, plan))
      if (plan.kind !== 'action') return plan

      return {
        ...plan,
        async act(card) {
          await observe(order, plan)
          return plan.act(card)
        },
      }
    },
  }
  services.middleware = [...services.middleware, middleware]

  const { enqueue } = services
  services.enqueue = async (job, ...rest) => {
    await observersByPayload.get(job.payload as WeakKey)?.()
    return enqueue(job, ...rest)
  }
}
