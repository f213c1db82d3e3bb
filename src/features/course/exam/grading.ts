/**
 * Grades the exam, in which a student diagnoses and repairs three hidden faults in a simulated cluster.
 *
 * We evaluate repairs by the cluster's state, not by the commands used. inspect.ts lists the cluster's problems. A
 * fault is repaired if none of its symptoms are among them, and any problem that no fault explains is damage done by
 * the student. Hiding a symptom, for example by deleting the VM, isn't a repair.
 *
 * Finding and repairing all three faults without damage gives 3 × 3 + 1 = 10 points. Hints, wrong diagnoses and damage
 * cost points.
 */
import type { ExamAttempt, Repair } from './attempt.ts'
import { isDiagnosisOf, judgeDiagnosis } from './diagnosis.ts'
import { type ExamProblem, type ExamProblemKind, isDataLoss, keepMostSevere } from './problem.ts'
import { type ExamFault, type ExamScenario, losesNodes } from './scenario.ts'

/**
 * The points that are awarded per fault, the bonus, and the deductions (`per…`). Repairs without a diagnosis earn at
 * most 2.5 points including the bonus, because students can make them just by clicking the suggested buttons.
 */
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

/**
 * Returns the fault that explains a problem, if any. A guest that has never run (`down`) and has no fault of its own is
 * attributed to the fault that took nodes offline.
 */
function findResponsibleFault({ faults }: ExamScenario, problem: ExamProblem): ExamFault | undefined {
  const ownFault = faults.find((fault) => isSymptom(fault, problem))
  return ownFault ?? (problem.kind === 'down' ? faults.find(losesNodes) : undefined)
}

/** Returns whether none of the fault's symptoms remain, and no other problem is merely hiding them. */
export function isRepaired(fault: ExamFault, scenario: ExamScenario, problems: readonly ExamProblem[]): boolean {
  const hidingKinds: ExamProblemKind[] = ['deleted', 'unreachable', ...(fault.hiddenBy ?? [])]
  const isHidden = problems.some(({ kind, subject }) => fault.subjects.includes(subject) && hidingKinds.includes(kind))
  return !isHidden && !problems.some((problem) => findResponsibleFault(scenario, problem) === fault)
}

/**
 * Returns the student's total damage: what was recorded before any reset, plus the current problems that are neither
 * explained by a fault nor an accepted side effect of repairing one. Only the worst problem per subject is kept.
 */
export function addDamage(
  { damage = [] }: ExamAttempt,
  scenario: ExamScenario,
  problems: readonly ExamProblem[],
): ExamProblem[] {
  const isSideEffect = ({ kind, subject }: ExamProblem): boolean =>
    scenario.faults.some(({ subjects, sideEffects }) => subjects.includes(subject) && sideEffects?.includes(kind))

  // `unreachable` isn't damage. It only means that the subject couldn't be inspected, because nodes are offline.
  const newDamage = problems.filter(
    (problem) => problem.kind !== 'unreachable' && !findResponsibleFault(scenario, problem) && !isSideEffect(problem),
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

/** Returns how many points a piece of damage costs. */
export const priceDamage = (problem: ExamProblem): number =>
  isDataLoss(problem) ? examPoints.perDataLoss : examPoints.perDamage

export const earnsBonus = ({ faults }: ExamScenario, { repairs = [], damage = [] }: ExamAttempt): boolean =>
  repairs.length === faults.length && damage.length === 0

export const countWrongDiagnoses = (scenario: ExamScenario, { diagnoses = [], damage }: ExamAttempt): number =>
  diagnoses.filter((diagnosis) => judgeDiagnosis(scenario, diagnosis, damage) === 'wrong').length

const sum = (numbers: readonly number[]): number => numbers.reduce((total, number) => total + number, 0)

/** Computes the grade, from 0 to 10. The attempt's `repairs` and `damage` must already be up to date. */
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
