/**
 * Builds the chat message (card) with the result of an exam that has been handed in.
 *
 * It reveals each hidden fault with its cause and repair, and lists every point that was awarded or deducted, so that
 * both student and teacher can see how the grade came about. Everything comes from the stored attempt, without querying
 * the cluster.
 *
 * A student can have several attempts. The "counted" one determines the grade, and the others are practice or have been
 * replaced by a retake.
 */

import { interpolate, type Language } from '../../../core/language.ts'
import type { Message } from '../../../core/message.ts'
import type { Transcript } from '../classroom/student.ts'
import { isPassing, passMark } from '../grades.ts'
import { type ExamAttempt, findCountedAttempt, isHandedIn, isPractice, listCountedAttempts } from './attempt.ts'
import { describeDiagnosis, examButtons, listAsBullets } from './cards.ts'
import { judgeDiagnosis } from './diagnosis.ts'
import { countWrongDiagnoses, earnsBonus, examPoints, findRepair, isFound, priceDamage, scoreFault } from './grading.ts'
import { resultTexts } from './result-texts.ts'
import { describeExamFault, type ExamFault, type ExamScenario, scenarioOf } from './scenario.ts'

/** Builds the result card of `attempt`, which must be one of the handed-in attempts in `progress`. */
export function resultCard(attempt: ExamAttempt, progress: Transcript, language: Language): Message & { text: string } {
  const texts = resultTexts[language]
  const paragraphs = listExplanations(attempt, 'student', language)

  const counted = findCountedAttempt(progress)
  if (counted?.grade === undefined) paragraphs.push(texts.noGradeYet)
  else if (counted !== attempt) paragraphs.push(interpolate(texts.gradeStays, { grade: counted.grade }))
  paragraphs.push(...describeReplacedGrades(attempt, progress, language), texts.again)

  return {
    title: titleOfResult(attempt, progress, language),
    state: isPassing(attempt.grade!) ? 'ok' : 'warning',
    text: paragraphs.join('\n\n'),
    actions: examButtons(['progress'], language),
  }
}

/**
 * Builds the card of the counted attempt or of the latest practice attempt. Falls back to the other kind if the student
 * doesn't have the wanted one, and returns `undefined` if they haven't handed in any.
 */
export function findResultCard(
  wanted: 'counted' | 'practice',
  progress: Transcript,
  language: Language,
): Message | undefined {
  const counted = listCountedAttempts(progress).findLast(isHandedIn)
  const practice = progress.exams?.filter(isHandedIn).findLast((attempt) => isPractice(attempt, progress))

  const attempt = wanted === 'counted' ? (counted ?? practice) : (practice ?? counted)
  if (!attempt) return undefined

  const card = resultCard(attempt, progress, language)
  // When showing the counted attempt, also mention the grade of the latest practice attempt.
  if (!practice || attempt === practice) return card
  return {
    ...card,
    text: `${card.text}\n${interpolate(resultTexts[language].lastPractice, { grade: practice.grade })}`,
  }
}

/**
 * Explains the counted attempt to the teacher, or returns `undefined` if none has been handed in. The repair commands
 * are left out, because a teacher who clicked one could run it on a real cluster.
 */
export function explainCountedExam(
  progress: Transcript,
  language: Language,
): { title: string; text: string } | undefined {
  const attempt = findCountedAttempt(progress)
  if (!attempt || !isHandedIn(attempt)) return undefined

  const paragraphs = [
    ...listExplanations(attempt, 'teacher', language),
    ...describeReplacedGrades(attempt, progress, language),
  ]
  return { title: titleOfResult(attempt, progress, language), text: paragraphs.join('\n\n') }
}

export function titleOfResult(attempt: ExamAttempt, progress: Transcript, language: Language): string {
  const { title, practiceTitle } = resultTexts[language]
  return interpolate(isPractice(attempt, progress) ? practiceTitle : title, { grade: attempt.grade! })
}

function listExplanations(attempt: ExamAttempt, reader: 'student' | 'teacher', language: Language): string[] {
  const scenario = scenarioOf(attempt)
  const outcomes = scenario.faults.map((fault, index) => {
    const outcome = describeOutcome(fault, index + 1, attempt, language)
    const repair = interpolate(resultTexts[language].repair, { repair: describeExamFault(fault, 'repair', language) })
    return reader === 'student' ? `${outcome}\n${repair}` : outcome
  })
  const adjustments = listAdjustments(scenario, attempt, language)

  const paragraphs = [summarizeResult(attempt, language), ...outcomes]
  if (adjustments.length > 0) paragraphs.push(listAsBullets(adjustments))
  if (attempt.isHandedInByTeacher) paragraphs.push(resultTexts[language].byTeacher)
  return paragraphs
}

/** For a retake, returns a paragraph that lists the grades it replaced. Otherwise returns an empty list. */
function describeReplacedGrades(attempt: ExamAttempt, progress: Transcript, language: Language): string[] {
  const counted = listCountedAttempts(progress)
  // Take the counted attempts before this one. For a practice attempt `indexOf` is -1, so there are none.
  const grades = counted.slice(0, Math.max(0, counted.indexOf(attempt))).map(({ grade }) => grade)
  return grades.length > 0 ? [interpolate(resultTexts[language].replaces, { grades: grades.join('; ') })] : []
}

export function summarizeResult(attempt: ExamAttempt, language: Language): string {
  const { faults } = scenarioOf(attempt)
  const texts = resultTexts[language]
  const verdict = interpolate(isPassing(attempt.grade!) ? texts.passed : texts.failed, { passMark })
  const counts = interpolate(texts.summary, {
    count: faults.length,
    foundCount: faults.filter((fault) => isFound(fault, attempt)).length,
    repairedCount: attempt.repairs?.length ?? 0,
    brokenCount: attempt.damage?.length ?? 0,
  })
  return `${verdict} ${counts}`
}

function describeOutcome(fault: ExamFault, number: number, attempt: ExamAttempt, language: Language): string {
  const texts = resultTexts[language]
  const wasFound = isFound(fault, attempt)

  const heading = interpolate(texts.fault, {
    number,
    found: wasFound ? texts.found : texts.notFound,
    repaired: findRepair(fault, attempt) ? texts.repaired : texts.notRepaired,
    points: scoreFault(fault, attempt),
  })
  const lines = [heading, describeExamFault(fault, 'cause', language)]

  // If the student missed the fault, show a report that would have been accepted.
  const diagnosis = describeDiagnosis({ cause: fault.causes[0], subject: fault.subjects[0]! }, language)
  if (!wasFound) lines.push(interpolate(texts.report, { diagnosis: `«${diagnosis}»` }))
  return lines.join('\n')
}

/** Lists what else affected the grade besides the faults: damage, other reports, hints and the bonus. */
function listAdjustments(scenario: ExamScenario, attempt: ExamAttempt, language: Language): string[] {
  const texts = resultTexts[language]
  const { damage = [], diagnoses = [], hintCount } = attempt

  const lines = damage.map((problem) => {
    const description = interpolate(texts.problems[problem.kind], { subject: problem.subject })
    return interpolate(texts.broken, { problem: description, points: priceDamage(problem) })
  })

  // An earlier release deducted points for true reports. If this attempt was graded that way, explain it that way.
  const wereTrueReportsCharged = attempt.wrongAnswerCount > countWrongDiagnoses(scenario, attempt)
  for (const diagnosis of diagnoses) {
    const verdict = judgeDiagnosis(scenario, diagnosis, damage)
    if (verdict === 'right') continue

    const text = verdict === 'true' && wereTrueReportsCharged ? texts.wrong : texts[verdict]
    const values = { diagnosis: `«${describeDiagnosis(diagnosis, language)}»`, points: examPoints.perWrongDiagnosis }
    lines.push(interpolate(text, values))
  }

  if (hintCount > 0) lines.push(interpolate(texts.hints, { count: hintCount, points: hintCount * examPoints.perHint }))
  if (earnsBonus(scenario, attempt)) lines.push(interpolate(texts.bonus, { points: examPoints.bonus }))
  return lines
}
