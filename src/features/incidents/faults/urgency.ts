/**
 * Decides whether a guest that stopped without a request pages anybody.
 *
 * It may only have been shut down from inside, so the event is a mere warning. But a guest with Proxmox's option
 * `onboot` (start at boot) is meant to run all the time, and its stop is escalated as critical. The same holds if the
 * option cannot be read. For other guests only the chat channels are told.
 */
import type { OncallPlan } from '../../../cluster/access/oncall-plan.ts'
import type { Severity } from '../../../core/cluster-events.ts'
import type { Incident } from '../incidents.ts'
import { activeFaultsOf, type FaultProblem, isDeath } from './guest-fault.ts'

type Steps = OncallPlan['policy'][Severity]

const isWarningOfDeaths = ({ kind, severity }: Incident): boolean => isDeath({ kind }) && severity === 'warning'

/** A guest whose `onboot` cannot be read counts as one that has it: a missed outage costs more than a needless page. */
export const isMeantToRun = ({ fault }: FaultProblem): boolean =>
  fault.diagnosis?.onboot === 'yes' || fault.diagnosis?.onboot === 'unknown'

/** The severity by which people are notified: a warning counts as critical while a guest that is meant to run is stopped. */
export function escalationSeverity(incident: Incident): Severity {
  if (!isWarningOfDeaths(incident)) return incident.severity

  const isUrgent = activeFaultsOf(incident).some(isMeantToRun)
  return isUrgent ? 'critical' : 'warning'
}

/** The steps of the policy for an incident. For guests that do not start at boot, only the channels remain of them. */
export function escalationSteps(incident: Incident, { policy }: Pick<OncallPlan, 'policy'>): Steps {
  const severity = escalationSeverity(incident)
  if (!isWarningOfDeaths(incident) || severity === 'critical') return policy[severity]

  return policy.warning.map((step) => ({ ...step, notify: step.notify.filter((method) => method === 'channel') }))
}
