/**
 * Merges two predictions for one guest into one that holds for both. We simulate a failure several times if we don't
 * know the version of HA, or how a migration that HA is making will end.
 */
import type { Prediction } from './impact.ts'
import { toTargetFields } from './node-failure.ts'

/** Merges the predictions for two possible HA versions, keeping only what they agree on. */
export function mergeVersions(first: Prediction, second: Prediction): Prediction {
  const { sid, name, from, values } = first
  if (first.outcome !== second.outcome) return { sid, name, from, values, outcome: 'unknown', code: 'version-unknown' }
  return mergeTargets(first, second, 'recovered-by-version')
}

/** Merges the predictions for two ways in which the migrations of other guests may end. */
export function mergeMigrationCases(first: Prediction, second: Prediction): Prediction {
  const both = [first, second]

  // If the outcome is unknown for a reason of its own, the user needs that reason.
  const unknown = both.find(({ outcome, code }) => outcome === 'unknown' && code !== 'migration-unknown')
  if (unknown) return unknown
  if (first.outcome === second.outcome) return mergeTargets(first, second, 'target-by-migration')

  // The guest doesn't run in either case. `down` is the worse outcome, because the node's return doesn't end it.
  const mayRun = both.filter(({ outcome }) => outcome !== 'down' && outcome !== 'waits')
  if (mayRun.length === 0) return first.outcome === 'down' ? first : second

  const { sid, name, from, values } = first
  const targets = toTargetFields([...new Set(mayRun.flatMap(listTargets))])
  return { sid, name, from, values, outcome: 'unknown', code: 'migration-unknown', ...targets }
}

/**
 * Merges two predictions that have the same outcome, and names the targets of both.
 * @param code the reason to give for a recovery whose targets differ
 */
function mergeTargets(first: Prediction, second: Prediction, code: Prediction['code']): Prediction {
  const { to, possibleTargets, home, failbackRisk, ...shared } = first
  const merged: Prediction = shared
  if (home !== undefined && home === second.home) {
    merged.home = home
    const risk = failbackRisk ?? second.failbackRisk
    if (risk) merged.failbackRisk = risk
  }

  const firstTargets = listTargets(first)
  const secondTargets = listTargets(second)
  if (firstTargets.length === 0 || secondTargets.length === 0) return merged

  const targets = [...new Set([...firstTargets, ...secondTargets])]
  if (merged.outcome === 'moves' && targets.length > firstTargets.length) merged.code = code
  return { ...merged, ...toTargetFields(targets) }
}

const listTargets = ({ to, possibleTargets = [] }: Prediction): string[] => (to === undefined ? possibleTargets : [to])
