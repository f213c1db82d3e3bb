/**
 * Checks the goal of a lesson about `learn compare`, in which the student compares virtualization platforms by giving
 * each criterion a weight from 0 to 5.
 *
 * The lesson can require specific winners, specific weights, or an order among the weights. The goal is met if any of
 * the student's recent attempts satisfies it. Otherwise we search the combinations of the weights 0, 1 and 5 for a
 * solution, which the last hint shows as a command such as `learn compare scalability:5`.
 */
import type { LessonFacts } from '../lesson.ts'
import { criteria, findWinners, type Weights } from '../platforms.ts'
import { type GoalFinding, missing } from './finding.ts'
import { anyValue, type CheckOf } from './schema.ts'

type Comparison = CheckOf<'comparison'>

export function checkComparison(check: Comparison, { progress: { triedWeights = [] } }: LessonFacts): GoalFinding[] {
  if (triedWeights.some((weights) => meetsGoal(weights, check))) return []

  const example = listExamples(check).find((weights) => meetsGoal(weights, check))
  if (!example) return [missing('noComparison', {})]

  // Leave out the criteria that have the default weight of 1.
  const pairs = criteria.filter((name) => example[name] !== 1).map((name) => `${name}:${example[name]}`)
  return [missing('noComparison', {}, ['learn compare', ...pairs].join(' '))]
}

function meetsGoal(weights: Weights, { comparison: winners, weights: required, order }: Comparison): boolean {
  const hasRequiredWeights = required.every(([name, weight]) => weights[name] === weight)
  // Each criterion in `order` must have a higher weight than the next. `index` points at the previous one.
  const isInOrder = order.slice(1).every((name, index) => weights[order[index]!] > weights[name])
  if (!hasRequiredWeights || !isInOrder) return false
  // `any` means that the lesson doesn't care which platform wins.
  if (winners === anyValue) return true

  const actualWinners = findWinners(weights).map(({ name }) => name)
  return actualWinners.length === winners.length && actualWinners.every((name) => winners.includes(name))
}

/**
 * Lists all combinations of the default weight (1) and the extremes (0 and 5), keeping any weights that the lesson
 * fixes. Those closest to the defaults come first, so that the hint is as short as possible.
 */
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
