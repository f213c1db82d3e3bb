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

/** What the `learn` commands do while the student's cluster is that of an exam. */
export const examPart: CoursePart = {
  show: (context) =>
    untilHandedIn(context, (_attempt, progress) => answer(examCard(progress, context.caller.language))),
  check: (context) => untilHandedIn(context, (attempt) => answer(sheetCard(attempt, context.caller.language))),
  hint: (context) => untilHandedIn(context, (attempt) => planHint(attempt, context)),
  reset: (context) => planReset(findOpenAttempt(requireStudent(context.services).progress())!, context),
  view: (progress, _lessons, language) => viewExam(progress, language),
}

/** An exam that is handed in answers with its result. */
function untilHandedIn(context: PartContext, plan: (attempt: ExamAttempt, progress: Transcript) => Plan): Plan {
  const progress = requireStudent(context.services).progress()
  const attempt = findOpenAttempt(progress)!
  return isHandedIn(attempt) ? answer(resultCard(attempt, progress, context.caller.language)) : plan(attempt, progress)
}

function viewExam(progress: Transcript, language: Language): LessonView | undefined {
  const attempt = findOpenAttempt(progress)
  if (!attempt) return undefined

  const exam = {
    number: 0,
    title: titleOfExam(progress, language),
    explanation: describeShop(scenarioOf(attempt), language),
  }
  if (!isHandedIn(attempt)) {
    const buttons = labelButtons(['sheet', 'finish'], language)
    return {
      ...exam,
      task: describeWork(language),
      isPassed: false,
      cutWarning: describePrice('node', language),
      buttons,
    }
  }

  const task = `${titleOfResult(attempt, progress, language)}\n${summarizeResult(attempt, language)}`
  const isPassed = isPassing(attempt.grade)
  const buttons = labelButtons([isPractice(attempt, progress) ? 'practice' : 'result', 'progress'], language)
  return { ...exam, task, isPassed, isFailed: !isPassed, buttons }
}
