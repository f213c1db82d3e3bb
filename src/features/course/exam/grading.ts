/**
 * Grades the exam, in which a student diagnoses and repairs three hidden faults of a simulated cluster.
 *
 * Repairs are judged by the state of the cluster, not by the commands used. inspect.ts lists its problems: a fault is
 * repaired when none of its symptoms is left, and a problem that no fault explains is damage done by the student.
 * Hiding a symptom, for example by deleting the VM, repairs nothing.
 *
 * Three faults found and repaired, with the bonus for no damage, give 3 × 3 + 1 = 10. Hints, wrong diagnoses and damage
 * cost points.
 */
import type { ExamAttempt, Repair } from './attempt.ts'
import { isDiagnosisOf, judgeDiagnosis } from './diagnosis.ts'
import { type ExamProblem, type ExamProblemKind, isDataLoss, keepMostSevere } from './problem.ts'
import { type ExamFault, type ExamScenario, losesNodes } from './scenario.ts'

/** Repairs without a diagnosis give at most 2.5 points with the bonus, since buttons alone can make them. */
export const examPoints = {
  foundAndRepaired: 3,
  foundOnly: 1.5,
  repairedOnly: 0.5,
  bonus: 1,
  perWrongDiagnosis: 1,
  perHint: 1,
  perDamage: 1,
  perDataLoss: 2,
}

function isSymptom(fault: ExamFault, { kind, subject }: ExamProblem): boolean {
  return fault.subjects.includes(subject) && fault.symptoms.includes(kind)
}

/** A guest that has never run is down because of its own fault, or else because nodes were lost. */
function findCause({ faults }: ExamScenario, problem: ExamProblem): ExamFault | undefined {
  const ownFault = faults.find((fault) => isSymptom(fault, problem))
  return ownFault ?? (problem.kind === 'down' ? faults.find(losesNodes) : undefined)
}

export function isRepaired(fault: ExamFault, scenario: ExamScenario, problems: readonly ExamProblem[]): boolean {
  const hidingKinds: ExamProblemKind[] = ['deleted', 'unreachable', ...(fault.hiddenBy ?? [])]
  const isHidden = problems.some(({ kind, subject }) => fault.subjects.includes(subject) && hidingKinds.includes(kind))
  return !isHidden && !problems.some((problem) => findCause(scenario, problem) === fault)
}

/** Adds the problems that no fault explains to the damage from before a reset. */
export function addDamage(
  { damage = [] }: ExamAttempt,
  scenario: ExamScenario,
  problems: readonly ExamProblem[],
): ExamProblem[] {
  const isSideEffect = ({ kind, subject }: ExamProblem): boolean =>
    scenario.faults.some(({ subjects, sideEffects }) => subjects.includes(subject) && sideEffects?.includes(kind))

  const newDamage = problems.filter(
    (problem) => problem.kind !== 'unreachable' && !findCause(scenario, problem) && !isSideEffect(problem),
  )
  return keepMostSevere([...damage, ...newDamage])
}

export function listRepairs(scenario: ExamScenario, problems: readonly ExamProblem[]): Repair[] {
  return scenario.faults.filter((fault) => isRepaired(fault, scenario, problems)).map(({ kind }) => ({ fault: kind }))
}

export const isFound = (fault: ExamFault, { diagnoses = [] }: ExamAttempt): boolean =>
  diagnoses.some((diagnosis) => isDiagnosisOf(fault, diagnosis))

export const findRepair = ({ kind }: ExamFault, { repairs = [] }: ExamAttempt): Repair | undefined =>
  repairs.find(({ fault }) => fault === kind)

export function scoreFault(fault: ExamFault, attempt: ExamAttempt): number {
  const wasRepaired = findRepair(fault, attempt) !== undefined
  if (isFound(fault, attempt)) return wasRepaired ? examPoints.foundAndRepaired : examPoints.foundOnly
  return wasRepaired ? examPoints.repairedOnly : 0
}

export const priceDamage = (problem: ExamProblem): number =>
  isDataLoss(problem) ? examPoints.perDataLoss : examPoints.perDamage

export const earnsBonus = ({ faults }: ExamScenario, { repairs = [], damage = [] }: ExamAttempt): boolean =>
  repairs.length === faults.length && damage.length === 0

export const countWrongDiagnoses = (scenario: ExamScenario, { diagnoses = [], damage }: ExamAttempt): number =>
  diagnoses.filter((diagnosis) => judgeDiagnosis(scenario, diagnosis, damage) === 'wrong').length

const sum = (numbers: readonly number[]): number => numbers.reduce((total, number) => total + number, 0)

/** @param attempt with its repairs and all its damage */
export function gradeAttempt(scenario: ExamScenario, attempt: ExamAttempt): number {
  const gains = scenario.faults.map((fault) => scoreFault(fault, attempt))
  if (earnsBonus(scenario, attempt)) gains.push(examPoints.bonus)

  const costs = [
    examPoints.perWrongDiagnosis * countWrongDiagnoses(scenario, attempt),
    examPoints.perHint * attempt.hintCount,
    ...(attempt.damage ?? []).map(priceDamage),
  ]
  return Math.max(0, sum(gains) - sum(costs))
}
