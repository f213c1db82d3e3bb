/** Finishes an exam attempt, either when the student hands it in or when the teacher closes the exam. */
import type { Student, Transcript } from '../classroom/student.ts'
import { type ExamAttempt, saveAttempt } from './attempt.ts'
import { addDamage, countWrongDiagnoses, gradeAttempt, listRepairs } from './grading.ts'
import type { ExamProblem } from './problem.ts'
import { scenarioOf } from './scenario.ts'

/**
 * Grades the attempt, and saves the grade along with the repairs and damage that explain it.
 * @param problems What is currently wrong with the student's cluster.
 */
export function handIn(student: Student, attempt: ExamAttempt, problems: readonly ExamProblem[]): Promise<Transcript> {
  const scenario = scenarioOf(attempt)
  const evaluated = {
    ...attempt,
    repairs: listRepairs(scenario, problems),
    damage: addDamage(attempt, scenario, problems),
  }

  const wrongAnswerCount = countWrongDiagnoses(scenario, evaluated)
  return saveAttempt(student, { ...evaluated, wrongAnswerCount, grade: gradeAttempt(scenario, evaluated) })
}
