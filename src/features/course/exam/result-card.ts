/**
 * The card (chat message) with the result of an exam that is handed in.
 *
 * It reveals each hidden fault with its cause and its repair, and lists every point that was added or deducted, so that
 * the student can follow the grade. The faults are drawn again from the attempt's seed; the cluster is not read.
 */
import type { Answer } from '../../../core/command.ts'
import { interpolate, type Language } from '../../../core/language.ts'
import { type ExamAttempt, isHandedIn } from './attempt.ts'
import { describeDiagnosis, examButtons, listAsBullets } from './cards.ts'
import { judgeDiagnosis } from './diagnosis.ts'
import { earnsBonus, examPoints, findRepair, isFound, priceDamage, scoreFault } from './grading.ts'
import { resultTexts } from './result-texts.ts'
import { describeFault, drawExamScenario, type ExamScenario, type Fault } from './scenario.ts'

const goodGrade = 7

/** Shows the newest attempt that is handed in. @param exams at least one of them is */
export function resultCard(exams: readonly ExamAttempt[], language: Language): Answer & { text: string } {
  const texts = resultTexts[language]
  const attempt = exams.findLast(isHandedIn)!
  const isPractice = attempt !== exams[0]
  const scenario = drawExamScenario(attempt.seed)

  const paragraphs = [
    summarizeResult(attempt, language),
    ...scenario.faults.map((fault, index) => describeOutcome(fault, index + 1, attempt, language)),
  ]

  const adjustments = listAdjustments(scenario, attempt, language)
  if (adjustments.length > 0) paragraphs.push(listAsBullets(adjustments))
  // The first attempt that is handed in gives the grade.
  if (isPractice) paragraphs.push(interpolate(texts.gradeStays, { grade: exams.find(isHandedIn)!.grade }))
  paragraphs.push(texts.again)

  return {
    title: interpolate(isPractice ? texts.practiceTitle : texts.title, { grade: attempt.grade }),
    state: attempt.grade >= goodGrade ? 'ok' : 'warning',
    text: paragraphs.join('\n\n'),
    actions: examButtons(['progress'], language),
  }
}

export function summarizeResult(attempt: ExamAttempt, language: Language): string {
  const { faults } = drawExamScenario(attempt.seed)
  return interpolate(resultTexts[language].summary, {
    count: faults.length,
    foundCount: faults.filter((fault) => isFound(fault, attempt)).length,
    repairedCount: attempt.repairs?.length ?? 0,
    brokenCount: attempt.damage?.length ?? 0,
  })
}

function describeOutcome(fault: Fault, number: number, attempt: ExamAttempt, language: Language): string {
  const texts = resultTexts[language]
  const wasFound = isFound(fault, attempt)
  const repair = findRepair(fault, attempt)

  const heading = interpolate(texts.fault, {
    number,
    found: wasFound ? texts.found : texts.notFound,
    repaired: repair ? texts.repaired : texts.notRepaired,
    points: scoreFault(fault, attempt),
  })
  const lines = [heading, describeFault(fault, 'cause', language)]

  const diagnosis = describeDiagnosis({ cause: fault.causes[0], subject: fault.subjects[0]! }, language)
  if (!wasFound) lines.push(interpolate(texts.report, { diagnosis: `«${diagnosis}»` }))
  lines.push(interpolate(texts.repair, { repair: describeFault(fault, 'repair', language) }))
  if (repair?.givenLine !== undefined) lines.push(interpolate(texts.givenLine, { line: repair.givenLine }))
  return lines.join('\n')
}

/** Lists all that the grade has beyond the points of the faults. */
function listAdjustments(scenario: ExamScenario, attempt: ExamAttempt, language: Language): string[] {
  const texts = resultTexts[language]
  const { damage = [], diagnoses = [], hintCount } = attempt

  const lines = damage.map((problem) => {
    const description = interpolate(texts.problems[problem.kind], { subject: problem.subject })
    return interpolate(texts.broken, { problem: description, points: priceDamage(problem) })
  })

  for (const diagnosis of diagnoses) {
    const verdict = judgeDiagnosis(scenario, diagnosis)
    const values = { diagnosis: `«${describeDiagnosis(diagnosis, language)}»`, points: examPoints.perWrongDiagnosis }
    if (verdict !== 'right') lines.push(interpolate(texts[verdict], values))
  }

  if (hintCount > 0) lines.push(interpolate(texts.hints, { count: hintCount, points: hintCount * examPoints.perHint }))
  if (earnsBonus(scenario, attempt)) lines.push(interpolate(texts.bonus, { points: examPoints.bonus }))
  return lines
}
