/**
 * Decides whether to page anyone about a guest that has stopped unexpectedly or no longer responds to its network
 * probe.
 *
 * The guest may just have been shut down from inside, so the event is only a warning. But a guest with Proxmox's
 * `onboot` option (start at boot) is meant to run all the time, so we escalate its failure as critical. We do the same
 * if HA manages it or the option can't be read. For other guests, we only notify the chat channels. A silent guest
 * agent alone never pages anyone.
 */
import type { OncallPlan } from '../../../cluster/access/oncall-plan.ts'
import type { Severity } from '../../../core/cluster-events.ts'
import type { Incident } from '../incidents.ts'
import { activeFaultsOf, type FaultProblem, isAgentSilent, isDeath, isSilenceEvent } from './guest-fault.ts'

type Steps = OncallPlan['policy'][Severity]

/** Returns whether it depends on the guest, and not just on the kind of event, who is alerted. */
export const dependsOnGuest = (event: { kind: string }): boolean => isDeath(event) || isSilenceEvent(event)

const isGuestWarning = (incident: Incident): boolean => dependsOnGuest(incident) && incident.severity === 'warning'

/**
 * Returns whether the diagnosis shows that the guest should be running. If `onboot` couldn't be read, we assume so,
 * because a missed outage costs more than a needless page.
 */
export const isMeantToRun = ({ fault }: FaultProblem): boolean =>
  fault.diagnosis?.onboot !== undefined && fault.diagnosis.onboot !== 'no'

/**
 * Returns the severity used for notifying users. A warning counts as critical while a guest that should run is down.
 */
export function escalationSeverity(incident: Incident): Severity {
  if (!isGuestWarning(incident)) return incident.severity

  const isUrgent = activeFaultsOf(incident).some(isMeantToRun)
  return isUrgent ? 'critical' : 'warning'
}

/**
 * Returns the on-call policy's steps for an incident. For guests that don't start at boot, they only notify channels.
 */
export function escalationSteps(incident: Incident, { policy }: Pick<OncallPlan, 'policy'>): Steps {
  const severity = escalationSeverity(incident)
  if (!isGuestWarning(incident) || severity === 'critical') return policy[severity]

  // A silent agent only gets the initial message in the channels.
  if (activeFaultsOf(incident).every(isAgentSilent) && isSilenceEvent(incident))
    return [{ afterMs: 0, notify: ['channel'] }]

  return policy.warning.map((step) => ({ ...step, notify: step.notify.filter((method) => method === 'channel') }))
}
