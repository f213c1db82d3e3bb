/**
 * What power management adds to commands that aren't its own:
 * - During a countdown to a shutdown, a few words such as "stop" run a command (shortcuts.ts).
 * - A plan warns if its job would stop the guest that Quorum itself runs in.
 * - Replies such as that of `status` begin with a power cut, and errors explain a planned shutdown (reply-notices.ts).
 */
import type { JobPlan } from '../../../core/command.ts'
import { interpolate } from '../../../core/language.ts'
import type { Order } from '../../../core/order.ts'
import type { Interruption, JobRequest } from '../../../core/worker.ts'
import type { DispatchServices } from '../../../orders/events.ts'
import type { Middleware } from '../../../orders/middleware.ts'
import { explainOutage } from '../planned-outage.ts'
import { addLead, addLeadsToError } from './reply-notices.ts'
import { expandShortcut } from './shortcuts.ts'

export const powerMiddleware: Middleware = {
  async line(line, next, services) {
    await next(await expandShortcut(line, services))
  },

  async plan(order, next, services) {
    const plan = await next(order)
    return plan.kind === 'job' ? warnOfOwnGuest(plan, order, services) : plan
  },

  async reply(cause, next, services) {
    if (cause.kind === 'order') {
      const reply = await next(cause)
      return { ...reply, message: await addLead(reply.message, cause.order, services) }
    }

    const outageTexts = await explainOutage(services.power, cause.error, cause.locale)
    const reply = await next({ ...cause, errorTexts: { ...cause.errorTexts, ...outageTexts } })
    return addLeadsToError(reply, cause, services)
  },
}

/**
 * Adds a warning if the job would stop the guest that Quorum itself runs in. The plan's risk and hash are unaffected.
 */
function warnOfOwnGuest(plan: JobPlan, { cluster, language }: Order, { power, strings }: DispatchServices): JobPlan {
  const quorumLocation = power.findOwnPlace(cluster)
  if (quorumLocation.kind !== 'guest') return plan

  const interruption = listInterruptions(plan.job).find(({ vmid }) => vmid === quorumLocation.vmid)
  if (!interruption) return plan

  const warning = interpolate(strings[language].hosts.ownGuest[interruption.effect], { vmid: quorumLocation.vmid })
  return { ...plan, warnings: [warning, ...plan.warnings] }
}

/** Returns the guests that a job takes out of service. If its worker doesn't declare any, checks the job's parts. */
const listInterruptions = ({ worker, payload }: JobRequest): readonly Interruption[] =>
  worker.interrupts?.(payload) ?? worker.parts?.(payload).flatMap(listInterruptions) ?? []
