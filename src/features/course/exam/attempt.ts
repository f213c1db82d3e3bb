/**
 * One student's attempt at the exam, which simulates a night on call: a cluster with three hidden faults to diagnose
 * and repair.
 *
 * Only the seed and what the student did are stored. The cluster and its faults are drawn again from the seed whenever
 * they are needed. The first attempt gives the grade, and later ones are practice.
 */
import type { Progress, Student } from '../classroom/student.ts'
import type { Diagnosis } from './diagnosis.ts'
import type { Problem } from './problem.ts'
import type { FaultKind } from './scenario.ts'

/** One night on call. It is stored as JSON in the student's progress. */
export interface ExamAttempt {
  /** The faults, names and nodes follow from it. */
  seed: number
  hintCount: number
  /** The wrong diagnoses. They are counted when the exam is handed in. */
  wrongAnswerCount: number
  /** The time between the student's lines, without long pauses. The student's lab counts it. */
  activeSeconds: number
  /** From 0 to 10. It exists once the exam is handed in. */
  grade?: number
  /** At most one for each subject. */
  diagnoses?: Diagnosis[]
  /** The faults that hints have pointed to, oldest first. */
  hintedFaults?: FaultKind[]
  /** What the student has broken. It is read from the cluster before each reset, and when the exam is handed in. */
  damage?: Problem[]
  /** They are known once the exam is handed in. */
  repairs?: Repair[]
}

export interface Repair {
  fault: FaultKind
  /** The command, if the student pressed a button for it or a card had spelled it out. */
  givenLine?: string
}

/** Finds the attempt for which the student's cluster is prepared, whether or not it is handed in. */
export const findOpenAttempt = ({ part, exams }: Progress): ExamAttempt | undefined =>
  part === 'exam' ? exams?.at(-1) : undefined

export const isHandedIn = (attempt: ExamAttempt): attempt is ExamAttempt & { grade: number } =>
  attempt.grade !== undefined

/** Finds the attempt that the student still works on. */
export function findRunningAttempt(progress: Progress): ExamAttempt | undefined {
  const attempt = findOpenAttempt(progress)
  return attempt && !isHandedIn(attempt) ? attempt : undefined
}

/** Changes the newest attempt, and returns the progress with it. */
export async function saveAttempt(student: Student, change: Partial<ExamAttempt>): Promise<Progress> {
  const progress = student.progress()
  const { exams = [] } = progress

  const changed = { ...progress, exams: exams.with(-1, { ...exams.at(-1)!, ...change }) }
  await student.saveProgress(changed)
  return changed
}
