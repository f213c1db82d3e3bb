/** Ends an exam, for the student who hands it in or for the teacher who closes it. */
import type { Student, Transcript } from '../classroom/student.ts'
import { type ExamAttempt, saveAttempt } from './attempt.ts'
import { addDamage, countWrongDiagnoses, gradeAttempt, listRepairs } from './grading.ts'
import type { ExamProblem } from './problem.ts'
import { scenarioOf } from './scenario.ts'

/** Stores the grade with all that explains it. @param problems what is wrong with the student's cluster now */
export function handIn(student: Student, attempt: ExamAttempt, problems: readonly ExamProblem[]): Promise<Transcript> {
  const scenario = scenarioOf(attempt)
  const judged = {
    ...attempt,
    repairs: listRepairs(scenario, problems),
    damage: addDamage(attempt, scenario, problems),
  }

  const wrongAnswerCount = countWrongDiagnoses(scenario, judged)
  return saveAttempt(student, { ...judged, wrongAnswerCount, grade: gradeAttempt(scenario, judged) })
}
