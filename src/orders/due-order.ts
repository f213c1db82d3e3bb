/**
 * Parses the `at:` argument that schedules an order, as in `vm stop web1 at:22:00`, and rejects orders that can't be
 * scheduled.
 *
 * Only a job can be scheduled, and only if it can run unattended. When it is due, there may be nobody around to type a
 * password or paste a command.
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
 * Resolves the value of `at:` to a timestamp, using the requester's time zone. Relative times are measured from when
 * the message was sent, so a redelivered message gives the same result.
 * @throws UserError if the command can't be scheduled, or the time is invalid, in the past or too far ahead
 */
export function readDueAtMs(given: string, order: Order, services: DispatchServices): number {
  const bare = formatLineWithoutTime(order, services)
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
 * Throws if the order is scheduled for the future but its plan isn't a job that can run unattended. Once the order is
 * due, this check no longer applies.
 * @throws UserError
 */
export async function refuseUnlessItCanWait(order: Order, plan: Plan, services: DispatchServices): Promise<void> {
  if (order.dueAtMs === undefined || order.dueAtMs <= services.now()) return

  const bare = formatLineWithoutTime(order, services)
  if (plan.kind === 'answer') throw new UserError('at-nothing-to-do', { bare, answer: plan.answer.title })
  if (plan.kind === 'action') throw new UserError('at-acts-at-once', { bare })

  const asksForRootPassword = isForRoot(plan.job) && !(await services.hasRootWorker(order.cluster))
  if (asksForRootPassword || needsPerson(plan.job)) throw new UserError('at-needs-person', { bare })
}

function needsPerson({ worker, payload }: JobRequest): boolean {
  if (worker.needsPerson === true || worker.needsPerson?.(payload)) return true
  return worker.parts?.(payload).some(needsPerson) ?? false
}

/** Returns the order's command line without `at:`, which error messages show as `{bare}`. */
function formatLineWithoutTime({ path, values, cluster }: Order, { catalogue, clusters }: DispatchServices): string {
  const needsClusterArgument = cluster !== '' && clusters.names.length > 1
  return writeLine(catalogue.get(path)!, needsClusterArgument ? { ...values, cluster } : values)
}
