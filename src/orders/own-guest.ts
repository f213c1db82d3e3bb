/**
 * Warns on any plan whose job would stop the guest in which Quorum itself runs.
 *
 * Workers say what they do to a guest, so the warning also reaches selections of many guests and orders that nobody
 * typed. It asks nothing of Proxmox, and changes neither the plan's risk nor its hash.
 */
import type { Plan } from '../core/command.ts'
import { interpolate } from '../core/language.ts'
import type { Order } from '../core/order.ts'
import type { Interruption, JobRequest } from '../core/worker.ts'
import type { DispatchServices } from './events.ts'

export function warnOfOwnGuest(plan: Plan, { cluster, language }: Order, { power, strings }: DispatchServices): Plan {
  if (plan.kind !== 'run') return plan

  const place = power.findOwnPlace(cluster)
  if (place.kind !== 'guest') return plan

  const interruption = listInterruptions(plan.job).find(({ vmid }) => vmid === place.vmid)
  if (!interruption) return plan

  const warning = interpolate(strings[language].hosts.ownGuest[interruption.effect], { vmid: place.vmid })
  return { ...plan, warnings: [warning, ...plan.warnings] }
}

const listInterruptions = ({ worker, payload }: JobRequest): readonly Interruption[] =>
  worker.interrupts?.(payload) ?? worker.parts?.(payload).flatMap(listInterruptions) ?? []
