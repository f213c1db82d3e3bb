/**
 * Stores and finds a student's attempts at the course's exam. The exam simulates a night on call, in which the student
 * must diagnose and repair three hidden faults in a simulated cluster.
 *
 * An attempt only stores the random seed, the kinds of fault and what the student did. The scenario is regenerated from
 * those whenever it's needed.
 *
 * Only one attempt determines the grade, and we call it the counted attempt. It's the first one that the student begins
 * while the exam isn't closed, or a retake that the teacher has allowed. All other attempts are practice.
 */
import type { Student, Transcript } from '../classroom/student.ts'
import type { Diagnosis } from './diagnosis.ts'
import type { ExamProblem } from './problem.ts'
import type { FaultKind } from './scenario.ts'

/** `automatic` behaves like `open`, but no teacher has opened the exam, so students aren't told that it will close. */
export type ExamState = 'automatic' | 'open' | 'closed'

/** One attempt at the exam. Stored as JSON in the student's progress. */
export interface ExamAttempt {
  /** The random seed that determines the scenario's names and nodes. */
  seed: number
  /** Missing in attempts stored by earlier releases, whose faults are derived from the seed. */
  faults?: FaultKind[]
  /** Missing in attempts stored by earlier releases. Of those, all but the first are practice. */
  isPractice?: boolean
  isHandedInByTeacher?: true
  hintCount: number
  /** The number of wrong diagnoses. Computed when the exam is handed in. */
  wrongAnswerCount: number
  /** The time spent, measured between the student's messages and leaving out long pauses. */
  activeSeconds: number
  /** From 0 to 10. Set when the exam is handed in. */
  grade?: number
  /** The student's reports. There is at most one per subject, not counting true reports that aren't about a fault. */
  diagnoses?: Diagnosis[]
  /** The faults for which the student has taken a hint, oldest first. */
  hintedFaults?: FaultKind[]
  /** What the student has broken. Updated from the cluster before each reset and when the exam is handed in. */
  damage?: ExamProblem[]
  /** The faults that the student repaired. Set when the exam is handed in. */
  repairs?: Repair[]
}

export interface Repair {
  fault: FaultKind
}

/** Returns the attempt that the student's cluster is set up for, if any, even if it has been handed in. */
export const findOpenAttempt = ({ part, exams }: Transcript): ExamAttempt | undefined =>
  part === 'exam' ? exams?.at(-1) : undefined

export const isHandedIn = (attempt: ExamAttempt): attempt is ExamAttempt & { grade: number } =>
  attempt.grade !== undefined

/** Returns the attempt that the student is still working on, if any. */
export function findRunningAttempt(progress: Transcript): ExamAttempt | undefined {
  const attempt = findOpenAttempt(progress)
  return attempt && !isHandedIn(attempt) ? attempt : undefined
}

/** Returns the attempts that were started for a grade, oldest first. There are several after a retake. */
export const listCountedAttempts = ({ exams = [] }: Transcript): ExamAttempt[] =>
  // An attempt from an earlier release has no `isPractice`, and only counts if it was the student's first.
  exams.filter(({ isPractice }, index) => !(isPractice ?? index > 0))

/** Returns the attempt that determines the grade. A retake replaces the previous attempt once it's handed in. */
export function findCountedAttempt(progress: Transcript): ExamAttempt | undefined {
  const counted = listCountedAttempts(progress)
  return counted.findLast(isHandedIn) ?? counted.at(-1)
}

export const isPractice = (attempt: ExamAttempt, progress: Transcript): boolean =>
  !listCountedAttempts(progress).includes(attempt)

export function isInCountedExam(progress: Transcript): boolean {
  const running = findRunningAttempt(progress)
  return running !== undefined && !isPractice(running, progress)
}

/** Returns whether the student's next attempt will be graded rather than practice. */
export const willCount = (progress: Transcript, state: ExamState): boolean =>
  progress.mayRetake === true || (state !== 'closed' && listCountedAttempts(progress).length === 0)

/** Merges `change` into the latest attempt, saves it, and returns the updated progress. */
export async function saveAttempt(student: Student, change: Partial<ExamAttempt>): Promise<Transcript> {
  const progress = student.progress()
  const { exams = [] } = progress

  const changed = { ...progress, exams: exams.with(-1, { ...exams.at(-1)!, ...change }) }
  await student.saveProgress(changed)
  return changed
}
