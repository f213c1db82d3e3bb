import { type ChangeObserver, observeChanges } from '../../src/app/classroom/observe-changes.ts'
import type { DispatchServices } from '../../src/orders/events.ts'

const observers = new WeakMap<DispatchServices, ChangeObserver>()

/** Reports every change that is agreed to from now on. Tests share a harness, so this replaces any earlier observer. */
export function watchChanges(services: DispatchServices, observe: ChangeObserver): void {
  if (!observers.has(services)) observeChanges(services, async (order, plan) => observers.get(services)?.(order, plan))
  observers.set(services, observe)
}
