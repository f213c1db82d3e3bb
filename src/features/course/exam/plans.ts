/**
 * Implements what a student can do in the exam, in which they repair hidden faults in a simulated cluster: start it,
 * take a hint, reset the cluster and hand it in.
 *
 * Each `plan…` function returns a plan, which is either an immediate reply or an action with an `act` callback. These
 * actions cost points or can't be undone, so `act` only runs after the student confirms.
 *
 * A reset restores the same faults. It first records the damage that the student has done, so it can't be used to erase
 * a mistake.
 */

import { type Answer, answer, type Plan } from '../../../core/command.ts'
import { interpolate } from '../../../core/language.ts'
import { listBusyJobs } from '../cards.ts'
import type { Student } from '../classroom/student.ts'
import type { PartContext } from '../parts/part.ts'
import { afterConfirmation, changeLab } from '../plans.ts'
import { requireStudent } from '../progress.ts'
import { newSeed } from '../seeded.ts'
import { type ExamAttempt, findCountedAttempt, isHandedIn, saveAttempt, willCount } from './attempt.ts'
import { describeScoring, examButtons, examCard, listAsBullets } from './cards.ts'
import { addDamage, examPoints, isFound } from './grading.ts'
import { handIn } from './hand-in.ts'
import { inspectExamCluster, listInterruptions } from './inspect.ts'
import { resultCard } from './result-card.ts'
import {
  describeExamFault,
  drawExamScenario,
  drawFaultKinds,
  type FaultKind,
  faultCount,
  scenarioOf,
  startingStateOf,
} from './scenario.ts'
import { examTexts } from './texts.ts'

/** Replaces the student's cluster with an exam scenario and adds an attempt. Keeps the open lesson and all results. */
export async function startExam(
  student: Student,
  seed: number,
  faults: FaultKind[] = drawFaultKinds(seed),
): Promise<void> {
  await student.cluster.reset(startingStateOf(drawExamScenario(seed, faults)))

  const progress = student.progress()
  const isPractice = !willCount(progress, student.examState())
  const attempt = { seed, faults, isPractice, hintCount: 0, wrongAnswerCount: 0, activeSeconds: 0 }

  // Starting an exam uses up the permission for a retake, so drop `mayRetake` from the progress.
  const { mayRetake: _used, exams = [], ...kept } = progress
  await student.saveProgress({ ...kept, part: 'exam', exams: [...exams, attempt] })
}

export function planStart({ caller: { identity, language }, services }: PartContext): Plan {
  const student = requireStudent(services)
  const { start } = examTexts[language]
  const isGraded = willCount(student.progress(), student.examState())
  const grade = findCountedAttempt(student.progress())?.grade

  // Tell the student whether this attempt counts and, if they already have a grade, whether it will be replaced.
  const firstAttemptWarning = isGraded ? start.counts : start.notOpen
  const gradeWarning =
    grade === undefined ? firstAttemptWarning : interpolate(isGraded ? start.retake : start.gradeStays, { grade })

  return afterConfirmation({
    title: isGraded ? start.title : start.practiceTitle,
    fields: [
      {
        // An exam that counts and was opened by a teacher lasts until they close it. Any other has no time limit.
        name: start.task,
        value: student.examState() === 'automatic' || !isGraded ? start.summary : start.summaryInClass,
      },
      { name: start.grade, value: describeScoring(language) },
    ],
    warnings: [gradeWarning, start.replaces],
    // If the teacher opens or closes the exam in the meantime, this changes and the student must confirm again.
    state: isGraded,
    async act() {
      await services.preferences.setLanguage(identity, language)
      await startExam(student, newSeed())
      return examCard(student.progress(), language)
    },
  })
}

/**
 * Offers a hint for the next fault, or repeats the earlier hints if all have been taken. Faults that the student has
 * already reported get a hint too, because running out of hints early would confirm that the reports are right.
 */
export function planHint(attempt: ExamAttempt, { caller: { language }, services }: PartContext): Plan {
  const { hint } = examTexts[language]
  const { faults } = scenarioOf(attempt)
  const { hintedFaults = [] } = attempt

  const buildHintsCard = (kinds: readonly string[]): Answer => {
    const hinted = kinds.flatMap((hintedKind) => faults.filter(({ kind }) => kind === hintedKind))
    return {
      title: interpolate(hint.title, { number: kinds.length, count: faults.length }),
      state: 'info',
      text: listAsBullets(hinted.map((fault) => describeExamFault(fault, 'hint', language))),
    }
  }

  // `faults` lists a lost node last. Reverse it to hint at that first, since other faults can't be repaired without
  // quorum.
  const remaining = faults.filter(({ kind }) => !hintedFaults.includes(kind)).reverse()
  const next = remaining.find((fault) => !isFound(fault, attempt)) ?? remaining[0]
  if (!next) return answer(buildHintsCard(hintedFaults))

  return afterConfirmation({
    title: hint.ask,
    warnings: [interpolate(hint.price, examPoints)],
    async act() {
      const kinds = [...hintedFaults, next.kind]
      await saveAttempt(requireStudent(services), { hintedFaults: kinds, hintCount: kinds.length })
      return { state: 'ok', ...buildHintsCard(kinds) }
    },
  })
}

/** Resets the cluster to the start of the exam. After handing in, this is free and needs no confirmation. */
export function planReset(attempt: ExamAttempt, { caller: { language }, services }: PartContext): Plan {
  const student = requireStudent(services)
  const { reset } = examTexts[language]
  const scenario = scenarioOf(attempt)

  if (isHandedIn(attempt)) {
    return changeLab(reset.title, async () => {
      await student.cluster.reset(startingStateOf(scenario))
      return { title: reset.done, state: 'ok', text: reset.gradeStays, actions: examButtons(['result'], language) }
    })
  }

  return afterConfirmation({
    title: reset.title,
    warnings: [reset.warning],
    async act() {
      // A reset is the way out of a cluster that's too broken to inspect, so continue even if the inspection fails.
      const inspection = await inspectExamCluster(scenario, student, services)
      const problems = inspection === 'unreadable' ? listInterruptions(scenario, student) : inspection.problems

      await saveAttempt(student, { damage: addDamage(attempt, scenario, problems) })
      await student.cluster.reset(startingStateOf(scenario))
      return { state: 'ok', title: reset.done, text: reset.kept, actions: examButtons(['task', 'sheet'], language) }
    },
  })
}

export async function planFinish(attempt: ExamAttempt, context: PartContext): Promise<Plan> {
  const { caller, services } = context
  const student = requireStudent(services)
  const { finish, unreadable } = examTexts[caller.language]
  const scenario = scenarioOf(attempt)

  const inspection = await inspectExamCluster(scenario, student, services)
  if (inspection === 'unreadable') return answer({ ...unreadable, state: 'warning' })

  // Warn about anything that could make the grade lower than the student expects: unfinished work or missing reports.
  const jobs = await listBusyJobs(services)
  const warnings = jobs.map(({ title }) => interpolate(finish.busy, { job: title }))
  if (jobs.length === 0 && inspection.isSettling) warnings.push(finish.settling)

  const count = attempt.diagnoses?.length ?? 0
  if (count < faultCount) warnings.push(interpolate(finish.fewReports, { count }))

  // Confirming runs this function again, so the grade is based on an inspection from that moment.
  return afterConfirmation({
    title: finish.title,
    warnings: [...warnings, finish.final],
    async act() {
      const progress = await handIn(student, attempt, inspection.problems)
      return resultCard(progress.exams!.at(-1)!, progress, caller.language)
    },
  })
}
