/**
 * Connects the exam to the generic `learn` commands. `learn start`, `check`, `hint` and `reset` act on whichever part
 * of the course is open (a lesson's guided part, a challenge or the exam), and this file handles them for the exam.
 */
import { answer, type Plan } from '../../../core/command.ts'
import type { Language } from '../../../core/language.ts'
import type { LessonView, Transcript } from '../classroom/student.ts'
import { isPassing } from '../grades.ts'
import type { CoursePart, PartContext } from '../parts/part.ts'
import { requireStudent } from '../progress.ts'
import { type ExamAttempt, findOpenAttempt, isHandedIn, isPractice } from './attempt.ts'
import { describeShop, describeWork, examCard, labelButtons, sheetCard, titleOfExam } from './cards.ts'
import { planHint, planReset } from './plans.ts'
import { describePrice } from './prices.ts'
import { resultCard, summarizeResult, titleOfResult } from './result-card.ts'
import { scenarioOf } from './scenario.ts'

/** The exam's handlers. Unlike in a lesson, `check` only lists the student's reports and doesn't evaluate them. */
export const examPart: CoursePart = {
  show: (context) =>
    untilHandedIn(context, (_attempt, progress) => answer(examCard(progress, context.caller.language))),
  check: (context) => untilHandedIn(context, (attempt) => answer(sheetCard(attempt, context.caller.language))),
  hint: (context) => untilHandedIn(context, (attempt) => planHint(attempt, context)),
  reset: (context) => planReset(findOpenAttempt(requireStudent(context.services).progress())!, context),
  view: (progress, _lessons, language) => viewExam(progress, language),
}

/** Calls `plan` while the exam is running. Once it has been handed in, replies with the result instead. */
function untilHandedIn(context: PartContext, plan: (attempt: ExamAttempt, progress: Transcript) => Plan): Plan {
  const progress = requireStudent(context.services).progress()
  const attempt = findOpenAttempt(progress)!
  return isHandedIn(attempt) ? answer(resultCard(attempt, progress, context.caller.language)) : plan(attempt, progress)
}

/** Builds the view that the web page shows next to the chat: the task during the exam, and the result afterwards. */
function viewExam(progress: Transcript, language: Language): LessonView | undefined {
  const attempt = findOpenAttempt(progress)
  if (!attempt) return undefined

  const exam = { number: 0, title: titleOfExam(progress, language), usesCluster: true }
  const story = describeShop(scenarioOf(attempt), language)
  if (!isHandedIn(attempt)) {
    const buttons = labelButtons(['sheet', 'finish'], language)
    return {
      ...exam,
      task: story,
      explanation: describeWork(language),
      isPassed: false,
      cutWarning: describePrice('node', language),
      buttons,
    }
  }

  const task = `${titleOfResult(attempt, progress, language)}\n${summarizeResult(attempt, language)}`
  const isPassed = isPassing(attempt.grade)
  const buttons = labelButtons([isPractice(attempt, progress) ? 'practice' : 'result', 'progress'], language)
  return { ...exam, task, explanation: story, isPassed, isFailed: !isPassed, buttons }
}
