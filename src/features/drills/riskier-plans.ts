/**
 * Keeps the approval of a drill (a node failure caused on purpose) valid if its plan has only become safer.
 *
 * A job is planned again before it starts, and we ask for a new approval if the plan differs from the approved one.
 * That would be pointless if the only difference is that a warning has gone away, because an incident has been resolved
 * or the HA master has moved to another node.
 */
import type { CheckCode, DrillCheck } from './check.ts'
import { type DrillPlan, selectApprovedPart } from './predict.ts'

/**
 * The combinations of warnings that may disappear. They clear up on their own in the minutes after a node has come
 * back, which is just when users request the next drill.
 */
const transientWarnings: readonly CheckCode[][] = [['incidents'], ['master'], ['incidents', 'master']]

/** Returns variants of the plan with these warnings added. An approval of any variant also covers the current plan. */
export function listRiskierStates(plan: DrillPlan): unknown[] {
  return transientWarnings.map((codes) => {
    const checks = plan.checks.map(
      (check): DrillCheck => (codes.includes(check.code) ? { ...check, result: 'warn' } : check),
    )
    return selectApprovedPart({ ...plan, checks })
  })
}
