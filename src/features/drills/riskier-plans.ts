/**
 * Keeps the approval of a drill valid when its plan has only lost the warning about open incidents or about the HA
 * master.
 *
 * A job is planned again before it starts, and people are asked again if the plan differs from the one they approved.
 * That would be pointless if the only difference is that an incident has been resolved, or that the master has moved to
 * another node.
 */
import type { CheckCode, DrillCheck } from './check.ts'
import { type DrillPlan, selectApprovedPart } from './predict.ts'

/** These warnings end by themselves in the minutes after a node has come back, which is when people order the next drill. */
const transientWarnings: readonly CheckCode[][] = [['incidents'], ['master'], ['incidents', 'master']]

/** Lists this plan as it was while it still had such warnings. People who approved one of those are not asked again. */
export function listRiskierStates(plan: DrillPlan): unknown[] {
  return transientWarnings.map((codes) => {
    const checks = plan.checks.map(
      (check): DrillCheck => (codes.includes(check.code) ? { ...check, result: 'warn' } : check),
    )
    return selectApprovedPart({ ...plan, checks })
  })
}
