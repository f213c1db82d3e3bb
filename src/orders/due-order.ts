/**
 * Reads the `at:` of an order, as in `vm stop web1 at:22:00`, and refuses orders that cannot wait.
 *
 * Only a job can be scheduled, and only if it will need nobody: at its time, no one may be there to type a password or
 * paste a command.
 */
import type { Plan } from '../core/command.ts'
import { UserError } from '../core/errors.ts'
import type { Order } from '../core/order.ts'
import { isForRoot } from '../core/permissions.ts'
import { formatTime } from '../core/time.ts'
import { findDueMoment, writeDueMoment } from '../core/values/due-moment.ts'
import { maxTimeLength } from '../core/values/later-time.ts'
import type { JobRequest } from '../core/worker.ts'
import { findAtObstacle } from '../syntax/at-argument.ts'
import { writeLine } from '../syntax/write-line.ts'
import type { DispatchServices } from './events.ts'

/**
 * The moment that `at:` names for the requester, counted from the time of their message, so that a message which is delivered
 * again means the same one.
 * @throws UserError
 */
export function readDueAtMs(given: string, order: Order, services: DispatchServices): number {
  const bare = writeBareLine(order, services)
  const obstacle = findAtObstacle(services.catalogue.commandAt(order.path))
  if (obstacle) throw new UserError(obstacle, { bare })
  if (given.length > maxTimeLength)
    throw new UserError('long-argument', { arg: 'at', length: given.length, most: maxTimeLength })

  const due = findDueMoment(given, order.askedAt, order)
  switch (due.kind) {
    case 'due':
      return due.atMs
    case 'past':
      throw new UserError('at-past', { given, time: formatTime(order.askedAt, order) })
    case 'skipped':
      throw new UserError('at-skipped', { given, tz: order.tz, bare, next: writeDueMoment(due.nextMs, order.tz) })
    case 'too-far':
      throw new UserError('at-too-far', { given })
    case 'day-alone':
      throw new UserError('at-day-alone', { given })
    case 'unreadable':
      throw new UserError('at-unreadable', { given })
  }
}

/**
 * Only a job that needs nobody can wait. Once its time has come, an order is planned as any other.
 * @throws UserError
 */
export async function refuseUnlessItCanWait(order: Order, plan: Plan, services: DispatchServices): Promise<void> {
  if (order.dueAtMs === undefined || order.dueAtMs <= services.now()) return

  const bare = writeBareLine(order, services)
  if (plan.kind === 'answer') throw new UserError('at-nothing-to-do', { bare, answer: plan.answer.title })
  if (plan.kind === 'act') throw new UserError('at-acts-at-once', { bare })

  const asksForRootPassword = isForRoot(plan.job) && !(await services.hasRootWorker(order.cluster))
  if (asksForRootPassword || needsPerson(plan.job)) throw new UserError('at-needs-person', { bare })
}

const needsPerson = ({ worker, payload }: JobRequest): boolean =>
  worker.needsPerson?.(payload) === true || (worker.parts?.(payload).some(needsPerson) ?? false)

/** The line of an order without its time. */
function writeBareLine({ path, values, cluster }: Order, { catalogue, clusters }: DispatchServices): string {
  const namesCluster = cluster !== '' && clusters.names.length > 1
  return writeLine(catalogue.get(path)!, namesCluster ? { ...values, cluster } : values)
}
