/** Checks whether a change to an HA guest's own configuration, such as a new disk or more cores, ends its failover. */
import type { CommonPlanContext } from '../../../core/command.ts'
import { interpolate } from '../../../core/language.ts'
import type { GuestConfig } from '../../../proxmox/port.ts'
import type { GuestFacts } from '../../guests/guest.ts'
import type { GuestPlan } from '../../guests/guest-command.ts'
import { findStartBlockers } from '../../guests/start-blockers.ts'
import { readStartFacts } from '../../guests/start-facts.ts'

/**
 * Returns a warning that the user must confirm if a change would stop HA from starting the guest elsewhere.
 * @param config only the changed keys, so that the guest's existing problems aren't reported
 */
export async function readFailoverRisk(
  { proxmox, signal, strings }: CommonPlanContext,
  { guest, state, nodes }: GuestFacts,
  config: GuestConfig,
): Promise<Pick<GuestPlan, 'warnings' | 'risk'>> {
  if (!state.haManaged) return {}

  const startFacts = await readStartFacts(proxmox, [config], signal)
  const nodeNames = nodes.map(({ name }) => name)
  const [blocker] = findStartBlockers(guest, config, startFacts, nodeNames)
  if (!blocker) return {}

  const { guests, errors } = strings
  const text = blocker.code === 'ha-local-disk' ? guests.notShared : errors[blocker.code].says
  return { warnings: [interpolate(text, { ...blocker.values, name: guest.name })], risk: 'endangers' }
}
