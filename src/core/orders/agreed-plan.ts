import type { ChangePlan, RunPlan } from '../command.ts'
import type { DispatchServices } from '../events.ts'
import type { Order } from './order.ts'
import { planHash } from './planning.ts'

/** Whether people who agreed to the plan with `agreedHash` have agreed to this one: it is the same, or has fewer warnings. */
export function isAgreedPlan(
  plan: ChangePlan,
  agreedHash: string | undefined,
  order: Order,
  services: DispatchServices,
): boolean {
  const riskierStates = plan.kind === 'run' ? (plan.riskierStates ?? []) : []

  return [plan.state, ...riskierStates].some((state) => planHash(order, { ...plan, state }, services) === agreedHash)
}

/** Identifies a plan over days, in which more changes around it than in the minutes of a confirmation. Not every plan can be. */
export function hashEssentials({ essentials, job, risk }: RunPlan, services: DispatchServices): string | undefined {
  if (essentials === undefined) return undefined
  return services.hash({ worker: services.catalogue.workerName(job.worker), essentials, risk: risk ?? null })
}
