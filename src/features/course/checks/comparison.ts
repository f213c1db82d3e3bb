/**
 * Checks a lesson in which the student compares virtualization platforms by giving each criterion a weight from 0 to 5.
 *
 * The lesson can demand certain winners, certain weights, or an order among the weights. Any of the student's recent
 * tries may satisfy it. If none does, a search among the weights 0, 1 and 5 looks for some that would, and the last
 * hint shows them as a `learn compare` command.
 */
import type { LessonFacts } from '../lesson.ts'
import { criteria, findWinners, type Weights } from '../platforms.ts'
import { type GoalFinding, missing } from './finding.ts'
import { any, type CheckOf } from './schema.ts'

type Comparison = CheckOf<'comparison'>

export function checkComparison(check: Comparison, { progress: { triedWeights = [] } }: LessonFacts): GoalFinding[] {
  if (triedWeights.some((weights) => meetsGoal(weights, check))) return []

  const example = listExamples(check).find((weights) => meetsGoal(weights, check))
  if (!example) return [missing('noComparison', {})]

  const pairs = criteria.filter((name) => example[name] !== 1).map((name) => `${name}:${example[name]}`)
  return [missing('noComparison', {}, ['learn compare', ...pairs].join(' '))]
}

function meetsGoal(weights: Weights, { comparison: winners, weights: required, order }: Comparison): boolean {
  const hasRequiredWeights = required.every(([name, weight]) => weights[name] === weight)
  const isInOrder = order.slice(1).every((name, index) => weights[order[index]!] > weights[name])
  if (!hasRequiredWeights || !isInOrder) return false
  if (winners === any) return true

  const actual = findWinners(weights).map(({ name }) => name)
  return actual.length === winners.length && actual.every((name) => winners.includes(name))
}

/** Lists the combinations of the default weight and the two extremes, those with the most defaults first. */
function listExamples({ weights: required }: Comparison): Weights[] {
  let examples: Partial<Weights>[] = [{}]
  for (const name of criteria) {
    const fixed = required.find(([criterion]) => criterion === name)
    const choices = fixed ? [fixed[1]] : [1, 5, 0]
    examples = examples.flatMap((example) => choices.map((weight) => ({ ...example, [name]: weight })))
  }

  const countChanged = (weights: Partial<Weights>): number => criteria.filter((name) => weights[name] !== 1).length
  return examples.sort((a, b) => countChanged(a) - countChanged(b)) as Weights[]
}
