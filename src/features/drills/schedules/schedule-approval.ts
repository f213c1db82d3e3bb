/**
 * Decides whether a run of a recurring drill is still covered by the approval of its schedule.
 *
 * A schedule is approved once for a year, and the cluster changes in that time. So the approval stores which guests are
 * affected and which checks warned, and each run is compared with that. For example, a new VM on the node skips the
 * run, while an approved VM that would recover on another node than before does not.
 */
import { interpolate } from '../../../core/language.ts'
import type { Strings } from '../../../core/ports.ts'
import type { SkipCode, SkipReason } from '../../schedules/schedule.ts'
import { type CheckCode, describeCheck } from '../check.ts'
import type { DrillPlan } from '../predict.ts'
import type { ApprovedEffects } from './drill-schedule.ts'

/** The part of a plan that is approved for all runs of a schedule. */
export const extractApprovedEffects = ({ impact, checks }: DrillPlan): ApprovedEffects => ({
  predictions: impact.predictions
    .filter(({ outcome }) => outcome !== 'off' && outcome !== 'stays')
    .map(({ sid, name, outcome, to, possibleTargets }) => ({ sid, name, outcome, to, possibleTargets })),
  warnings: checks.filter(({ result }) => result === 'warn').map(({ code }) => code),
})

/**
 * Guests that a plan affects although that was not approved, or in another way than approved. A guest that no longer
 * exists, or that would start on another node, is no new effect.
 */
export function findNewEffects(
  approved: ApprovedEffects,
  plan: DrillPlan,
  describe: (outcome: string) => string,
): string[] {
  return extractApprovedEffects(plan).predictions.flatMap(({ sid, name, outcome }) => {
    const before = approved.predictions.find((prediction) => prediction.sid === sid)
    if (before?.outcome === outcome) return []

    const previousOutcome = before ? `${describe(before.outcome)} → ` : ''
    return [`${name} (${sid}): ${previousOutcome}${describe(outcome)}`]
  })
}

/** Checks that can pass again by themselves, and how a skipped run names them. */
const temporaryChecks: Partial<Record<CheckCode, SkipCode>> = {
  quorum: 'quorum',
  margin: 'quorum',
  busy: 'task',
  jobs: 'job',
  incidents: 'incident',
}

/** Why a scheduled drill must not run now. A warning that nobody has approved counts like a failed check. */
export function listSkipReasons(plan: DrillPlan, approved: ApprovedEffects, { ha }: Strings): SkipReason[] {
  const { node } = plan.impact
  const { outcomes } = ha.impact
  const describe = (outcome: string) => interpolate(outcomes[outcome as keyof typeof outcomes], { node, to: '…' })

  const newEffects = findNewEffects(approved, plan, describe)
  // A new guest without HA also fails a check; one reason is enough.
  if (newEffects.length > 0) return newEffects.map((about) => ({ code: 'does-more', about }))

  return plan.checks
    .filter(({ code, result }) => result === 'fail' || (result === 'warn' && !isAccepted(code, approved)))
    .map((check) => {
      const code = temporaryChecks[check.code]
      return code ? { code, about: check.about } : { code: 'check', about: describeCheck(check, node, ha.drill) }
    })
}

/**
 * An open incident is never accepted in advance. Which node runs the HA manager changes by itself and does no harm, and the drill
 * undoes a start at boot. A replication often starts at the same full hour as the drill.
 */
const isAccepted = (code: CheckCode, approved: ApprovedEffects): boolean =>
  ['master', 'onboot', 'replicating'].includes(code) || (code !== 'incidents' && approved.warnings.includes(code))
