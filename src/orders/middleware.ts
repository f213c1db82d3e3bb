/**
 * Lets a feature take part in handling commands without the main path knowing that feature. This works like middleware
 * in Hono or Bolt: a hook receives an input and `next`, and may change the input before it calls `next`, or the result
 * afterwards.
 *
 *     const warnOnFridays: Middleware = {
 *       async plan(order, next) {
 *         const plan = await next(order)
 *         return plan.kind === 'job' && isFriday() ? { ...plan, warnings: ['It is Friday', ...plan.warnings] } : plan
 *       },
 *     }
 *
 * A feature supplies its hooks as `middleware` in src/app/features/.
 */
import type { Card } from '../core/cards/outbox.ts'
import type { Plan } from '../core/command.ts'
import type { Unavailable, UserError } from '../core/errors.ts'
import type { Locale } from '../core/language.ts'
import type { Message } from '../core/message.ts'
import type { Order } from '../core/order.ts'
import type { OwnErrors } from '../syntax/error-message.ts'
import type { ClassifiedLine, DispatchServices, Line } from './events.ts'

type Next<Input, Result> = (input: Input) => Promise<Result>
type Hook<Input, Result> = (input: Input, next: Next<Input, Result>, services: DispatchServices) => Promise<Result>

export interface Middleware {
  /** Runs around the handling of a typed line. It may pass on another line, such as a command for a sentence. */
  line?: Hook<ClassifiedLine, void>
  /**
   * Runs around the planning of an order. An order is planned several times, also in worker processes, and most plans
   * are never carried out, so this must not change anything.
   */
  plan?: Hook<Order, Plan>
  /**
   * Runs around the building of a reply that changes nothing: a command's output, the card that says that we are still
   * reading the cluster, or an error. The last two have no plan, and may follow a click instead of a typed line.
   */
  reply?: <Cause extends ReplyCause>(
    cause: Cause,
    next: Next<Cause, Reply>,
    services: DispatchServices,
  ) => Promise<Reply>
}

export type Reply = Pick<Card, 'message' | 'cluster' | 'seenAtSeconds' | 'offer' | 'onlyTo'>

/** What a reply is about. */
export type ReplyCause = { kind: 'order'; order: Order } | FailedLine

export interface FailedLine {
  kind: 'error'
  /** The typed line, or the command line of the clicked button. The user's role may not allow it. */
  line: Line
  locale: Locale
  error: UserError | Unavailable
  /** The texts that replace the general ones, by error code. */
  errorTexts: OwnErrors
}

export function aroundLine(
  line: ClassifiedLine,
  services: DispatchServices,
  handle: Next<ClassifiedLine, void>,
): Promise<void> {
  const hooks = services.middleware.flatMap((middleware) => middleware.line ?? [])
  return compose(hooks, handle, services)(line)
}

export function aroundPlan(order: Order, services: DispatchServices, makePlan: Next<Order, Plan>): Promise<Plan> {
  const hooks = services.middleware.flatMap((middleware) => middleware.plan ?? [])
  return compose(hooks, makePlan, services)(order)
}

export function aroundReply<Cause extends ReplyCause>(
  cause: Cause,
  services: DispatchServices,
  buildReply: Next<Cause, Reply>,
): Promise<Reply> {
  const hooks = services.middleware.flatMap((middleware) => middleware.reply ?? [])
  return compose<Cause, Reply>(hooks, buildReply, services)(cause)
}

/** Returns an order's message with whatever the `reply` hooks add to it. */
export async function finishReply(message: Message, order: Order, services: DispatchServices): Promise<Message> {
  const reply = await aroundReply({ kind: 'order', order }, services, async () => ({ message }))
  return reply.message
}

/** Returns a function that calls the first hook, whose `next` calls the second, and so on until `last`. */
function compose<Input, Result>(
  hooks: readonly Hook<Input, Result>[],
  last: Next<Input, Result>,
  services: DispatchServices,
): Next<Input, Result> {
  return hooks.reduceRight<Next<Input, Result>>((next, hook) => (input) => hook(input, next, services), last)
}
