/**
 * Formats whether a grade is a pass, and how a challenge's grade was calculated. Students and teachers see the same
 * wording.
 *
 * Grades are evaluated as they are displayed. Callers round a mean to one decimal first, so a displayed "7.0" always
 * passes.
 */
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import type { Tone } from '../../core/message.ts'
import type { ChallengeResult } from './classroom/student.ts'
import { gradeChallenge, isPassing, passMark, points, scoreGoal } from './grades.ts'

const strings = defineTexts({
  en: {
    passed: 'passed',
    failed: 'not passed',
    passMark: 'The pass mark is {passMark} of 10.',
    goal: 'goal {points}/{max}',
    question: 'question {points}/{max}',
    unanswered: 'question not answered yet',
    hints: 'hints: {count}',
    givenLines: 'commands given: {lines}',
  },
  es: {
    passed: 'aprobado',
    failed: 'no aprobado',
    passMark: 'La nota mínima es {passMark} de 10.',
    goal: 'meta {points}/{max}',
    question: 'pregunta {points}/{max}',
    unanswered: 'pregunta aún sin responder',
    hints: 'pistas: {count}',
    givenLines: 'comandos dados: {lines}',
  },
})

export const describePassMark = (language: Language): string => interpolate(strings[language].passMark, { passMark })

export const describeVerdict = (grade: number, language: Language): string =>
  isPassing(grade) ? strings[language].passed : strings[language].failed

export const toneOfGrade = (grade: number): Tone => (isPassing(grade) ? 'good' : 'warning')

/**
 * Explains a challenge's grade, or returns `undefined` if it has none yet. For example: `not passed: goal 3/7 (hints:
 * 1; commands given: «vm start vm:web1»), question 3/3`.
 *
 * The text has to be short, because Slack limits a table to 9000 characters and it may have up to 60 lessons.
 */
export function explainChallenge(challenge: ChallengeResult | undefined, language: Language): string | undefined {
  const grade = gradeChallenge(challenge)
  if (!challenge || grade === undefined) return undefined

  const texts = strings[language]
  const { hintCount, givenLines, firstAnswer } = challenge
  const goalPoints = scoreGoal(challenge)

  const deductions: string[] = []
  if (hintCount > 0) deductions.push(interpolate(texts.hints, { count: hintCount }))
  if (givenLines.length > 0) {
    deductions.push(interpolate(texts.givenLines, { lines: givenLines.map((line) => `«${line}»`).join(', ') }))
  }

  let goal = interpolate(texts.goal, { points: goalPoints, max: points.goal })
  if (deductions.length > 0) goal += ` (${deductions.join('; ')})`

  const question = firstAnswer
    ? interpolate(texts.question, { points: grade - goalPoints, max: points.question })
    : texts.unanswered
  return `${describeVerdict(grade, language)}: ${goal}, ${question}`
}
