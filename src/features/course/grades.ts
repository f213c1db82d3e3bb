/**
 * Computes the grades of the course, from 0 to 10.
 *
 * The guided part of a lesson gives no points, because its steps can be followed without reading. Its challenge gives 7
 * for the goal, less 2 for each hint, and 3 for a right first answer to the question. Each command that the last hint
 * spells out counts as a hint too. For example, one hint and a right answer give 7 − 2 + 3 = 8.
 */

import type { ChallengeResult, LessonResult, Transcript } from './classroom/student.ts'
import { findCountedAttempt } from './exam/attempt.ts'
import type { Lesson } from './lesson.ts'

/** The lowest passing grade, of a challenge as of the exam. */
export const passMark = 7

export const isPassing = (grade: number): boolean => grade >= passMark

export const points = { goal: 7, question: 3, perHint: 2 }

/** What a teacher sees of one student in one lesson, or in the exam. */
export interface Marks {
  hintCount: number
  wrongAnswerCount: number
  minutes: number
  /** From 0 to 10. There is none until the goal of the challenge is met, or the exam is handed in. */
  grade: number | undefined
}

export const countChallengeHints = ({ hintCount, givenLines }: ChallengeResult): number => hintCount + givenLines.length

export const scoreGoal = (challenge: ChallengeResult): number =>
  Math.max(0, points.goal - points.perHint * countChallengeHints(challenge))

export function gradeChallenge(challenge: ChallengeResult | undefined): number | undefined {
  if (!challenge?.isGoalMet) return undefined
  return scoreGoal(challenge) + (challenge.firstAnswer === 'right' ? points.question : 0)
}

const toMinutes = (seconds: number): number => Math.ceil(seconds / 60)

/** Hints and wrong answers are those of both parts. */
export function markLesson({ hintCount, wrongAnswerCount = 0, activeSeconds = 0, challenge }: LessonResult): Marks {
  return {
    hintCount: hintCount + (challenge ? countChallengeHints(challenge) : 0),
    wrongAnswerCount: wrongAnswerCount + (challenge?.firstAnswer === 'wrong' ? 1 : 0),
    minutes: toMinutes(activeSeconds),
    grade: gradeChallenge(challenge),
  }
}

/** Finds the marks of the exam that counts. */
export function markExam(progress: Transcript): Marks | undefined {
  const attempt = findCountedAttempt(progress)
  if (!attempt) return undefined

  const { hintCount, wrongAnswerCount, activeSeconds, grade } = attempt
  return { hintCount, wrongAnswerCount, minutes: toMinutes(activeSeconds), grade }
}

/** The mean grade of the required challenges, to one decimal. One that is not done counts as 0. */
export function averageGrade({ results }: Transcript, lessons: readonly Lesson[]): number {
  const graded = lessons.filter(({ isOptional, drawChallenge }) => !isOptional && drawChallenge)
  const grades = graded.map(({ id }) => gradeChallenge(results[id]?.challenge) ?? 0)
  const sum = grades.reduce((total, grade) => total + grade, 0)
  return Math.round((10 * sum) / grades.length) / 10
}
