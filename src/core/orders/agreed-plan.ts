import type { ChangePlan } from '../command.ts'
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
