/**
 * Keeps the approval of a drill (a node failure caused on purpose) valid if its plan has only become safer.
 *
 * A job is planned again before it starts, and we ask for a new approval if the plan differs from the approved one.
 * That would be pointless if the only difference is that a warning has gone away, because an incident has been resolved
 * or the HA master has moved to another node.
 */
import type { CheckCode } from './check.ts'
import { type DrillPlan, selectApprovedFacts } from './predict.ts'

/**
 * The warnings that may disappear. They clear up on their own in the minutes after a node has come back, which is just
 * when users request the next drill.
 */
const passingWarnings: readonly CheckCode[] = ['incidents', 'master']

/** Returns the plan's `state` without these warnings. If one of them is new, users are asked because of its text. */
export function selectEssentialState(plan: DrillPlan): unknown {
  const checks = plan.checks.filter(({ code }) => !passingWarnings.includes(code))
  return { state: selectApprovedFacts({ ...plan, checks }) }
}
