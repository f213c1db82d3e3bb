/**
 * Computes the grades of the Proxmox course, on a scale from 0 to 10.
 *
 * Each lesson has a guided part and may have a challenge. The guided part isn't graded, because students can follow its
 * steps without understanding them. In the challenge, reaching the goal is worth 7 points, minus 2 for each hint, and
 * answering the question correctly on the first try is worth 3. The last hint spells out commands, and each of those
 * costs as much as another hint. For example, one hint and a correct answer give 7 − 2 + 3 = 8.
 */

import type { ChallengeResult, LessonResult, Transcript } from './classroom/student.ts'
import { findCountedAttempt } from './exam/attempt.ts'
import type { Lesson } from './lesson.ts'

/** The lowest passing grade, for both challenges and the exam. */
export const passMark = 7

export const isPassing = (grade: number): boolean => grade >= passMark

export const points = { goal: 7, question: 3, perHint: 2 }

/** A student's results in one lesson or in the exam, as shown to the teacher. */
export interface Marks {
  hintCount: number
  wrongAnswerCount: number
  minutes: number
  /** From 0 to 10. Undefined until the challenge's question is answered or the exam is handed in. */
  grade: number | undefined
}

/** Counts the hints used in a challenge, including each command that the last hint revealed (`givenLines`). */
export const countChallengeHints = ({ hintCount, givenLines }: ChallengeResult): number => hintCount + givenLines.length

export const scoreGoal = (challenge: ChallengeResult): number =>
  Math.max(0, points.goal - points.perHint * countChallengeHints(challenge))

/** Returns the highest grade that the student can still get, by answering correctly and taking no further hint. */
export const findBestGrade = (challenge: ChallengeResult): number => scoreGoal(challenge) + points.question

/** Returns the grade of a challenge, or `undefined` until the student has met its goal and answered its question. */
export function gradeChallenge(challenge: ChallengeResult | undefined): number | undefined {
  if (challenge?.firstAnswer === undefined) return undefined
  return scoreGoal(challenge) + (challenge.firstAnswer === 'right' ? points.question : 0)
}

const toMinutes = (seconds: number): number => Math.ceil(seconds / 60)

/** Summarizes a lesson. Hints and wrong answers are added up over the guided part and the challenge. */
export function markLesson({ hintCount, wrongAnswerCount = 0, activeSeconds = 0, challenge }: LessonResult): Marks {
  return {
    hintCount: hintCount + (challenge ? countChallengeHints(challenge) : 0),
    wrongAnswerCount: wrongAnswerCount + (challenge?.firstAnswer === 'wrong' ? 1 : 0),
    minutes: toMinutes(activeSeconds),
    grade: gradeChallenge(challenge),
  }
}

/** Adds up the hints, wrong answers and minutes of these lessons. */
export function sumEffort({ results }: Transcript, lessons: readonly Lesson[]): Omit<Marks, 'grade'> {
  const marks = lessons.flatMap(({ id }) => results[id] ?? []).map(markLesson)
  const sum = (key: Exclude<keyof Marks, 'grade'>): number => marks.reduce((total, mark) => total + mark[key], 0)
  return { hintCount: sum('hintCount'), wrongAnswerCount: sum('wrongAnswerCount'), minutes: sum('minutes') }
}

/** Summarizes the exam attempt that determines the grade. Returns `undefined` if there is no such attempt. */
export function markExam(progress: Transcript): Marks | undefined {
  const attempt = findCountedAttempt(progress)
  if (!attempt) return undefined

  const { hintCount, wrongAnswerCount, activeSeconds, grade } = attempt
  return { hintCount, wrongAnswerCount, minutes: toMinutes(activeSeconds), grade }
}

/** A mean of the required challenges, rounded to one decimal. */
export interface Mean {
  /** Undefined while the student has no grade in any of them. */
  value: number | undefined
  /** Undefined while it is too early to tell. */
  isPassed: boolean | undefined
}

export interface Means {
  /** The mean of the challenges that have a grade. */
  soFar: Mean
  /** The mean of all challenges, in which one without a grade counts as 0. It fails only once all have a grade. */
  final: Mean
  gradedCount: number
  requiredCount: number
}

export function averageGrades({ results }: Transcript, lessons: readonly Lesson[]): Means {
  const required = lessons.filter(({ isOptional, drawChallenge }) => !isOptional && drawChallenge)
  const grades = required.flatMap(({ id }) => gradeChallenge(results[id]?.challenge) ?? [])
  const counts = { gradedCount: grades.length, requiredCount: required.length }
  const noMean = { value: undefined, isPassed: undefined }
  if (grades.length === 0) return { soFar: noMean, final: noMean, ...counts }

  const sum = grades.reduce((total, grade) => total + grade, 0)
  const averageOver = (count: number): Mean => {
    const value = Math.round((10 * sum) / count) / 10
    return { value, isPassed: isPassing(value) }
  }

  // Further grades can only raise the final mean, so a pass is certain before a failure is.
  const final = averageOver(required.length)
  if (!final.isPassed && grades.length < required.length) final.isPassed = undefined
  return { soFar: averageOver(grades.length), final, ...counts }
}
