/**
 * Builds the chat messages (cards) for a lesson's graded challenge. A student sees three in turn: the goal, a
 * multiple-choice question once the goal is met, and the grade.
 */
import { interpolate, type Language } from '../../../core/language.ts'
import type { Field, Message } from '../../../core/message.ts'
import { describeQuestion, learnButtons } from '../cards.ts'
import type { ChallengeResult } from '../classroom/student.ts'
import { countChallengeHints, findBestGrade, gradeChallenge, isPassing, points, scoreGoal } from '../grades.ts'
import type { Lesson, LessonTask } from '../lesson.ts'
import { toCardText } from '../lessons/markdown.ts'
import { courseTexts } from '../texts.ts'
import { describePassMark, describeVerdict } from '../verdict.ts'

/** One student's challenge: the lesson and its number, the task as drawn for them, and their result so far. */
export interface Challenge {
  lesson: Lesson
  number: number
  task: LessonTask
  result: ChallengeResult
}

/** Returns the goal as Markdown. */
export const writeGoal = ({ task }: Challenge, language: Language): string => task.goal[language]

export function challengeCard(challenge: Challenge, language: Language): Message {
  const { lesson, number } = challenge
  const texts = courseTexts[language]
  const paragraphs = [
    toCardText(writeGoal(challenge, language)),
    `${interpolate(texts.challenge.rules, points)} ${describeStanding(challenge, language)}`,
    texts.whenDone,
  ]
  return {
    title: interpolate(texts.challenge.title, { number, title: lesson.title[language] }),
    state: 'info',
    text: paragraphs.join('\n\n'),
    actions: learnButtons(['check', 'hint'], language),
    lesson: number,
  }
}

/** Describes the best grade that is still possible, or the final grade once there is one, and the pass mark. */
export function describeStanding({ result }: Challenge, language: Language): string {
  const texts = courseTexts[language].challenge
  const grade = gradeChallenge(result)
  const standing =
    grade === undefined
      ? interpolate(texts.standing, { used: countChallengeHints(result), best: findBestGrade(result) })
      : interpolate(texts.isGraded, { grade, verdict: describeVerdict(grade, language) })
  return `${standing} ${describePassMark(language)}`
}

/** Describes what a hint does to the best possible grade. `change` is what taking the hint would store. */
export function describeHintPrice({ result }: Challenge, change: Partial<ChallengeResult>, language: Language): string {
  const { hintPrice, freeHint } = courseTexts[language].challenge
  const best = findBestGrade(result)
  const bestAfter = findBestGrade({ ...result, ...change })
  return bestAfter === best ? interpolate(freeHint, { best }) : interpolate(hintPrice, { best, bestAfter })
}

export function challengeQuestionCard({ number, task }: Challenge, language: Language): Message {
  const title = courseTexts[language].challenge.goalMet
  // The buttons carry a reference such as `3 challenge`, so that an old card can't answer another question.
  return { title, state: 'ok', ...describeQuestion(task.question, `${number} challenge`, language) }
}

/** Shows the grade and how it adds up, below the given paragraphs. The question must have been answered. */
export function gradeCard({ number, result }: Challenge, paragraphs: readonly string[], language: Language): Message {
  const texts = courseTexts[language].challenge
  const grade = gradeChallenge(result)!
  const goalPoints = scoreGoal(result)

  const fields: Field[] = [
    { name: texts.goalField, value: `${goalPoints}/${points.goal}` },
    { name: texts.questionField, value: `${grade - goalPoints}/${points.question}` },
    { name: texts.hintsField, value: String(result.hintCount) },
  ]
  if (result.givenLines.length > 0) fields.push({ name: texts.givenField, value: String(result.givenLines.length) })
  fields.push({ name: texts.resultField, value: `${describeVerdict(grade, language)}. ${describePassMark(language)}` })

  return {
    title: interpolate(texts.gradeTitle, { number, grade }),
    state: isPassing(grade) ? 'ok' : 'warning',
    text: paragraphs.filter(Boolean).join('\n\n'),
    fields,
    actions: learnButtons(['next', 'progress'], language),
  }
}
