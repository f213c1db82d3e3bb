/**
 * Formats whether a grade is a pass, and how a challenge's grade was calculated. Students and teachers see the same
 * wording.
 *
 * Grades are evaluated as they are displayed. Callers round a mean to one decimal first, so a displayed "7.0" always
 * passes.
 */
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import type { Field, Tone } from '../../core/message.ts'
import type { ChallengeResult } from './classroom/student.ts'
import { gradeChallenge, isPassing, type Mean, type Means, passMark, points, scoreGoal } from './grades.ts'

export const verdictStrings = defineTexts({
  en: {
    passed: 'passed',
    failed: 'not passed',
    passMark: 'The pass mark is {passMark} of 10.',
    goal: 'goal {points}/{max}',
    question: 'question {points}/{max}',
    unanswered: 'question not answered yet',
    soFar: 'Mean so far',
    final: 'Final mean',
    done: 'Challenges done',
    meanRule:
      'The mean so far is that of the required challenges that are done. In the final mean, the others count as 0. Neither includes the exam.',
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
    soFar: 'Promedio actual',
    final: 'Promedio final',
    done: 'Retos hechos',
    meanRule:
      'El promedio actual es el de los retos obligatorios ya hechos. En el promedio final, los demás cuentan como 0. Ninguno incluye el examen.',
    hints: 'pistas: {count}',
    givenLines: 'comandos dados: {lines}',
  },
})

export const describePassMark = (language: Language): string =>
  interpolate(verdictStrings[language].passMark, { passMark })

export const describeVerdict = (grade: number, language: Language): string =>
  isPassing(grade) ? verdictStrings[language].passed : verdictStrings[language].failed

export const toneOfGrade = (grade: number): Tone => (isPassing(grade) ? 'good' : 'warning')

export const formatMean = ({ value }: Mean): string => value?.toFixed(1) ?? '–'

export const formatDoneCount = ({ gradedCount, requiredCount }: Means): string => `${gradedCount}/${requiredCount}`

/** Builds the fields with a student's two means and the number of challenges behind them. */
export function listMeanFields(means: Means, language: Language): Field[] {
  const texts = verdictStrings[language]
  const meanFields = (['soFar', 'final'] as const).map((kind): Field => {
    const field = { name: texts[kind], value: formatMean(means[kind]) }
    const { isPassed } = means[kind]
    return isPassed === undefined ? field : { ...field, tone: isPassed ? 'good' : 'warning' }
  })
  return [...meanFields, { name: texts.done, value: formatDoneCount(means) }]
}

/**
 * Explains a challenge's points, or returns `undefined` if its goal isn't met yet. For example: `not passed: goal 3/7
 * (hints: 1; commands given: «vm start vm:web1»), question 3/3`.
 *
 * The text has to be short, because Slack limits a table to 9000 characters and it may have up to 60 lessons.
 */
export function explainChallenge(challenge: ChallengeResult | undefined, language: Language): string | undefined {
  if (!challenge?.isGoalMet) return undefined

  const texts = verdictStrings[language]
  const { hintCount, givenLines } = challenge
  const goalPoints = scoreGoal(challenge)

  const deductions: string[] = []
  if (hintCount > 0) deductions.push(interpolate(texts.hints, { count: hintCount }))
  if (givenLines.length > 0) {
    deductions.push(interpolate(texts.givenLines, { lines: givenLines.map((line) => `«${line}»`).join(', ') }))
  }

  let goal = interpolate(texts.goal, { points: goalPoints, max: points.goal })
  if (deductions.length > 0) goal += ` (${deductions.join('; ')})`

  const grade = gradeChallenge(challenge)
  if (grade === undefined) return `${goal}, ${texts.unanswered}`

  const question = interpolate(texts.question, { points: grade - goalPoints, max: points.question })
  return `${describeVerdict(grade, language)}: ${goal}, ${question}`
}
