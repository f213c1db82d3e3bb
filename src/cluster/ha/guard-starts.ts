/** Runs the guard for starting a guest on the guests that HA will start because of a change to its configuration. */
import type { CommonPlanContext, Plan } from '../../core/command.ts'
import { readResources } from '../../core/guests/find.ts'
import { withStartGuardFor } from '../guests/guards/start-guard.ts'
import { isStartedState, sidOf } from '../guests/ha-state.ts'
import type { HaChange } from './changes.ts'

/** Returns the plan, with a question if HA would start a guest on the address of a running one. */
export async function withHaStartGuard(
  context: CommonPlanContext,
  changes: readonly HaChange[],
  plan: Plan,
): Promise<Plan> {
  const sids = new Set(changes.filter(requestsStart).map(({ id }) => id))
  if (sids.size === 0) return plan

  const resources = await readResources(context.proxmox, context.signal)
  const guests = resources.guests.filter((guest) => sids.has(sidOf(guest)))
  return withStartGuardFor(context, resources, guests, plan)
}

const requestsStart = (change: HaChange): boolean =>
  change.what === 'resource' && isStartedState(change.to?.state) && !isStartedState(change.was?.state)
