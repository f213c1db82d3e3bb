/**
 * Decides whether a guest that stopped without a request, or no longer answers its probe, pages anybody.
 *
 * It may only have been shut down from inside, so the event is a mere warning. But a guest with Proxmox's option
 * `onboot` (start at boot) is meant to run all the time, and its stop is escalated as critical. The same holds if the
 * option cannot be read. For other guests only the chat channels are told. A silent guest agent alone wakes nobody.
 */
import type { OncallPlan } from '../../../cluster/access/oncall-plan.ts'
import type { Severity } from '../../../core/cluster-events.ts'
import type { Incident } from '../incidents.ts'
import { activeFaultsOf, type FaultProblem, isAgentSilent, isDeath, isSilenceEvent } from './guest-fault.ts'

type Steps = OncallPlan['policy'][Severity]

/** Whether the guest decides who is alerted, and not the kind of event. */
export const dependsOnGuest = (event: { kind: string }): boolean => isDeath(event) || isSilenceEvent(event)

const isGuestWarning = (incident: Incident): boolean => dependsOnGuest(incident) && incident.severity === 'warning'

/** A guest whose `onboot` cannot be read counts as one that has it: a missed outage costs more than a needless page. */
export const isMeantToRun = ({ fault }: FaultProblem): boolean =>
  fault.diagnosis?.onboot !== undefined && fault.diagnosis.onboot !== 'no'

/** The severity by which people are notified: a warning counts as critical while a guest that is meant to run is stopped. */
export function escalationSeverity(incident: Incident): Severity {
  if (!isGuestWarning(incident)) return incident.severity

  const isUrgent = activeFaultsOf(incident).some(isMeantToRun)
  return isUrgent ? 'critical' : 'warning'
}

/** The steps of the policy for an incident. For guests that do not start at boot, only the channels remain of them. */
export function escalationSteps(incident: Incident, { policy }: Pick<OncallPlan, 'policy'>): Steps {
  const severity = escalationSeverity(incident)
  if (!isGuestWarning(incident) || severity === 'critical') return policy[severity]

  // The card is all that a silent agent gets.
  if (activeFaultsOf(incident).every(isAgentSilent) && isSilenceEvent(incident))
    return [{ afterMs: 0, notify: ['channel'] }]

  return policy.warning.map((step) => ({ ...step, notify: step.notify.filter((method) => method === 'channel') }))
}
