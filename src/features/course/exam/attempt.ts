/**
 * One student's attempt at the exam, which simulates a night on call: a cluster with three hidden faults to diagnose
 * and repair.
 *
 * The seed, the kinds of fault and what the student did are stored, and the cluster is drawn again from them whenever it
 * is needed. One attempt gives the grade: the first that begins while the teacher has not closed the exam, or a retake
 * that the teacher has allowed. All others are practice.
 */
import type { Student, Transcript } from '../classroom/student.ts'
import type { Diagnosis } from './diagnosis.ts'
import type { ExamProblem } from './problem.ts'
import type { FaultKind } from './scenario.ts'

/** `automatic`: no teacher has opened or closed the exam, as when somebody studies alone. It behaves as `open`. */
export type ExamState = 'automatic' | 'open' | 'closed'

/** One night on call. It is stored as JSON in the student's progress. */
export interface ExamAttempt {
  /** The names and nodes follow from it. */
  seed: number
  /** Attempts of earlier releases have none, and their faults follow from the seed. */
  faults?: FaultKind[]
  /** Attempts of earlier releases do not say it: of those, all but the first are practice. */
  isPractice?: boolean
  isHandedInByTeacher?: true
  hintCount: number
  /** The wrong diagnoses. They are counted when the exam is handed in. */
  wrongAnswerCount: number
  /** The time between the student's lines, without long pauses. The student's lab counts it. */
  activeSeconds: number
  /** From 0 to 10. It exists once the exam is handed in. */
  grade?: number
  /** At most one for each subject, apart from those that are true of it and name no fault. */
  diagnoses?: Diagnosis[]
  /** The faults that hints have pointed to, oldest first. */
  hintedFaults?: FaultKind[]
  /** What the student has broken. It is read from the cluster before each reset, and when the exam is handed in. */
  damage?: ExamProblem[]
  /** They are known once the exam is handed in. */
  repairs?: Repair[]
}

export interface Repair {
  fault: FaultKind
}

/** Finds the attempt for which the student's cluster is prepared, whether or not it is handed in. */
export const findOpenAttempt = ({ part, exams }: Transcript): ExamAttempt | undefined =>
  part === 'exam' ? exams?.at(-1) : undefined

export const isHandedIn = (attempt: ExamAttempt): attempt is ExamAttempt & { grade: number } =>
  attempt.grade !== undefined

/** Finds the attempt that the student still works on. */
export function findRunningAttempt(progress: Transcript): ExamAttempt | undefined {
  const attempt = findOpenAttempt(progress)
  return attempt && !isHandedIn(attempt) ? attempt : undefined
}

/** The attempts that were begun for a grade, oldest first. There are several after a retake. */
export const listCountedAttempts = ({ exams = [] }: Transcript): ExamAttempt[] =>
  exams.filter(({ isPractice }, index) => !(isPractice ?? index > 0))

/** Finds the attempt that gives the grade. A retake replaces the one before it once it is handed in. */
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

/** Whether the next attempt that the student begins is for a grade. */
export const willCount = (progress: Transcript, state: ExamState): boolean =>
  progress.mayRetake === true || (state !== 'closed' && listCountedAttempts(progress).length === 0)

/** Changes the newest attempt, and returns the progress with it. */
export async function saveAttempt(student: Student, change: Partial<ExamAttempt>): Promise<Transcript> {
  const progress = student.progress()
  const { exams = [] } = progress

  const changed = { ...progress, exams: exams.with(-1, { ...exams.at(-1)!, ...change }) }
  await student.saveProgress(changed)
  return changed
}
