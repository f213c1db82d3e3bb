/**
 * Decides whether a run of a recurring drill (a node failure caused on purpose) is still covered by the approval of its
 * schedule.
 *
 * A schedule is approved once for a whole year, during which the cluster changes. So the approval records which guests
 * are affected and which safety checks gave a warning, and we compare each run with that. For example, a new VM on the
 * node causes the run to be skipped, but an approved VM that would now recover on a different node doesn't.
 */
import { interpolate } from '../../../core/language.ts'
import type { Strings } from '../../../core/ports.ts'
import type { SkipCode, SkipReason } from '../../schedules/schedule.ts'
import { type CheckCode, describeCheck } from '../check.ts'
import type { DrillPlan } from '../predict.ts'
import type { ApprovedEffects } from './drill-schedule.ts'

/** Returns the part of a plan that is approved for all runs of a schedule. */
export const extractApprovedEffects = ({ impact, checks }: DrillPlan): ApprovedEffects => ({
  predictions: impact.predictions
    .filter(({ outcome }) => outcome !== 'off' && outcome !== 'stays')
    .map(({ sid, name, outcome, to, possibleTargets }) => ({ sid, name, outcome, to, possibleTargets })),
  warnings: checks.filter(({ result }) => result === 'warn').map(({ code }) => code),
})

/**
 * Describes the guests that the plan affects without approval, or in a different way than was approved. A guest that no
 * longer exists, or that would just start on a different node, doesn't count.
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

/** The checks whose problems can clear up on their own, and the reason that a skipped run shows for each. */
const temporaryChecks: Partial<Record<CheckCode, SkipCode>> = {
  quorum: 'quorum',
  margin: 'quorum',
  busy: 'task',
  jobs: 'job',
  incidents: 'incident',
}

/** Returns the reasons why a scheduled drill must not run now. An unapproved warning counts as a failed check. */
export function listSkipReasons(plan: DrillPlan, approved: ApprovedEffects, { ha }: Strings): SkipReason[] {
  const { node } = plan.impact
  const { outcomes } = ha.impact
  const describe = (outcome: string) => interpolate(outcomes[outcome as keyof typeof outcomes], { node, to: '…' })

  const newEffects = findNewEffects(approved, plan, describe)
  // Only report the new effects. A new guest without HA also fails a check, which would say the same thing twice.
  if (newEffects.length > 0) return newEffects.map((about) => ({ code: 'does-more', about }))

  return plan.checks
    .filter(({ code, result }) => result === 'fail' || (result === 'warn' && !isWarningAccepted(code, approved)))
    .map((check) => {
      const code = temporaryChecks[check.code]
      return code ? { code, about: check.about } : { code: 'check', about: describeCheck(check, node, ha.drill) }
    })
}

/**
 * Returns whether a run may go ahead despite a warning. An open incident can't be approved in advance, while two
 * warnings need no approval:
 * - `master`: the HA manager moves between nodes on its own, which is harmless.
 * - `onboot`: the drill shuts down the guests that the boot has started.
 */
const isWarningAccepted = (code: CheckCode, approved: ApprovedEffects): boolean =>
  ['master', 'onboot'].includes(code) || (code !== 'incidents' && approved.warnings.includes(code))
