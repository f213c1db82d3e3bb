/**
 * The `learn report` command, with which a student reports one of the three hidden faults in the exam's simulated
 * cluster. For example, `learn report frozen web1` has the cause `frozen` and the subject web1.
 *
 * A second report on the same VM, node or storage normally replaces the first, and the cause `none` withdraws the
 * reports on it. The reply doesn't reveal whether the diagnosis is right.
 */
import { z } from 'zod'
import { defineCommand } from '../../src/core/command.ts'
import { interpolate } from '../../src/core/language.ts'
import { arg } from '../../src/core/values/args.ts'
import { findRunningAttempt, saveAttempt } from '../../src/features/course/exam/attempt.ts'
import { describeDiagnosis, sheetCard } from '../../src/features/course/exam/cards.ts'
import {
  addDiagnosis,
  causes,
  findSuspect,
  listSuspects,
  maxDiagnoses,
  subjectKinds,
} from '../../src/features/course/exam/diagnosis.ts'
import { scenarioOf } from '../../src/features/course/exam/scenario.ts'
import { examTexts } from '../../src/features/course/exam/texts.ts'
import { changeLab } from '../../src/features/course/plans.ts'
import { requireStudent } from '../../src/features/course/progress.ts'
import { examples, phrases, text } from './report.text.ts'

export default defineCommand({
  role: 'anyone',
  risk: 'reads',
  alsoNeeds: ['click-after-sentence'],
  scope: 'no-cluster',
  args: z.object({ cause: arg.choice([...causes, 'none']), name: arg.text({ longest: 63 }) }),
  positionals: ['cause', 'name'],
  text,
  phrases,
  examples,
  plan({ args: { cause, name }, caller: { language }, services, userError }) {
    const student = requireStudent(services)
    const attempt = findRunningAttempt(student.progress())
    if (!attempt) throw userError('no-exam')

    // Rebuild the exam from the attempt's random seed, to find the names that are valid for this cause.
    const scenario = scenarioOf(attempt)
    const allSubjects = listSuspects(scenario)
    const subjects = allSubjects.filter(({ kind }) => cause === 'none' || subjectKinds[cause].includes(kind))
    const subject = findSuspect(subjects, name)?.name
    if (subject === undefined) {
      const names = subjects.map((candidate) => candidate.name).join(', ')
      throw userError('not-a-subject', { arg: 'name', given: name, names })
    }

    // Add or withdraw the report. The attempt stores each as a diagnosis, such as
    // `{ cause: 'frozen', subject: 'web1' }`.
    const { diagnoses: earlierDiagnoses = [] } = attempt
    const changedDiagnosis =
      cause === 'none' ? earlierDiagnoses.find((diagnosis) => diagnosis.subject === subject) : { cause, subject }
    if (!changedDiagnosis) throw userError('not-reported', { name: subject })

    const diagnoses =
      cause === 'none'
        ? earlierDiagnoses.filter((diagnosis) => diagnosis.subject !== subject)
        : addDiagnosis(scenario, earlierDiagnoses, changedDiagnosis)
    if (diagnoses.length > maxDiagnoses) throw userError('too-many-reports', { max: maxDiagnoses })

    const { noted, withdrawn } = examTexts[language].sheet
    const title = interpolate(cause === 'none' ? withdrawn : noted, {
      diagnosis: describeDiagnosis(changedDiagnosis, language),
    })
    return changeLab(title, async () => {
      await saveAttempt(student, { diagnoses })
      return { ...sheetCard({ ...attempt, diagnoses }, language), title }
    })
  },
})
